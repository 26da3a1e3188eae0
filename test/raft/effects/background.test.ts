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
  return {
    scheduler,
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
    /** Returns the tasks that have had a slice. */
    turn(clientsMs = 0) {
      nowMs += clientsMs;
      const callbacks = atTurnEnd;
      atTurnEnd = [];
      ran = [];
      for (const callback of callbacks) callback();
      return ran.join('');
    },
  };
}

describe('BackgroundScheduler', () => {
  it('bounds the sum of all slices of a turn, and lets the tasks take turns', () => {
    const { startTask, turn } = thread();
    for (const name of 'abcde') startTask(name, 2);
    assert.deepEqual([turn(), turn(), turn(), turn()], ['ab', 'cd', 'ea', 'bc']);
  });

  it('gives a task one slice in a turn, even if time is left', () => {
    const { startTask, turn } = thread();
    startTask('a', 1);
    assert.deepEqual([turn(), turn()], ['a', 'a']);
  });

  it('runs a slice that is longer than the allowance, and nothing after it', () => {
    const { startTask, turn } = thread();
    startTask('a', 20);
    startTask('b', 20);
    assert.deepEqual([turn(), turn(), turn()], ['a', 'b', 'a']);
  });

  it('gives the tasks as much time as the clients of a saturated thread take', () => {
    const { startTask, turn } = thread();
    for (const name of 'abcdefgh') startTask(name, 2);
    assert.deepEqual([turn(10), turn(0), turn(100)], ['abcde', 'fg', 'habcdefg']);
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
