// Delivers the outbox of one feed, a batch at a time, and drives its initial scan.
//
// Nothing here is needed for safety: the stream's group drops repeats, so a new leader begins again
// with the oldest item.

import { isErrorReply, type Reply } from '../../../resp/internal.js';
import {
  type Feed,
  feedArgs,
  feedDropped,
  type MachineFeeds,
} from '../../../sqlite-sm/internal.js';

export interface SenderOptions {
  readonly feeds: Pick<MachineFeeds, 'canScan' | 'fillOf'>;
  readonly monotonicMs: () => number;
  /**
   * Sends a command to the group that owns the stream. The reply is null if no owner is known, or
   * if that group does not own the stream after all.
   */
  readonly send: (feed: Feed, args: readonly Buffer[], done: (reply: Reply) => void) => void;
  /** Appends a command to the log of this group. */
  readonly propose: (args: readonly Buffer[], done: () => void) => void;
  /** The feed has become stuck, is now stuck for another reason, or has recovered. */
  readonly onProblemChange: (feed: Feed) => void;
  /** `advance` has to be called again, but not synchronously. */
  readonly wake: () => void;
}

/**
 * Each acknowledgement is a log record, so one covers many deliveries. It is due after this time,
 * or as soon as this share of the outbox is in use.
 */
const acknowledgeMs = 100;
const acknowledgeFill = 1 / 64;
/** Without progress for so long, a feed is stuck. An election takes less. */
const stuckMs = 3000;
const retryMs = 20;
const stuckRetryMs = 500;
/** The speed of delivery is averaged over about this time. */
const speedWindowMs = 500;
/**
 * The first delivery of a leader has at most so many items, and each later one so many more. The
 * stream's server may not have compiled the code for streams yet. It then takes many times as long
 * for an item, and its clients wait behind each delivery.
 */
const firstItemsMax = 8;

const unanswered = 'The group of the stream does not answer';
const waitsForGroup = 'Slots have moved here from a group that has not delivered its events yet';

export class FeedSender {
  readonly #feed: Feed;
  readonly #options: SenderOptions;
  /** The stream has the items up to this number. */
  #delivered: number;
  #itemsMax = firstItemsMax;
  #isSending = false;
  #isAcknowledging = false;
  /**
   * The next step of the scan waits until the item with this number is delivered, so that clients
   * never wait behind several steps. It is infinite while a step is being logged.
   */
  #scannedUntil = 0;
  #sendAtMs = 0;
  #acknowledgedMs: number;
  /** Since when items have been waiting without any progress. */
  #waitingSinceMs: number | undefined;
  /** Why the last delivery has failed. Empty if it has made progress. */
  #failure: string;
  /** The number of delivered items as of `#countedMs`, decayed exponentially by their age. */
  #recentCount = 0;
  #countedMs = 0;

  constructor(feed: Feed, options: SenderOptions) {
    this.#feed = feed;
    this.#options = options;
    this.#delivered = feed.outbox.first - 1;
    this.#failure = feed.progress.problem;
    this.#acknowledgedMs = options.monotonicMs();
    // A feed that was stuck under the previous leader does not slow writers down again.
    if (this.#failure !== '') this.#waitingSinceMs = Number.NEGATIVE_INFINITY;
  }

  isStuck(nowMs: number): boolean {
    return nowMs - (this.#waitingSinceMs ?? nowMs) >= stuckMs;
  }

  itemsPerSecond(nowMs: number): number {
    return (this.#recentAt(nowMs) / speedWindowMs) * 1000;
  }

  #recentAt(nowMs: number): number {
    const ageMs = Math.max(0, nowMs - this.#countedMs);
    return this.#recentCount * Math.exp(-ageMs / speedWindowMs);
  }

  /** Only while this replica leads. */
  advance(nowMs: number): void {
    const { feeds, propose, wake } = this.#options;
    const feed = this.#feed;
    this.#delivered = Math.max(this.#delivered, feed.outbox.first - 1);
    if (!this.#isAcknowledging) this.#acknowledge(nowMs);
    if (!this.#isSending && this.#delivered < feed.outbox.last) this.#send(nowMs);
    if (this.#delivered < this.#scannedUntil || !feeds.canScan(feed)) return;
    this.#scannedUntil = Number.POSITIVE_INFINITY;
    propose(feedArgs.scan(feed.definition.id), () => {
      this.#scannedUntil = feed.outbox.last;
      wake();
    });
  }

  #send(nowMs: number): void {
    this.#waitingSinceMs ??= nowMs;
    if (nowMs < this.#sendAtMs) return;
    this.#isSending = true;
    const args = feedArgs.deliver(this.#feed, this.#delivered + 1, this.#itemsMax);
    this.#options.send(this.#feed, args, (reply) => {
      this.#isSending = false;
      this.#onReply(reply, this.#options.monotonicMs());
      this.#options.wake();
    });
  }

  #onReply(reply: Reply, nowMs: number): void {
    if (typeof reply === 'number' && reply > this.#delivered) {
      // A later leader may have delivered items that this replica has not applied yet.
      const delivered = Math.min(reply, this.#feed.outbox.last);
      this.#recentCount = this.#recentAt(nowMs) + delivered - this.#delivered;
      this.#countedMs = nowMs;
      this.#itemsMax += firstItemsMax;
      this.#delivered = delivered;
      this.#waitingSinceMs = undefined;
      this.#failure = '';
      return;
    }
    // A number without progress means that the next item is an `after` item that still waits.
    const isRefusal = isErrorReply(reply) && !/^(?:CLUSTERDOWN|UNCERTAIN) /.test(reply.text);
    if (isRefusal) this.#failure = reply.text;
    else this.#failure = typeof reply === 'number' ? waitsForGroup : unanswered;
    this.#sendAtMs = nowMs + (this.isStuck(nowMs) ? stuckRetryMs : retryMs);
  }

  #acknowledge(nowMs: number): void {
    const { feeds, propose, onProblemChange, wake } = this.#options;
    const { definition, outbox, progress } = this.#feed;
    // Short failures, as during an election, are not reported. A drop is final, so it need not
    // wait.
    const isReported = this.isStuck(nowMs) || this.#failure === feedDropped.text;
    const problem = isReported ? this.#failure || unanswered : '';
    const hasDeliveredItems = this.#delivered >= outbox.first;
    const isDue =
      hasDeliveredItems &&
      (nowMs - this.#acknowledgedMs >= acknowledgeMs ||
        feeds.fillOf(this.#feed) >= acknowledgeFill);
    if (!isDue && problem === progress.problem) return;
    this.#isAcknowledging = true;
    this.#acknowledgedMs = nowMs;
    const before = progress.problem;
    propose(feedArgs.acknowledge(definition.id, this.#delivered, problem), () => {
      this.#isAcknowledging = false;
      if (this.#feed.progress.problem !== before) onProblemChange(this.#feed);
      wake();
    });
  }
}
