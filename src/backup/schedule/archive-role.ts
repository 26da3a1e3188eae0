// A server's part in the archive. The leader of the metadata group runs the uploader, which reports
// to all servers.

import type { Clock, Timers } from '../../../raft/internal.js';
import { within } from '../../cluster/index.js';
import type { ArchiveFacts, ArchiveReport } from './archive-facts.js';
import type { ArchiveJob } from './job.js';
import type { Launcher } from './launcher.js';

export interface ArchiveRoleOptions {
  readonly launcher: Pick<Launcher, 'run' | 'tell'>;
  readonly job: () => ArchiveJob;
  readonly isLeader: () => boolean;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: Pick<Timers, 'after' | 'every'>;
  readonly onEvent: (level: 'info' | 'error', text: string, fields: object) => void;
}

const tickMs = 250;
const restartMsMax = 30_000;
const silenceMsMax = 30_000;
/** How long a stopping server waits for the last upload. */
const finishMsMax = 2000;
/** A bucket that is down must not keep a group from being removed for ever. */
const removalWaitMsMax = 60_000;
const noUploader =
  'no uploader reports: the metadata group has no leader, its leader lacks the option archive, ' +
  "or the uploader cannot start (see that server's log)";

export class ArchiveRole {
  readonly #options: ArchiveRoleOptions;
  #status: ArchiveReport['status'] | undefined;
  /** These three are on the monotonic clock. */
  #heardMs: number;
  #archivedMs: number;
  #restartMs = 0;
  /** Why the job has ended, and how often in a row. */
  #failure: { readonly reason: string; readonly count: number } | undefined;
  /** By group: since when its removal waits for the archive. */
  readonly #removalAskedMs = new Map<number, number>();
  #job: Promise<void> | undefined;
  #cancelTicks: (() => void) | undefined;

  constructor(options: ArchiveRoleOptions) {
    this.#options = options;
    this.#heardMs = this.#archivedMs = options.clock.monotonicMs();
  }

  get facts(): ArchiveFacts {
    const nowMs = this.#options.clock.monotonicMs();
    const reported = nowMs - this.#heardMs > silenceMsMax ? noUploader : this.#status?.problem;
    const problem = this.#failure?.reason ?? reported;
    return { status: this.#status, lagMs: nowMs - this.#archivedMs, problem };
  }

  /** Whether an empty group has waited long enough for the end of its log to be archived. */
  mayRemove(group: number): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    const askedMs = this.#removalAskedMs.get(group) ?? nowMs;
    this.#removalAskedMs.set(group, askedMs);
    // An earlier report may be from before the group had slots.
    const isArchived = this.#heardMs > askedMs && this.#status?.idleGroups?.includes(group);
    return isArchived === true || nowMs - askedMs >= removalWaitMsMax;
  }

  start(): void {
    this.#cancelTicks = this.#options.timers.every(tickMs, () => this.#tick());
  }

  stop(): void {
    this.#cancelTicks?.();
  }

  /** Tries to archive the last writes before the server stops. */
  async finish(): Promise<void> {
    const { launcher, timers } = this.#options;
    this.stop();
    if (this.#job === undefined) return;
    launcher.tell('finish');
    await within(timers, finishMsMax, this.#job, undefined);
  }

  onReport({ status, lagMs }: ArchiveReport): void {
    this.#status = status;
    this.#failure = undefined;
    this.#heardMs = this.#options.clock.monotonicMs();
    if (lagMs !== undefined) this.#archivedMs = this.#heardMs - lagMs;
  }

  #tick(): void {
    const { launcher, isLeader, clock } = this.#options;
    if (this.#job !== undefined) {
      if (!isLeader()) launcher.tell('cancel');
    } else if (isLeader() && clock.monotonicMs() >= this.#restartMs) {
      this.#job = new Promise((resolve) => this.#run(resolve));
    }
  }

  #run(onEnded: () => void): void {
    const { launcher, job, onEvent } = this.#options;
    launcher.run(job(), {
      onReport: (report) => {
        if (report.kind === 'log') onEvent(report.level, report.text, report.fields);
        else if (report.kind === 'failed') this.#onFailed(report.reason);
      },
      onEnd: (reason) => {
        this.#job = undefined;
        if (reason !== undefined) this.#onFailed(`The uploader has stopped: ${reason}`);
        onEnded();
      },
    });
  }

  #onFailed(reason: string): void {
    const { clock, onEvent } = this.#options;
    const count = (this.#failure?.count ?? 0) + 1;
    this.#failure = { reason, count };
    this.#restartMs = clock.monotonicMs() + Math.min(tickMs * 4 ** (count - 1), restartMsMax);
    onEvent('error', 'archiving failed', { reason });
  }
}
