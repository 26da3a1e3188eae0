// When a server starts the jobs of its backups, and what it tells of them.

import assert from 'node:assert/strict';
import type { BackupRecord, HookOutcome } from '../../../../src/backup/schedule/kept-backups.js';
import { BackupSchedule, type JobEvents } from '../../../../src/backup/schedule/schedule.js';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const yearMs = 8760 * hourMs;
const startMs = 50 * yearMs;

function record(name: string, begunMs: number): BackupRecord {
  const files = { 'group-1/data.db': 4096, 'users.json': 4 };
  return { format: 1, name, clusterId: 'c', sequence: 1, begunMs, durationMs: 1500, files };
}

/** A schedule for every hour, whose clocks and jobs are moved by the test. */
class Harness {
  wallMs = startMs;
  monotonicMs = 123;
  isReady = true;
  job: (JobEvents & { readonly isDue: boolean }) | undefined;
  readonly errors: string[] = [];
  readonly schedule: BackupSchedule;
  #tick: (() => void) | undefined;

  constructor(found?: BackupRecord, hook?: { readonly last: HookOutcome | undefined }) {
    this.schedule = new BackupSchedule({
      everyMs: hourMs,
      hasHook: hook !== undefined,
      clock: { wallMs: () => this.wallMs, monotonicMs: () => this.monotonicMs },
      timers: {
        every: (_, tick) => {
          this.#tick = tick;
          return () => {
            this.#tick = undefined;
          };
        },
      },
      isClusterReady: () => this.isReady,
      startJob: ({ isDue }, events) => {
        assert.equal(this.job, undefined, 'one job at a time');
        this.job = { ...events, isDue };
      },
      onEvent: (level, text) => {
        if (level === 'error') this.errors.push(text);
      },
    });
    this.schedule.onFound(found, hook?.last);
    this.schedule.start();
  }

  pass(ms: number): void {
    this.wallMs += ms;
    this.monotonicMs += ms;
    this.#tick?.();
  }

  /** Returns the seconds until the next job, or undefined when there is none in three hours. */
  untilJob(): number | undefined {
    for (let seconds = 0; seconds <= 3 * 3600; seconds += 1) {
      this.pass(seconds === 0 ? 0 : 1000);
      if (this.job !== undefined) return seconds;
    }
    return undefined;
  }

  end(problem?: string): void {
    const job = this.job!;
    this.job = undefined;
    job.onEnd(problem);
  }

  /** Without the end of the job. */
  make(name: string, durationMs = 0): void {
    const backup = record(name, this.wallMs);
    this.job!.onReport({ kind: 'begun', pid: 1 });
    this.pass(durationMs);
    this.job!.onReport({ kind: 'made', backup });
  }

  fail(): void {
    this.job!.onReport({ kind: 'begun', pid: 1 });
    this.job!.onReport({ kind: 'failed', reason: 'no room' });
    this.end();
  }

  endHook(outcome: HookOutcome): void {
    this.job!.onReport({ kind: 'hookBegun', name: outcome.name });
    this.job!.onReport({ kind: 'hookEnded', outcome, output: '' });
    this.end();
  }
}

