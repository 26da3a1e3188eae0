// Says when a backup is due, starts one job at a time, and keeps what the jobs report.
//
// It remembers nothing across a restart: the newest backup in the directory says when the next one
// is due. The wall clock tells the age of a backup when it is first seen. From then on the
// monotonic clock counts as well, and the higher age holds. So a clock that is set back delays
// nothing, and one that leaps forward, as after a suspension, costs one backup.

import type { Clock, Timers } from '../../../raft/internal.js';
import type { BackupFacts } from './backup-facts.js';
import type { BackupJob, Report } from './job.js';
import { type BackupRecord, bytesOf, type HookOutcome } from './kept-backups.js';
import { isDueByClock, isHookOwed, lookAgainMs, retryMs } from './rules.js';

export interface JobEvents {
  onReport(report: Report): void;
  /** Called once, unless the server stops. `problem`: why it did not finish. */
  onEnd(problem: string | undefined): void;
}

export interface ScheduleOptions {
  readonly everyMs: number;
  readonly hasHook: boolean;
  readonly clock: Clock;
  readonly timers: Pick<Timers, 'every'>;
  /** Whether all groups have a leader. */
  readonly isClusterReady: () => boolean;
  readonly startJob: (decision: Pick<BackupJob, 'knownName' | 'isDue'>, events: JobEvents) => void;
  readonly onEvent: (level: 'info' | 'error', text: string, fields: object) => void;
}

const tickMs = 250;
/** For so long after a start, groups without a leader are no failure. */
const startMs = 60_000;

/** The failures in a row of one kind of work. */
class Setbacks {
  problem: string | undefined;
  /** On the monotonic clock. */
  retryAtMs = Number.NEGATIVE_INFINITY;
  #count = 0;

  /** Returns the pause until the next attempt. */
  add(problem: string, nowMs: number, everyMs: number): number {
    this.problem = problem;
    this.#count += 1;
    const pauseMs = retryMs(this.#count, everyMs);
    this.retryAtMs = nowMs + pauseMs;
    return pauseMs;
  }

  clear(): void {
    this.problem = undefined;
    this.retryAtMs = Number.NEGATIVE_INFINITY;
    this.#count = 0;
  }
}

interface Newest {
  readonly record: BackupRecord;
  readonly bytes: number;
  /** When it began, on the monotonic clock. */
  readonly sinceMs: number;
  /** Its time was far in the future, so its age is unknown. */
  readonly isMisdated: boolean;
}

export class BackupSchedule {
  readonly #options: ScheduleOptions;
  readonly #startedMs: number;
  readonly #backups = new Setbacks();
  readonly #hooks = new Setbacks();
  #newest: Newest | undefined;
  #lastHook: HookOutcome | undefined;
  #failures = 0;
  /** What the job does, as far as INFO and its failure depend on it. */
  #work: { readonly kind: 'backup'; readonly sinceMs: number } | { kind: 'hook' } | undefined;
  #lockedUntilMs = Number.NEGATIVE_INFINITY;
  #lockedCount = 0;
  #hasJob = false;
  #cancelTicks: (() => void) | undefined;

  constructor(options: ScheduleOptions) {
    this.#options = options;
    this.#startedMs = options.clock.monotonicMs();
  }

  start(): void {
    this.#cancelTicks = this.#options.timers.every(tickMs, () => this.#tick());
  }

  stop(): void {
    this.#cancelTicks?.();
    this.#work = undefined;
  }

  get facts(): BackupFacts {
    const newest = this.#newest;
    return {
      everySeconds: this.#options.everyMs / 1000,
      last: newest && {
        begunMs: newest.record.begunMs,
        bytes: newest.bytes,
        durationMs: newest.record.durationMs,
      },
      ageMs: this.#ageMs(),
      isInProgress: this.#work?.kind === 'backup',
      problem: this.#backups.problem,
      failures: this.#failures,
      hookProblem: this.#hooks.problem,
    };
  }

