// Keeps an uploader going, whatever fails, and reports how it does.

import { setTimeout as sleep } from 'node:timers/promises';
import { retryMs } from '../schedule/index.js';
import { ForkError } from './forks.js';
import type { UploaderOptions } from './maintenance.js';
import { basePeriodMs } from './retention.js';
import { Uploader, uploadPeriodMs } from './uploader.js';

export interface LoopOptions extends UploaderOptions {
  /** Called after each upload, and regularly while one takes long. */
  readonly report: (status: Uploader['status'] & { readonly problem?: string | undefined }) => void;
  /** An upload has ended, so the loop does not hang. */
  readonly onProgress: () => void;
}

/** An election passes soon. So the first failures are retried sooner, and are no problem. */
const quickRetries = 4;
const quickRetryMs = 1000;
const maintenancePauseMs = 1000;

export class UploadLoop {
  readonly #options: LoopOptions;
  readonly #finish = new AbortController();
  readonly #problems: { upload?: string | undefined; maintenance?: string | undefined } = {};
  #uploader: Uploader | undefined;

  constructor(options: LoopOptions) {
    this.#options = options;
  }

  /** Resolves after an upload that began after `finish`. */
  async run(): Promise<void> {
    const { clock, timers, onProgress } = this.#options;
    const { signal } = this.#finish;
    const cancelReports = timers.every(uploadPeriodMs, () => this.#report());
    void this.#maintain();
    let failingSinceMs: number | undefined;
    for (let isLast = false; !isLast;) {
      isLast = signal.aborted;
      const begunMs = clock.monotonicMs();
      const problem = await this.#upload();
      failingSinceMs = problem === undefined ? undefined : (failingSinceMs ?? begunMs);
      const failingMs = clock.monotonicMs() - (failingSinceMs ?? -Infinity);
      const isBrief = failingMs < quickRetries * quickRetryMs;
      if (!isBrief) this.#note('upload', problem);
      this.#report();
      onProgress();
      const isFirst = problem === undefined && this.#uploader?.status.range === undefined;
      const dueMs = begunMs + (isBrief || isFirst ? quickRetryMs : uploadPeriodMs);
      await this.#pause(dueMs - clock.monotonicMs());
    }
    cancelReports();
  }

  finish(): void {
    this.#finish.abort();
  }

  /** Returns what went wrong. */
  async #upload(): Promise<string | undefined> {
    try {
      this.#uploader ??= await Uploader.open(this.#options);
      return void (await this.#uploader.upload());
    } catch (error) {
      if (error instanceof ForkError) this.#uploader = undefined;
      return (error as Error).message;
    }
  }

  async #maintain(): Promise<void> {
    for (let failures = 0; !this.#finish.signal.aborted;) {
      const problem = await this.#uploader?.maintenance.run().catch((e: Error) => e.message);
      this.#note('maintenance', problem ?? undefined);
      failures = problem === undefined ? 0 : failures + 1;
      // Each attempt may cost a snapshot.
      const pauseMs = failures && retryMs(failures, basePeriodMs(this.#options.keepMs));
      await this.#pause(Math.max(maintenancePauseMs, pauseMs));
    }
  }

  #pause(ms: number): Promise<void> {
    return sleep(Math.max(0, ms), undefined, { signal: this.#finish.signal }).catch(() => {});
  }

  #note(work: 'upload' | 'maintenance', reason: string | undefined): void {
    const wasFailing = this.#problems[work] !== undefined;
    this.#problems[work] = reason;
    if (wasFailing === (reason !== undefined)) return;
    if (wasFailing) this.#options.log('info', 'archiving works again', { work });
    else this.#options.log('error', 'archiving failed', { work, reason });
  }

  #report(): void {
    const status = this.#uploader?.status ?? { gaps: 0, needsBase: false, isUnread: true };
    const { upload, maintenance } = this.#problems;
    this.#options.report({ ...status, problem: upload ?? maintenance });
  }
}
