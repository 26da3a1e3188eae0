// The values of Redis' modules, in files and in payloads of DUMP:
//
//   │ 7 │ u64: name of the type in 9 × 6 bits, version in 10 bits │ tag │ part │ … │ end │

import type { Buffer } from 'node:buffer';
import { MalformedRdbError } from './rdb-errors.js';
import type { RdbReader } from './reader.js';
import type { RdbWriter } from './writer.js';

export const moduleTags = { end: 0, signed: 1, unsigned: 2, float: 3, double: 4, string: 5 };

const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
const nameLength = 9;

export interface ModuleType {
  /** As TYPE prints it. */
  readonly name: string;
  /** Of the encoding. */
  readonly version: number;
}

/** Reads what follows the first byte. */
export function readModuleType(reader: RdbReader): ModuleType {
  const id = BigInt(reader.unsigned());
  let name = '';
  for (let at = 0; at < nameLength; at++)
    name += letters[Number((id >> BigInt(58 - 6 * at)) & 63n)];
  return { name, version: Number(id & 1023n) };
}

/** Reads the parts of a value. Throws `MalformedRdbError` if another kind of part comes. */
export class ModuleReader {
  readonly #reader: RdbReader;

  constructor(reader: RdbReader) {
    this.#reader = reader;
  }

  /** Rounded beyond 2^53. */
  unsigned(): number {
    return Number(this.#after(moduleTags.unsigned).unsigned());
  }

  /** All 64 bits. */
  bits(): bigint {
    return BigInt(this.#after(moduleTags.unsigned).unsigned());
  }

  double(): number {
    return this.#after(moduleTags.double).double();
  }

  string(): Buffer {
    return this.#after(moduleTags.string).string();
  }

  end(): void {
    this.#after(moduleTags.end);
  }

  #after(tag: number): RdbReader {
    if (this.#reader.unsigned() === tag) return this.#reader;
    throw new MalformedRdbError('The value of a module is damaged');
  }
}

export class ModuleWriter {
  readonly #writer: RdbWriter;

  /** Writes what follows the first byte, which is `valueTypes.module`. */
  constructor(writer: RdbWriter, { name, version }: ModuleType) {
    this.#writer = writer;
    const id = [...name].reduce((bits, letter) => 64n * bits + BigInt(letters.indexOf(letter)), 0n);
    writer.unsigned(1024n * id + BigInt(version));
  }

  unsigned(value: number | bigint): void {
    this.#writer.unsigned(moduleTags.unsigned);
    this.#writer.unsigned(value);
  }

  double(value: number): void {
    this.#writer.unsigned(moduleTags.double);
    this.#writer.double(value);
  }

  string(bytes: Uint8Array): void {
    this.beginString(bytes.length);
    this.#writer.raw(bytes);
  }

  /** The caller writes its bytes next. */
  beginString(length: number): void {
    this.#writer.unsigned(moduleTags.string);
    this.#writer.unsigned(length);
  }

  end(): void {
    this.#writer.unsigned(moduleTags.end);
  }
}
