// Turns a command of the replication stream into calls for Holt.

import {
  arityFits,
  clampPayload,
  commandKeys,
  databaseCount,
  fieldTimeMax,
  findCommand,
  idOfFields,
  keySlot,
} from '../../../../sqlite-sm/internal.js';
import { slotsMoved } from '../endpoint.js';
import { type Exclusion, excludeHint } from '../exclusion.js';
import {
  deletesDocuments,
  isDictionaryCommand,
  isIndexCommand,
} from '../indexes/index-commands.js';
import { clampedNote } from '../target.js';
import { type Call, callOf, isKeyword } from './calls.js';
import { CannotImportError, damagedStream, NeedsCopyError } from './position.js';
import { withAbsoluteTimes } from './relative-times.js';
import type { SourceCommands } from './source-commands.js';

export interface Scope {
  /** Only this database of the source is imported, into that one of Holt. */
  readonly only: { readonly from: number; readonly to: number } | undefined;
  /** Undefined unless the source has several shards. */
  readonly ownsSlot: ((slot: number) => boolean) | undefined;
  readonly exclusion: Exclusion;
  /** Only with an exclusion. */
  readonly sourceCommands: SourceCommands | undefined;
  /** Tells the user the first text of each topic. */
  note(topic: string, text: string): void;
}

/** They change no data. PFCOUNT only updates a cached count, and PFDEBUG an encoding. */
const ignored = new Set('pfcount pfdebug ping publish replconf script spublish'.split(' '));
/** What a shard sends when a key or a field expires or is evicted. */
const deletions = new Set(['del', 'hdel', 'unlink']);
const ofWholeDatabases = new Set(['flushall', 'flushdb', 'swapdb']);

/** Undefined: the database is not imported. */
export function databaseFor({ only }: Pick<Scope, 'only'>, db: number): number | undefined {
  if (only !== undefined) return db === only.from ? only.to : undefined;
  if (db < databaseCount) return db;
  throw new CannotImportError(`The source uses database ${db}, and Holt has ${databaseCount}`);
}

/** Throws for anything that would leave Holt different from the source. */
export function translate(
  scope: Scope,
  sourceDb: number,
  args: readonly Buffer[],
  arrivalMs: () => number,
): Call[] {
  const command = findCommand(args[0]!);
  const name = command?.name ?? args[0]!.toString('latin1', 0, 100).toLowerCase();
  if (ignored.has(name)) return [];
  if (name === 'function') return [functionCall(args)];
  if (command === undefined && skipsSearch(scope, name, args)) return [];
  const { only, ownsSlot, exclusion } = scope;
  const db = databaseFor(scope, sourceDb);
  if (command?.isWrite !== true || command.isScript || !arityFits(command, args.length)) {
    if (db === undefined && command === undefined) return [];
    const keys = scope.sourceCommands?.keysOf(name, args) ?? [];
    if (keys.length > 0 && keys.every((key) => exclusion.has(key))) return [];
    throw lacking(name, db === undefined ? undefined : (keys[0] ?? args[1]));
  }
  if (ownsSlot !== undefined) {
    if (name.startsWith('flush')) throw new NeedsCopyError('a shard of the source was flushed');
    const keys = commandKeys(command, args);
    const ownCount = keys.filter((key) => ownsSlot(keySlot(key))).length;
    // The copy has skipped this key, which an abandoned migration has left behind.
    if (ownCount === 0 && deletions.has(name)) return [];
    if (ownCount < keys.length) throw slotsMoved();
  }
  if (!exclusion.isEmpty) {
    const keys = commandKeys(command, args);
    if (keys.length > 0 && keys.every((key) => exclusion.has(key))) return [];
  }
  const narrowed = only && forOneDatabase(only, { command, db: sourceDb, args });
  if (narrowed !== undefined || db === undefined) return narrowed ?? [];
  const call = { command, db, args };
  if (name === 'lset') return [withShortIndex(call)];
  return name === 'xadd' || name === 'xtrim'
    ? streamCalls(call)
    : [withClampedTimes(scope, withAbsoluteTimes(call, arrivalMs))];
}

/** Whether Holt's search indexes may differ from the source's after a command with these calls. */
export function changesIndexes(args: readonly Buffer[], [call]: readonly Call[]): boolean {
  if (call !== undefined) return ofWholeDatabases.has(call.command.name);
  return isIndexCommand(args[0]!.toString('latin1', 0, 100).toLowerCase());
}

/** The name of the dictionary that the command changes, in latin1. */
export function changedDictionary([command, name]: readonly Buffer[]): string | undefined {
  const isChanged = isDictionaryCommand(command!.toString('latin1', 0, 100).toLowerCase());
  return isChanged ? name?.toString('latin1') : undefined;
}

function skipsSearch(scope: Scope, name: string, args: readonly Buffer[]): boolean {
  const shown = name.toUpperCase();
  // After `FT.DROPINDEX … DD`, the source may send no DEL for the documents, because a Redis
  // replica finds them in its own index. The importer has no such index.
  if (deletesDocuments(name, args) && databaseFor(scope, 0) !== undefined) {
    throw new NeedsCopyError(`${shown} has deleted the documents of an index`);
  }
  return isIndexCommand(name);
}

/**
 * Some versions of Redis 8 and Valkey execute LSET with only the lower 32 bits of its index, but
 * replicate the index as it was given. No list is long enough for the whole of a longer index.
 */
