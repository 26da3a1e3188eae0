// Reads and checks the vectors of documents. A vector is its elements, as in the field of a hash.

import { Buffer } from 'node:buffer';
import type { Work } from '../../base/work.js';
import { elementTypes, isIntegerType, vectorBytes, viewOf } from '../../simd/element-types.js';
import { type Bytes, bufferOf, shown } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import type { VectorField } from '../schema/definition.js';

/** In one field of one document. Each is an object on the heap until it is added to a column. */
export const vectorsPerFieldMax = 16_384;

const bytesPerSlice = 4096;

export function vectorOfBytes(field: VectorField, bytes: Bytes): Uint8Array {
  const expected = vectorBytes(field);
  if (bytes.length !== expected) {
    throw new SearchError(
      `Could not add vector with blob size ${bytes.length} (expected size ${expected})`,
    );
  }
  const vector = bufferOf(bytes);
  const view = viewOf(vector);
  const { size, min, max, read } = elementTypes[field.elementType];
  for (let at = 0; at < expected; at += size) {
    const value = read(view, at);
    if (!(value >= min && value <= max)) throw badElement(field, at / size);
  }
  return vector;
}

/** Each text is valid JSON: a vector, an array of vectors, or null, which is skipped there too. */
export function* vectorsOfJson(field: VectorField, texts: readonly Bytes[]): Work<Uint8Array[]> {
  const reader = new JsonVectorReader(field);
  for (const text of texts) {
    for (let at = 0; at < text.length;) {
      at = reader.readSlice(text, at);
      yield;
    }
  }
  return reader.vectors;
}

/** No alternative matches much at once, so that a slice is short. */
const token = /[-\d][-+.\deE]{0,1023},?|[[\],]|null|[ \t\r\n]{1,256}/y;
const numberBytesMax = 1024;

class JsonVectorReader {
  readonly vectors: Uint8Array[] = [];
  readonly #field: VectorField;
  readonly #elements: Buffer;
  readonly #view: DataView;
  #depth = 0;
  /** Whether the innermost open array holds vectors, and not numbers. */
  #isInList = false;
  #elementCount = 0;

  constructor(field: VectorField) {
    this.#field = field;
    this.#elements = Buffer.allocUnsafe(vectorBytes(field));
    this.#view = viewOf(this.#elements);
  }

  /** Returns where the next slice begins. */
  readSlice(text: Bytes, at: number): number {
    const end = Math.min(at + bytesPerSlice, text.length);
    while (at < end) {
      token.lastIndex = at;
      if (!token.test(text) || token.lastIndex - at >= numberBytesMax) throw notAVector(text, at);
      if (!this.#accept(text, at, token.lastIndex)) throw notAVector(text, at);
      at = token.lastIndex;
    }
    return at;
  }

  /** Returns false if the token has no place here. */
  #accept(text: Bytes, start: number, end: number): boolean {
    const first = text[start]!;
    if (first === '-' || (first >= '0' && first <= '9')) {
      if (this.#depth === 0 || this.#isInList) return false;
      this.#addElement(Number.parseFloat(text.slice(start, end)));
    } else if (first === '[' || first === 'n') {
      if (this.#depth === 2 || this.#elementCount > 0) return false;
      if (first === '[') this.#depth++;
      this.#isInList = first === 'n';
    } else if (first === ']') {
      if (!this.#isInList) this.#addVector();
      this.#depth--;
      this.#isInList = true;
    }
    return true;
  }

  #addElement(value: number): void {
    const { elementType, dimensions } = this.#field;
    const { size, min, max, write } = elementTypes[elementType];
    const index = this.#elementCount++;
    if (index >= dimensions) return;
    const fits = value >= min && value <= max;
    if (!fits || (isIntegerType(elementType) && !Number.isInteger(value))) {
      throw badElement(this.#field, index);
    }
    write(this.#view, index * size, value);
  }

  #addVector(): void {
    const { dimensions } = this.#field;
    if (this.#elementCount !== dimensions) {
      throw new SearchError(
        `Invalid vector length. Expected ${dimensions}, got ${this.#elementCount}`,
      );
    }
    if (this.vectors.length === vectorsPerFieldMax) {
      throw new SearchError(`A field may have at most ${vectorsPerFieldMax} vectors`);
    }
    this.vectors.push(Buffer.from(this.#elements));
    this.#elementCount = 0;
  }
}

function notAVector(text: Bytes, at: number): SearchError {
  const found = shown(text.slice(at, at + 32));
  return new SearchError(`Invalid vector: expected an array of numbers, near \`${found}\``);
}

function badElement({ elementType }: VectorField, index: number): SearchError {
  const { min, max } = elementTypes[elementType];
  const kind = isIntegerType(elementType) ? 'an integer' : 'a number';
  return new SearchError(
    `Invalid vector element at index ${index}: ${elementType} needs ${kind} from ${min} to ${max}`,
  );
}
