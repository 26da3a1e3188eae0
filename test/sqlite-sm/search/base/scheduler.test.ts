import assert from 'node:assert/strict';
import {
  awaited,
  type Guard,
  Mutex,
  Scheduler,
  Signal,
  type Task,
} from '../../../../sqlite-sm/search/base/scheduler.js';
import { ManualTimers } from '../../machine-fixture.js';

describe('A scheduler', () => {
  let scheduler: Scheduler;
  let timers: ManualTimers;
  let turnEnds: (() => void)[];
  let events: string[];
  let nowMs: number;

  beforeEach(() => {
    [timers, turnEnds, events, nowMs] = [new ManualTimers(), [], [], 0];
    scheduler = new Scheduler({
      timers: {
        after: (ms, callback) => timers.after(ms, callback),
        atTurnEnd: (callback) => void turnEnds.push(callback),
      },
      monotonicMs: () => nowMs,
    });
  });

  function start(task: Task<string>, guard: Guard = () => undefined): void {
    scheduler.start(task, guard, (error, result) => events.push(String(error ?? result)));
  }

  /** The events since the last call. */
  const seen = (): string => events.splice(0).join(' ');

  function turn(): string {
    for (const callback of turnEnds.splice(0)) callback();
    return seen();
  }

  /** Each step takes a millisecond. */
  function* steps(name: string, count: number): Task<string> {
    for (let step = 0; step < count; step++) {
      events.push(name);
      nowMs++;
      yield;
    }
    return `${name}!`;
  }

  function* sleeper(signal: Signal): Task<string> {
    try {
      yield signal.wait;
      return 'woken';
    } finally {
      events.push('finally');
    }
  }

  it('gives all tasks together 2 ms in a turn, one after the other', () => {
    start(steps('a', 5));
    start(steps('b', 3));
    assert.deepEqual(
      [seen(), turn(), turn(), turn(), turn()],
      ['a a', 'a a', 'b b', 'a a! b', 'b!'],
    );
    assert.deepEqual([turnEnds.length, timers.isPending], [0, false]);
  });

  it('lets short tasks begin at once until they have used up the slice', () => {
    for (const name of ['a', 'b', 'c']) start(steps(name, 1));
    assert.deepEqual([seen(), turn()], ['a a! b', 'b! c c!']);
  });

  it('leaves some turns to others after a long step', () => {
    function* slow(): Task<string> {
      nowMs += 20;
      yield;
      return yield* steps('a', 3);
    }
    start(slow());
    assert.deepEqual(Array.from({ length: 6 }, turn), ['', '', '', '', 'a a', 'a a!']);
  });

  it('runs the tasks of a mutex in their order, also if one is ended while it waits', () => {
    const [mutex, signal] = [new Mutex(), new Signal()];
    const errors: Error[] = [];
    start(mutex.run(sleeper(signal)));
    start(mutex.run(steps('a', 0)), () => errors.pop());
    for (const name of ['b', 'c']) start(mutex.run(steps(name, 0)));
    errors.push(new Error('late'));
    timers.fire();
    signal.wakeAll();
    assert.equal(seen(), 'Error: late finally woken b! c!');
  });

  it('does not run a task inside another one', () => {
    const signal = new Signal();
    function* waker(): Task<string> {
      yield;
      signal.wakeAll();
      return 'waker';
    }
    start(sleeper(signal));
    start(waker());
    assert.equal(seen(), 'waker finally woken');
  });

  it('resumes a task once for each wait', () => {
    const callbacks: ((result: string) => void)[] = [];
    function* task(): Task<string> {
      events.push(yield* awaited<string>((done) => done('at once')));
      events.push(yield* awaited<string>((done) => callbacks.push(done)));
      return yield* awaited<string>(() => {});
    }
    start(task());
    callbacks[0]!('later');
    callbacks[0]!('again');
    assert.equal(seen(), 'at once later');
  });

  it('reports what a task throws, and goes on with the others', () => {
    function* failing(): Task<string> {
      yield;
      throw new Error('failed');
    }
    start(failing());
    start(steps('a', 0));
    assert.equal(seen(), 'Error: failed a!');
  });

  it('ends a sleeping task with the error of its guard, even if that does not last', () => {
    const errors: Error[] = [];
    start(sleeper(new Signal()), () => errors.pop());
    timers.fire();
    assert.equal(seen(), '');
    errors.push(new Error('late'));
    timers.fire();
    assert.equal(seen(), 'finally Error: late');
    timers.fire();
    assert(!timers.isPending);
  });

  it('runs nothing after it was stopped', () => {
    const signal = new Signal();
    start(sleeper(signal));
    start(steps('a', 5));
    seen();
    scheduler.stop();
    signal.wakeAll();
    assert.deepEqual([turn(), timers.isPending], ['', false]);
  });
});