function withShortIndex(call: Call): Call {
  const text = call.args[2]!.toString('latin1', 0, 21);
  if (!/^-?\d{10,19}$/.test(text)) return call;
  return { ...call, args: call.args.with(2, Buffer.from(String(BigInt.asIntN(32, BigInt(text))))) };
}

function lacking(name: string, key?: Buffer): Error {
  const text = `The source sent ${name.toUpperCase()}, which cannot be imported`;
  if (key === undefined) return new CannotImportError(text);
  const shown = JSON.stringify(key.toString('utf8', 0, 100));
  return new CannotImportError(`${text}, for ${shown}. ${excludeHint}`);
}

/** Valkey sends the times of fields as HPEXPIREAT or PXAT, or in the payload of a RESTORE. */
function withClampedTimes(scope: Scope, call: Call): Call {
  const { command, db, args } = call;
  const at = timePlace(command.name, args);
  if (args[at] === undefined) return call;
  const clamped = command.name === 'restore' ? clampPayload(args[at]) : clampTime(args[at]);
  if (clamped === undefined) return call;
  scope.note('clamped', `note: ${clampedNote({ db, name: args[1]! })}`);
  return { command, db, args: args.with(at, clamped) };
}

function timePlace(name: string, args: readonly Buffer[]): number {
  if (name === 'hpexpireat') return 2;
  if (name === 'restore') return 3;
  if (name !== 'hsetex' && name !== 'hgetex') return -1;
  const at = args.findIndex(
    (it, at) => at > 1 && (isKeyword(it, 'pxat') || isKeyword(it, 'fields')),
  );
  return isKeyword(args[at], 'pxat') ? at + 1 : -1;
}

function clampTime(time: Buffer): Buffer | undefined {
  const text = time.toString('latin1', 0, 20);
  const isTooLate = /^\d{14,19}$/.test(text) && BigInt(text) > fieldTimeMax;
  return isTooLate ? Buffer.from(String(fieldTimeMax)) : undefined;
}

/** Each shard of a cluster sends its own copy of a library. */
function functionCall(args: readonly Buffer[]): Call {
  const verb = String(args[1]).toLowerCase();
  const head = [`function|${verb}`, verb];
  if (verb === 'load') return callOf(0, [...head, 'replace', args.at(-1)!]);
  if (verb === 'delete' || verb === 'flush') return callOf(0, [...head, ...args.slice(2)]);
  if (verb !== 'restore' || args.length < 3) throw lacking(`function ${verb}`);
  return callOf(0, [...head, args[2]!, isKeyword(args[3], 'flush') ? 'flush' : 'replace']);
}

/** Undefined for a command that concerns only its own database. */
function forOneDatabase(
  { from, to }: NonNullable<Scope['only']>,
  { command, db, args }: Call,
): Call[] | undefined {
  const { name } = command;
  if (name === 'flushall') return [callOf(to, ['flushdb'])];
  if (name !== 'swapdb' && name !== 'move' && name !== 'copy') return undefined;
  const numbers = args.slice({ swapdb: 1, move: 2, copy: 3 }[name]).map((it) => Number(String(it)));
  if (name === 'copy' && numbers.every(Number.isNaN)) return undefined;
  if (!numbers.includes(from)) {
    return name === 'move' && db === from ? [callOf(to, ['del', args[1]!])] : [];
  }
  if (name === 'copy' && db === from) return [callOf(to, [...args.slice(0, 3), 'replace'])];
  throw new NeedsCopyError(`${name.toUpperCase()} has brought keys from another database`);
}

/** Only a replica accepts IDMP with an entry's id, or LIMIT with an exact threshold. */
function streamCalls(call: Call): Call[] {
  const { command, db, args } = call;
  const options: Buffer[] = [];
  let producer: Buffer[] | undefined;
  let at = 2;
  while (at < args.length && /^[a-z]/i.test(args[at]!.toString('latin1', 0, 1))) {
    const option = args[at]!.toString('latin1', 0, 20).toLowerCase();
    const hasOperator = option.startsWith('m') && /^[=~]$/.test(String(args[at + 1]));
    const words = args.slice(at, at + (wordCounts.get(option) ?? 1) + Number(hasOperator));
    if (option.startsWith('idmp')) producer = words;
    else if (option !== 'limit' && option !== 'nomkstream') options.push(...words);
    at += words.length;
  }
  if (options.length === at - 2) return [call];
  const [key, id, fields] = [args[1]!, args[at]!, args.slice(at + 1)];
  if (producer !== undefined && fields.length === 0) throw damagedStream('XADD has no entry');
  if (producer === undefined)
    return [callOf(db, [command.name, key, ...options, ...args.slice(at)])];
  // A duplicate, which has added nothing.
  if (isKeyword(id, '*')) return [];
  // XIDMPRECORD needs the entry, which trimming may remove.
  return [
    callOf(db, ['xadd', key, id, ...fields]),
    callOf(db, ['xidmprecord', key, producer[1]!, producer[2] ?? idOfFields(fields), id]),
    ...(options.length > 1 ? [callOf(db, ['xtrim', key, ...options])] : []),
  ];
}

const wordCounts = new Map(Object.entries({ idmp: 3, idmpauto: 2, limit: 2, maxlen: 2, minid: 2 }));
