import assert from 'node:assert/strict';
import { mock } from 'node:test';
import type { Reply } from '../../../resp/index.js';
import { keySlot, slotMoveArgs, takeSlotsArgs } from '../../../sqlite-sm/index.js';
import { ConfirmedReads } from '../../../src/group/confirmed-reads.js';
import {
  PendingRead,
  type ReplyTarget,
  WatchedKey,
  WatchRead,
} from '../../../src/link/pending-command.js';
import type { ExecutionTimes } from '../../../src/statistics/execution-times.js';
import { Statistics } from '../../../src/statistics/statistics.js';
import { encodeBatch, useMachine } from '../../sqlite-sm/machine-fixture.js';

const slotOfA = keySlot(Buffer.from('a'));

describe('A read that was taken before its slot moved', () => {
  const harness = useMachine();
  let answers: Reply[];
  let redirected: PendingRead[];
  let reads: ConfirmedReads;

  beforeEach(() => {
    answers = [];
    redirected = [];
    harness().raiseVersion();
    harness().run(...takeSlotsArgs([[0, 16383]]));
    harness().run('MSET', 'a', '1', 'b', '2');
    harness().run(...slotMoveArgs.handOver(2, 7, [[slotOfA, slotOfA]]));
  });

  function run(args: readonly string[], client: Partial<ReplyTarget> = {}, more = {}): PendingRead {
    reads = new ConfirmedReads({
      machine: harness().machine,
      statistics: new Statistics(0),
      times: {} as ExecutionTimes,
      nowMicroseconds: () => 0,
      isReadable: () => true,
      redirect: (pending) => redirected.push(pending),
      settle: (_pending, reply) => answers.push(reply),
      requestNewerStamp: () => assert.fail(),
      later: () => assert.fail(),
      flush: () => {},
    });
    const session = { isNoTouch: false };
    const target = { isClosed: false, session, ...client } as unknown as ReplyTarget;
    const words = args.map((word) => Buffer.from(word));
    const pending =
      args[0] === 'WATCH'
        ? new WatchRead(target, 0, slotOfA, words, [new WatchedKey(0, words[1]!)])
        : new PendingRead(target, 0, slotOfA, words);
    pending.clockMs = harness().nowMs;
    Object.assign(pending, more);
    reads.run([pending]);
    return pending;
  }

  it('is not answered here', () => {
    const read = run(['GET', 'a']);
    const watch = run(['WATCH', 'a']);
    const many = run(['MGET', 'b', 'a']);
    assert.deepEqual([answers, redirected], [[], [read, watch, many]]);
  });

  it('is answered when it is of another slot, or of none', () => {
    run(['GET', 'b']);
    run(['DBSIZE']);
    assert.deepEqual([answers.map(String), redirected], [['2', '1'], []]);
  });

  it('is not run when its client has left, unless it is a transaction with messages', () => {
    run(['GET', 'b'], { isClosed: true });
    run(['GET', 'b'], { isClosed: true }, { transaction: {} });
    assert.deepEqual(answers.map(String), ['null', '2']);
  });

  it('goes back to the proxy that has sent it', () => {
    const taken: unknown[] = [];
    const read = run(['GET', 'a'], {
      takeBack: (pending, isOwned) => taken.push(pending, isOwned) > 0,
    });
    assert.deepEqual([taken, answers, redirected], [[read, false], [], []]);
  });

  it('waits for the end of an entry that is under way', () => {
    const { machine } = harness();
    machine.begin(
      harness().entry(
        encodeBatch([
          ['INCR', 'b'],
          ['INCR', 'b'],
        ]),
      ),
    );
    machine.goOn(() => true);
    run(['GET', 'b']);
    reads.onApplied();
    assert.deepEqual(answers, []);
    machine.goOn();
    reads.onApplied();
    reads.onApplied();
    assert.deepEqual(answers.map(String), ['4']);
  });
});

describe('Long reads', () => {
  const harness = useMachine();
  const target = { isClosed: false, session: { isNoTouch: false } } as unknown as ReplyTarget;
  const words = ['VSIM', 'set', 'ELE', 'a', 'FILTER', `.n in [${'1,'.repeat(50_000)}1]`];
  const args = words.map((word) => Buffer.from(word));

  beforeEach(() => {
    harness().raiseVersion();
    harness().run('VADD', 'set', 'VALUES', '1', '1', 'a');
  });

  function begin(length: number, nowMicroseconds = () => 0) {
    const turns: (() => void)[] = [];
    const answers: Reply[] = [];
    const reads = new ConfirmedReads({
      machine: harness().machine,
      statistics: new Statistics(0),
      times: {} as ExecutionTimes,
      nowMicroseconds,
      isReadable: () => true,
      redirect: () => assert.fail(),
      settle: (_pending, reply) => answers.push(reply),
      requestNewerStamp: () => assert.fail(),
      later: (callback) => turns.push(callback),
      flush: () => {},
    });
    reads.run(Array.from({ length }, () => new PendingRead(target, 0, keySlot(args[1]!), args)));
    /** Returns the number of turns. */
    function finish(): number {
      let count = 0;
      for (; turns.length > 0; count++) {
        assert.equal(turns.length, 1);
        turns.pop()!();
      }
      assert.deepEqual(answers, new Array(length).fill([]));
      return count;
    }
    return { answers, finish };
  }

  it('take one slice in each turn, however many they are', () => {
    const slices = mock.method(harness().machine.reader, 'readSlice').mock;
    const { answers, finish } = begin(3);
    assert.deepEqual([answers, slices.callCount()], [[], 1]);
    finish();
  });

  it('do less in a slice if the time passes faster', () => {
    let now = 0;
    const usual = begin(1).finish();
    const slow = begin(1, () => (now += 5000)).finish();
    assert(usual > 0 && slow >= 3 * usual, `${slow} and ${usual} turns`);
  });
});