  /** Takes what is in the directory. */
  onFound(record: BackupRecord | undefined, hook: HookOutcome | undefined): void {
    const { clock, everyMs, hasHook } = this.#options;
    if (record === undefined) this.#newest = undefined;
    else if (record.name !== this.#newest?.record.name) {
      const wallMs = clock.wallMs();
      const sinceMs = clock.monotonicMs() - Math.max(0, wallMs - record.begunMs);
      const isMisdated = record.begunMs > wallMs && isDueByClock(record, wallMs, everyMs);
      this.#newest = { record, bytes: bytesOf(record), sinceMs, isMisdated };
      this.#lockedCount = 0;
    }
    // Another server has done what this one could not, or there was nothing to do.
    if (!this.#isOverdue()) this.#backups.clear();
    if (hasHook && hook !== undefined) {
      if (hook.trouble !== undefined) this.#hooks.problem = hook.trouble;
      else if (hook.name === record?.name) this.#hooks.clear();
    }
    this.#lastHook = hook;
  }

  #ageMs(): number {
    const { clock } = this.#options;
    if (this.#newest === undefined) return clock.monotonicMs() - this.#startedMs;
    const { record, sinceMs } = this.#newest;
    return Math.max(clock.monotonicMs() - sinceMs, clock.wallMs() - record.begunMs);
  }

  #isOverdue(): boolean {
    const newest = this.#newest;
    return newest === undefined || newest.isMisdated || this.#ageMs() >= this.#options.everyMs;
  }

  #tick(): void {
    const { clock, hasHook, isClusterReady, startJob } = this.#options;
    const nowMs = clock.monotonicMs();
    if (this.#hasJob || nowMs < this.#lockedUntilMs) return;
    const newest = this.#newest;
    const isDue =
      this.#isOverdue() &&
      nowMs >= this.#backups.retryAtMs &&
      (nowMs - this.#startedMs >= startMs || isClusterReady());
    const isHookDue =
      hasHook && isHookOwed(newest?.record, this.#lastHook) && nowMs >= this.#hooks.retryAtMs;
    if (!isDue && !isHookDue) return;
    this.#hasJob = true;
    startJob(
      { knownName: newest?.record.name, isDue },
      { onReport: (report) => this.#onReport(report), onEnd: (problem) => this.#onEnd(problem) },
    );
  }

  #onReport(report: Report): void {
    const { clock, everyMs, onEvent } = this.#options;
    switch (report.kind) {
      case 'found':
        return this.onFound(report.newest, report.hook);
      case 'locked':
        this.#lockedCount += 1;
        this.#lockedUntilMs = clock.monotonicMs() + lookAgainMs(this.#lockedCount, everyMs);
        return;
      case 'begun':
        this.#work = { kind: 'backup', sinceMs: clock.monotonicMs() };
        return onEvent('info', 'backup begun', { childPid: report.pid });
      case 'made':
        return this.#onMade(report.backup);
      case 'removed':
        return onEvent('info', 'old backup removed', { backup: report.name });
      case 'failed':
        return this.#onFailed(report.reason);
      case 'hookBegun':
        this.#work = { kind: 'hook' };
        return onEvent('info', 'backup hook begun', { backup: report.name });
      case 'hookEnded':
        return this.#onHookEnded(report.outcome, report.output);
    }
  }

  #onMade(record: BackupRecord): void {
    const { clock, onEvent } = this.#options;
    const { name, durationMs } = record;
    const sinceMs = this.#work?.kind === 'backup' ? this.#work.sinceMs : clock.monotonicMs();
    const bytes = bytesOf(record);
    this.#newest = { record, bytes, sinceMs, isMisdated: false };
    this.#lockedCount = 0;
    this.#work = undefined;
    this.#backups.clear();
    onEvent('info', 'backup taken and verified', { backup: name, bytes, durationMs });
  }

  #onFailed(reason: string): void {
    const { clock, everyMs, onEvent } = this.#options;
    this.#work = undefined;
    this.#failures += 1;
    const retryInMs = this.#backups.add(reason, clock.monotonicMs(), everyMs);
    // A job that was started for the hook may fail before it comes to that.
    this.#hooks.retryAtMs = Math.max(this.#hooks.retryAtMs, this.#backups.retryAtMs);
    onEvent('error', 'backup failed', { reason, retryInMs });
  }

  #onHookEnded(outcome: HookOutcome, output: string): void {
    const { clock, everyMs, onEvent } = this.#options;
    const { name: backup, trouble: reason } = outcome;
    this.#work = undefined;
    this.#lastHook = outcome;
    if (reason === undefined) {
      this.#hooks.clear();
      return onEvent('info', 'backup hook succeeded', { backup });
    }
    const retryInMs = this.#hooks.add(reason, clock.monotonicMs(), everyMs);
    onEvent('error', 'backup hook failed', { backup, reason, output, retryInMs });
  }

  #onEnd(problem: string | undefined): void {
    this.#hasJob = false;
    if (problem === undefined) return;
    if (this.#work?.kind !== 'hook') this.#onFailed(problem);
    else this.#onHookEnded({ name: this.#newest?.record.name ?? '', trouble: problem }, '');
  }
}
