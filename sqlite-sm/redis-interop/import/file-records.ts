// Reads the files that Redis and Valkey write with SAVE and BGSAVE, and redis-cli with --rdb:
//
//   │ REDIS0011 or VALKEY080 │ records … │ end │ u64 CRC-64 of all before, since version 5 │
//
//   record:  [time of expiry] [uses] [metadata] type │ name │ value      a key
//            select │ database                                           for the keys that follow
//            libraries of functions, hash templates, facts about the file, data of modules
//
// A record is read when all of its bytes are there, so memory is taken for the largest value.

import { Buffer } from 'node:buffer';
import type { MeasuredUses } from '../../memory/access-clock.js';
import { Crc64 } from '../../rdb/crc64.js';
import { isKnownVersion } from '../../rdb/footer.js';
import {
  expandTemplateHash,
  type HashTemplate,
  type HashTemplates,
  readHashTemplate,
  refersToTemplate,
} from '../../rdb/hash-templates.js';
import { keyMetadataOpcode, skipKeyMetadata } from '../../rdb/key-metadata.js';
import { readModuleType } from '../../rdb/module-values.js';
import { MalformedRdbError, TooLargeRdbError, valueBytesMax } from '../../rdb/rdb-errors.js';
import { EndOfRdbError, RdbReader } from '../../rdb/reader.js';
import { skipModuleParts, skipValue } from '../../rdb/skip-value.js';
import {
  isRedis8Version,
  opcodes,
  unsupportedTypeOf,
  valueTypeOf,
  valueTypes,
} from '../../rdb/value-types.js';
import { definitionOfModuleValue } from '../../types/registry.js';

export interface RdbKey extends MeasuredUses {
  readonly kind: 'key';
  readonly db: number;
  readonly name: Buffer;
  /** In milliseconds since the epoch; undefined when the key stays for ever. */
  readonly expiresMs: number | undefined;
  /** For RESTORE, without the footer, which needs the version. */
  readonly contents: Buffer;
  readonly version: number;
}

/** A short string, decoded. */
export interface RdbString extends Pick<RdbKey, 'db' | 'name' | 'expiresMs'> {
  readonly kind: 'string';
  readonly value: Buffer;
}

/** A library, for FUNCTION LOAD. */
export interface RdbFunctions {
  readonly kind: 'functions';
  readonly source: Buffer;
}

/** Of a module that Holt lacks. */
export interface RdbModuleData {
  readonly kind: 'module';
  /** The key whose value it is. Left out: it belongs to the module itself, such as an index. */
  readonly key?: Pick<RdbKey, 'db' | 'name'>;
  /** It is where Redis keeps the definitions of search indexes. */
  readonly isOfSearch?: true;
}

export type RdbRecord = RdbKey | RdbFunctions | RdbModuleData;

const batchRecords = 256;
const shortBytesMax = 1024;
const headBytes = 9;
/** The type of a value, and the name of its module. */
const moduleHeadBytes = 10;
const lastValueType = Math.max(...Object.values(valueTypes).filter((type) => type <= 0xff));
const checksumBytes = 8;
const firstVersionWithChecksum = 5;

const tooLarge = 'A value is larger than 512 MiB, or the file is damaged';

/**
 * Throws `MalformedRdbError`, whose message is for the user. Stops at the end of the RDB data,
 * whose length `onEnd` gets: in an append-only file, commands follow.
 */
export async function* readRdbFile(
  chunks: AsyncIterable<Buffer>,
  onEnd?: (byteLength: number) => void,
): AsyncGenerator<RdbRecord, void, void> {
  for await (const records of readRdbBatches(chunks, onEnd, false)) yield* records as RdbRecord[];
}

