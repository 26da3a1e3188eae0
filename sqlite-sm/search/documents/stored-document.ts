// A document in the keyspace, read within a budget of its own. stored-json.ts has the JSON type.

import type { Buffer } from 'node:buffer';
import type { BulkWriter } from '../../../resp/internal.js';
import type { Budget } from '../../base/budget.js';
import type { Hash } from '../../types/hash/hash.js';
import { loadedFieldsMax } from '../aggregate/limits.js';
import type { Bytes } from '../base/bytes.js';
import type { Document } from '../base/document.js';

export const valueSteps = 30;

export interface StoredDocument extends Document {
  /** As `read`, but an array stands for its elements. */
  readElements(identifier: Bytes): readonly Bytes[];
  /** As `readAll`, without the fields of these names. */
  writeAll(writer: BulkWriter, except: readonly Bytes[]): void;
}

export class StoredHash implements StoredDocument {
  readonly key: Bytes;
  readonly isJson = false;
  readonly #hash: Hash;
  readonly #budget: Budget;
  readonly #nameOf: (identifier: Bytes) => Buffer;

  constructor(key: Bytes, hash: Hash, budget: Budget, nameOf: (identifier: Bytes) => Buffer) {
    this.key = key;
    this.#hash = hash;
    this.#budget = budget;
    this.#nameOf = nameOf;
  }

  /** It is valid until the hash changes. */
  view(identifier: Bytes): Buffer | undefined {
    return this.#hash.get(this.#nameOf(identifier));
  }

  read(identifier: Bytes): readonly Bytes[] {
    const value = this.view(identifier);
    if (value === undefined) return [];
    this.#budget.write(value.length);
    return [value.toString('latin1')];
  }

  readElements(identifier: Bytes): readonly Bytes[] {
    return this.read(identifier);
  }

  readAll(): readonly Bytes[] {
    const all: Bytes[] = [];
    this.#visit((bytes, start, valueStart, end) => {
      if (all.length > 2 * loadedFieldsMax) return;
      all.push(
        bytes.toString('latin1', start, valueStart),
        bytes.toString('latin1', valueStart, end),
      );
    });
    return all;
  }

  writeAll(writer: BulkWriter, except: readonly Bytes[]): void {
    this.#visit((bytes, start, valueStart, end) => {
      for (const name of except) {
        const isAsLong = name.length === valueStart - start;
        if (isAsLong && name === bytes.toString('latin1', start, valueStart)) return;
      }
      writer.add(bytes, start, valueStart);
      writer.add(bytes, valueStart, end);
    });
  }

  #visit(onField: (bytes: Buffer, start: number, valueStart: number, end: number) => void): void {
    this.#budget.spend(valueSteps * this.#hash.count);
    this.#hash.visit((bytes, start, valueStart, end) => {
      this.#budget.write(end - start);
      onField(bytes as Buffer, start, valueStart, end);
    });
  }
}
