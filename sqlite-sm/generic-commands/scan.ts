// Finding keys without knowing their names. https://redis.io/docs/latest/commands/?group=generic

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../resp/internal.js';
import { isMatchAll, matchesGlob } from '../base/glob.js';
import * as arg from '../keyspace/command-api/argument-docs.js';
import { isWord } from '../keyspace/command-api/arguments.js';
import { commandRows } from '../keyspace/command-api/rows.js';
import {
  parseCursor,
  parseScanOptions,
  type ScanOptions,
} from '../keyspace/command-api/scan-options.js';
import { SlicedRead } from '../keyspace/command-api/table.js';
import { readRandomName, readSortedNames, type ScanRow, scanKeys } from '../keyspace/key-walks.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { typeNameOf } from '../types/registry.js';
import { parseSlotCursor } from './moving-slots/slot-cursor.js';

/** How many names a slice of KEYS visits. */
const keysRowsMax = 2000;

/**
 * A key that exists from the first slice to the last is listed once. A key that is created or
 * deleted meanwhile may be listed.
 */
class KeysRead extends SlicedRead {
  override readonly commandName = 'keys';
  override readonly mayMiss = true;
  readonly #pattern: Buffer | undefined;
  readonly #names: Buffer[] = [];
  #cursor = 0;

  constructor(pattern: Buffer) {
    super();
    this.#pattern = isMatchAll(pattern) ? undefined : pattern;
  }

  override step(keyspace: Keyspace): Reply | undefined {
    const { rows, cursor } = scanKeys(keyspace, this.#cursor, keysRowsMax);
    const names: Buffer[] = [];
    for (const [, , expiresMs, name] of rows) {
      if (this.#isWanted(keyspace, name) && !keyspace.isDue(expiresMs)) names.push(name);
    }
    if (keyspace.needsNewerStamp) return undefined;
    for (const name of names) {
      keyspace.budget.copy(name.length);
      this.#names.push(name);
    }
    this.#cursor = cursor;
    return cursor === 0 ? this.#names : undefined;
  }

  /** In an entry all replicas must return the same order, including those of release 0.1.0. */
  override finish(keyspace: Keyspace): Reply {
    return readSortedNames(keyspace, (name) => this.#isWanted(keyspace, name));
  }

  #isWanted({ budget }: Keyspace, name: Buffer): boolean {
    const pattern = this.#pattern;
    if (pattern === undefined) return true;
    budget.match(pattern, name);
    return matchesGlob(pattern, name);
  }
}

function beginKeys(args: readonly Buffer[]): SlicedRead {
  return new KeysRead(args[1] as Buffer);
}

function keys(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  return beginKeys(args).finish(keyspace);
}

function randomkey(keyspace: Keyspace): Reply {
  return readRandomName(keyspace) ?? null;
}

// The cursor is the id of the last key examined. Ids rise and are never reused, and a key keeps its
// id until it is renamed or deleted. So a key that exists from the first call to the last is
// returned exactly once. A key that is created again or renamed meanwhile may be returned twice,
// which Redis allows. Keys that MATCH or TYPE exclude count as examined, so the work of a call is
// limited, whatever it finds.
function scan(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const cursor = parseCursor(args[1] as Buffer);
  if (typeof cursor !== 'number') return cursor;
  const options = parseScanOptions(keyspace, args, 2, { hasTypes: true });
  if ('kind' in options) return options;
  // As an id, a base port's cursor in slot order would mean the end.
  const isForeign = keyspace.features.slotCursors && parseSlotCursor(args[1]!) !== undefined;
  const { rows, cursor: next } = scanKeys(keyspace, isForeign ? 0 : cursor, options.count);
  return [String(next), wantedNames(keyspace, rows, options)];
}

/** Those that match MATCH and TYPE, and have not expired. */
export function wantedNames(
  keyspace: Keyspace,
  rows: readonly ScanRow[],
  options: ScanOptions,
): Buffer[] {
  const { wantedType } = options;
  const names: Buffer[] = [];
  for (const [, rowType, expiresMs, name] of rows) {
    if (!options.isWanted(name)) continue;
    if (wantedType !== undefined && !isWord(wantedType, typeNameOf(rowType).toLowerCase()))
      continue;
    if (!keyspace.isDue(expiresMs)) names.push(name);
  }
  return names;
}

const facts = {
  group: 'generic',
  flags: ['readonly'],
  keySpecs: [],
  concernsDatabase: true,
} as const;

export const scanCommands = commandRows(facts, [
  {
    name: 'keys',
    arity: 2,
    arguments: [arg.pattern('pattern')],
    categories: ['@keyspace', '@read', '@slow', '@dangerous'],
    tips: ['request_policy:all_shards', 'nondeterministic_output_order'],
    since: '1.0.0',
    summary: 'List the keys whose names match a pattern.',
    complexity: 'O(N) for N keys in the database',
    run: keys,
    begin: beginKeys,
  },
  {
    name: 'randomkey',
    arity: 1,
    tips: ['request_policy:all_shards', 'response_policy:special', 'nondeterministic_output'],
    since: '1.0.0',
    summary: 'Return the name of a random key.',
    complexity: 'O(1)',
    run: randomkey,
    isLocal: true,
  },
  {
    name: 'scan',
    arity: -2,
    arguments: [
      arg.integer('cursor'),
      arg.pattern('pattern', { token: 'MATCH', ...arg.optional }),
      arg.integer('count', { token: 'COUNT', ...arg.optional }),
      arg.string('type', { token: 'TYPE', since: '6.0.0', ...arg.optional }),
    ],
    tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
    since: '2.8.0',
    summary: 'List the keys of a database, some with each call.',
    complexity: 'O(N) for COUNT N; all calls together: O(M) for M keys in all databases',
    run: scan,
    // How far a call gets depends on dead rows, which each replica removes at its own pace.
    isLocal: true,
  },
]);
