// The first byte of a value in RDB files and in payloads of DUMP: its type, and how it is packed.
// https://github.com/redis/redis/blob/8.8.0/src/rdb.h

import { MalformedRdbError, UnsupportedRdbError } from './rdb-errors.js';

/** The version of the format in Redis 7.4 to 8.4. */
export const redis74Version = 12;
/** The version in Redis 8.10. Redis 8.6 writes 13, and 8.8 writes 14. */
const redis810Version = 15;

/** The version of the format in Valkey 9, whose later versions count on from here. */
export const valkeyVersion = 80;
/** The version in Valkey 10. Valkey 9.2 writes 81. */
const valkey10Version = 82;
/** The types that these versions add. In files of Redis, their numbers are hashes. */
const newerValkeyTypes = new Map([
  [23, 'a path hash'],
  [24, 'a set whose members expire'],
]);

/** Added to the types that the release candidates of Redis 7.4 have given otherwise than Valkey. */
const ofCandidates = 256;

export const valueTypes = {
  string: 0,
  list: 1,
  set: 2,
  /** With scores as text. */
  sortedSetOfTexts: 3,
  hash: 4,
  sortedSet: 5,
  module: 7,
  hashZipmap: 9,
  listZiplist: 10,
  setIntset: 11,
  sortedSetZiplist: 12,
  hashZiplist: 13,
  listOfZiplists: 14,
  stream: 15,
  hashListpack: 16,
  sortedSetListpack: 17,
  listOfListpacks: 18,
  /** Knows how far its groups have come. */
  streamWithCounts: 19,
  setListpack: 20,
  /** Knows when consumers got something, too. */
  streamWithTimes: 21,
  /** With times of fields, as Valkey 9 has them. */
  valkeyTimedHash: 22,
  /** The same of Redis 7.4. */
  timedHash: 24,
  timedHashListpack: 25,
  /** Redis 8.6: followed by the ids of idempotent producers. */
  streamWithProducers: 26,
  /** Redis 8.8: each group also lists the entries that XNACK has released. */
  streamWithNacks: 27,
  array: 28,
  /** Redis 8.10: hashes that share their field names (hash-templates.ts). */
  templateHashListpack: 29,
  templateHashListpackById: 30,
  templateHash: 31,
  templateHashById: 32,
  /** Hashes with times of Redis 7.4's release candidates: without the first time at the start. */
  earlyTimedHash: ofCandidates + 22,
  earlyTimedHashListpack: ofCandidates + 23,
} as const;

/**
 * A type that is only in payloads of Holt's DUMP, and that other servers refuse: a count, and each
 * member of a set with its expiry time in 8 bytes, of which 0 means never.
 */
export const holtTimedSet = 200;

/** Whether Redis 8.6 to 8.10 writes this version. Valkey gives their numbers other meanings. */
export function isRedis8Version(version: number): boolean {
  return version > redis74Version && version <= redis810Version;
}

/** Whether Valkey 9.2 or 10 writes this version. */
export function isNewerValkeyVersion(version: number): boolean {
  return version > valkeyVersion && version <= valkey10Version;
}

/** Says what a value of Valkey is, if Holt cannot store it. */
export function unsupportedTypeOf(byte: number, version: number): string | undefined {
  if (!isNewerValkeyVersion(version) || byte <= valueTypes.valkeyTimedHash) return undefined;
  return newerValkeyTypes.get(byte) ?? `of the unknown type ${byte}`;
}

/** The type that a first byte means in a file or payload of this version of the format. */
export function valueTypeOf(byte: number, version: number): number {
  const unsupported = unsupportedTypeOf(byte, version);
  if (unsupported !== undefined) {
    throw new UnsupportedRdbError(`The value is ${unsupported}, which Holt cannot store`);
  }
  if (byte >= valueTypes.streamWithProducers && !isRedis8Version(version)) {
    throw new MalformedRdbError(`There is no type ${byte} of values`);
  }
  const isEarly = version < valkeyVersion && (byte === 22 || byte === 23);
  return isEarly ? ofCandidates + byte : byte;
}

/** In a file, these stand in the place of a type. */
export const opcodes = {
  /** Redis Enterprise writes these two, each with one number that says nothing about the data. */
  enterpriseLru: 107,
  enterpriseSlot: 121,
  hashTemplate: 242,
  /** In files of Redis, this is `keyMetadataOpcode`. */
  slotImport: 243,
  slotInfo: 244,
  functions: 245,
  moduleData: 247,
  idleTime: 248,
  frequency: 249,
  fact: 250,
  sizes: 251,
  expiryMs: 252,
  expirySeconds: 253,
  select: 254,
  end: 255,
};
