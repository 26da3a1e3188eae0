// Reads the files that Redis and Valkey write with SAVE and BGSAVE, and redis-cli with --rdb:
//
//   │ REDIS0011 or VALKEY080 │ records … │ end │ u64 CRC-64 of all before, since version 5 │
//
//   record:  [time of expiry] [uses] type │ name │ value      a key
//            select │ database                                for the keys that follow
//            libraries of functions, facts about the file, data of modules
//
// A record is read when all of its bytes are there, so memory is taken for the largest value.

import { Buffer } from 'node:buffer';
import type { MeasuredUses } from '../memory/access-clock.js';
import { Crc64 } from './crc64.js';
import { isKnownVersion } from './footer.js';
import { MalformedRdbError, valueBytesMax } from './rdb-errors.js';
import { EndOfRdbError, RdbReader } from './reader.js';
import { skipModuleParts, skipValue } from './skip-value.js';
import { valueTypeOf, valueTypes } from './value-types.js';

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

/** A library, for FUNCTION LOAD. */
export interface RdbFunctions {
  readonly kind: 'functions';
  readonly source: Buffer;
}

/** Only the module that wrote it can read it. */
export interface RdbModuleData {
  readonly kind: 'module';
}

export type RdbRecord = RdbKey | RdbFunctions | RdbModuleData;

const headBytes = 9;
const checksumBytes = 8;
const firstVersionWithChecksum = 5;

/** In the place of a type. */
export const opcodes = {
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

/** Throws `MalformedRdbError`, whose message is for the user. */
export async function* readRdbFile(
  chunks: AsyncIterable<Buffer>,
): AsyncGenerator<RdbRecord, void, void> {
  const file = new RecordBytes(chunks);
  const version = await file.read((reader) => versionOf(reader.take(headBytes).toString('latin1')));
  let db = 0;
  for (;;) {
    const record = await file.read((reader) => readRecord(reader, version, db));
    if (record === 'end') break;
    if ('db' in record && record.kind === 'select') db = record.db;
    else yield record as RdbRecord;
  }
  if (version < firstVersionWithChecksum) return;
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

function readRecord(reader: RdbReader, version: number, db: number): RdbRecord | Select | 'end' {
  let expiresMs: number | undefined;
  let uses: MeasuredUses = {};
  for (;;) {
    const type = reader.byte();
    switch (type) {
      case opcodes.end:
        return 'end';
      case opcodes.select:
        return { kind: 'select', db: Number(reader.unsigned()) };
      case opcodes.functions:
        return { kind: 'functions', source: reader.string() };
      case opcodes.moduleData:
        reader.unsigned();
        skipModuleParts(reader);
        return { kind: 'module' };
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
      case opcodes.slotInfo:
        for (let left = 3; left > 0; left--) reader.unsigned();
        break;
      case opcodes.slotImport:
        throw new MalformedRdbError('The file was written while hash slots moved: write another');
      default: {
        const name = reader.string();
        const start = reader.at;
        skipValue(reader, valueTypeOf(type, version));
        if (type === valueTypes.module) return { kind: 'module' };
        const contents = Buffer.concat([Buffer.of(type), reader.since(start)]);
        return { kind: 'key', db, name, expiresMs, contents, version, ...uses };
      }
    }
  }
}

/** As much of the file as the present record needs. */
class RecordBytes {
  readonly #chunks: AsyncIterator<Buffer>;
  #bytes: Buffer = Buffer.alloc(0);
  #at = 0;
  /** Up to where `#crc` has the bytes. */
  #summedAt = 0;
  readonly #crc = new Crc64();

  constructor(chunks: AsyncIterable<Buffer>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  /** The checksum of all that was read. */
  get checksum(): Buffer {
    this.#sum();
    return this.#crc.bytes;
  }

  /** `read` is called again from its beginning when bytes were missing. */
  async read<Result>(read: (reader: RdbReader) => Result): Promise<Result> {
    for (;;) {
      const reader = new RdbReader(this.#bytes, this.#at);
      try {
        const result = read(reader);
        this.#at = reader.at;
        return result;
      } catch (error) {
        if (!(error instanceof EndOfRdbError)) throw error;
      }
      await this.#fill();
    }
  }

  /** At least doubles what there is, so that a long value is not looked at too often. */
  async #fill(): Promise<void> {
    this.#sum();
    const rest = this.#bytes.subarray(this.#at);
    if (rest.length > valueBytesMax) {
      throw new MalformedRdbError('A value is larger than 512 MiB, or the file is damaged');
    }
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
    this.#at = 0;
    this.#summedAt = 0;
  }

  #sum(): void {
    this.#crc.add(this.#bytes.subarray(this.#summedAt, this.#at));
    this.#summedAt = this.#at;
  }
}
