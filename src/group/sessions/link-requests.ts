// The requests that a leader has taken from a link, until it answers them.

import {
  type CommandNumbers,
  type DecodedCommand,
  type DecodedTransaction,
  encodeNumbered,
  numberedByteLength,
  type Shortage,
  setShortage,
} from '../../../sqlite-sm/internal.js';
import {
  type Frame,
  hasScripts,
  noTouchDetail,
  type OutgoingRecord,
  type PendingCommand,
  PendingRead,
  type ReplyTarget,
  trackingDetail,
  WatchRead,
} from '../../link/index.js';
import type { MomentRead } from './cross-group-requests.js';

/**
 * A command of a client of the proxy. Its reply is sent with its number. It does not extend
 * `PendingCommand`, because a constructor that serves many subclasses is slower.
 */
export class LinkCommand implements PendingCommand {
  readonly connection: ReplyTarget;
  readonly number: number;
  /** Its client has a cache, so the proxy needs the events before the reply. */
  readonly isTracking: boolean;
  readonly repliesAtCommit: boolean;
  readonly isNoTouch: boolean;
  readonly database: number;
  isSettled = false;
  command: PendingCommand['command'];
  statistics: PendingCommand['statistics'];
  // The proxy keeps these for its client.
  readonly slot = 0;
  readonly loggedReads = 0;
  readonly isWrite = false;
  readonly isSilent = false;
  readonly reply = null;
  readonly onAnswered = undefined;
  readonly tracked = undefined;
  readonly transaction = undefined;

  constructor(
    link: ReplyTarget,
    frame: Pick<Frame, 'number' | 'detail'>,
    database: number,
    repliesAtCommit: boolean,
  ) {
    this.connection = link;
    this.number = frame.number;
    this.isTracking = isOfTrackingClient(frame);
    this.repliesAtCommit = repliesAtCommit && !this.isTracking;
    this.isNoTouch = (frame.detail & noTouchDetail) !== 0;
    this.database = database;
  }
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

type NumberedRead = LinkRead | LinkWatch | MomentRead;
export type Numbered = LinkCommand | NumberedRead;

/** The read came in this frame. */
export function numbered<Kind extends NumberedRead>(
  pending: Kind,
  { number, detail, rest }: Frame,
): Kind {
  pending.number = number;
  pending.client = rest;
  pending.isNoTouch = (detail & noTouchDetail) !== 0;
  return pending;
}

export function isOfTrackingClient({ detail }: Pick<Frame, 'detail'>): boolean {
  return (detail & trackingDetail) !== 0;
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
