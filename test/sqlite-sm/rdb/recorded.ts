// Files and payloads of DUMP that real servers wrote. fixtures/write.sh has their contents.

import { Buffer } from 'node:buffer';
import fs from 'node:fs';
import { resolve } from 'node:path';

const folder = resolve(import.meta.dirname, '../../../../test/sqlite-sm/rdb/fixtures');

export const recordedServers = ['redis-8.6', 'redis-8.8', 'valkey-9.1'] as const;
export type RecordedServer = (typeof recordedServers)[number];

export function recordedFile(server: RecordedServer): string {
  return resolve(folder, `${server}.rdb`);
}

export function recordedPayloads(server: RecordedServer): {
  readonly keys: ReadonlyMap<string, Buffer>;
  readonly functions: Buffer;
} {
  const text = fs.readFileSync(resolve(folder, `${server}.json`), 'utf8');
  const { 'FUNCTION DUMP': functions, ...keys } = JSON.parse(text) as Record<string, string>;
  return {
    keys: new Map(Object.entries(keys).map(([key, text]) => [key, Buffer.from(text, 'base64')])),
    functions: Buffer.from(functions!, 'base64'),
  };
}
