import assert from 'node:assert/strict';
import { askAgain, keySlot, MemoryBudget, takeSlotsArgs } from '../../../../sqlite-sm/index.js';
import { readSnapshot, takeSnapshot } from '../../snapshot-fixture.js';
import type { EngineHarness } from '../engine-fixture.js';
import {
  errorsOf,
  fill,
  prepare,
  serve,
  serveCalls,
  shownAnswer,
  totalOf,
  turnUntil,
  useEngines,
} from '../requests.js';

const schema = 'PREFIX 1 doc: SCHEMA n NUMERIC';
const search = ['FT.SEARCH', 'index', '*'];
const count = [...search, 'LIMIT', '0', '0'];
const interrupted = `-${askAgain.text}`;
const mebibyte = 2 ** 20;

describe('A query in a group', () => {
  const open = useEngines();

  /** Each turn does one step of its work. */
  function indexed(documentCount: number): EngineHarness {
    const harness = open({ yieldsMax: 1 });
    harness.create('index', schema);
    fill(harness, documentCount);
    harness.settle();
    return harness;
  }

  function awaitMoment(harness: EngineHarness): void {
    turnUntil(harness, () => harness.engine.statistics.runningCount > 0);
  }

  it('sees the writes before its moment, and no later ones', () => {
    const harness = indexed(2);
    harness.run('HSET', 'doc:2', 'n', '2');
    const asked = harness.ask(search);
    awaitMoment(harness);
    harness.runBatch([
      ['DEL', 'doc:0'],
      ['HSET', 'doc:1', 'n', '7'],
      ['RENAME', 'doc:2', 'doc:3'],
    ]);
    harness.settle();
    assert.deepEqual(asked.reply, [3, ...['0', '1', '2'].flatMap((n) => [`doc:${n}`, ['n', n]])]);
    assert.deepEqual(harness.query(...search), [2, 'doc:1', ['n', '7'], 'doc:3', ['n', '2']]);
  });

  it('waits for the two-phase commits that are prepared, and for no later ones', () => {
    const harness = indexed(0);
    harness.run(...takeSlotsArgs([[0, 16_383]]));
    const write = (key: string) =>
      prepare(harness, [keySlot(Buffer.from(key))], ['HSET', key, 'n', '1']);
    const commit = write('doc:1');
    const asked = harness.ask(count);
    harness.settle();
    write('doc:2');
    harness.settle();
    assert.equal(asked.reply, undefined);
    commit();
    harness.settle();
    assert.deepEqual(asked.reply, [1]);
  });

  for (const command of ['PEXPIRE doc:0 10', 'HPEXPIRE doc:0 10 FIELDS 1 n']) {
    it(`lets a document expire only by the stamp, after ${command}`, () => {
      const harness = indexed(2);
      harness.run(...command.split(' '));
      const replyAt = (clockMs: number) => {
        const asked = harness.ask(count, { clockMs });
        harness.settle();
        return asked.reply;
      };
      const dueMs = harness.nowMs + 10;
      assert.deepEqual([replyAt(dueMs - 1), replyAt(dueMs)], [[2], 'needs a newer stamp']);
      harness.nowMs = dueMs;
      harness.moveStamp();
      assert.deepEqual(replyAt(dueMs), [1]);
      assert.equal(harness.machine.keys.keyCount(0), 2);
    });
  }

  it('tells how far a backfill has come when its time is up', () => {
    const harness = open({ yieldsMax: 50 });
    fill(harness, 1024);
    harness.create('index', schema);
    const asked = harness.ask(count, { timeoutMs: 50 });
    turnUntil(harness, () => harness.engine.statistics.documentCount >= 300);
    harness.advance(100);
    turnUntil(harness, () => asked.reply !== undefined);
    assert.match(String(asked.reply), /^-Timeout limit was reached: the index is [3-6]\d% built$/);
    assert.equal(harness.engine.statistics.timeoutCount, 1);
    assert.equal(totalOf(harness), 1024);
  });

  it('is left to the leader by a follower whose index is not complete', () => {
    const harness = open({ yieldsMax: 10 });
    harness.isLeader = false;
    fill(harness, 300);
    harness.create('index', schema);
    assert.equal(totalOf(harness), interrupted);
    harness.settle();
    assert.equal(totalOf(harness), 300);
  });

  it('fails while the memory is too full for a backfill, which goes on afterwards', () => {
    const memory = new MemoryBudget(1);
    const harness = open({}, { memory });
    fill(harness, 10);
    harness.create('index', schema);
    assert.match(String(totalOf(harness)), /^-OOM The index is not complete/);
    harness.settle();
    memory.limitBytes = 2 ** 30;
    harness.advance(200);
    assert.equal(totalOf(harness), 10);
  });

  for (const command of ['FLUSHALL', 'FLUSHDB']) {
    it(`has to be asked again after ${command}`, () => {
      const harness = indexed(5);
      const asked = harness.ask(search);
      awaitMoment(harness);
      harness.run(command);
      harness.settle();
      assert.equal(asked.reply, interrupted);
    });
  }

  it('has to be asked again after a snapshot was installed, whose state it then sees', async () => {
    const harness = indexed(5);
    const { directory } = await takeSnapshot(harness.machine);
    fill(harness, 8);
    const asked = harness.ask(search);
    awaitMoment(harness);
    await readSnapshot(harness.machine, directory);
    harness.engine.onProgress();
    harness.advance(100);
    harness.settle();
    assert.equal(asked.reply, interrupted);
    assert.equal(totalOf(harness), 5);
  });

  it('ends when its client leaves, or its coordinator cancels it', () => {
    const harness = indexed(5);
    const asked = harness.ask(search);
    const served = serveCalls(harness, [search]);
    turnUntil(harness, () => harness.engine.statistics.runningCount === 2);
    asked.isClosed = true;
    serve(harness, { kind: 'cancel', token: 'token' });
    harness.settle();
    const left = '-ERR The client has left';
    assert.deepEqual([asked.reply, shownAnswer(served)], [left, left]);
    assert.equal(harness.engine.statistics.runningCount, 0);
  });

  it('waits while 16 others run', () => {
    const harness = indexed(5);
    const all = Array.from({ length: 40 }, () => harness.ask(count));
    let most = 0;
    while (harness.turn()) most = Math.max(most, harness.engine.statistics.runningCount);
    assert.equal(most, 16);
    for (const { reply } of all) assert.deepEqual(reply, [5]);
  });

  it('is refused before it is planned if its user may not read the index', () => {
    const harness = indexed(1);
    const args = [...search, 'SORTBY', 'x'].map((word) => Buffer.from(word));
    const errorFor = (readable: string[][]) => {
      const calls = [{ db: 0, argumentCount: args.length, isAlone: true, readable }];
      const served = serve(
        harness,
        { kind: 'query', token: '', timeoutMs: 9, dialect: 2, calls },
        args,
      );
      harness.settle();
      return String(errorsOf(served));
    };
    assert.match(errorFor([['doc:1', 'other']]), /^NOPERM/);
    assert.match(errorFor([['other'], ['do']]), /^Property `x`/);
  });

  it('gives each search of a transaction its own error', () => {
    const harness = indexed(1);
    const served = serveCalls(harness, [search, ['FT.INFO', 'none'], [...search, 'SORTBY', 'x']]);
    harness.settle();
    const errors = [undefined, 'Unknown index name', 'Property `x` not loaded nor in schema'];
    assert.deepEqual(errorsOf(served), errors);
  });

  describe('with large documents [slow]', () => {
    function withLarge(documentCount: number, byteLength: number): EngineHarness {
      const harness = indexed(documentCount);
      for (let at = 0; at < documentCount; at++) {
        harness.run('HSET', `doc:${at}`, 'large', Buffer.alloc(byteLength));
      }
      harness.settle();
      return harness;
    }

    /** One entry may copy less than these limits. */
    function overwrite(harness: EngineHarness, documentCount: number): void {
      for (let at = 0; at < documentCount; at++) harness.run('HSET', `doc:${at}`, 'n', '1');
    }

    it('returns at most 16 MiB of one, but finds it', () => {
      const harness = withLarge(1, 17 * mebibyte);
      assert.match(String(harness.query(...search)), /^-Reading the document doc:0 takes too much/);
      assert.deepEqual(harness.query(...search, 'RETURN', '1', 'n'), [1, 'doc:0', ['n', '0']]);
    });

    it('pauses between loading one and packing it', () => {
      const countTurns = (byteLength: number): number => {
        const harness = withLarge(1, byteLength);
        harness.settle();
        const asked = harness.ask(search);
        let count = 0;
        turnUntil(harness, () => ++count > 0 && asked.reply !== undefined);
        return count;
      };
      assert.equal(countTurns(mebibyte), countTurns(mebibyte / 8) + 1);
    });

    it('returns at most 64 MiB, and keeps as much of what is overwritten', () => {
      const harness = withLarge(5, 14 * mebibyte);
      assert.match(
        String(harness.query(...search)),
        /^-The hits or rows may have at most 67108864 bytes/,
      );
      const asked = harness.ask([...search, 'LIMIT', '0', '1']);
      awaitMoment(harness);
      overwrite(harness, 5);
      harness.settle();
      assert.match(String(asked.reply), /^-TRYAGAIN Too many documents have changed/);
    });

    it('limits what all searches of a transaction return together', () => {
      const harness = withLarge(1, 15 * mebibyte);
      const served = serveCalls(harness, new Array(12).fill(search));
      harness.settle();
      const errors = errorsOf(served);
      assert.equal(errors[0], undefined);
      assert.match(String(errors.at(-1)), /searches of a transaction/);
    });

    it('limits what all searches keep together, and frees it', () => {
      const harness = withLarge(15, mebibyte);
      harness.run('HSET', 'doc:!', 'n', '1');
      const errorsAfterWrite = (searchCount: number) => {
        const ofSmall = [...search, 'LIMIT', '0', '1'];
        const served = serveCalls(harness, new Array(searchCount).fill(ofSmall));
        awaitMoment(harness);
        overwrite(harness, 15);
        harness.settle();
        return errorsOf(served);
      };
      assert.match(String(errorsAfterWrite(20).find(Boolean)), /^TRYAGAIN Too many documents/);
      assert.deepEqual(errorsAfterWrite(2), [undefined, undefined]);
    });
  });
});
