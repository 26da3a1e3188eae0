import assert from 'node:assert/strict';
import { BackgroundScheduler } from '../../../raft/effects/background.js';

/** A scheduler whose clock, turns and timers the test advances. */
function thread() {
  let nowMs = 0;
  let atTurnEnd: (() => void)[] = [];
  const timers = new Set<() => void>();
  const startTimer = (_ms: number, callback: () => void) => {
    timers.add(callback);
    return () => void timers.delete(callback);
  };
  const scheduler = new BackgroundScheduler(
    { after: startTimer, every: startTimer, atTurnEnd: (each) => void atTurnEnd.push(each) },
    () => nowMs,
  );
  let ran: string[] = [];
  /** Returns the tasks that have had a slice. */
  const turn = (clientsMs = 0) => {
    nowMs += clientsMs;
    const callbacks = atTurnEnd;
    atTurnEnd = [];
    ran = [];
    for (const callback of callbacks) callback();
    return ran.join('');
  };
  return {
    scheduler,
    turn,
    turns: (length: number, clientsMs = 0) => Array.from({ length }, () => turn(clientsMs)),
    fireTimers() {
      for (const callback of timers) callback();
    },
    /** A task that never ends. */
    startTask(name: string, sliceMs: number) {
      const slice = () => {
        ran.push(name);
        nowMs += sliceMs;
        scheduler.atTurnEnd(slice);
      };
      scheduler.atTurnEnd(slice);
    },
  };
}

describe('BackgroundScheduler', () => {
  it('bounds the sum of all slices of a run, and lets the tasks take turns', () => {
    const { startTask, turns } = thread();
    for (const name of 'abcde') startTask(name, 2);
    assert.deepEqual(turns(10), ['ab', '', '', 'cd', '', '', 'ea', '', '', 'bc']);
  });

  it('gives a task one slice for each turn, even if time is left', () => {
    const { startTask, turns } = thread();
    startTask('a', 1);
    assert.deepEqual(turns(7), ['a', '', '', 'aaa', '', '', 'aaa']);
  });

  it('runs in every turn while its slices take hardly any time', () => {
    const { startTask, turns } = thread();
    startTask('a', 0.1);
    assert.deepEqual(turns(3), ['a', 'a', 'a']);
  });

  it('runs a slice that is longer than the allowance, and nothing after it', () => {
    const { startTask, turns } = thread();
    startTask('a', 20);
    startTask('b', 20);
    assert.deepEqual(turns(7), ['a', '', '', 'b', '', '', 'a']);
  });

  it('gives the tasks as much time as the clients of a saturated thread take', () => {
    const { startTask, turn, turns } = thread();
    for (const name of 'abcdefgh') startTask(name, 2);
    assert.equal(turn(10), 'abcde');
    assert.deepEqual(turns(3, 0), ['', '', 'fg']);
    assert.deepEqual(turns(2, 6), ['', 'habcde']);
    assert.deepEqual(turns(2, 100), ['fghabcde', 'fghabcde']);
  });

  it('lets a task catch up only briefly after a long turn', () => {
    const { startTask, turn } = thread();
    startTask('a', 2);
    startTask('b', 2);
    assert.deepEqual([turn(), turn(), turn(), turn(50)], ['ab', '', '', 'aba']);
  });

  it('does not call a timer that is cancelled while it waits in the queue', () => {
    const { scheduler, fireTimers, turn } = thread();
    const called: string[] = [];
    const cancel = scheduler.after(1, () => called.push('cancelled'));
    scheduler.after(1, () => called.push('kept'));
    fireTimers();
    cancel();
    turn();
    assert.deepEqual(called, ['kept']);
  });

  it('queues a periodic timer only once, however late it is', () => {
    const { scheduler, fireTimers, turn } = thread();
    let calls = 0;
    scheduler.every(1, () => calls++);
    fireTimers();
    fireTimers();
    turn();
    assert.equal(calls, 1);
    fireTimers();
    turn();
    assert.equal(calls, 2);
  });

  it('goes on with the other tasks after a slice has thrown', () => {
    const { scheduler, startTask, turn } = thread();
    scheduler.atTurnEnd(() => {
      throw new Error('failed');
    });
    startTask('a', 1);
    assert.throws(() => turn(), /failed/);
    assert.equal(turn(), 'a');
  });
});
