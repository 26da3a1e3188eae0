// Which keys a record may give elements to, as far as its arguments tell. A wrong guess costs an
// attempt that finds nothing, and a missing one only delays the waiting client until the record is
// applied.

import type { Buffer } from 'node:buffer';
import {
  commandKeys,
  type DecodedCommand,
  decodeRecord,
  findCommand,
  keyInOtherDatabase,
  numberedKind,
  peekRecord,
  transactionKind,
} from '../../../sqlite-sm/internal.js';

export interface Feed {
  readonly database: number;
  /** A view of the record. */
  readonly name: Buffer;
  /** Undefined: of any type. */
  readonly type: string | undefined;
  /** The number of elements. Undefined: any number, perhaps none. */
  readonly count: number | undefined;
}

type Rule = (call: DecodedCommand) => readonly Feed[];

function adding(type: string, countOf: (args: readonly Buffer[]) => number): Rule {
  return ({ db, args }) => [{ database: db, name: args[1]!, type, count: countOf(args) }];
}

/** For the keys from `start` to before `end`, as in `slice`. */
function storingIn(start: number, end?: number): Rule {
  return ({ db, args }) => {
    const command = findCommand(args[0]!)!;
    const other = keyInOtherDatabase(command, args);
    const names = other ? [other.name] : commandKeys(command, args).slice(start, end);
    const database = other?.db ?? db;
    return names.map((name) => ({ database, name, type: undefined, count: undefined }));
  };
}

function membersOfZadd(args: readonly Buffer[]): number {
  const isOption = (arg: Buffer): boolean =>
    arg.length <= 4 && /^(?:nx|xx|gt|lt|ch|incr)$/i.test(arg.toString('latin1'));
  let at = 2;
  for (; at < args.length && isOption(args[at]!); at += 1) {
    if (args[at]!.toString('latin1').toLowerCase() === 'xx') return 0;
  }
  return (args.length - at) >> 1;
}

const namesByRule: readonly (readonly [Rule, string])[] = [
  [adding('list', (args) => args.length - 2), 'lpush rpush'],
  [adding('zset', membersOfZadd), 'zadd'],
  [adding('zset', () => 1), 'zincrby'],
  [adding('stream', () => 1), 'xadd'],
  [storingIn(0), 'eval evalsha fcall xgroup xnack'],
  [storingIn(0, 1), 'restore move geoadd geosearchstore'],
  [storingIn(0, 1), 'zdiffstore zinterstore zrangestore zunionstore'],
  [storingIn(1), 'lmove blmove rpoplpush brpoplpush rename renamenx copy'],
  [storingIn(1), 'lmovem blmovem zmove bzmove zmovemember'],
  [storingIn(1), 'sort georadius georadiusbymember'],
];

const rules = new Map(
  namesByRule.flatMap(([rule, names]) => names.split(' ').map((name) => [name, rule] as const)),
);

const none: readonly Feed[] = [];

/** Of the valid record at `offset`. Other commands than those above are not decoded. */
export function feedsOf(payload: Buffer, offset: number): readonly Feed[] {
  const { name } = peekRecord(payload, offset);
  if (name !== undefined && ruleOf(name) === undefined) return none;
  const decoded = decodeRecord(payload, offset);
  const record = decoded.kind === numberedKind ? decoded.record : decoded;
  if (record.kind !== transactionKind) return feedsOfCall(record);
  const feeds = record.commands.flatMap(feedsOfCall);
  return record.watched.length === 0 ? feeds : feeds.map((feed) => ({ ...feed, count: undefined }));
}

function feedsOfCall(call: DecodedCommand): readonly Feed[] {
  return (call.args.length > 2 && ruleOf(call.args[0]!)?.(call)) || none;
}

function ruleOf(name: Buffer): Rule | undefined {
  const command = findCommand(name);
  return command && rules.get(command.name);
}

/** So many clients try behind a write that does not tell how many elements it adds. */
export const guessedAttemptsMax = 16;
/** So many clients of a key are looked at. The others are served when the write is applied. */
export const seenWaitersMax = 1024;
