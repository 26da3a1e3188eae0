// Every type, at every size where an encoding changes, reaches real servers in every way: as a file,
// as payloads of DUMP, and in the snapshot and the stream of a replica. Each server is compared with
// what it holds after it has executed the same commands itself.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { ClusterUnderTest, runHolt } from './cluster-under-test.js';
import { within } from './eventually.js';
import { type OracleName, RedisOracle } from './redis-oracle.js';
import { RespConnection } from './resp-connection.js';

type Command = (string | number | Buffer)[];

const around = (...all: number[]) => all.flatMap((each) => [each - 1, each, each + 1]);
/** Integer texts, heads and back lengths of listpacks and ziplists, nodes, RDB length prefixes. */
const lengths = [0, 1, ...around(11, 20, 64, 126, 254, 4096, 8192, 16_378, 16_384)];
const longLengths = [2_097_146, 2_097_147];
const unportableLengths = [16_378, 2_097_146];
/** RDB length prefixes, limits of packed forms and of stream nodes, the count of a listpack. */
const counts = [1, ...around(64, 100, 128, 512), 16_383, 16_384, 65_535, 65_536];
const integers = [0, 4, 7, 12, 15, 23, 31, 32, 53, 63, 64]
  .flatMap((bits) => [-1n, 0n, 1n].map((step) => 2n ** BigInt(bits) + step))
  .flatMap((each) => [`${each}`, `-${each}`])
  .concat('12', '13', '007', '+1', '1.0', ' 1');
const dueMs = 4_000_000_000_000;

/** The commands that make each key. */
const data = new Map<string, Command[]>();
const unportable = new Set<string>();
const timed = new Set<string>();

function add(key: string, ...commands: Command[]): void {
  const withKey = (command: Command) => command.map((word) => (word === '$key' ? key : word));
  data.set(key, commands.map(withKey));
}