/** As `readRdbFile`, and several times faster for short strings. */
export async function* readRdbBatches(
  chunks: AsyncIterable<Buffer>,
  onEnd?: (byteLength: number) => void,
  decodesStrings = true,
): AsyncGenerator<(RdbRecord | RdbString)[], void, void> {
  const file = new RecordBytes(chunks);
  const version = await file.read((reader) => versionOf(reader.take(headBytes).toString('latin1')));
  let db = 0;
  const templates = new Map<HashTemplate['id'], HashTemplate>();
  const read = (reader: RdbReader) => readRecord(reader, version, db, templates, decodesStrings);
  const records: (RdbRecord | RdbString)[] = [];
  for (;;) {
    const record = file.tryRead(read) ?? (await file.read(read));
    if (record === 'end') break;
    if (record.kind === 'select') db = record.db;
    else if (record.kind !== 'template') {
      // Only short strings are collected, because other values may be large.
      const isFull = records.push(record) === batchRecords || record.kind !== 'string';
      if (isFull) yield records.splice(0);
    } else if (!templates.has(record.id)) templates.set(record.id, record);
    else throw new MalformedRdbError(`The hash template ${record.id} is defined twice`);
  }
  yield records;
  if (version >= firstVersionWithChecksum) await verifyChecksum(file);
  onEnd?.(file.position);
}

async function verifyChecksum(file: RecordBytes): Promise<void> {
  const expected = file.checksum;
  const checksum = await file.read((reader) => reader.take(checksumBytes));
  if (!checksum.equals(expected) && checksum.some((byte) => byte !== 0)) {
    throw new MalformedRdbError('The file is damaged: its checksum is wrong');
  }
}

function versionOf(head: string): number {
  const [, digits] = /^(?:REDIS(\d{4})|VALKEY(\d{3}))$/.exec(head)?.filter(Boolean) ?? [];
  if (digits === undefined) throw new MalformedRdbError('It is no RDB file');
  const version = Number(digits);
  if (isKnownVersion(version)) return version;
  throw new MalformedRdbError(`The file has version ${version} of the format, which is too new`);
}

interface Select {
  readonly kind: 'select';
  readonly db: number;
}

function readRecord(
  reader: RdbReader,
  version: number,
  db: number,
  templates: HashTemplates,
  decodesStrings: boolean,
): RdbRecord | RdbString | Select | HashTemplate | 'end' {
  let expiresMs: number | undefined;
  let uses: MeasuredUses = {};
  let metadata: Buffer[] = [];
  for (;;) {
    const recordStart = reader.at;
    const type = reader.byte();
    if (isRedis8Version(version)) {
      if (type === opcodes.hashTemplate) return readHashTemplate(reader);
      if (type === keyMetadataOpcode) {
        // Metadata that must not be dropped stays with the value, which RESTORE then refuses.
        if (!skipKeyMetadata(reader)) metadata = [reader.since(recordStart)];
        continue;
      }
    }
    switch (type) {
      case opcodes.end:
        return 'end';
      case opcodes.select:
        return { kind: 'select', db: Number(reader.unsigned()) };
      case opcodes.functions:
        return { kind: 'functions', source: reader.string() };
      case opcodes.moduleData: {
        const { name } = readModuleType(reader);
        skipModuleParts(reader);
        return { kind: 'module', ...(name === 'ft_index0' && { isOfSearch: true }) };
      }
      case opcodes.expiryMs:
        // A client may give any time of 63 bits. This is more than 280,000 years ahead.
        expiresMs = Math.min(Number(reader.take(8).readBigInt64LE()), Number.MAX_SAFE_INTEGER);
        break;
      case opcodes.expirySeconds:
        expiresMs = 1000 * reader.take(4).readInt32LE();
        break;
      case opcodes.idleTime:
        uses = { idleSeconds: Number(reader.unsigned()) };
        break;
      case opcodes.frequency:
        uses = { frequency: reader.byte() };
        break;
      case opcodes.fact:
        reader.skipString();
        reader.skipString();
        break;
      case opcodes.sizes:
        reader.unsigned();
        reader.unsigned();
        break;
      case opcodes.enterpriseLru:
      case opcodes.enterpriseSlot:
        reader.unsigned();
        break;
      case opcodes.slotInfo:
        for (let left = 3; left > 0; left--) reader.unsigned();
        break;
      case opcodes.slotImport:
        throw new MalformedRdbError('The file was written while hash slots moved: write another');
      default: {
        // What follows an unknown opcode is not a key, and would give a misleading error.
        if (type > lastValueType) {
          throw new MalformedRdbError(
            `The file has the unknown type or opcode ${type}: it is damaged, or comes from a ` +
              'server that extends the format',
          );
        }
        const name = reader.string();
        const unsupported = unsupportedTypeOf(type, version);
        if (unsupported !== undefined) {
          // Its length is unknown, so it cannot be passed over.
          throw new MalformedRdbError(
            `The key ${JSON.stringify(name.toString('utf8', 0, 200))} is ${unsupported}, which ` +
              'Holt cannot store. Delete it at the source',
          );
        }
        const isString = decodesStrings && type === valueTypes.string && metadata.length === 0;
        const text = isString ? reader.shortString(shortBytesMax) : undefined;
        if (text !== undefined) return { kind: 'string', db, name, value: text, expiresMs };
        const value = readValue(reader, type, version, templates);
        if (
          type === valueTypes.module &&
          !definitionOfModuleValue(Buffer.concat(value, moduleHeadBytes))
        )
          return { kind: 'module', key: { db, name } };
        const contents = Buffer.concat([...metadata, ...value]);
        return { kind: 'key', db, name, expiresMs, contents, version, ...uses };
      }
    }
  }
}

