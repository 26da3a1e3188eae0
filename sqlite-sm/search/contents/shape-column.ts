// The shapes of a GEOSHAPE field in a segment, at most one for each document.

import { grown, type PartReader, partOf } from '../base/arrays.js';
import { type Box, boxOf, type Point, type Shape } from '../shapes/geometry.js';

const boxLength = 4;

export class ShapeColumn {
  /** For each shape: its box, its number of rings, and each ring's length and coordinates. */
  #numbers: Float64Array = new Float64Array(0);
  /** By document: the position of its shape, or 0. */
  #starts: Uint32Array = new Uint32Array(0);
  #end = 1;

  static from(parts: PartReader): ShapeColumn {
    const column = new ShapeColumn();
    column.#numbers = parts.take(Float64Array);
    column.#starts = parts.take(Uint32Array);
    return column;
  }

  get byteLength(): number {
    return this.#numbers.byteLength + this.#starts.byteLength;
  }

  add(document: number, shape: Shape): void {
    const added = [...boxOf(shape), shape.length];
    for (const ring of shape) {
      added.push(ring.length);
      for (const { x, y } of ring) added.push(x, y);
    }
    const start = this.#end;
    this.#end += added.length;
    if (this.#end > this.#numbers.length) this.#numbers = grown(this.#numbers, this.#end);
    if (document >= this.#starts.length) this.#starts = grown(this.#starts, document + 1);
    this.#numbers.set(added, start);
    this.#starts[document] = start;
  }

  has(document: number): boolean {
    return document < this.#starts.length && this.#starts[document] !== 0;
  }

  /** Whether the box of the document's shape has a point in common with this one. */
  meets(document: number, box: Box): boolean {
    const numbers = this.#numbers;
    const at = this.#starts[document]!;
    return (
      numbers[at]! <= box[2] &&
      numbers[at + 1]! <= box[3] &&
      numbers[at + 2]! >= box[0] &&
      numbers[at + 3]! >= box[1]
    );
  }

  shapeOf(document: number): Shape {
    let at = this.#starts[document]! + boxLength;
    const next = (): number => this.#numbers[at++]!;
    const rings: Point[][] = [];
    for (let ringsLeft = next(); ringsLeft > 0; ringsLeft--) {
      const ring: Point[] = [];
      for (let left = next(); left > 0; left--) ring.push({ x: next(), y: next() });
      rings.push(ring);
    }
    return rings;
  }

  trim(): void {
    this.#numbers = this.#numbers.slice(0, this.#end);
  }

  parts(): Uint8Array[] {
    return [this.#numbers, this.#starts].map(partOf);
  }
}
