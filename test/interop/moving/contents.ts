// All data of a server, read with ordinary commands, so that it is independent of `holt compare`.

import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { within } from '../eventually.js';
import type { RespConnection } from '../resp-connection.js';

export interface Detail {
  readonly hasExactTimes?: boolean;
  readonly hasFieldTimes?: boolean;
  readonly hasDeliveryCounts?: boolean;
}

type Call = (...words: (string | number)[]) => Promise<string[]>;

function pairsOf<Item>(flat: Item[]): [Item, Item][] {
  return flat.flatMap((each, at) => (at % 2 === 0 ? [[each, flat[at + 1]!] as [Item, Item]] : []));
}

async function readValue(server: RespConnection, key: string, detail: Detail): Promise<unknown> {
  const call = server.call.bind(server) as Call;
  switch (String(await call('TYPE', key))) {
    case 'string': {
      const bytes = Buffer.from((await server.callBytes('GET', key)) as Buffer);
      // A HyperLogLog caches its count.
      return (bytes.indexOf('HYLL') === 0 ? bytes.fill(0, 8, 16) : bytes).toString('latin1');
    }
    case 'list':
      return call('LRANGE', key, 0, -1);
    case 'set':
      return (await call('SMEMBERS', key)).sort();
    case 'zset':
      return pairsOf(await call('ZRANGE', key, 0, -1, 'WITHSCORES')).map(([member, score]) => [
        member,
        Number(score.replace('inf', 'Infinity')) + 0,
      ]);
    case 'hash': {
      const pairs = pairsOf(await call('HGETALL', key)).sort();
      const names = pairs.map(([name]) => name);
      return [
        pairs,
        detail.hasFieldTimes && (await call('HPEXPIRETIME', key, 'FIELDS', names.length, ...names)),
      ];
    }
    default:
      return readStream(call, key, detail);
  }
}

async function readStream(call: Call, key: string, detail: Detail): Promise<unknown> {
  const info = new Map(pairsOf(await call('XINFO', 'STREAM', key)));
  const entries = await call('XRANGE', key, '-', '+');
  const parts: unknown[] = [info.get('last-generated-id'), entries];
  for (const row of await call('XINFO', 'GROUPS', key)) {
    const group = new Map(pairsOf([...row]));
    const pending = await call('XPENDING', key, group.get('name')!, '-', '+', 10_000);
    parts.push(group.get('name'), group.get('last-delivered-id'));
    for (const [id, consumer, , count] of pending) {
      parts.push([id, consumer || 'released', detail.hasDeliveryCounts && count]);
    }
  }
  return parts;
}

async function contentsOf(server: RespConnection, detail: Detail): Promise<Map<string, unknown>> {
  const contents = new Map<string, unknown>();
  for (const db of [1, 0]) {
    await server.call('SELECT', db);
    const reads = ((await server.call('KEYS', '*')) as string[]).map(async (key) => {
      const expiry = detail.hasExactTimes
        ? await server.call('PEXPIRETIME', key)
        : Number(await server.call('TTL', key)) > 0;
      contents.set(`${db} ${key}`, [await readValue(server, key, detail), expiry]);
    });
    await Promise.all(reads);
    // A key that has expired must be deleted, and not only hidden.
    contents.set(`${db} size`, await server.call('DBSIZE'));
  }
  return contents;
}

/** The copy has caught up, but keys may still expire. */
export async function assertSameContents(
  copy: RespConnection,
  original: RespConnection,
  detail: Detail,
): Promise<void> {
  await within(25_000, 'both have the same data', async () => {
    const [ours, theirs] = [await contentsOf(copy, detail), await contentsOf(original, detail)];
    const keys = [...new Set([...ours.keys(), ...theirs.keys()])];
    const different = keys.filter((key) => !isDeepStrictEqual(ours.get(key), theirs.get(key)));
    const show = (value: unknown) =>
      JSON.stringify(value, (_, it) => (typeof it === 'bigint' ? `${it}` : it));
    const lines = different
      .slice(0, 4)
      .flatMap((key) => [key, show(ours.get(key)), show(theirs.get(key))]);
    assert(different.length === 0, `${different.length} keys differ:\n${lines.join('\n')}`);
    return true;
  });
}
