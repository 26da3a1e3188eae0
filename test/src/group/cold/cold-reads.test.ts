import assert from 'node:assert/strict';
import type { Reply } from '../../../../resp/internal.js';
import { Database, isDamage, keySlot, slotMoveArgs } from '../../../../sqlite-sm/internal.js';
import { ConfirmedReads } from '../../../../src/group/confirmed-reads.js';
import {
  internalCaller,
  PendingRead,
  type ReplyTarget,
  TransactionRead,
  unsentReplies,
} from '../../../../src/link/index.js';
import { memoryShares } from '../../../../src/options/index.js';
import { type ExecutionTimes, Statistics } from '../../../../src/statistics/index.js';
import { ColdMachine } from '../../../sqlite-sm/cold/fetch-fixture.js';
import {
  encodeBatch,
  encodeTransactionRecord,
  makeDirectory,
  removeDirectories,
  type ShownReply,
  show,
} from '../../../sqlite-sm/machine-fixture.js';

const long = (text: string) => text.repeat(200);
const [a, b] = [long('a'), long('b')];

describe('A read of cold data', () => {
  let cold: ColdMachine;
  let reads: ConfirmedReads;
  const turns: (() => void)[] = [];
  let answers: ShownReply[];
  let link: { -readonly [Name in keyof ReplyTarget]: ReplyTarget[Name] };

  beforeEach(() => {
    cold = new ColdMachine();
    cold.run('MSET', 'a', a, 'b', b, 'hot', '1');
    cold.run('HSET', 'h', 'f', a);
    cold.evict();
    answers = [];
    link = { isClosed: false, session: internalCaller() } as ReplyTarget;
    const { machine } = cold;
    reads = new ConfirmedReads({
      machine,
      statistics: new Statistics(0),
      times: {} as ExecutionTimes,
      nowMicroseconds: () => 0,
      isReadable: () => !machine.isInstalling && !machine.hasFailed,
      redirect: () => answers.push('redirected'),
      settle: (_, reply) => answers.push(show(reply)),
      requestNewerStamp: () => assert.fail(),
      later: (callback) => turns.push(callback),
      flush: () => {},
    });
  });

  afterEach(() => {
    cold.close();
    removeDirectories();
  });

  function send(client: number, ...words: string[]): void {
    const args = words.map((word) => Buffer.from(word));
    reads.run([Object.assign(new PendingRead(link, 0, 0, args), { client })]);
  }

  function assertAnswers(...expected: ShownReply[]): void {
    cold.deliver();
    assert.deepEqual(answers, expected);
    assert.equal(cold.blockingReads, 0);
  }

  it('lets other clients of its link go on', () => {
    send(1, 'GET', 'a');
    send(2, 'GET', 'hot');
    assert.deepEqual(answers, ['1']);
    assertAnswers('1', a);
  });

  it('runs before the later reads of its client, whose data is fetched meanwhile', () => {
    send(1, 'GET', 'a');
    send(1, 'GET', 'hot');
    send(1, 'HGET', 'h', 'f');
    assert.equal(cold.steps.reverse().length, 2);
    cold.run('SET', 'hot', '2');
    cold.run('SET', 'a', '2');
    assertAnswers('2', '2', a);
  });

  it('fetches all keys of MGET together, and each once', () => {
    send(1, 'MGET', 'a', 'hot', 'b', 'a');
    assert.equal(cold.steps.length, 2);
    assertAnswers([a, '1', b, a]);
  });

  it('fetches the keys of a transaction together', () => {
    const record = encodeTransactionRecord(['a', 'b'].map((key) => encodeBatch([['GET', key]])));
    reads.run([new TransactionRead(link, 0, 0, record)]);
    assert.equal(cold.steps.length, 2);
    assertAnswers([a, b]);
  });

  it('fetches keys that it finds only when it runs', () => {
    cold.run('RPUSH', '{x}', 'a', 'b');
    cold.run('MSET', '{x}a', a, '{x}b', b);
    cold.evict();
    send(1, 'SORT_RO', '{x}', 'ALPHA', 'GET', '{x}*');
    assertAnswers([a, b]);
  });

  it('reads only the undeclared keys of a script at once', () => {
    send(1, 'EVAL_RO', "return redis.call('MGET', KEYS[1], 'b')", '1', 'a');
    cold.deliver();
    assert.deepEqual([answers, cold.blockingReads], [[[a, b]], 1]);
  });

  it('is not needed for what is always in memory', () => {
    for (const command of ['STRLEN', 'EXISTS', 'TTL']) send(1, command, 'a');
    assert.deepEqual([answers, cold.memory.cold.reads], [[200, 1, -1], 0]);
  });

  const slot = keySlot(Buffer.from('a'));
  for (const isRead of [false, true]) {
    for (const [what, commands, expected] of [
      ['overwritten', [['SET', 'a', long('c')]], long('c')],
      ['deleted', [['DEL', 'a']], null],
      [
        'made anew',
        [
          ['DEL', 'a'],
          ['SET', 'a', long('c')],
        ],
        long('c'),
      ],
      [
        'followed by another key',
        [
          ['DEL', 'a'],
          ['SET', 'c', long('c')],
        ],
        null,
      ],
      ['flushed', [['FLUSHALL']], null],
      ['flushed and made anew', [['FLUSHALL'], ['SET', 'a', long('c')]], long('c')],
      [
        'expired',
        [
          ['PEXPIRE', 'a', '1'],
          ['SET', 'hot', '1'],
        ],
        null,
      ],
      ['moved', [slotMoveArgs.handOver(2, 7, [[slot, slot]])], 'redirected'],
    ] as const) {
      it(`notices that its key was ${what} ${isRead ? 'after' : 'before'} SQLite read it`, () => {
        send(1, 'GET', 'a');
        if (isRead) cold.step();
        for (const command of commands) {
          cold.run(...command);
          cold.nowMs += 10;
        }
        cold.evict();
        assertAnswers(expected);
      });
    }
  }

  it('leaves no old value in a snapshot that was installed meanwhile', () => {
    const leader = new ColdMachine();
    const snapshot = makeDirectory();
    leader.run('SET', 'a', long('c'));
    leader.machine.writeSnapshot(snapshot, assert.ifError);
    leader.stepped.pass(500);
    leader.close();
    send(1, 'GET', 'a');
    cold.step();
    cold.machine.readSnapshot(snapshot, assert.ifError);
    cold.stepped.pass(100);
    assertAnswers(long('c'));
  });

  it('waits for the end of an entry', () => {
    send(1, 'MGET', 'a', 'hot');
    cold.machine.begin(
      cold.entry(
        encodeBatch([
          ['SET', 'hot', '2'],
          ['SET', 'hot', '3'],
        ]),
      ),
    );
    assert.equal(
      cold.machine.goOn(() => true),
      false,
    );
    assertAnswers();
    cold.machine.goOn();
    reads.onApplied();
    assertAnswers([a, '3']);
  });

  it('lets its data be evicted again, also when its client has left', () => {
    const before = cold.memory.cold.total('coldBytes');
    send(1, 'GET', 'a');
    send(1, 'GET', 'b');
    link.isClosed = true;
    assertAnswers(null, null);
    // Each entry updates the counts.
    cold.run('SET', 'hot', '2');
    assert.equal(cold.memory.cold.total('coldBytes'), before - 400);
    cold.evict();
    assert.equal(cold.memory.cold.total('coldBytes'), before);
  });

  it('waits for its turn while others fetch much', () => {
    const size = 256 * 1024;
    for (let i = 0; i < 80; i++) cold.run('SETRANGE', `k${i}`, `${size - 2}`, `${10 + i}`);
    cold.evict();
    for (let i = 0; i < 80; i++) send(i, 'GETRANGE', `k${i}`, '-2', '-1');
    while (cold.steps.length > 0) {
      assert(cold.steps.length <= memoryShares.fetchBytes / size);
      cold.step();
    }
    assertAnswers(...Array.from({ length: 80 }, (_, i) => `${10 + i}`));
  });

  it('waits for slow clients only if its value is large', () => {
    cold.run('SETRANGE', 'large', '100000', 'x');
    cold.evict();
    const slowClient = { outputBytes: memoryShares.pinnedBytes };
    unsentReplies.onWritten(slowClient);
    send(1, 'GETRANGE', 'large', '-1', '-1');
    send(2, 'GET', 'a');
    turns.pop()!();
    assertAnswers(a);
    slowClient.outputBytes = 0;
    turns.pop()!();
    assertAnswers(a, 'x');
  });

  it('fails if its cold data does not fit into memory, unlike a logged command', () => {
    const value = 'v'.repeat(10_000);
    for (let id = 1; id <= 200; id++) cold.run('XADD', 's', `${id}`, 'f', value);
    const { reader } = cold.machine;
    reader.coldMemoryMax = 1_000_000;
    const read = (...words: string[]) => {
      cold.evict();
      const args = words.map((word) => Buffer.from(word));
      return show(reader.read(0, args, cold.nowMs) as Reply);
    };
    assert.match(String(read('XRANGE', 's', '-', '+')), /OOM This command reads more/);
    assert.equal((cold.run('XRANGE', 's', '-', '+') as unknown[]).length, 200);
    assert.deepEqual(read('XRANGE', 's', '7', '7'), [['7-0', ['f', value]]]);
    reader.coldMemoryMax = 1;
    assert.match(String(read('MGET', 'a', 'b')), /OOM This command reads more/);
    assert.deepEqual(read('MGET', 'a', 'hot'), [a, '1']);
  });

  it('gets an error while the disk hangs, and works again afterwards', () => {
    send(1, 'GET', 'a');
    send(1, 'GET', 'hot');
    cold.step();
    cold.stepped.pass(11_000);
    send(2, 'GET', 'b');
    assert.deepEqual(
      answers.splice(0).map((reply) => /TRYAGAIN/.test(String(reply))),
      [true, false, true],
    );
    cold.run('SET', 'a', long('c'));
    cold.evict();
    cold.deliver();
    send(1, 'GET', 'a');
    assertAnswers(long('c'));
  });

  it('works again after a hang during which no read had begun', () => {
    send(1, 'GET', 'a');
    cold.stepped.pass(11_000);
    assert.match(String(answers.pop()), /TRYAGAIN/);
    cold.deliver();
    cold.stepped.pass(6000);
    send(1, 'GET', 'a');
    assertAnswers(a);
  });

  it('is repeated on the own thread when a fetch thread fails', () => {
    cold.fetcher.fails = true;
    send(1, 'GET', 'a');
    send(2, 'HGET', 'h', 'f');
    assertAnswers(a, a);
  });

  it('stops the replica when live.db has lost the row', () => {
    const database = Database.open(`${cold.directory}/live.db`, { isShared: true });
    database.execute("DELETE FROM key_rows WHERE name = CAST('a' AS BLOB)");
    database.close();
    send(1, 'GET', 'a');
    cold.deliver();
    assert.throws(() => cold.stepped.pass(10), isDamage);
    cold.stepped.pass(10);
    assert.deepEqual(answers, ['redirected']);
  });
});
