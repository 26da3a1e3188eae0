// HEXPIRE, HTTL, HPERSIST and their variants, and the same commands for the members of sets.
// https://redis.io/docs/latest/commands/hexpire/
//
// As for keys, the absolute time is stored. Each named element has a reply of its own.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors, type Reply } from '../../../resp/internal.js';
import { parseInteger } from '../../base/integers.js';
import * as arg from '../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../keyspace/command-api/arguments.js';
import { eventsOfEach } from '../../keyspace/command-api/event-rules.js';
import { commandRows } from '../../keyspace/command-api/rows.js';
import { type DataCommand, firstKey } from '../../keyspace/command-api/table.js';
import type { Collection, CollectionType } from '../../keyspace/containers/collection-type.js';
import type { Keyspace } from '../../keyspace/keyspace.js';

/** A collection whose elements can have expiry times. */
export interface TimedCollection extends Collection {
  /** When the element expires: null is never. Undefined if there is no such element. */
  expiryOf(name: Uint8Array): number | null | undefined;
  /** For an element that exists. Undefined: it never expires. */
  setExpiry(name: Uint8Array, expiresMs: number | undefined): void;
  delete(name: Uint8Array): boolean;
}

/** What differs between the commands of hashes and those of sets. */
export interface ExpiryFamily<Value extends TimedCollection> {
  readonly type: CollectionType<Value>;
  /** The first letter of the commands and of their keyspace events. */
  readonly prefix: 'h' | 's';
  readonly names: NameList;
  /** The keyspace event of an element that is deleted because its time is in the past. */
  readonly deletionEvent: string;
  readonly facts: Pick<DataCommand, 'group' | 'applyVersion' | 'since'>;
  /** For the commands that set a time, if their options may come in another order. */
  readonly order?: {
    rewriteAt(keyspace: Keyspace, args: readonly Buffer[]): readonly Buffer[];
    versionFor(args: readonly Buffer[]): number;
  };
}

/** The latest time that an element can have, in milliseconds since the epoch, as in Redis. */
export const expiresMsMax = 2 ** 46 - 1;

const negativeTime = errorReply('ERR invalid expire time, must be >= 0');
const noExpireTime = errorReply('ERR missing expire time');
export const twoTimes = errorReply(
  'ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified',
);

const noElement = -2;
const noExpiry = -1;
const conditionNotMet = 0;
const done = 1;
/** The time is in the past. */
const deletedAtOnce = 2;

/** The end of a command, such as `FIELDS numfields field [field …]`. */
export class NameList {
  /** `fields` or `members`. */
  readonly word: string;
  readonly argument: arg.Argument;
  /** Redis gives this reply for a wrong count in the commands that set a time. */
  readonly notAboveZero: ErrorReply;
  readonly #notPositive: ErrorReply;
  readonly #missing: ErrorReply;
  readonly #otherNumber: ErrorReply;

  constructor(noun: 'field' | 'member') {
    const word = `${noun}s`;
    const token = word.toUpperCase();
    const countName = `num${token[0]}${word.slice(1)}`;
    this.word = word;
    this.argument = arg.block(word, [arg.integer(`num${word}`), arg.string(noun, arg.multiple)], {
      token,
    });
    this.notAboveZero = errorReply(`ERR Parameter \`${countName}\` should be greater than 0`);
    this.#notPositive = errorReply(`ERR Number of ${word} must be a positive integer`);
    this.#missing = errorReply(
      `ERR Mandatory argument ${token} is missing or not at the right position`,
    );
    this.#otherNumber = errorReply(
      `ERR The \`num${word}\` parameter must match the number of arguments`,
    );
  }

  /** The list begins at `start`. `notCounted` is the reply if its count is no number above 0. */
  parse(
    args: readonly Buffer[],
    start: number,
    notCounted = this.#notPositive,
  ): readonly Buffer[] | ErrorReply {
    const word = args[start];
    if (word === undefined || !isWord(word, this.word)) return this.#missing;
    const countText = args[start + 1];
    const count = countText === undefined ? undefined : parseInteger(countText);
    if (count === undefined || count < 1) return notCounted;
    const names = args.slice(start + 2);
    return names.length === count ? names : this.#otherNumber;
  }
}

