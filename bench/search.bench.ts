// Measures search on one server. It needs the Debian packages `redis-server`, `redis-redisearch`
// and `wordnet-base`, and the ports from PORT on.
//
//   node dist/bench/search.bench.js PORT [peer] [million] [vectors] [latency] [other-keys=CHECKOUT]
//     [text=CHECKOUT] [vocabulary] [cjk]
//
// `cjk` needs `manpages-zh` and `manpages-ja`; `cjk=DIR` takes them from another root directory.
//
// Times are processor times of the server's threads, unless they are called waits. Queries are sent
// one at a time. What is compared runs in turn, and a figure is the median.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { resolve } from 'node:path';
import { packages, schema, wordNet } from './search/corpus.js';
import { type Command, type Connection, MeasuredServer } from './search/measured-server.js';
import { checkout, create, inTurn, port, report, timeOfEach, warmUp } from './search/measuring.js';
import { cjk, text, vocabulary } from './search/text.js';

/** Milliseconds that a GET of another client waits at most during `work`. */
async function longestWait(client: Connection, work: Promise<unknown>): Promise<number> {
  let [longest, isOver] = [0, false];
  const ended = work.finally(() => {
    isOver = true;
  });
  while (!isOver) {
    const startedAt = performance.now();
    await client.call('GET', 'key');
    longest = Math.max(longest, performance.now() - startedAt);
    await new Promise((resume) => setTimeout(resume, 1));
  }
  await ended;
  return longest;
}

/** Parsing a long reply here would delay the GET that is measured. */
async function askFromOtherProcess(serverPort: number, line: string): Promise<void> {
  const args = ['-3', '-e', '-p', String(serverPort), ...line.split(' ')];
  const [code] = await once(spawn('redis-cli', args, { stdio: 'ignore' }), 'exit');
  assert.equal(code, 0, `${line} has failed`);
}

async function peer(): Promise<void> {
  const holt = await MeasuredServer.holt(port, checkout);
  const redis = await MeasuredServer.rediSearch(port + 50);
  for (const { name, documents, queries } of [packages(), wordNet()]) {
    const index = async (server: MeasuredServer): Promise<number> => {
      const { client } = server;
      await client.call('FLUSHALL');
      await client.call(
        ...(server === holt ? create : ['FT.CREATE', 'index', 'SCHEMA']),
        ...schema,
      );
      const time = await server.processorTime(async () => {
        await client.load(0, documents.length, (at) => [
          ...(server === holt
            ? ['HSET', `doc:${at}`]
            : ['FT.ADD', 'index', `doc:${at}`, '1', 'FIELDS']),
          ...documents[at]!,
        ]);
        await client.call('FT.INFO', 'index');
      });
      return time / documents.length;
    };
    const indexing = await inTurn(
      3,
      () => index(holt),
      () => index(redis),
    );
    report(`${name}, storing and indexing ÷ RediSearch`, 'µs', ...indexing);
    for (const [kind, all] of Object.entries(queries)) {
      const commands = all.map((args) => ['FT.SEARCH', 'index', ...args]);
      await warmUp(holt, commands);
      const times = await inTurn(
        7,
        () => timeOfEach(holt, commands),
        () => timeOfEach(redis, commands),
      );
      report(`${name}, ${kind} ÷ RediSearch`, 'µs', ...times);
    }
  }
  for (const server of [holt, redis]) server.dispose();
}

/** WordNet, repeated. Ten documents have the same owner. */
async function million(): Promise<void> {
  const { documents } = wordNet();
  const write = (at: number): Command => {
    const own = ['owner', `user${at % 1_000_000 < 100_000 ? at % 10_000 : Math.floor(at / 10)}`];
    return ['HSET', `doc:${at}`, ...documents[at % documents.length]!, ...own, 'serial', `${at}`];
  };
  const small = await MeasuredServer.holt(port, checkout);
  const large = await MeasuredServer.holt(port + 50, checkout);
  const other = await large.connect();
  const fields = [...schema, 'owner', 'TAG', 'serial', 'NUMERIC'];
  for (const [server, count] of [
    [small, 100_000],
    [large, 1_000_000],
  ] as const) {
    await server.client.load(0, count, write);
    // Otherwise the write-back of these keys would be measured too.
    await server.client.call('SAVE');
    await server.client.call('CONFIG', 'SET', 'search-timeout', '0');
    const startedAt = performance.now();
    await server.client.call(...create, ...fields);
    const built = server.client.call('FT.INFO', 'index') as Promise<unknown[]>;
    if (server === large)
      report('longest wait during a backfill', 'ms', await longestWait(other, built));
    const info = await built;
    report(`backfill of ${count} documents`, 's', (performance.now() - startedAt) / 1000);
    report('  its memory', 'MiB', Number(info[info.indexOf('total_index_memory_sz_mb') + 1]));
  }
  for (const [kind, queryOf] of Object.entries({
    tag: (at: number) => `@owner:{user${at}}`,
    range: (at: number) => `@serial:[${at} ${at + 9}]`,
    'tag and common word': (at: number) => `@owner:{user${at}} having`,
  })) {
    const commands = Array.from({ length: 500 }, (_, at) => [
      'FT.SEARCH',
      'index',
      queryOf(17 * at),
    ]);
    for (const server of [small, large]) await warmUp(server, commands);
    const times = await inTurn(
      9,
      () => timeOfEach(large, commands),
      () => timeOfEach(small, commands),
    );
    report(`selective ${kind}, 1,000,000 ÷ 100,000`, 'µs', ...times);
  }
  small.dispose();
  for (const line of [
    'FT.SEARCH index * LIMIT 0 100000',
    "FT.SEARCH index w'*' WITHSCORES DIALECT 2",
    'FT.SEARCH index %%%having%%%|*ing* SORTBY title',
    'FT.AGGREGATE index * GROUPBY 1 @owner REDUCE COUNT 0 SORTBY 1 @owner MAX 100000',
  ]) {
    report(
      `longest wait during ${line}`,
      'ms',
      await longestWait(other, askFromOtherProcess(port + 50, line)),
    );
  }
  // The last of these writes are under way when the server is killed.
  await large.client.load(0, 20_000, (at) => write(47 * at));
  other.load(20_000, 21_000, (at) => write(47 * at)).catch(() => {});
  await large.kill();
  const killedAt = performance.now();
  await large.start();
  const startedAt = performance.now();
  await large.client.call('FT.SEARCH', 'index', 'having');
  report('restart after kill -9', 's', (startedAt - killedAt) / 1000);
  report('first search beyond that', 's', (performance.now() - startedAt) / 1000);
  large.dispose();
}

