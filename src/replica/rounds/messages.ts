// What the leaders of groups say to each other about rounds, in frames of the kind `round`.
//
//   crossing group ─▶ lender   hold      ─▶ `Held`
//                              release   ─▶ the lender's time, when it has the release in its log
//   lender ─▶ crossing group   ask       ─▶ `never` or `underWay`
//   replica ─▶ crossing group  join, leave: see cuts.ts
//
// Each may come twice or late. An error for an answer says nothing about what has happened.

import {
  type ErrorReply,
  isErrorReply,
  MalformedReplyError,
  packedReply,
  type Reply,
  unpackReply,
} from '../../../resp/index.js';
import type { PartOutcome, Shortage } from '../../../sqlite-sm/index.js';
import type { Author } from '../../client/index.js';
import { FrameError } from '../../proxy/index.js';
import type { Authors } from './authors.js';

export interface AskedPart {
  /** A record of `encodeTransaction`. */
  readonly record: Buffer;
  /** It is refused where there is no room. */
  readonly isGrowing: boolean;
}

export interface HoldMessage {
  readonly kind: 'hold';
  readonly round: string;
  readonly crossingGroup: number;
  /** The sender's time. What follows from the message has no earlier stamp. */
  readonly stampMs: number;
  /** The parts from this place on name keys whose contents are wanted. */
  readonly fetchedFrom: number;
  readonly parts: readonly AskedPart[];
}

export interface ReleaseMessage {
  readonly kind: 'release';
  readonly stampMs: number;
  /** Of `packRelease`. */
  readonly release: Buffer;
  /** Earlier releases neither send nor read them. */
  readonly authors?: Authors;
}

export interface AskMessage {
  readonly kind: 'ask';
  readonly round: string;
  readonly group: number;
  readonly loan: number;
}

/** From a replica that takes a snapshot for a backup (cuts.ts). */
export interface CutMessage {
  readonly kind: 'join' | 'leave';
  readonly cut: string;
  readonly group: number;
}

export type RoundMessage = HoldMessage | ReleaseMessage | AskMessage | CutMessage;

/** The answers to `ask`. */
export const never = 0;
export const underWay = 1;

/** The answer to `hold` where a member of the group may not know rounds. */
export const noRounds = 0;

/** The answer to `hold`. */
export interface Held {
  /** 0: nothing is held. */
  readonly loan: number;
  readonly timeMs: number;
  readonly shortage: Shortage;
  /** For each part that was asked for: what has become of it, and its place in the loan or -1. */
  readonly outcomes: readonly PartOutcome[];
  readonly places: readonly number[];
  /** As in `Trial`. */
  readonly contents: Buffer;
  /** Slots that were asked for and have moved away, with their groups. The map says so later. */
  readonly moved: readonly (readonly [slot: number, group: number])[];
}

export function packMessage(message: RoundMessage): Buffer {
  switch (message.kind) {
    case 'hold': {
      const { round, crossingGroup, stampMs, fetchedFrom, parts } = message;
      const packed = parts.map(({ record, isGrowing }) => [record, isGrowing]);
      return packedReply(['hold', round, crossingGroup, stampMs, fetchedFrom, packed]);
    }
    case 'release':
      return packedReply(['release', message.stampMs, message.release, ...packAuthors(message)]);
    case 'ask':
      return packedReply(['ask', message.round, message.group, message.loan]);
    case 'join':
    case 'leave':
      return packedReply([message.kind, message.cut, message.group]);
  }
}

/** Throws `FrameError`. */
export function readMessage(body: Buffer): RoundMessage {
  const [kind, ...rest] = listOf(unpack(body));
  switch (bytesOf(kind).toString()) {
    case 'hold':
      return {
        kind: 'hold',
        round: bytesOf(rest[0]).toString(),
        crossingGroup: numberOf(rest[1]),
        stampMs: numberOf(rest[2]),
        fetchedFrom: numberOf(rest[3]),
        parts: listOf(rest[4]).map((part) => {
          const [record, isGrowing] = listOf(part);
          return { record: bytesOf(record), isGrowing: isGrowing === true };
        }),
      };
    case 'release':
      return {
        kind: 'release',
        stampMs: numberOf(rest[0]),
        release: bytesOf(rest[1]),
        ...(rest.length > 2 && { authors: readAuthors(rest.slice(2)) }),
      };
    case 'ask': {
      const [group, loan] = [numberOf(rest[1]), numberOf(rest[2])];
      return { kind: 'ask', round: bytesOf(rest[0]).toString(), group, loan };
    }
    case 'join':
      return { kind: 'join', cut: bytesOf(rest[0]).toString(), group: numberOf(rest[1]) };
    case 'leave':
      return { kind: 'leave', cut: bytesOf(rest[0]).toString(), group: numberOf(rest[1]) };
    default:
      throw new FrameError('a message of a round is of an unknown kind');
  }
}

/** For each author: its server, its number, and its slots. */
function packAuthors({ authors }: ReleaseMessage): Reply[] {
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

export function packHeld(held: Held): Reply {
  const { loan, timeMs, shortage, outcomes, places, contents, moved } = held;
  const packed = outcomes.map((outcome) => {
    if (outcome.kind === 'ran') return outcome.replies;
    if (outcome.kind === 'refused') return outcome.reply;
    return outcome.kind === 'changed' ? changed : later;
  });
  return [loan, timeMs, shortage, packed, places, contents, moved];
}

type PackedHeld = [
  number,
  number,
  Shortage,
  (Reply[] | ErrorReply | number)[],
  number[],
  Buffer,
  Held['moved'],
];

/** Undefined: the answer is an error, or `noRounds`. */
export function readHeld(answer: Reply): Held | undefined {
  if (!Array.isArray(answer)) return undefined;
  const [loan, timeMs, shortage, packed, places, contents, moved] = answer as PackedHeld;
  const outcomes = packed.map((each): PartOutcome => {
    if (Array.isArray(each)) return { kind: 'ran', replies: each };
    if (isErrorReply(each)) return { kind: 'refused', reply: each };
    return { kind: each === changed ? 'changed' : 'later' };
  });
  return { loan, timeMs, shortage, outcomes, places, contents, moved };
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
  throw new FrameError('a message of a round lacks a list');
}

function bytesOf(value: Reply | undefined): Buffer {
  if (Buffer.isBuffer(value)) return value;
  throw new FrameError('a message of a round lacks bytes');
}

function numberOf(value: Reply | undefined): number {
  if (typeof value === 'number' && value >= 0) return value;
  throw new FrameError('a message of a round lacks a number');
}