/** The type and the bytes of the value, in pieces. */
function readValue(
  reader: RdbReader,
  byte: number,
  version: number,
  templates: HashTemplates,
): Buffer[] {
  const type = valueTypeOf(byte, version);
  if (refersToTemplate(type)) return [expandTemplateHash(reader, type, templates)];
  const start = reader.at;
  skipValue(reader, type);
  return [Buffer.of(byte), reader.since(start)];
}

/** As much of the file as the present record needs. */
class RecordBytes {
  readonly #chunks: AsyncIterator<Buffer>;
  #bytes: Buffer = Buffer.alloc(0);
  #at = 0;
  /** How many bytes of the file precede `#bytes`. */
  #offset = 0;
  /** Up to where `#crc` has the bytes. */
  #summedAt = 0;
  readonly #crc = new Crc64();

  constructor(chunks: AsyncIterable<Buffer>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  /** How many bytes of the file were read. */
  get position(): number {
    return this.#offset + this.#at;
  }

  /** The checksum of all that was read. */
  get checksum(): Buffer {
    this.#sum();
    return this.#crc.bytes;
  }

  /** `read` is called again from its beginning when bytes were missing. */
  async read<Result>(read: (reader: RdbReader) => Result): Promise<Result> {
    for (;;) {
      const result = this.tryRead(read);
      if (result !== undefined) return result;
      await this.#fill();
    }
  }

  /** Undefined when bytes are missing. */
  tryRead<Result>(read: (reader: RdbReader) => Result): Result | undefined {
    const reader = new RdbReader(this.#bytes, this.#at);
    try {
      const result = read(reader);
      this.#at = reader.at;
      return result;
    } catch (error) {
      if (error instanceof TooLargeRdbError) throw new MalformedRdbError(tooLarge);
      if (error instanceof EndOfRdbError) return undefined;
      throw error;
    }
  }

  /** At least doubles what there is, so that a long value is not looked at too often. */
  async #fill(): Promise<void> {
    this.#sum();
    const rest = this.#bytes.subarray(this.#at);
    if (rest.length > valueBytesMax) throw new MalformedRdbError(tooLarge);
    const pieces = [rest];
    let more = 0;
    do {
      const { value, done } = await this.#chunks.next();
      if (done === true) {
        if (more > 0) break;
        throw new MalformedRdbError('The file ends too early');
      }
      pieces.push(value);
      more += value.length;
    } while (more < rest.length);
    this.#bytes = Buffer.concat(pieces);
    this.#offset += this.#at;
    this.#at = 0;
    this.#summedAt = 0;
  }

  #sum(): void {
    this.#crc.add(this.#bytes.subarray(this.#summedAt, this.#at));
    this.#summedAt = this.#at;
  }
}
