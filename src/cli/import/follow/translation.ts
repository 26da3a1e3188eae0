// Turns a command of the replication stream into calls for Holt.

import {
  arityFits,
  commandKeys,
  databaseCount,
  findCommand,
  idOfFields,
  keySlot,
} from '../../../../sqlite-sm/index.js';
import { slotsMoved } from '../endpoint.js';
import { type Call, callOf, isKeyword } from './calls.js';
import { CannotImportError, NeedsCopyError } from './position.js';
import { withAbsoluteTimes } from './relative-times.js';

export interface Scope {
  /** Only this database of the source is imported, into that one of Holt. */
  readonly only: { readonly from: number; readonly to: number } | undefined;
  /** Undefined unless the source has several shards. */
  readonly ownsSlot: ((slot: number) => boolean) | undefined;
}

/** They change no data. PFCOUNT only updates a cached count. */
const ignored = new Set(['pfcount', 'ping', 'publish', 'replconf', 'script', 'spublish']);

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
  const { only, ownsSlot } = scope;
  const db = databaseFor(scope, sourceDb);
  if (command?.isWrite !== true || command.isScript || !arityFits(command, args.length)) {
    if (db === undefined && command === undefined) return [];
    throw lacking(name);
  }
  if (ownsSlot !== undefined) {
    if (name.startsWith('flush')) throw new NeedsCopyError('a shard of the source was flushed');
    if (!commandKeys(command, args).every((key) => ownsSlot(keySlot(key)))) throw slotsMoved();
  }
  const narrowed = only && forOneDatabase(only, { command, db: sourceDb, args });
  if (narrowed !== undefined || db === undefined) return narrowed ?? [];
  const call = { command, db, args };
  return name === 'xadd' || name === 'xtrim'
    ? streamCalls(call)
    : [withAbsoluteTimes(call, arrivalMs)];
}

function lacking(name: string): Error {
  return new CannotImportError(`The source sent ${name.toUpperCase()}, which cannot be imported`);
}

/** Each shard of a cluster sends its own copy of a library. */
function functionCall(args: readonly Buffer[]): Call {
  const verb = String(args[1]).toLowerCase();
  const head = [`function|${verb}`, verb];
  if (verb === 'load') return callOf(0, [...head, 'replace', args.at(-1)!]);
  if (verb === 'delete' || verb === 'flush') return callOf(0, [...head, ...args.slice(2)]);
  if (verb !== 'restore') throw lacking(`function ${verb}`);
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