async function vectors(): Promise<void> {
  const [count, dimensions] = [30_000, 768];
  const all = Float32Array.from({ length: (count + 20) * dimensions }, () => Math.random() - 0.5);
  const vectorAt = (at: number) => Buffer.from(all.buffer, 4 * at * dimensions, 4 * dimensions);
  const holt = await MeasuredServer.holt(port, checkout);
  const field = `vector VECTOR FLAT 6 TYPE FLOAT32 DIM ${dimensions} DISTANCE_METRIC IP`;
  await holt.client.call(...create, ...field.split(' '));
  await holt.client.load(0, count, (at) => ['HSET', `doc:${at}`, 'vector', vectorAt(at)]);
  const commands = Array.from({ length: 20 }, (_, at) => [
    ...['FT.SEARCH', 'index', '*=>[KNN 10 @vector $vector]', 'NOCONTENT', 'DIALECT', '2'],
    ...['PARAMS', '2', 'vector', vectorAt(count + at)],
  ]);
  const loop = async (): Promise<number> => {
    const query = all.slice(count * dimensions, (count + 1) * dimensions);
    const distances = new Float64Array(count);
    const before = process.cpuUsage();
    for (let at = 0; at < count; at++) {
      let sum = 0;
      for (let i = 0, start = at * dimensions; i < dimensions; i++)
        sum += all[start + i]! * query[i]!;
      distances[at] = 1 - sum;
    }
    const { user, system } = process.cpuUsage(before);
    return user + system;
  };
  report('KNN 10 ÷ a loop', 'µs', ...(await inTurn(9, () => timeOfEach(holt, commands), loop)));
  holt.dispose();
}

async function latency(): Promise<void> {
  const { documents } = wordNet();
  const holt = await MeasuredServer.holt(port, checkout);
  const { client } = holt;
  await client.call(...create, ...schema, 'owner', 'TAG');
  await client.load(0, 50_000, (at) => ['HSET', `doc:${at}`, ...documents[at]!]);
  let at = 50_000;
  const waitWith = (read: (at: number) => Command) => async (): Promise<number> => {
    const startedAt = performance.now();
    await client.call('HSET', `doc:${++at}`, ...documents[at]!, 'owner', `user${at}`);
    await client.call(...read(at));
    return 1000 * (performance.now() - startedAt);
  };
  const search = waitWith((each) => ['FT.SEARCH', 'index', `@owner:{user${each}}`]);
  const waits = await inTurn(
    3000,
    search,
    waitWith((each) => ['HGETALL', `doc:${each}`]),
  );
  report('wait for HSET and its search ÷ HSET and HGETALL', 'µs', ...waits);
  holt.dispose();
}

/** This build has an index, and the other one need not know search. */
async function otherKeys(before: string): Promise<void> {
  const holt = await MeasuredServer.holt(port, checkout);
  const earlier = await MeasuredServer.holt(port + 50, resolve(before));
  await holt.client.call(...create, ...schema);
  const value = 'x'.repeat(64);
  for (const words of [['SET'], ['HSET', 'field']]) {
    const write = (at: number) => [words[0]!, `${words[0]}:${at}`, ...words.slice(1), value];
    const measure = (server: MeasuredServer) => async () =>
      (await server.processorTime(() => server.client.load(0, 5000, write))) / 5;
    report(
      `${words[0]} of other keys ÷ before`,
      'ns',
      ...(await inTurn(61, measure(holt), measure(earlier))),
    );
  }
  for (const server of [holt, earlier]) server.dispose();
}

const parts = { peer, million, vectors, latency, 'other-keys': otherKeys, text, vocabulary, cjk };
const chosen = process.argv.slice(3).map((part) => part.split('=') as [keyof typeof parts, string]);
if (!(port > 0) || chosen.length === 0 || !chosen.every(([name]) => name in parts)) {
  console.error(
    `usage: search.bench.js PORT PART …, with the parts ${Object.keys(parts).join(', ')}`,
  );
  process.exit(2);
}
for (const [name, argument] of chosen) await parts[name](argument);
process.exit(0);
