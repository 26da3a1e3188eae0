// A hash or a JSON document in the keyspace, read within a budget of its own.

import type { Buffer } from 'node:buffer';
import type { BulkWriter } from '../../../resp/internal.js';
import type { Budget } from '../../base/budget.js';
import type { Hash } from '../../types/hash/hash.js';
import type { JsonText } from '../../types/json/json-text.js';
import { select } from '../../types/json/path/select.js';
import type { Step } from '../../types/json/path/syntax.js';
import { openBracket } from '../../types/json/text/characters.js';
import { Output } from '../../types/json/text/output.js';
import { type Bytes, bufferOf } from '../base/bytes.js';
import type { Document } from '../base/document.js';

const valueSteps = 30;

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

const rootName = bufferOf('$');

export class StoredJson implements StoredDocument {
  readonly key: Bytes;
  readonly isJson = true;
  readonly #text: JsonText;
  readonly #pathOf: (identifier: Bytes) => readonly Step[] | undefined;

  constructor(
    key: Bytes,
    text: JsonText,
    pathOf: (identifier: Bytes) => readonly Step[] | undefined,
  ) {
    this.key = key;
    this.#text = text;
    this.#pathOf = pathOf;
  }

  read(identifier: Bytes): readonly Bytes[] {
    if (identifier === '$') return [this.#whole().toString('latin1')];
    return this.#select(identifier).map(({ start }) => this.#slice(start));
  }

  readElements(identifier: Bytes): readonly Bytes[] {
    const values: Bytes[] = [];
    for (const { start } of this.#select(identifier)) {
      if (this.#text.byteAt(start) !== openBracket) values.push(this.#slice(start));
      else this.#text.walk(start, (_, from, end) => values.push(this.#slice(from, end)) > 0);
    }
    return values;
  }

  readAll(): readonly Bytes[] {
    return ['$', this.#whole().toString('latin1')];
  }

  writeAll(writer: BulkWriter): void {
    writer.add(rootName);
    writer.add(this.#whole());
  }

  #whole(): Buffer {
    const output = new Output(this.#text.budget);
    this.#text.writeTo(output, 0, this.#text.length);
    return output.written;
  }

  #select(identifier: Bytes): readonly { readonly start: number }[] {
    const steps = this.#pathOf(identifier);
    return steps === undefined ? [] : select(this.#text, steps);
  }

  #slice(start: number, end = this.#text.endOf(start)): Bytes {
    this.#text.budget.spend(valueSteps);
    this.#text.budget.write(end - start);
    return this.#text.slice(start, end).toString('latin1');
  }
}