function addStream(key: string, ...entries: Command[]): void {
  add(
    key,
    ...entries.map((fields, at) => ['XADD', '$key', `1-${at + 1}`, ...fields]),
    ['XGROUP', 'CREATE', '$key', 'g', '0'],
    ['XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 200, 'STREAMS', '$key', '>'],
  );
}

function addTimed(key: string, field: string, ms: number): void {
  timed.add(key);
  add(
    key,
    ['HSET', '$key', field, field, 'first', 1, 'lasting', 1],
    ['HPEXPIREAT', '$key', dueMs, 'FIELDS', 1, 'first'],
    ['HPEXPIREAT', '$key', ms, 'FIELDS', 1, field],
  );
}

const texts = [
  ...[...lengths, ...longLengths].map((length) => [`${length} bytes`, 'x'.repeat(length)]),
  ...integers.map((text) => [`"${text}"`, text]),
] as [string, string][];
for (const [name, text] of texts) {
  addStream(`stream value ${name}`, ['f', 'before'], ['f', text], ['f', 'after']);
  if (unportableLengths.includes(text.length)) unportable.add(`stream value ${name}`);
  // Only streams are sent as listpacks.
  if (longLengths.includes(text.length)) continue;
  addStream(`stream field ${name}`, [text, 'v'], [text, 'v'], ['other', 'v', text, 'v']);
  if (unportableLengths.includes(text.length)) unportable.add(`stream field ${name}`);
  add(`string ${name}`, ['SET', '$key', text]);
  add(`list ${name}`, ['RPUSH', '$key', 'before', text, 'after']);
  add(`set ${name}`, ['SADD', '$key', 1, text]);
  add(`sorted set ${name}`, ['ZADD', '$key', 1, text, Number(text) || 2, 'after']);
  add(`hash ${name}`, ['HSET', '$key', text, text, 'after', 1]);
  addTimed(`timed hash ${name}`, text, dueMs + 1);
  add(
    `group ${name}`,
    ['XADD', '$key', '1-1', 'f', 'v'],
    ['XGROUP', 'CREATE', '$key', text, '0'],
    ['XREADGROUP', 'GROUP', text, text, 'STREAMS', '$key', '>'],
  );
  add(text, ['SET', '$key', 'a key of this name', 'PXAT', dueMs]);
}
for (const count of counts) {
  const numbers = Array.from({ length: count }, (_, at) => at);
  const pairs = numbers.flatMap((each) => [each, each]);
  add(`list of ${count}`, ['RPUSH', '$key'].concat(numbers.map(String)));
  if (count > 16_384) continue;
  add(`set of ${count}`, ['SADD', '$key', ...numbers]);
  add(`sorted set of ${count}`, ['ZADD', '$key', ...pairs]);
  add(`hash of ${count}`, ['HSET', '$key', ...pairs]);
  if (count < 200) addStream(`stream of ${count}`, ...numbers.map((each) => ['f', each]));
}
// A node with one entry has two elements for each field, and eight more.
for (const count of [32_763, 32_764]) {
  const fields = Array.from({ length: count }, (_, at) => [at, 'v']).flat();
  addStream(`stream with ${count} fields`, fields);
}
// Times of fields are written as distances, and ids as differences.
for (const distance of around(63, 16_383, 2 ** 32 - 1).concat(2 ** 46 - 1 - dueMs)) {
  addTimed(`fields ${distance} ms apart`, 'f', dueMs + distance);
}
for (const part of integers.filter((text) => /^[1-9]\d*$/.test(text) && BigInt(text) < 2n ** 64n)) {
  const ids = ['0-1', `1-${part}`, '2-0', `${BigInt(part) < 3n ? 3 : part}-0`];
  add(`ids with ${part}`, ...ids.map((id) => ['XADD', '$key', id, 'f', 'v']));
}
add('scores', ['ZADD', '$key', '-inf', 'a', '5e-324', 'b', '1.7976931348623157e308', 'c']);
add('latest expiry', ['SET', '$key', 'v', 'PXAT', '9223372036854775807']);
addStream('stream with a history', ['f', 'a'], ['f', 'x'.repeat(16_378)], ['f', 'b'], ['f', 'c']);
unportable.add('stream with a history');
data
  .get('stream with a history')!
  .push(
    ['XDEL', 'stream with a history', '1-4'],
    ['XTRIM', 'stream with a history', 'MAXLEN', 2],
    ['PEXPIREAT', 'stream with a history', dueMs],
  );

/** What the digest of a value lacks. It also walks a stream backwards. */
const details = `
  local key = KEYS[1]
  local all = {redis.call('PEXPIRETIME', key)}
  local type = redis.call('TYPE', key).ok
  if type == 'hash' and redis.call('HLEN', key) == 3 then
    all[2] = redis.pcall('HPEXPIRETIME', key, 'FIELDS', 3, unpack(ARGV))
  elseif type == 'stream' then
    local info = redis.call('XINFO', 'STREAM', key)
    for at = 1, #info, 2 do
      if info[at]:find('%-id$') or info[at] == 'entries-added' then all[#all + 1] = info[at + 1] end
    end
    all[#all + 1] = redis.sha1hex(cmsgpack.pack(redis.call('XREVRANGE', key, '+', '-')))
    for _, group in ipairs(redis.call('XINFO', 'GROUPS', key)) do
      all[#all + 1] = redis.sha1hex(cmsgpack.pack(group))
      for _, pending in ipairs(redis.call('XPENDING', key, group[2], '-', '+', 1000)) do
        all[#all + 1] = redis.sha1hex(pending[1] .. pending[2] .. pending[4])
      end
    end
  end
  return all`;

interface Server {
  readonly name: OracleName;
  readonly format: string;
  readonly redis: RespConnection;
  readonly file: string;
  readonly expected: ReadonlyMap<string, unknown>;
}

async function describeKey(redis: RespConnection, key: string): Promise<unknown> {
  const fields = timed.has(key) ? [data.get(key)![0]![2]!, 'first', 'lasting'] : ['', '', ''];
  return redis.pipeline([
    ['DEBUG', 'DIGEST-VALUE', key],
    ['EVAL', details, 1, key, ...fields],
  ]);
}

async function assertHas({ name, redis, expected }: Server, keys = [...data.keys()]) {
  assert.equal(await redis.call('DBSIZE'), keys.length, name);
  const found = await Promise.all(keys.map((key) => describeKey(redis, key)));
  for (const [at, key] of keys.entries()) {
    assert.deepEqual(found[at], expected.get(key), `${name}: ${key.slice(0, 60)}`);
  }
}

describe('Values at the boundaries of encodings', () => {
  const servers: Server[] = [];
  const oracles: RedisOracle[] = [];
  const portable = [...data.keys()].filter((key) => !unportable.has(key));
  let cluster: ClusterUnderTest;
  let holt: RespConnection;
  let port: number;
  const payloads = new Map<string, Buffer>();

  async function write(keys: Iterable<string>): Promise<void> {
    const replies = await holt.pipeline([...keys].flatMap((key) => data.get(key)!));
    assert.deepEqual(replies.filter((reply) => /^-[A-Z]/.test(String(reply))).slice(0, 3), []);
  }

  async function exportTo({ file }: Server, format: string) {
    fs.rmSync(file, { force: true });
    return runHolt(['export', '--connect', `127.0.0.1:${port}`, '--to', file, '--for', format]);
  }

  async function assertLoads(server: Server, format: string, keys?: string[]): Promise<void> {
    const { code, stderr } = await exportTo(server, format);
    assert.equal(code, 0, stderr);
    assert.equal(await server.redis.call('DEBUG', 'RELOAD', 'NOSAVE'), 'OK');
    await assertHas(server, keys);
  }

  async function restore(target: RespConnection, key: string): Promise<unknown> {
    const expiry = (await holt.callBytes('PEXPIRETIME', key)) as number | bigint;
    const ttl = expiry < 0 ? 0 : String(expiry);
    return target.call('RESTORE', key, ttl, payloads.get(key)!, 'REPLACE', 'ABSTTL');
  }

  async function assertReplicated(replicas = servers): Promise<void> {
    // Three snapshots take over a minute beside other tests.
    await within(
      240_000,
      'the replicas are current',
      async () => (await holt.call('HOLT', 'WAIT-FOLLOWERS', 1000)) === replicas.length,
    );
    for (const server of replicas) await assertHas(server);
  }

  before(async () => {
    cluster = await ClusterUnderTest.start({ serverCount: 1 });
    port = cluster.server(1).basePort;
    holt = await RespConnection.open(port);
    for (const [name, format] of [
      ['Redis 7', 'redis-7.2'],
      ['Redis 8.8', 'redis-7.4'],
      ['Valkey 9.1', 'valkey-9'],
    ] as const) {
      const file = join(fs.mkdtempSync(join(cluster.directory, 'redis-')), 'dump.rdb');
      const options = '--enable-debug-command yes --sanitize-dump-payload yes'.split(' ');
      const oracle = await RedisOracle.start(['--dir', dirname(file), ...options], name);
      oracles.push(oracle);
      const redis = await oracle.connect();
      await redis.pipeline([...data.values()].flat());
      const keys = [...data.keys()];
      const found = await Promise.all(keys.map((key) => describeKey(redis, key)));
      assert.doesNotMatch(String(found), /script: /);
      const expected = new Map(keys.map((key, at) => [key, found[at]]));
      servers.push({ name, format, redis, file, expected });
    }
    await write(portable);
  });
  after(async () => {
    holt.close();
    await Promise.all(oracles.map((oracle) => oracle.stop('SIGKILL')));
    await cluster.dispose();
  });

  // The tests build on each other, because writing the data takes most of the time.

  it('load from a file', async () => {
    for (const server of servers) await assertLoads(server, server.format, portable);
  });

  it('are exported only for Redis 8.8 if versions encode them differently', async () => {
    await write(unportable);
    for (const server of [servers[0]!, servers[2]!]) {
      const { code, stderr } = await exportTo(server, server.format);
      assert.equal(code, 1);
      assert.match(stderr, /the stream "stream .*--for redis-8\.8/);
      assert(!fs.existsSync(server.file));
    }
    await assertLoads(servers[1]!, 'redis-8.8');
  });

  it('are restored from DUMP, or refused by their version', async () => {
    for (const key of data.keys()) payloads.set(key, (await holt.callBytes('DUMP', key)) as Buffer);
    for (const server of servers) {
      await server.redis.call('FLUSHALL');
      const keys = [...data.keys()];
      const replies = await Promise.all(keys.map((key) => restore(server.redis, key)));
      const isNewer = (key: string) => unportable.has(key) || timed.has(key);
      const taken = keys.filter((key) => server.name === 'Redis 8.8' || !isNewer(key));
      assert.deepEqual(
        keys.filter((_, at) => replies[at] === 'OK'),
        taken,
      );
      await assertHas(server, taken);
    }
  });

  it('reach a replica in its snapshot', async () => {
    for (const { redis } of servers) await redis.call('REPLICAOF', '127.0.0.1', port);
    await assertReplicated();
  });

  it('reach a replica as commands', async () => {
    await holt.call('FLUSHALL');
    await write(data.keys());
    await assertReplicated();
  });

  it('reach a replica as whole values', async () => {
    await Promise.all([...data.keys()].map((key) => restore(holt, key)));
    await assertReplicated();
  });

  it('reach Redis 8.8 in its own format', async () => {
    for (const { redis } of servers) await redis.call('REPLICAOF', 'NO', 'ONE');
    await holt.call('CONFIG', 'SET', 'follower-format', 'redis-8.8');
    await servers[1]!.redis.call('REPLICAOF', '127.0.0.1', port);
    await assertReplicated([servers[1]!]);
    await Promise.all([...unportable].map((key) => restore(holt, key)));
    await assertReplicated([servers[1]!]);
  });
});
