// The vectors that are stored and asked for, and their true nearest neighbours by cosine.

import fs from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { Failure } from '../../cluster-scripts/failure.js';

export const neighbourCount = 10;

export class Vectors {
  readonly all: Float32Array;
  readonly dimensions: number;

  constructor(all: Float32Array, dimensions: number) {
    this.all = all;
    this.dimensions = dimensions;
  }

  get count(): number {
    return this.all.length / this.dimensions;
  }

  at(position: number): Buffer {
    const length = 4 * this.dimensions;
    return Buffer.from(this.all.buffer, this.all.byteOffset + position * length, length);
  }

  slice(from: number, to: number): Vectors {
    return new Vectors(
      this.all.subarray(from * this.dimensions, to * this.dimensions),
      this.dimensions,
    );
  }
}

export interface DataSet {
  readonly title: string;
  readonly stored: Vectors;
  readonly queries: Vectors;
}

/** Zalando's pictures of clothes (MIT licence), from Debian's `dataset-fashion-mnist`. */
export function fashionMnist(count: number, queryCount: number): DataSet {
  const read = (name: string, length: number): Vectors => {
    const path = `/usr/share/datasets/fashion-mnist/${name}-images-idx3-ubyte.gz`;
    if (!fs.existsSync(path)) throw new Failure('install the package dataset-fashion-mnist');
    const pixels = gunzipSync(fs.readFileSync(path)).subarray(16, 16 + 784 * length);
    return new Vectors(new Float32Array(pixels), 784);
  };
  return {
    title: 'Fashion-MNIST',
    stored: read('train', count),
    queries: read('t10k', queryCount),
  };
}

/** Returns numbers from -1 to 1. */
function seededUniform(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x9e3779b9) | 0;
    const mixed = Math.imul(state ^ (state >>> 16), 0x21f0aaad);
    const again = Math.imul(mixed ^ (mixed >>> 15), 0x735a2d97);
    return (again ^ (again >>> 15)) / 2 ** 31;
  };
}

/**
 * As embeddings are, roughly: each of 50 clusters spreads along 24 directions of its own, and a
 * little along all. The clusters are the same for every seed.
 */
export function clustered(count: number, dimensions: number, seed: number): Vectors {
  const [clusterCount, rank] = [50, 24];
  const bases = Float32Array.from(
    { length: clusterCount * (rank + 1) * dimensions },
    seededUniform(0),
  );
  const random = seededUniform(Math.imul(seed, 0x85ebca6b));
  const all = new Float32Array(count * dimensions);
  for (let start = 0; start < all.length; start += dimensions) {
    let base = Math.floor(((random() + 1) / 2) * clusterCount) * (rank + 1) * dimensions;
    for (let at = 0; at < dimensions; at++) all[start + at] = bases[base + at]! + 0.2 * random();
    for (let direction = 0; direction < rank; direction += 2, base += 2 * dimensions) {
      const [a, b] = [(random() + random()) / 4, (random() + random()) / 4];
      for (let at = 0; at < dimensions; at++) {
        all[start + at]! +=
          a * bases[base + dimensions + at]! + b * bases[base + 2 * dimensions + at]!;
      }
    }
  }
  return new Vectors(all, dimensions);
}

export function clusters(count: number, queryCount: number, dimensions: number): DataSet {
  const [stored, queries] = [clustered(count, dimensions, 1), clustered(queryCount, dimensions, 2)];
  return { title: `clusters of ${dimensions} dimensions`, stored, queries };
}