export const timeWords = [
  { word: 'ex', unitMs: 1000, isAbsolute: false },
  { word: 'px', unitMs: 1, isAbsolute: false },
  { word: 'exat', unitMs: 1000, isAbsolute: true },
  { word: 'pxat', unitMs: 1, isAbsolute: true },
] as const;

/** The time of an option such as `EX 10` at `at`. Undefined if another word is there. */
export function parseTimeOption(
  keyspace: Keyspace,
  args: readonly Buffer[],
  at: number,
  commandName: string,
): number | ErrorReply | undefined {
  const time = timeWords.find(({ word }) => isWord(args[at] as Buffer, word));
  if (time === undefined) return undefined;
  const amount = args[at + 1];
  if (amount === undefined) return noExpireTime;
  return parseExpiry(amount, time.unitMs, time.isAbsolute ? 0 : keyspace.nowMs, commandName);
}

/** Milliseconds since the epoch. The amount counts from `originMs`, and may end in the past. */
function parseExpiry(
  text: Buffer,
  unitMs: number,
  originMs: number,
  commandName: string,
): number | ErrorReply {
  const amount = parseInteger(text);
  if (amount === undefined) return errors.notInteger;
  if (amount < 0) return negativeTime;
  const expiresMs = Number(amount) * unitMs + originMs;
  if (expiresMs <= expiresMsMax) return expiresMs;
  return errorReply(`ERR invalid expire time in '${commandName}' command`);
}

export const conditionWords = ['nx', 'xx', 'gt', 'lt'] as const;
type Condition = (typeof conditionWords)[number];

/** One condition, or as in Valkey, XX with GT or LT. */
function parseConditions(keyspace: Keyspace, args: readonly Buffer[]): readonly Condition[] {
  const [first, second] = [3, 4].map((at) => conditionWords.find((it) => isWord(args[at]!, it)));
  if (first === undefined) return [];
  const isPair = first === 'xx' && (second === 'gt' || second === 'lt');
  return isPair && keyspace.features.anyOptionOrder ? [first, second] : [first];
}

/** For GT and LT, an element without expiry counts as the latest. */
function isMet(condition: Condition, old: number | null, next: number): boolean {
  if (old === null) return condition !== 'xx' && condition !== 'gt';
  if (condition === 'nx') return false;
  if (condition === 'gt') return next > old;
  return condition !== 'lt' || next < old;
}

/** A time in the past deletes the element. Returns whether it is still there. */
export function expireAt(
  collection: TimedCollection,
  name: Buffer,
  expiresMs: number,
  nowMs: number,
): boolean {
  if (expiresMs > nowMs) collection.setExpiry(name, expiresMs);
  else collection.delete(name);
  return expiresMs > nowMs;
}

function setExpiries<Value extends TimedCollection>(
  { type, names: list, order }: ExpiryFamily<Value>,
  commandName: string,
  { unitMs, isAbsolute }: { readonly unitMs: number; readonly isAbsolute: boolean },
): DataCommand['run'] {
  return (keyspace, given): Reply => {
    const args = order?.rewriteAt(keyspace, given) ?? given;
    const collection = keyspace.edit(args[1] as Buffer, type);
    if (collection === null) return errors.wrongType;
    const originMs = isAbsolute ? 0 : keyspace.nowMs;
    const expiresMs = parseExpiry(args[2] as Buffer, unitMs, originMs, commandName);
    if (typeof expiresMs !== 'number') return expiresMs;
    const conditions = parseConditions(keyspace, args);
    const names = list.parse(args, 3 + conditions.length, list.notAboveZero);
    if ('kind' in names) return names;
    const replies = names.map((name) => {
      const old = collection.expiryOf(name);
      if (old === undefined) return noElement;
      if (!conditions.every((each) => isMet(each, old, expiresMs))) return conditionNotMet;
      return expireAt(collection, name, expiresMs, keyspace.nowMs) ? done : deletedAtOnce;
    });
    keyspace.save(collection);
    return replies;
  };
}

function showExpiries<Value extends TimedCollection>(
  { type, names: list }: ExpiryFamily<Value>,
  shownOf: (expiresMs: number, nowMs: number) => number,
): DataCommand['run'] {
  return (keyspace, args) => {
    const collection = keyspace.read(args[1] as Buffer, type);
    if (collection === null) return errors.wrongType;
    const names = list.parse(args, 2);
    if ('kind' in names) return names;
    return names.map((name) => {
      const expiresMs = collection?.expiryOf(name);
      if (expiresMs === undefined) return noElement;
      return expiresMs === null ? noExpiry : shownOf(expiresMs, keyspace.nowMs);
    });
  };
}

