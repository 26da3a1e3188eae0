// Reads keys of every type through a base port, in the form of the `expected.json.gz` that belongs
// to the archives of the releases since 0.5.0. A Python program wrote that file.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { databaseCount } from '../../sqlite-sm/index.js';
import { ErrorAnswer, type RespConnection } from '../interop/resp-connection.js';

/**
 * By `"DB:base64 of the key"`. The expiry is -1 when there is none. `"DB:name of an index"` has the
 * answers to `queries`.
 */
export type TypedContents = Record<
  string,
  [type: string, expiresMs: number, value: unknown] | string[]
>;

const queries = ['otter', '@tags:{a} @n:[5 30]', '*=>[KNN 5 @v $q]'];
const queryOptions = 'NOCONTENT SORTBY n LIMIT 0 100 DIALECT 2 PARAMS 2 q'.split(' ');

export function readExpectedContents(path: string): TypedContents {
  const all = JSON.parse(String(gunzipSync(fs.readFileSync(path)))) as TypedContents;
  const contents = Object.fromEntries(Object.entries(all).filter(([name]) => name.includes(':')));
  for (const [type, , value] of Object.values(contents)) {
    if (type !== 'zset') continue;
    for (const pair of value as [string, string | number][]) pair[1] = scoreOf(pair[1]);
  }
  return contents;
}

export async function typedContentsOf(
  connection: RespConnection,
  hasSearch = false,
): Promise<TypedContents> {
  const call: Call = async <Reply>(...args: (string | Buffer)[]) => {
    const answer = await connection.callBytes(...args);
    if (answer instanceof ErrorAnswer) assert.fail(`${args[0]}: ${answer.text}`);
    return answer as Reply;
  };
  const contents: TypedContents = {};
  for (let db = 0; db < databaseCount; db++) {
    await call('SELECT', String(db));
    const readKey = async (key: Buffer): Promise<void> => {
      const type = String(await call('TYPE', key));
      const expiresMs = await call<number>('PEXPIRETIME', key);
      contents[`${db}:${base64(key)}`] = [type, expiresMs, await readers[type]!(call, key)];
    };
    await Promise.all((await call<Buffer[]>('KEYS', '*')).map(readKey));
    for (const index of hasSearch ? await call<Buffer[]>('FT._LIST') : []) {
      const search = (query: string) =>
        call('FT.SEARCH', `alias-of-${index}`, query, ...queryOptions, Buffer.alloc(32));
      contents[`${db}:${index}`] = (await Promise.all(queries.map(search))).map(pythonValue);
    }
  }
  await call('SELECT', '0');
  return contents;
}

type Call = <Reply>(...args: (string | Buffer)[]) => Promise<Reply>;

const readers: Record<string, (call: Call, key: Buffer) => Promise<unknown>> = {
  string: async (call, key) => base64(await call('GET', key)),
  list: async (call, key) => (await call<Buffer[]>('LRANGE', key, '0', '-1')).map(base64),
  set: async (call, key) => (await call<Buffer[]>('SMEMBERS', key)).map(base64).sort(),
  'ReJSON-RL': async (call, key) => base64(await call('JSON.GET', key)),
  async 'MBbloom--'(call, key) {
    const items = Array.from({ length: 1000 }, (_, at) => `${at}`);
    return [await call('BF.CARD', key), await call('BF.MEXISTS', key, ...items)];
  },
  async vectorset(call, key) {
    const read = async (name: Buffer) =>
      pythonValue([name, await call('VEMB', key, name), await call('VGETATTR', key, name)]);
    return Promise.all((await call<Buffer[]>('VRANGE', key, '-', '+', '-1')).map(read));
  },
  trietype0: async (call, key) => pythonValue(await call('FT.SUGGET', key, 'ot', 'MAX', '100')),
  async zset(call, key) {
    const pairs = pairsOf(await call<Buffer[]>('ZRANGE', key, '0', '-1', 'WITHSCORES'));
    return pairs.map(([member, score]) => [base64(member), scoreOf(score)]);
  },
  async hash(call, key) {
    const pairs = pairsOf(await call<Buffer[]>('HGETALL', key));
    const fields = pairs.map(([field]) => field);
    const times = await call<number[]>(
      'HPEXPIRETIME',
      key,
      'FIELDS',
      `${fields.length}`,
      ...fields,
    );
    return Object.fromEntries(
      pairs.map(([field, value], at) => [base64(field), [base64(value), times[at]]]),
    );
  },
  async stream(call, key) {
    const entries = await call<[Buffer, Buffer[]][]>('XRANGE', key, '-', '+');
    const groups = await call<Buffer[][]>('XINFO', 'GROUPS', key);
    const pending = await call<unknown[][]>('XPENDING', key, 'readers', '-', '+', '100');
    return [
      ...entries.map(([id, fields]) => [`${id}`, Object.fromEntries(pairsOf(fields.map(base64)))]),
      groups.map(pythonText),
      pending.map(([id, consumer, , deliveryCount]) => [`${id}`, `${consumer}`, deliveryCount]),
    ];
  },
};

function base64(bytes: Buffer): string {
  return bytes.toString('base64');
}

function scoreOf(text: unknown): number {
  return Number(String(text).replace('inf', 'Infinity'));
}

function pairsOf<Item>(items: readonly Item[]): [Item, Item][] {
  return Array.from({ length: items.length / 2 }, (_, at) => [items[2 * at]!, items[2 * at + 1]!]);
}

/** A reply with printable strings as Python prints it. */
function pythonValue(reply: unknown): string {
  if (Array.isArray(reply)) return `[${reply.map(pythonValue).join(', ')}]`;
  return typeof reply === 'number' ? `${reply}` : `b'${reply}'`;
}

/** A reply of XINFO as Python prints a sorted list of its pairs. */
function pythonText(reply: readonly unknown[]): string {
  const pairs = pairsOf(reply).map(([name, value]) => {
    const text = Buffer.isBuffer(value) ? `"b'${value}'"` : `'${value ?? 'None'}'`;
    return `('${name}', ${text})`;
  });
  return `[${pairs.sort().join(', ')}]`;
}
