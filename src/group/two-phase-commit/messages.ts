// Two-phase commit messages between group leaders, in frames of the kind `twoPhase`.
//
//   coordinator ─▶ participant  `hold` (prepare)           ─▶ `Prepared`
//                               `retry`                    ─▶ the result of another dry run
//                               `release` (commit, abort)  ─▶ the participant's time, once logged
//   participant ─▶ coordinator  `ask`                      ─▶ `never` or `underWay`
//   replica ─▶ coordinator      `join`, `leave`: see cuts.ts
//
// Any message may be duplicated or delayed. After an error reply, the outcome is unknown.

import {
  type ErrorReply,
  isErrorReply,
  MalformedReplyError,
  packedReply,
  type Reply,
  unpackReply,
} from '../../../resp/internal.js';
import {
  applyVersionMax,
  type DryRun,
  type PartOutcome,
  type Shortage,
  type SlotRange,
  slotCount,
} from '../../../sqlite-sm/internal.js';
import { type Author, FrameError } from '../../link/index.js';
import type { Authors } from './authors.js';

export interface PreparePart {
  /** A record of `encodeTransaction`. */
  readonly record: Buffer;
  /** If so, it is refused by a group that is short of disk space or memory. */
  readonly isGrowing: boolean;
  /** Slots to lock for its commands without keys. */
  readonly locked: readonly SlotRange[];
  /** As in `Part`. Releases up to 0.20.1 neither send nor read it. */
  readonly written: readonly number[];
}

/** Releases up to 0.12.2 do not send their version. They know all types up to this one. */
const olderCoordinatorVersion = 13;

export interface PrepareMessage {
  readonly kind: 'hold';
  readonly batchId: string;
  readonly coordinator: number;
  /** The sender's time: a lower bound for the timestamps of the resulting entries. */
  readonly stampMs: number;
  /** Parts from this index on list keys whose contents are fetched. */
  readonly fetchedFrom: number;
  /** The highest apply version that the sender knows. Left out: it is this program. */
  readonly coordinatorVersion?: number;
  readonly parts: readonly PreparePart[];
  /** Some parts are guesses, so `retry` may follow. Release 0.5.0 does not read this. */
  readonly hasGuesses: boolean;
}

/** Only for a lock with the feature `twoPhaseCorrections`. */
export interface RetryMessage {
  readonly kind: 'retry';
  readonly lock: number;
  /** As in `PrepareMessage`, but as an index among the prepared parts. */
  readonly fetchedFrom: number;
  /** The highest apply version that the sender knows. Left out: it is this program. */
  readonly coordinatorVersion?: number;
  /** As in `Release`. */
  readonly corrected: ReadonlyMap<number, Buffer>;
}

export interface CommitMessage {
  readonly kind: 'release';
  readonly stampMs: number;
  /** Of `packRelease`. */
  readonly release: Buffer;
  /** Older versions of Holt neither send nor read them. */
  readonly authors?: Authors;
}

export interface AskMessage {
  readonly kind: 'ask';
  readonly batchId: string;
  readonly group: number;
  readonly lock: number;
}

/** From a replica that takes a snapshot for a backup (cuts.ts). */
export interface CutMessage {
  readonly kind: 'join' | 'leave';
  readonly cut: string;
  readonly group: number;
}

export type LeaderMessage = PrepareMessage | RetryMessage | CommitMessage | AskMessage | CutMessage;

/** The answers to `ask`. */
export const never = 0;
export const underWay = 1;

/** The answer to a prepare when a member of the group may not support it. */
export const notSupported = 0;

/** A participant's vote: the answer to a prepare. */
export interface Prepared {
  /** The ID of the lock. 0: nothing is locked. */
  readonly lock: number;
  readonly timeMs: number;
  /** Of the lock. 0 from a leader of release 0.5.0. */
  readonly applyVersion: number;
  readonly shortage: Shortage;
  /** For each requested part: its outcome, and its index among the prepared parts or -1. */
  readonly outcomes: readonly PartOutcome[];
  readonly places: readonly number[];
  /** As in `DryRun`. */
  readonly contents: Buffer;
  /** Requested slots that have moved, with their new groups. The cluster map may lag. */
  readonly moved: readonly (readonly [slot: number, group: number])[];
}

export function packMessage(message: LeaderMessage): Buffer {
  switch (message.kind) {
    case 'hold': {
      const { batchId, coordinator, stampMs, fetchedFrom, parts, hasGuesses } = message;
      const packed = parts.map((part) => [part.record, part.isGrowing, part.locked, part.written]);
      return packedReply([
        'hold',
        batchId,
        coordinator,
        stampMs,
        fetchedFrom,
        packed,
        hasGuesses,
        message.coordinatorVersion ?? applyVersionMax,
      ]);
    }
    case 'retry':
      return packedReply([
        'retry',
        message.lock,
        message.fetchedFrom,
        [...message.corrected],
        message.coordinatorVersion ?? applyVersionMax,
      ]);
    case 'release':
      return packedReply(['release', message.stampMs, message.release, ...packAuthors(message)]);
    case 'ask':
      return packedReply(['ask', message.batchId, message.group, message.lock]);
    case 'join':
    case 'leave':
      return packedReply([message.kind, message.cut, message.group]);
  }
}