function persist<Value extends TimedCollection>(family: ExpiryFamily<Value>): DataCommand['run'] {
  return (keyspace, args) => {
    const collection = keyspace.edit(args[1] as Buffer, family.type);
    if (collection === null) return errors.wrongType;
    const names = family.names.parse(args, 2);
    if ('kind' in names) return names;
    const replies = names.map((name) => {
      const expiresMs = collection.expiryOf(name);
      if (expiresMs === undefined) return noElement;
      if (expiresMs === null) return noExpiry;
      collection.setExpiry(name, undefined);
      return done;
    });
    keyspace.save(collection);
    return replies;
  };
}

/** Redis rounds up here, where TTL rounds to the nearest second. */
function toSeconds(milliseconds: number): number {
  return Math.ceil(milliseconds / 1000);
}

/** The nine commands of a type, in alphabetical order. */
export function expiryCommands<Value extends TimedCollection>(
  family: ExpiryFamily<Value>,
): readonly DataCommand[] {
  const { type, prefix, names, deletionEvent, facts, order } = family;
  const what = `${names.word} of a ${type.name}`;
  const [ex, px, exat, pxat] = timeWords;
  const keyEvents = eventsOfEach(({ reply }) =>
    (reply as readonly number[]).includes(deletedAtOnce) ? [deletionEvent] : [`${prefix}expire`],
  );
  const condition = arg.oneOfTokens('condition', conditionWords, arg.optional);
  const setter = (suffix: string, time: (typeof timeWords)[number], amount: arg.Argument) =>
    ({
      name: `${prefix}${suffix}`,
      arity: -6,
      arguments: [arg.key(), amount, condition, names.argument],
      flags: ['write', 'denyoom', 'fast'],
      keySpecs: [firstKey('RW', 'update')],
      keyEvents,
      ...(order && { applyVersionFor: (args: readonly Buffer[]) => order.versionFor(args) }),
      run: setExpiries(family, `${prefix}${suffix}`, time),
    }) as const;
  const getter = (suffix: string, shownOf: (expiresMs: number, nowMs: number) => number) =>
    ({
      name: `${prefix}${suffix}`,
      arity: -5,
      arguments: [arg.key(), names.argument],
      flags: ['readonly', 'fast'],
      keySpecs: [firstKey('RO', 'access')],
      run: showExpiries(family, shownOf),
    }) as const;
  return commandRows({ ...facts, complexity: `O(N) for N ${names.word}` }, [
    {
      ...setter('expire', ex, arg.integer('seconds')),
      summary: `Let ${what} expire after some seconds.`,
    },
    {
      ...setter('expireat', exat, arg.unixTime('unix-time-seconds')),
      summary: `Let ${what} expire at a Unix time in seconds.`,
    },
    {
      ...getter('expiretime', toSeconds),
      summary: `Return the Unix times in seconds at which ${what} expire.`,
    },
    {
      name: `${prefix}persist`,
      arity: -5,
      arguments: [arg.key(), names.argument],
      flags: ['write', 'fast'],
      keySpecs: [firstKey('RW', 'update')],
      summary: `Let ${what} never expire.`,
      run: persist(family),
    },
    {
      ...setter('pexpire', px, arg.integer('milliseconds')),
      summary: `Let ${what} expire after some milliseconds.`,
    },
    {
      ...setter('pexpireat', pxat, arg.unixTime('unix-time-milliseconds')),
      summary: `Let ${what} expire at a Unix time in milliseconds.`,
    },
    {
      ...getter('pexpiretime', (expiresMs) => expiresMs),
      summary: `Return the Unix times in milliseconds at which ${what} expire.`,
    },
    {
      ...getter('pttl', (expiresMs, nowMs) => expiresMs - nowMs),
      summary: `Return the milliseconds until ${what} expire.`,
    },
    {
      ...getter('ttl', (expiresMs, nowMs) => toSeconds(expiresMs - nowMs)),
      summary: `Return the seconds until ${what} expire.`,
    },
  ]);
}