describe('The schedule of backups', () => {
  it('takes the first backup at once, and the next a period after that began', () => {
    const harness = new Harness();
    assert.equal(harness.untilJob(), 0);
    harness.job!.onReport({ kind: 'begun', pid: 1 });
    assert.equal(harness.schedule.facts.isInProgress, true);
    harness.make('a', 10 * minuteMs);
    harness.end();
    assert.deepEqual(harness.schedule.facts, {
      everySeconds: 3600,
      last: { begunMs: startMs, bytes: 4100, durationMs: 1500 },
      ageMs: 10 * minuteMs,
      isInProgress: false,
      problem: undefined,
      failures: 0,
      hookProblem: undefined,
    });
    assert.equal(harness.untilJob(), 50 * 60);
  });

  it('waits a minute for leaders after a start, and counts the age from the start', () => {
    const harness = new Harness();
    harness.isReady = false;
    assert.equal(harness.untilJob(), 60);
    assert.equal(harness.schedule.facts.ageMs, minuteMs);
  });

  it('continues after a restart with the backup in the directory', () => {
    const harness = new Harness(record('a', startMs - 45 * minuteMs));
    assert.equal(harness.schedule.facts.ageMs, 45 * minuteMs);
    assert.equal(harness.untilJob(), 15 * 60);
  });

  it('takes one backup for all periods that it has missed', () => {
    const harness = new Harness(record('a', startMs - 100 * hourMs));
    assert.equal(harness.untilJob(), 0);
    harness.make('b');
    harness.end();
    assert.equal(harness.untilJob(), 3600);
  });

  it('is not delayed by a clock that is set back', () => {
    const harness = new Harness(record('a', startMs));
    harness.wallMs -= yearMs;
    assert.equal(harness.untilJob(), 3600);
    assert.equal(harness.schedule.facts.ageMs, hourMs);
  });

  it('takes one backup when the clock leaps forward', () => {
    const harness = new Harness(record('a', startMs));
    harness.wallMs += yearMs;
    assert.equal(harness.untilJob(), 0);
    harness.make('b');
    harness.end();
    assert.equal(harness.untilJob(), 3600);
  });

  it('does not wait for the time of a backup from the future', () => {
    const far = new Harness(record('a', startMs + yearMs));
    assert.equal(far.schedule.facts.ageMs, 0);
    assert.equal(far.untilJob(), 0);
    assert.equal(new Harness(record('a', startMs + minuteMs)).untilJob(), 3600);
  });

  it('tries again after growing pauses, and goes on showing the last good backup', () => {
    const harness = new Harness(record('a', startMs - hourMs));
    const pauses = Array.from({ length: 4 }, () => {
      const seconds = harness.untilJob();
      harness.fail();
      return seconds;
    });
    assert.deepEqual(pauses, [0, 5, 10, 20]);
    const { problem, failures, ageMs, isInProgress } = harness.schedule.facts;
    assert.deepEqual([problem, failures, ageMs], ['no room', 4, hourMs + 35_000]);
    assert.equal(isInProgress, false);
    assert.equal(harness.errors.length, 4);
    harness.untilJob();
    harness.make('b');
    harness.end();
    assert.deepEqual(
      [harness.schedule.facts.problem, harness.schedule.facts.failures],
      [undefined, 4],
    );
    harness.untilJob();
    harness.end('its process has ended');
    assert.equal(harness.schedule.facts.problem, 'its process has ended');
    assert.equal(harness.untilJob(), 5);
  });

  it('leaves the work to another server in the directory, and takes its backup as its own', () => {
    const old = record('a', startMs - hourMs);
    const harness = new Harness(old);
    harness.untilJob();
    harness.fail();
    const pauses = Array.from({ length: 3 }, () => {
      const seconds = harness.untilJob();
      harness.job!.onReport({ kind: 'found', newest: old, hook: undefined });
      harness.job!.onReport({ kind: 'locked' });
      harness.end();
      return seconds;
    });
    assert.deepEqual(pauses, [5, 1, 2]);
    assert.equal(harness.schedule.facts.failures, 1);
    harness.untilJob();
    const newest = record('b', harness.wallMs - minuteMs);
    harness.job!.onReport({ kind: 'found', newest, hook: undefined });
    harness.end();
    assert.equal(harness.schedule.facts.problem, undefined);
    assert.equal(harness.untilJob(), 59 * 60);
  });

  it('runs a hook again without a new backup, until it succeeds', () => {
    const harness = new Harness(undefined, { last: undefined });
    harness.untilJob();
    harness.make('a');
    harness.endHook({ name: 'a', trouble: 'code 1' });
    const { problem, failures, hookProblem } = harness.schedule.facts;
    assert.deepEqual([problem, failures, hookProblem], [undefined, 0, 'code 1']);
    assert.deepEqual([harness.untilJob(), harness.job!.isDue], [5, false]);
    harness.job!.onReport({ kind: 'hookBegun', name: 'a' });
    harness.end('its process has ended');
    assert.deepEqual(harness.errors, ['backup hook failed', 'backup hook failed']);
    assert.equal(harness.untilJob(), 10);
    harness.endHook({ name: 'a' });
    assert.equal(harness.schedule.facts.hookProblem, undefined);
    assert.deepEqual([harness.untilJob(), harness.job!.isDue], [3585, true]);
  });

  it('runs the hook after a restart only if it has not succeeded for the newest backup', () => {
    const restarted = (last: HookOutcome | undefined) => {
      const harness = new Harness(record('b', startMs), { last });
      return [harness.schedule.facts.hookProblem, harness.untilJob()];
    };
    assert.deepEqual(restarted({ name: 'b' }), [undefined, 3600]);
    assert.deepEqual(restarted({ name: 'a' }), [undefined, 0]);
    assert.deepEqual(restarted({ name: 'b', trouble: 'code 1' }), ['code 1', 0]);
  });

  it('pauses when a job for the hook cannot even read the directory', () => {
    const harness = new Harness(record('a', startMs), { last: undefined });
    harness.untilJob();
    harness.job!.onReport({ kind: 'failed', reason: 'EIO' });
    harness.end();
    assert.equal(harness.untilJob(), 5);
  });

  it('shows no failure once the directory can be read again and nothing is due', () => {
    const newest = record('a', startMs);
    const harness = new Harness(newest, { last: undefined });
    harness.untilJob();
    harness.end('its process has ended');
    harness.untilJob();
    harness.job!.onReport({ kind: 'found', newest, hook: undefined });
    harness.endHook({ name: 'a' });
    assert.equal(harness.schedule.facts.problem, undefined);
  });

  it('starts no job after it has stopped', () => {
    const harness = new Harness();
    harness.schedule.stop();
    assert.equal(harness.untilJob(), undefined);
  });
});