/** Throws `FrameError`. */
export function readMessage(body: Buffer): LeaderMessage {
  const [kind, ...rest] = listOf(unpack(body));
  switch (bytesOf(kind).toString()) {
    case 'hold':
      return {
        kind: 'hold',
        batchId: bytesOf(rest[0]).toString(),
        coordinator: numberOf(rest[1]),
        stampMs: numberOf(rest[2]),
        fetchedFrom: numberOf(rest[3]),
        coordinatorVersion: numberOf(rest[6] ?? olderCoordinatorVersion),
        parts: listOf(rest[4]).map((part) => {
          // Release 0.5.0 sends two elements.
          const [record, isGrowing, locked = [], written = []] = listOf(part);
          return {
            record: bytesOf(record),
            isGrowing: isGrowing === true,
            locked: listOf(locked).map(rangeOf),
            written: listOf(written).map(numberOf),
          };
        }),
        hasGuesses: rest[5] === true,
      };
    case 'retry': {
      const parts = listOf(rest[2]).map(listOf);
      const corrected = new Map(parts.map(([place, record]) => [numberOf(place), bytesOf(record)]));
      return {
        kind: 'retry',
        lock: numberOf(rest[0]),
        fetchedFrom: numberOf(rest[1]),
        corrected,
        coordinatorVersion: numberOf(rest[3] ?? olderCoordinatorVersion),
      };
    }
    case 'release':
      return {
        kind: 'release',
        stampMs: numberOf(rest[0]),
        release: bytesOf(rest[1]),
        ...(rest.length > 2 && { authors: readAuthors(rest.slice(2)) }),
      };
    case 'ask': {
      const [group, lock] = [numberOf(rest[1]), numberOf(rest[2])];
      return { kind: 'ask', batchId: bytesOf(rest[0]).toString(), group, lock };
    }
    case 'join':
      return { kind: 'join', cut: bytesOf(rest[0]).toString(), group: numberOf(rest[1]) };
    case 'leave':
      return { kind: 'leave', cut: bytesOf(rest[0]).toString(), group: numberOf(rest[1]) };
    default:
      throw new FrameError('a two-phase commit message is of an unknown kind');
  }
}

/** For each author: its server, its number, and its slots. */
function packAuthors({ authors }: CommitMessage): Reply[] {
  const packed = new Map<Author, Reply[]>();
  for (const [slot, author] of authors ?? []) {
    if (!packed.has(author)) packed.set(author, [author.server, author.number]);
    packed.get(author)!.push(slot);
  }
  return [...packed.values()];
}

function readAuthors(packed: readonly Reply[]): Authors {
  const authors = new Map<number, Author>();
  for (const [server, number, ...slots] of packed.map(listOf)) {
    const author = { server: Buffer.from(bytesOf(server)), number: numberOf(number) };
    for (const slot of slots) authors.set(numberOf(slot), author);
  }
  return authors;
}

const changed = 0;
const later = 1;

export function packPrepared(vote: Prepared): Reply {
  const { lock, timeMs, shortage, outcomes, places, contents, moved, applyVersion } = vote;
  return [lock, timeMs, shortage, outcomes.map(packOutcome), places, contents, moved, applyVersion];
}

export function packRetried({ outcomes, contents }: DryRun): Reply {
  return [outcomes.map(packOutcome), contents];
}

type PackedOutcome = readonly Reply[] | ErrorReply | number;

function packOutcome(outcome: PartOutcome): PackedOutcome {
  if (outcome.kind === 'ran') return outcome.replies;
  if (outcome.kind === 'refused') return outcome.reply;
  return outcome.kind === 'changed' ? changed : later;
}

function readOutcome(packed: PackedOutcome): PartOutcome {
  if (typeof packed === 'number') return { kind: packed === changed ? 'changed' : 'later' };
  return isErrorReply(packed)
    ? { kind: 'refused', reply: packed }
    : { kind: 'ran', replies: packed };
}

type PackedVote = [
  number,
  number,
  Shortage,
  PackedOutcome[],
  number[],
  Buffer,
  Prepared['moved'],
  number?,
];

/** Undefined: the answer is an error, or `notSupported`. */
export function readPrepared(answer: Reply): Prepared | undefined {
  if (!Array.isArray(answer)) return undefined;
  const [lock, timeMs, shortage, packed, places, contents, moved, applyVersion = 0] =
    answer as PackedVote;
  const outcomes = packed.map(readOutcome);
  return { lock, timeMs, applyVersion, shortage, outcomes, places, contents, moved };
}

/** Undefined: the answer is an error. */
export function readRetried(answer: Reply): DryRun | undefined {
  if (!Array.isArray(answer)) return undefined;
  const [packed, contents] = answer as [PackedOutcome[], Buffer];
  return { outcomes: packed.map(readOutcome), contents };
}

function unpack(body: Buffer): Reply {
  try {
    return unpackReply(body);
  } catch (error) {
    throw error instanceof MalformedReplyError ? new FrameError(error.message) : error;
  }
}

function listOf(value: Reply | undefined): readonly Reply[] {
  if (Array.isArray(value)) return value;
  throw new FrameError('a two-phase commit message lacks a list');
}

function rangeOf(value: Reply): SlotRange {
  const [first, last] = [numberOf(listOf(value)[0]), numberOf(listOf(value)[1])];
  if (Number.isInteger(first) && first <= last && last < slotCount) return [first, last];
  throw new FrameError('a two-phase commit message has an invalid range of slots');
}

function bytesOf(value: Reply | undefined): Buffer {
  if (Buffer.isBuffer(value)) return value;
  throw new FrameError('a two-phase commit message lacks bytes');
}

function numberOf(value: Reply | undefined): number {
  if (typeof value === 'number' && value >= 0) return value;
  throw new FrameError('a two-phase commit message lacks a number');
}
