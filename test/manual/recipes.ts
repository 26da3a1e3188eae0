// The code of docs/recipes.md, taken from the page.

import type { Redis } from 'ioredis';
import { blocksOf } from './examples.js';

export interface Client {
  call(name: string, ...args: (string | number | Buffer)[]): Promise<unknown>;
}

export interface Recipes {
  connect(sentinels: { host: string; port: number }[]): Redis;
  acquire(redis: Client, name: string, ttlMs: number): Promise<number | null>;
  release(redis: Client, name: string, token: number): Promise<unknown>;
  fencedWrite(redis: Client, key: string, token: number, value: string): Promise<string>;
  enqueue(redis: Client, queue: string, job: string): Promise<unknown>;
  workOnce(
    redis: Client,
    queue: string,
    handle: (job: string) => void,
    leaseSeconds: number,
  ): Promise<boolean>;
  transfer(redis: Client, id: string, from: string, to: string, cents: number): Promise<string>;
  allow(redis: Client, key: string, limit: number, windowMs: number): Promise<boolean>;
  createIndex(redis: Client, dimensions: number): Promise<void>;
  storePassage(
    redis: Client,
    tenant: string,
    id: number,
    text: string,
    vector: number[],
  ): Promise<unknown>;
  retrieve(redis: Client, tenant: string, vector: number[], count: number): Promise<string[]>;
}

const blocks = blocksOf('docs/recipes.md').map(({ text }) =>
  text.replace("'ioredis'", JSON.stringify(import.meta.resolve('ioredis'))),
);

/** With the last block, which calls the others. */
export const wholeProgram = blocks.join('\n');

export function importRecipes(): Promise<Recipes> {
  // Without a name, each line of a stack trace would have the whole source.
  const source = [...blocks.slice(0, -1), '//# sourceURL=recipes.mjs'].join('\n');
  return import(`data:text/javascript,${encodeURIComponent(source)}`);
}
