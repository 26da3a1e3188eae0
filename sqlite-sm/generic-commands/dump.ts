// DUMP and RESTORE: values as bytes, for other servers and for later.
// https://redis.io/docs/latest/commands/dump/ https://redis.io/docs/latest/commands/restore/

import { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors, okReply, type Reply } from '../../resp/internal.js';
import { add, parseInteger } from '../base/integers.js';
import { versionIf } from '../base/versions.js';
import * as arg from '../keyspace/command-api/argument-docs.js';
import { isWord } from '../keyspace/command-api/arguments.js';
import type { ChangedKey, KeyEvents } from '../keyspace/command-api/event-rules.js';
import { commandRows } from '../keyspace/command-api/rows.js';
import { type DataCommand, firstKey } from '../keyspace/command-api/table.js';
import type { Collection } from '../keyspace/containers/collection-type.js';
import type { KeyHead } from '../keyspace/key-head.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { frequencyMax, type MeasuredUses } from '../memory/access-clock.js';
import type { Expiry } from '../memory/entries.js';
import {
  applyVersionOfPayload,
  openPayload,
  payloadRefused,
  payloadVersion,
} from '../rdb/footer.js';
import { MalformedRdbError, TooLargeRdbError, UnsupportedRdbError } from '../rdb/rdb-errors.js';
import { holtTimedSet, valkeyVersion } from '../rdb/value-types.js';
import { dumpValue } from '../types/dump-value.js';
import { loadValue } from '../types/load-value.js';
import { collectionTypes, definitionOfModuleValue } from '../types/registry.js';

const busyKey = errorReply('BUSYKEY Target key name already exists.');
const invalidTtl = errorReply('ERR Invalid TTL value, must be >= 0');
const invalidIdleTime = errorReply('ERR Invalid IDLETIME value, must be >= 0');
const invalidFrequency = errorReply('ERR Invalid FREQ value, must be >= 0 and <= 255');
const badFormat = errorReply('ERR Bad data format');
const tooLarge = errorReply('ERR The value is larger than 512 MiB, which is the most for a string');

function checksummed({ budget }: Keyspace, payload: Buffer): Buffer {
  budget.spend(budget.prices.checksumByte * payload.length);
  return payload;
}

function dump(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const name = args[1] as Buffer;
  const collection = keyspace.readOneOf(name, collectionTypes);
  if (collection === undefined) return null;
  try {
    const style = keyspace.features.wholeStreamDumps ? 'whole' : 'legacy';
    if (collection !== null) {
      // Counting may have a price itself, which older apply versions must not pay.
      const { dumpedElement } = keyspace.budget.prices;
      if (dumpedElement > 0) keyspace.budget.spend(dumpedElement * collection.count);
      return checksummed(keyspace, dumpValue(collection, keyspace.budget, style));
    }
    const value = keyspace.strings.viewOf(keyspace.peekLength(name) as KeyHead);
    keyspace.budget.write(value.length);
    return checksummed(keyspace, dumpValue(value));
  } catch (error) {
    return refusalOf(error);
  }
}

interface RestoreOptions {
  readonly isReplacing: boolean;
  readonly isAbsolute: boolean;
  readonly uses: MeasuredUses;
}

function restore(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const options = parseOptions(args);
  if ('kind' in options) return options;
  const [, name, ttlText, payload] = args as [Buffer, Buffer, Buffer, Buffer];
  if (!options.isReplacing && keyspace.findHead(name) !== undefined) return busyKey;
  const ttl = parseInteger(ttlText);
  if (ttl === undefined) return errors.notInteger;
  const expiresMs = ttl === 0 || options.isAbsolute ? ttl : add(ttl, keyspace.nowMs);
  if (ttl < 0 || expiresMs === undefined) return invalidTtl;
  const contents = openPayload(payload, keyspace.applyVersion);
  if (contents === undefined) return payloadRefused;
  let value: Buffer | Collection;
  try {
    // Earlier releases know all types as Valkey has them.
    const version = keyspace.features.restoreByRdbVersion ? payloadVersion(payload) : valkeyVersion;
    value = loadValue(keyspace, name, contents, version);
  } catch (error) {
    return refusalOf(error);
  }

  const old = keyspace.findHead(name);
  if (old !== undefined) keyspace.remove(old);
  // A time in the past is no error: there is no key then.
  if (expiresMs !== 0 && expiresMs <= keyspace.nowMs) {
    if (!Buffer.isBuffer(value)) keyspace.discard(value);
    return okReply;
  }
  store(keyspace, name, value, expiresMs === 0 ? null : expiresMs);
  const head = keyspace.findHead(name);
  if (head !== undefined) keyspace.setUses(head, options.uses);
  return okReply;
}

