// The requests that a leader has taken from a link, until it answers them.

import {
  type CommandNumbers,
  type DecodedCommand,
  type DecodedTransaction,
  encodeNumbered,
  numberedByteLength,
  type Shortage,
  setShortage,
} from '../../../sqlite-sm/index.js';
import {
  type Frame,
  hasScripts,
  noTouchDetail,
  type OutgoingRecord,
  PendingCommand,
  PendingRead,
  type ReplyTarget,
  trackingDetail,
  WatchRead,
} from '../../link/index.js';
import type { MomentRead } from './cross-group-requests.js';

/** Commands of clients of the proxy. A reply is sent with the number of its command. */
export class LinkCommand extends PendingCommand {
  number = 0;
  /** Its client has a cache, so the proxy needs the news before the reply. */
  isTracking = false;
}

export class LinkRead extends PendingRead {
  number = 0;
}

/** It counts all keys, so it is confirmed and waits for locks as DBSIZE does. */
export class StatisticsRead extends LinkRead {
  startsSnapshot = false;

  constructor(link: ReplyTarget) {
    super(link, 0, 0, [Buffer.from('dbsize')]);
  }
}

export class LinkWatch extends WatchRead {
  number = 0;
}

export type Numbered = LinkCommand | LinkRead | LinkWatch | MomentRead;

/** The command came in this frame. */
export function numbered<Kind extends Numbered>(pending: Kind, { number, detail }: Frame): Kind {
  pending.number = number;
  pending.isNoTouch = (detail & noTouchDetail) !== 0;
  return pending;
}

export function isOfTrackingClient({ detail }: Frame): boolean {
  return (detail & trackingDetail) !== 0;
}

export function linkCommand(
  link: ReplyTarget,
  frame: Frame,
  database: number,
  repliesAtCommit: boolean,
): LinkCommand {
  const pending = numbered(new LinkCommand(link, database), frame);
  pending.isTracking = isOfTrackingClient(frame);
  pending.repliesAtCommit = repliesAtCommit && !pending.isTracking;
  return pending;
}

/** A record from a link, with its session numbers in front. */
export class NumberedRecord implements OutgoingRecord {
  readonly byteLength: number;
  readonly applyVersion: number;
  readonly permissions: Buffer | undefined;
  readonly #numbers: CommandNumbers;
  readonly #record: Buffer;
  readonly #hasScripts: boolean;

  constructor(
    numbers: CommandNumbers,
    record: Buffer,
    applyVersion: number,
    decoded: DecodedCommand | DecodedTransaction | undefined,
  ) {
    this.permissions = decoded?.permissions;
    this.byteLength = numberedByteLength(record.length - (this.permissions?.length ?? 0));
    this.applyVersion = applyVersion;
    this.#numbers = numbers;
    this.#record = record;
    this.#hasScripts = decoded !== undefined && hasScripts(decoded);
  }

  write(target: Buffer, offset: number, shortage: Shortage): void {
    encodeNumbered(target, offset, this.#numbers, this.#record, this.permissions?.length);
    if (this.#hasScripts) setShortage(target, offset + numberedByteLength(0), shortage);
  }
}
