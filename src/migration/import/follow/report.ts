// What `holt import --follow` prints: a line for each event, and its progress.

import { durationText, Progress } from '../../../tooling/progress.js';
import type { Transactions } from './cross-group.js';

/** Without a terminal, the lag is a line of the output. */
const linePeriodMs = 10_000;

export class Report {
  readonly #progress = new Progress();
  readonly #notedTopics = new Set<string>();
  #isTransferring = false;
  #lastText = '';
  #writeCount = 0;
  #lagBytes = 0;
  #shownMs = performance.now();

  say(text: string): void {
    if (text === this.#lastText) return;
    this.#lastText = text;
    this.end();
    process.stdout.write(`${text}\n`);
  }

  /** Says only the first text of each topic. */
  note(topic: string, text: string): void {
    if (!this.#notedTopics.has(topic)) this.say(text);
    this.#notedTopics.add(topic);
  }

  beginTransfer(): void {
    this.say('waiting for a snapshot of the source');
    this.#isTransferring = true;
    this.#progress.begin('receiving');
  }

  onBytes(byteLength: number): void {
    if (this.#isTransferring) this.#progress.add(byteLength);
  }

  beginCopy(): Progress {
    this.#isTransferring = false;
    this.#progress.begin('copying');
    return this.#progress;
  }

  count(transactions: Transactions): void {
    for (const calls of transactions) {
      this.#writeCount += calls.length;
      const name = calls[0]?.command.name;
      if (name === 'flushall' || name === 'flushdb')
        this.say(`the source ran ${name.toUpperCase()}`);
    }
  }

  showLag(lagBytes: number): void {
    const elapsedMs = performance.now() - this.#shownMs;
    if (!process.stderr.isTTY && elapsedMs < linePeriodMs) return;
    const gained = this.#lagBytes - lagBytes;
    const seconds = gained > 0 && lagBytes > 2 ** 20 ? (lagBytes / gained) * (elapsedMs / 1000) : 0;
    const rate = Math.round((1000 * this.#writeCount) / elapsedMs);
    const left = seconds > 0 ? `, ${durationText(Math.ceil(seconds))} left` : '';
    const text = `${rate} writes/s, lag ${Math.ceil(lagBytes / 1024)} KiB${left}`;
    if (process.stderr.isTTY) this.#progress.begin(text);
    else this.say(text);
    this.#writeCount = 0;
    this.#lagBytes = lagBytes;
    this.#shownMs += elapsedMs;
  }

  end(): void {
    this.#progress.end();
  }
}