function store(
  keyspace: Keyspace,
  name: Buffer,
  value: Buffer | Collection,
  expiresMs: Expiry,
): void {
  if (Buffer.isBuffer(value)) return keyspace.strings.insert(name, value, expiresMs);
  keyspace.save(value);
  if (expiresMs === null) return;
  const head = keyspace.findHead(name);
  // All fields of a hash may have expired.
  if (head !== undefined) keyspace.setExpiry(head, expiresMs);
}

/** The last one of an option counts. */
function parseOptions(args: readonly Buffer[]): RestoreOptions | ErrorReply {
  let isReplacing = false;
  let isAbsolute = false;
  let idleSeconds: number | undefined;
  let frequency: number | undefined;
  for (let at = 4; at < args.length; at++) {
    const option = args[at] as Buffer;
    const value = args[at + 1];
    if (isWord(option, 'replace')) isReplacing = true;
    else if (isWord(option, 'absttl')) isAbsolute = true;
    else if (isWord(option, 'idletime') && value !== undefined && frequency === undefined) {
      const seconds = parseInteger(value);
      if (seconds === undefined) return errors.notInteger;
      if (seconds < 0) return invalidIdleTime;
      idleSeconds = Number(seconds);
      at++;
    } else if (isWord(option, 'freq') && value !== undefined && idleSeconds === undefined) {
      const count = parseInteger(value);
      if (count === undefined) return errors.notInteger;
      if (count < 0 || count > frequencyMax) return invalidFrequency;
      frequency = Number(count);
      at++;
    } else {
      return errors.syntax;
    }
  }
  const uses = {
    ...(idleSeconds !== undefined && { idleSeconds }),
    ...(frequency !== undefined && { frequency }),
  };
  return { isReplacing, isAbsolute, uses };
}

/** Any other error is a mistake of ours. */
function refusalOf(error: unknown): ErrorReply {
  if (error instanceof MalformedRdbError) return badFormat;
  if (error instanceof TooLargeRdbError) return tooLarge;
  if (error instanceof UnsupportedRdbError) return errorReply(`ERR ${error.message}`);
  throw error;
}

/** There is no event for the value that RESTORE replaces. */
const restoreEvents: KeyEvents = ({ keys: [key] }, tell) => {
  if (key?.isRemoved === true) return tell('del', key);
  tell('new', key as ChangedKey);
  tell('restore', key as ChangedKey);
};

const restoreFacts = {
  arity: -4,
  arguments: [
    arg.key(),
    arg.integer('ttl'),
    arg.string('serialized-value'),
    arg.token('REPLACE', { ...arg.optional, since: '3.0.0' }),
    arg.token('ABSTTL', { ...arg.optional, since: '5.0.0' }),
    arg.integer('seconds', { token: 'IDLETIME', ...arg.optional, since: '5.0.0' }),
    arg.integer('frequency', { token: 'FREQ', ...arg.optional, since: '5.0.0' }),
  ],
  flags: ['write', 'denyoom'],
  categories: ['@keyspace', '@write', '@slow', '@dangerous'],
  keySpecs: [firstKey('OW', 'update')],
  applyVersionFor: ([, , , payload]) =>
    Math.max(
      applyVersionOfPayload(payload),
      versionIf(payload?.[0] === holtTimedSet, 'memberExpiry'),
      (payload && definitionOfModuleValue(payload))?.module?.applyVersion ?? 1,
    ),
  complexity: 'O(N) for N bytes or elements; O(N log N) for a sorted set',
  run: restore,
  keyEvents: restoreEvents,
} as const satisfies Partial<DataCommand>;

export const dumpCommands = commandRows({ group: 'generic', applyVersion: 3 }, [
  {
    name: 'dump',
    arity: 2,
    arguments: [arg.key()],
    flags: ['readonly'],
    keySpecs: [firstKey('RO', 'access')],
    tips: ['nondeterministic_output'],
    since: '2.6.0',
    summary: 'Return a value as bytes that RESTORE takes.',
    complexity: 'O(N) for N bytes or elements',
    run: dump,
  },
  {
    name: 'restore',
    since: '2.6.0',
    summary: 'Create a key from the bytes that DUMP returns.',
    ...restoreFacts,
  },
  {
    // MIGRATE of a Redis in a cluster sends it.
    name: 'restore-asking',
    group: 'server',
    since: '3.0.0',
    summary: 'Do what RESTORE does, for tools that migrate keys into a cluster.',
    ...restoreFacts,
    flags: ['write', 'denyoom', 'asking'],
  },
]);
