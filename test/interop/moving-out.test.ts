// Redis and Valkey follow a base port. HOLT_SEED chooses other writes and faults.

import assert from 'node:assert/strict';
import { SeededRandom } from '../sqlite-sm/machine-fixture.js';
import { eventually, pause } from './eventually.js';
import { assertSameContents } from './moving/contents.js';
import { during, library, lines, Moving, seed } from './moving/fixture.js';
import { counters, RandomWrites } from './moving/writes.js';
import { RespConnection } from './resp-connection.js';

const exact = { hasExactTimes: true, hasFieldTimes: true, hasDeliveryCounts: true };
/** Together they cause each command that a replica can get for keys. `#` begins a key. */
const everyEffect =
  `SET #s 1; APPEND #s 1; INCR #s; INCRBY #s 2; DECR #s; DECRBY #s 2; SETBIT #s 1 1;
  SETRANGE #s 0 x; BITFIELD #s SET u8 0 1; EXPIRE #s 9000; PERSIST #s; COPY #s #t; MOVE #t 1;
  RENAME #s #t; RENAMENX #t #s; GETDEL #s; MSET #s 1 #t 1; DEL #s; UNLINK #t; PFADD #p a;
  HSET #h f 1; HMSET #h g 1; HEXPIRE #h 9000 FIELDS 1 f; HDEL #h g;
  RPUSH #l a b c d e f; LPUSH #l a; RPUSHX #l a; LPUSHX #l a; LINSERT #l AFTER a b; LSET #l 0 x;
  LREM #l 1 x; LTRIM #l 1 -1; LPOP #l; RPOP #l; LMOVE #l #m LEFT LEFT; RPOPLPUSH #l #m;
  SADD #a 1 2 3; SREM #a 1; SMOVE #a #b 2; SUNIONSTORE #c #a #b; GEOADD #g 1 1 a;
  ZADD #z 1 a 2 b 3 c 4 d; ZINCRBY #z 1 a; ZREM #z a; ZPOPMIN #z; ZPOPMAX #z; ZREMRANGEBYRANK #z 0 0;
  XADD #x 1 f v; XADD #x 2 f v; XADD #x 3 f v; XSETID #x 4; XGROUP CREATE #x g 0; XCFGSET #x IDMP-MAXSIZE 9;
  XADD #x IDMP p i * f v; XREADGROUP GROUP g c STREAMS #x >; XNACK #x g FAIL IDS 1 1; XACK #x g 1;
  XDEL #x 2; XTRIM #x MAXLEN 1; SET #last 1`
    .split(/;\s+/)
    .map((line) => line.replaceAll('#', '{w}').split(' '));
const snapshotCount = (log: string) => log.match(/Full resync from/g)?.length;

