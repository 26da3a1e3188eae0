// Scripts and libraries draw on the budget of their record. The limits are a thousandth of the real
// ones, so each count here stands for a thousand times as many.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { recordLimits } from '../../sqlite-sm/base/budget.js';
import { encodePermissions, findCommand, raiseVersionArgs } from '../../sqlite-sm/index.js';
import { scriptLimits } from '../../sqlite-sm/scripts/script-runner.js';
import { twoPhaseApplyVersion } from './apply-versions.js';
import {
  encodeBatch,
  encodeTransactionRecord,
  MachineHarness,
  readKind,
  removeDirectories,
  type ShownReply,
  show,
  toBuffer,
  writeKind,
} from './machine-fixture.js';

const tooMuch = /^-ERR This takes more time or memory/;
const endless = ['EVAL', 'while true do end', '0'];

describe('Scripts in the budget of a record', () => {
  const realLimits = { ...recordLimits };
  const realSteps = scriptLimits.steps;
  let harness: MachineHarness;
  /** A replica that answers nobody. */
  let silent: MachineHarness;

  beforeEach(() => {
    Object.assign(recordLimits, { steps: realLimits.steps / 1000, bytes: realLimits.bytes / 1024 });
    scriptLimits.steps = realSteps / 1000;
    [harness, silent] = [new MachineHarness(), new MachineHarness()];
  });
  afterEach(() => {
    Object.assign(recordLimits, realLimits);
    scriptLimits.steps = realSteps;
    assert.equal(silent.machine.digest(), harness.machine.digest());
    for (const { machine } of [harness, silent]) machine.close();
    removeDirectories();
  });

  function apply(payload: Buffer): ShownReply[] {
    const replies = harness.runPayload(payload);
    silent.machine.apply(harness.lastEntry());
    return replies;
  }

  function recordOf(command: string[]): Buffer {
    const found = findCommand(Buffer.from(command[0]!))!;
    return encodeBatch([command], { kind: found.isWrite ? writeKind : readKind });
  }

  const run = (...command: string[]) => apply(recordOf(command))[0];
  const transactionOf = (commands: string[][]) => encodeTransactionRecord(commands.map(recordOf));
  const transact = (commands: string[][]) => apply(transactionOf(commands))[0] as ShownReply[];
  const repeat = (count: number, command: string[]) => Array<string[]>(count).fill(command);
  const refusedIn = (replies: ShownReply[]) => replies.filter((each) => tooMuch.test(`${each}`));
  /** About so many Lua steps. */
  const loop = (steps: number) => `for i = 1, ${steps} do end return 1`;

  it('keeps a budget for each script below the apply version', () => {
    apply(encodeBatch([raiseVersionArgs(twoPhaseApplyVersion)]));
    assert.deepEqual(transact(repeat(30, ['EVAL', loop(40_000), '0'])), Array(30).fill(1));
    const stopped = apply(encodeBatch(repeat(12, endless)));
    for (const reply of stopped) assert.match(`${reply}`, /needs more than 50000 steps/);
    const calls = "for i = 1, 1000 do redis.call('sadd', 's', i) end";
    assert.match(`${run('EVAL', calls, '0')}`, /needs more than 50000 steps/);
  });

  describe('from the apply version on', () => {
    beforeEach(() => {
      for (const each of [harness, silent]) each.raiseVersion();
    });

    it('ends a transaction of endless scripts at the second one', () => {
      const replies = transact([['SET', 'a', '1'], ...repeat(5000, endless), ['SET', 'b', '1']]);
      assert.equal(replies[0], '+OK');
      assert.match(`${replies[1]}`, /^-ERR The script needs more than 50000 steps/);
      assert.equal(refusedIn(replies).length, 5000);
      assert.deepEqual(run('MGET', 'a', 'b'), ['1', null]);
    });

    it('undoes the script that exceeds it, which pcall cannot prevent', () => {
      const script = `redis.call('incr', 'n') pcall(function() ${loop(30_000)} end)`;
      const replies = transact(repeat(4, ['EVAL', script, '0']));
      assert.deepEqual(replies.slice(0, 2), [null, null]);
      assert.equal(refusedIn(replies).length, 2);
      assert.equal(run('GET', 'n'), '2');
    });

    it('counts scripts that fail, and functions', () => {
      const failing = ['EVAL', "for i = 1, 30000 do end error('no')", '0'];
      assert.equal(refusedIn(transact(repeat(10, failing))).length, 8);
      const code = `#!lua name=l\nredis.register_function('f', function() ${loop(30_000)} end)`;
      assert.equal(run('FUNCTION|LOAD', 'load', 'replace', code), 'l');
      assert.equal(refusedIn(transact(repeat(10, ['FCALL', 'f', '0']))).length, 8);
    });

    it('limits the scripts that only read, in the log and outside it', () => {
      const reads = repeat(10, ['EVAL_RO', loop(30_000), '0']);
      assert.equal(refusedIn(transact(reads)).length, 8);
      const outside = harness.machine.readTransaction(transactionOf(reads), harness.nowMs);
      assert.equal(refusedIn(show(outside as never) as ShownReply[]).length, 8);
    });

    it('gives reads a quarter before a write, and what is left after the last one', () => {
      const [read, write] = [
        ['EVAL_RO', loop(10_000), '0'],
        ['EVAL', loop(45_000), '0'],
      ] as [string[], string[]];
      const early = transact([...repeat(3, read), write]);
      assert.deepEqual([early[0], refusedIn(early).length, early[3]], [1, 2, 1]);
      assert.equal(refusedIn(transact([['SET', 'a', '1'], ...repeat(6, read)])).length, 0);
      assert.equal(refusedIn(transact([write, ...repeat(6, read)])).length, 4);
    });

    for (const call of [
      "'sadd', KEYS[1], i",
      "'set', 'key:' .. i, i, 'ex', 100",
      "'hset', KEYS[1], 'f' .. i, i",
      "'zadd', KEYS[1], i, 'm' .. i",
    ]) {
      it(`has room for a loop of redis.call(${call})`, () => {
        const script = `for i = 1, ARGV[1] + 0 do redis.call(${call}) end return 1`;
        assert.match(`${run('EVAL', script, '1', 's', '1500')}`, /^-ERR /);
        assert.equal(run('DBSIZE'), 0);
        assert.equal(run('EVAL', script, '1', 's', '1000'), 1);
      });
    }

    it('counts long key names and messages, which are kept until the script ends', () => {
      const name = 'k'.repeat(1000);
      for (const call of ["'set', KEYS[1], 1", "'publish', 'news', KEYS[1]"]) {
        const script = (count: number) => `for i = 1, ${count} do redis.call(${call}) end`;
        assert.equal(run('EVAL', script(200), '1', name), null);
        assert.match(`${run('EVAL', script(300), '1', name)}`, tooMuch);
      }
      // A value counts once.
      const values = "for i = 1, 20 do redis.call('set', i, ARGV[1]) end";
      assert.equal(run('EVAL', values, '0', 'v'.repeat(10_000)), null);
    });

    it('charges each lookup of a long key', () => {
      const script = "for i = 1, 500 do redis.call('get', KEYS[1]) end";
      assert.equal(run('EVAL', script, '1', 'k'.repeat(500)), null);
      assert.match(`${run('EVAL', script, '1', 'k'.repeat(2000))}`, tooMuch);
    });

    it('charges compilation once for each script, whether or not it was cached', () => {
      const source = `local a = 0 ${'a = a + 1 '.repeat(100)} return a`;
      const sha1 = createHash('sha1').update(source).digest('hex');
      assert.equal(run('SCRIPT|LOAD', 'load', source), sha1);
      assert.deepEqual(transact(repeat(100, ['EVALSHA', sha1, '0'])), Array(100).fill(100));
      const others = [1, 2, 3, 4, 5].map((at) => ['EVAL', `${source} + ${at}`, '0']);
      const first = transact(others);
      assert.equal(refusedIn(first).length, 2);
      assert.deepEqual(transact(others), first);
    });

    it('charges scripts and libraries that are only loaded, or have an error', () => {
      const body = `local a = 0 ${'a = a + 1 '.repeat(100)}`;
      const library = `#!lua name=l\n${body} redis.register_function('f', function() end)`;
      for (const command of [
        ['SCRIPT|LOAD', 'load', `${body} )`],
        ['FUNCTION|LOAD', 'load', 'replace', library],
        ['FUNCTION|LOAD', 'load', 'replace', `${library} )`],
        ['FUNCTION|LOAD', 'load', 'replace', '#!lua name=l\nfor i = 1, 20000 do end'],
      ]) {
        assert.equal(refusedIn(transact(repeat(10, command))).length, 7);
      }
    });

    it('charges libraries that are restored, dumped or listed', () => {
      const body = `local a = 0 ${'a = a + 1 '.repeat(100)} --${'x'.repeat(2000)}`;
      const library = `#!lua name=l\n${body}\nredis.register_function('f', function() end)`;
      assert.equal(run('FUNCTION|LOAD', 'load', library), 'l');
      const payload = harness.machine.read(0, ['function|dump', 'dump'].map(toBuffer), 0) as Buffer;
      const restore = encodeBatch([['FUNCTION|RESTORE', 'restore', payload, 'flush']]);
      const restored = apply(encodeTransactionRecord(Array(10).fill(restore)))[0] as ShownReply[];
      assert.deepEqual([restored[0], refusedIn(restored).length], ['+OK', 8]);
      for (const command of [
        ['FUNCTION|DUMP', 'dump'],
        ['FUNCTION|LIST', 'list', 'withcode'],
      ]) {
        const { length } = refusedIn(transact(repeat(100, command)));
        assert(length > 0 && length < 50, `${length} are refused`);
      }
    });

    it('charges the key patterns of the user', () => {
      const keys = Array.from({ length: 1000 }, (_, at) => {
        return { pattern: Buffer.from(`${at}:*`), mayRead: true, mayWrite: true };
      });
      const grant = { commands: 'all', keys, channels: 'all', databases: 'all' } as const;
      const user = encodePermissions({ name: 'ada', permissions: [grant] });
      const script = "for i = 1, 10 do redis.call('incr', '999:n') end";
      const records = repeat(50, ['EVAL', script, '0']).map(recordOf);
      const refusedFor = (permissions?: Buffer) =>
        refusedIn(apply(encodeTransactionRecord(records, [], permissions))[0] as ShownReply[]);
      assert.equal(refusedFor().length, 0);
      assert(refusedFor(user).length > 10);
    });

    it('tells long scripts of the same length apart', () => {
      const [one, two] = [1, 2].map((at) => ['EVAL', `${' '.repeat(17_000)}return ${at}`, '0']);
      assert.deepEqual(transact([one!, two!, one!]), [1, 2, 1]);
    });

    it('halves the steps of later scripts in an entry for each one that is aborted', () => {
      const modest = ['EVAL', loop(5000), '0'];
      const replies = apply(
        encodeBatch([endless, modest, ...repeat(3, endless), modest, ['SET', 'a', '1']]),
      );
      assert.equal(replies[1], 1);
      assert.match(`${replies[5]}`, tooMuch);
      assert.equal(replies[6], '+OK');
      assert.equal(run(...modest), 1);
    });
  });
});