describe(`Being followed, seed ${seed}`, () => {
  const moving = new Moving({ hasElections: true, groupCount: 3 });
  const follower = (name?: Parameters<Moving['redis']>[0], more = '', port = moving.port) =>
    moving.redis(name, `--replicaof 127.0.0.1 ${port} ${more}`);
  const configure = async (name: string, value: string) => {
    const [, before] = (await moving.holt.call('CONFIG', 'GET', name)) as string[];
    assert.equal(await moving.holt.call('CONFIG', 'SET', name, value), 'OK');
    moving.atEnd(() => moving.holt.call('CONFIG', 'SET', name, before!));
  };

  it('keeps Redis 7, Redis 8.8 and Valkey equal [slow]', async () => {
    const { holt } = moving;
    const writes = new RandomWrites(seed);
    const write = async (count: number) => {
      for (let at = 0; at < count; at++) await holt.pipeline(writes.next());
    };
    await write(15);
    await holt.call(...library(1));
    const all = [await follower('Redis 7'), await follower('Valkey 9.1')];
    await moving.followersAreCurrent(2);
    await configure('follower-format', 'redis-8.8');
    all.push(await follower('Redis 8.8'));
    await moving.followersAreCurrent(3);
    await write(45);
    await holt.pipeline([...lines('SWAPDB 0 1', 'FLUSHDB', 'SET a 1'), library(2)]);
    await moving.followersAreCurrent(3);
    for (const { redis, log } of all.toReversed()) {
      assert.deepEqual(log().match(/.*CRITICAL.*/)?.[0], undefined);
      await assertSameContents(redis, holt, { ...exact, hasFieldTimes: redis !== all[0]!.redis });
      assert.equal(await redis.call('FCALL_RO', 'f', 0), 2);
      assert.equal(snapshotCount(log()), 1);
    }
    const info = String(await holt.call('INFO', 'replication'));
    assert.match(info, /state=online,format=redis-7.2,lag_bytes=\d+,lossy=1/);
    assert.match(info, /state=online,format=redis-8.8,lag_bytes=\d+,lossy=0/);
  });

  it('sends each write once while slots move and leaders and links are killed [slow]', async () => {
    const { cluster, holt } = moving;
    await configure('follower-format', 'redis-8.8');
    const relay = await moving.relay(moving.port);
    const [writes, random] = [new RandomWrites(seed), new SeededRandom(seed)];
    const move = () => {
      const first = random.below(10_000);
      return moving.run(
        `cluster move-slots ${first}-${first + 5000} --to ${1 + random.below(3)}`,
        0,
        /./,
      );
    };
    const kill = async () => {
      const server = cluster.server(2 + random.below(2));
      await cluster.spreadLeaders();
      server.killIfRunning();
      await Promise.all([server.exited(), pause(random.below(1500))]);
      await server.start();
    };
    const cut = async () => {
      relay.bytesLeft = random.below(5000);
      await eventually('the link is cut', () => relay.bytesLeft === Number.POSITIVE_INFINITY);
    };
    const other = await RespConnection.open(moving.port);
    moving.atEnd(() => other.close());
    const transfer = lines('MULTI', 'INCR x', 'INCR y', 'INCR z', 'INCR b', 'EXEC');
    const { redis, log } = await follower('Redis 8.8', '', relay.port);
    const checkAtomicity = async () => {
      await other.pipeline(transfer);
      const values = await redis.call('MGET', 'x', 'y', 'z', 'b');
      if (Array.isArray(values)) assert.equal(new Set(values).size, 1);
    };
    await during(
      () => during(checkAtomicity, () => holt.pipeline(writes.next())),
      async () => {
        await eventually('it has the snapshot', () => log().includes('Finished with success'));
        // A link that breaks at the very first use of a command costs a new snapshot.
        await other.pipeline(everyEffect);
        await moving.replies('EXISTS {w}last', 1, redis);
        for (let round = 0; round < 3; round++) {
          for (const fault of [move, cut, move, kill]) await fault();
        }
      },
    );
    await moving.followersAreCurrent();
    assert.deepEqual(
      await redis.call('MGET', ...counters),
      counters.map(() => `${writes.increments}`),
    );
    await assertSameContents(redis, holt, exact);
    assert.equal(snapshotCount(log()), 1);
    assert.match(log(), /Successful partial resynchronization/);

    await cluster.server(1).restart();
    await moving.connect();
    await moving.holt.pipeline(writes.next());
    await moving.followersAreCurrent();
    await assertSameContents(redis, moving.holt, exact);
    assert.equal(snapshotCount(log()), 2);
  });

  it('drops a follower that does not read', async () => {
    await configure('client-output-buffer-limit', 'replica 4mb 0 0');
    const { redis, log } = await follower();
    await moving.followersAreCurrent();
    const pid = Number(/process_id:(\d+)/.exec(String(await redis.call('INFO')))![1]);
    process.kill(pid, 'SIGSTOP');
    for (let at = 0; at < 10; at++) await moving.holt.call('SET', at, 'x'.repeat(2 ** 20));
    await eventually('it is dropped', () => /bytes behind/.test(moving.cluster.server(1).log));
    assert.equal(await moving.holt.call('HOLT', 'WAIT-FOLLOWERS', 100), 0);
    process.kill(pid, 'SIGCONT');
    await moving.replies('DBSIZE', 10, redis);
    assert.equal(snapshotCount(log()), 2);
  });

  it('sends databases above 15 only after a confirmation', async () => {
    const { redis, log } = await follower('Redis 7', '--databases 32');
    await moving.followersAreCurrent();
    await moving.holt.pipeline(lines('SELECT 20', 'SET k v'));
    await eventually('it is refused', () => log().includes('follower-databases 32'));
    await configure('follower-databases', '32');
    await redis.call('SELECT', 20);
    await moving.replies('GET k', 'v', redis);
    await moving.holt.call('FLUSHDB');
    await moving.replies('GET k', null, redis);
  });

  it('needs the rights of SYNC, for as long as it follows', async () => {
    const setUser = (rules: string) =>
      moving.holt.call('ACL', 'SETUSER', 'old', ...rules.split(' '));
    await setUser('on >secret +ping +replconf +psync');
    const { log } = await follower('Redis 7', '--masteruser old --masterauth secret');
    await eventually('it is refused', () => log().includes('NOPERM'));
    await setUser('+sync');
    await moving.followersAreCurrent();
    await setUser('-sync');
    await moving.followersAreCurrent(0);
  });

  it('serves a follower at a server without replicas, from a snapshot taken under load', async () => {
    const newcomer = await moving.cluster.newServer();
    await newcomer.startJoining(moving.cluster.server(1));
    const { redis } = await follower('Valkey 9.1', '', newcomer.basePort);
    const there = await eventually('it is open', () => RespConnection.open(newcomer.basePort));
    moving.atEnd(() => there.close());
    const isCurrent = () => moving.replies('HOLT WAIT-FOLLOWERS 1000', 1, there);
    await during(() => moving.holt.pipeline(lines('INCR a', 'INCR b', 'INCR c')), isCurrent);
    await moving.holt.call('SET', 'large', 'abc'.repeat(2 ** 20));
    await isCurrent();
    await assertSameContents(redis, moving.holt, exact);
  });
});
