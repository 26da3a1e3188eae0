// The commands of Redis 8.8 and Valkey 9.1: on those servers, and at a base port of three groups.

import assert from 'node:assert/strict';
import { SeededRandom } from '../sqlite-sm/machine-fixture.js';
import { NewerCommands, templates } from '../sqlite-sm/newer-commands.js';
import { ClusterUnderTest, runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RedisOracle } from './redis-oracle.js';
import { RespConnection } from './resp-connection.js';

/** One in each group. */
const keys = ['a', 'b', 'c'];
const seed = Number(process.env.HOLT_SEED ?? 1);

/** Idle times and generated ids depend on the clock. */
function withoutTimes([name]: readonly string[], reply: unknown): unknown {
  if (!Array.isArray(reply) || !/^X(?:READGROUP|PENDING)$/.test(name!)) return reply;
  if (reply.length === 4 && typeof reply[2] === 'number') return reply.with(2, reply[2] < 0);
  return reply.map((each) => withoutTimes([name!], each));
}

describe('Newer commands on Holt, Redis and Valkey', () => {
  let cluster: ClusterUnderTest;
  const oracles: RedisOracle[] = [];
  let holt: RespConnection;
  let redis: RespConnection;
  let valkey: RespConnection;

  before(async () => {
    cluster = await ClusterUnderTest.start({ serverCount: 1, groupCount: 3 });
    oracles.push(await RedisOracle.start([], 'Redis 8.8'));
    oracles.push(await RedisOracle.start([], 'Valkey 9.1'));
    holt = await RespConnection.open(cluster.server(1).basePort);
    [redis, valkey] = [await oracles[0]!.connect(), await oracles[1]!.connect()];
  });
  beforeEach(() => Promise.all([holt, redis, valkey].map((each) => each.call('FLUSHALL'))));
  after(async () => {
    for (const oracle of oracles) await oracle.stop();
    cluster?.dispose();
  });

  async function compare(commands: readonly string[][], other = redis): Promise<void> {
    const [ours, theirs] = await Promise.all([holt.pipeline(commands), other.pipeline(commands)]);
    for (const [at, command] of commands.entries()) {
      const context = commands.slice(Math.max(0, at - 3), at + 1).map((each) => each.join(' '));
      assert.deepEqual(
        withoutTimes(command, ours[at]),
        withoutTimes(command, theirs[at]),
        `seed ${seed}, command ${at}: ${context.join('; ')}`,
      );
    }
  }

  function some(from: readonly string[], count: number): string[][] {
    const [random, commands] = [new SeededRandom(seed), new NewerCommands()];
    return Array.from({ length: count }, () => commands.next(random, from, keys));
  }

  const lines = (...all: string[]) => all.map((line) => line.split(' '));
  const futureIds = keys.map((key) => ['XADD', key, '9000000000000-1', 'f', 'v']);

  it('strings', () => compare(some(templates.strings, 2500)));
  it('INCREX with infinite bounds', () =>
    compare(lines('INCREX a BYFLOAT 1 LBOUND inf UBOUND inf SATURATE', 'EXISTS a')));
  it('sorted sets', () => compare(some(templates.sortedSets, 300)));
  it('streams', () => compare(some(templates.streams, 3000)));
  it('the lag of consumer groups', () => {
    const from = [
      ...Array<string>(3).fill('XADD $key $next f v'),
      'XGROUP CREATE $key g|h 0|$id MKSTREAM ENTRIESREAD_0|ENTRIESREAD_9?',
      'XGROUP SETID $key g|h $id ENTRIESREAD_3|ENTRIESREAD_900?',
      'XREADGROUP GROUP g|h c COUNT 1|2|9 STREAMS $key >',
      'XREADGROUP GROUP g|h c COUNT 1|2|9 STREAMS $key >',
      'XDEL $key $id',
      'XTRIM $key MAXLEN 0|1|5',
    ];
    const infos = keys.map((key) => ['XINFO', 'GROUPS', key]);
    return compare(some(from, 600).flatMap((command) => [command, ...infos]));
  });
  it("Valkey's options", () => compare(some(templates.valkey, 800), valkey));

  it('idempotent producers', async () => {
    const ofProducers = templates.producers.filter((each) => !each.startsWith('XIDMPRECORD'));
    await compare([...futureIds, ...some(templates.producers, 60), ...some(ofProducers, 1000)]);
    const facts = async (server: RespConnection) =>
      ((await server.call('XINFO', 'STREAM', 'a')) as unknown[]).slice(6);
    assert.deepEqual(await facts(holt), await facts(redis));
  });

  it('approximate trimming with consumer groups', async () => {
    const ids = Array.from({ length: 550 }, (_, at) => String(at + 1));
    await compare([
      ...ids.map((id) => ['XADD', 'a', id, 'f', 'v']),
      ...lines('XGROUP CREATE a g 0', 'XREADGROUP GROUP g c COUNT 450 STREAMS a >'),
      ['XACK', 'a', 'g', ...ids.slice(50, 240)],
      ...lines('XTRIM a MAXLEN ~ 420 DELREF', 'XPENDING a g', 'XTRIM a MAXLEN ~ 320 ACKED'),
      ...lines('XTRIM a MINID ~ 420 ACKED', 'XRANGE a - + COUNT 1'),
    ]);
  });

  it('SWAPDB', () => {
    const from = [
      'SWAPDB 0|1|2 0|1|2|15|-1|x',
      'SELECT 0|1|2',
      'MSET $key $value $key $value',
      'INCR|DEL|GET $key',
      'MGET a b c',
      'DBSIZE',
    ];
    const transaction = lines('MULTI', 'SET a 5', 'SWAPDB 0 1', 'INCR b', 'MGET a b c', 'EXEC');
    return compare([...some(from, 200), ['SELECT', '0'], ...transaction, ['MGET', ...keys]]);
  });

  it('DIGEST of every length', async () => {
    const random = new SeededRandom(seed);
    const bytes = Buffer.from(Array.from({ length: 100_000 }, () => random.below(256)));
    const lengths = [...Array(330).keys(), 1023, 1024, 1025, 2048, 2049, bytes.length];
    const commands = lengths.flatMap((length) => [
      ['SET', 'a', bytes.subarray(0, length)],
      ['DIGEST', 'a'],
    ]);
    assert.deepEqual(await holt.pipeline(commands), await redis.pipeline(commands));
  });

  it('keyspace events', async () => {
    const commands = lines(
      'MSETEX 1 a 1 EX 500',
      'SET a 2 IFEQ 1',
      'SET a 2 IFEQ 1',
      'INCREX a EX 500',
      'INCREX a EX 500 ENX',
      'INCREX a BYFLOAT 1 PERSIST',
      'INCREX a UBOUND 0',
      'DELEX a IFNE x',
      'XADD a 9000000000000 f v',
      'XADD a IDMP p i * f v',
      'XADD a IDMP p i * f v',
      'XCFGSET a IDMP-MAXSIZE 5',
      'XGROUP CREATE a g 0',
      'XREADGROUP GROUP g c STREAMS a >',
      'XNACK a g FAIL IDS 1 9000000000000',
      'XACKDEL a g IDS 1 9000000000000',
      'XDELEX a ACKED IDS 1 9000000000000-1',
      'XDELEX a IDS 1 9000000000000-1',
      'MOVE a 1',
    );
    const eventsOn = async (server: RespConnection): Promise<string[]> => {
      await server.call('CONFIG', 'SET', 'notify-keyspace-events', 'KA');
      const listener = await RespConnection.open(server.socket.remotePort!);
      await listener.call('SUBSCRIBE', '__keyspace@0__:a');
      await server.pipeline(commands);
      const events = () => listener.unclaimed.map((each) => String((each as Buffer[])[2]));
      await eventually('the last event arrives', () => events().includes('move_from'));
      listener.close();
      return events();
    };
    assert.deepEqual(await eventsOn(holt), await eventsOn(redis));
  });

  describe('a stream with producers and released entries', () => {
    const id = (sequence: number) => `9000000000000-${sequence}`;
    const checks = lines(
      'XPENDING a g - + 10',
      'XREADGROUP GROUP g d CLAIM 1000000 STREAMS a >',
      'XADD a IDMP q j * f v',
      'XLEN a',
    );
    beforeEach(() =>
      compare([
        ...futureIds,
        ...lines('XADD a IDMP p i * f v', 'XADD a IDMP q j * f v', 'XADD a IDMP p k * f v'),
        ...lines('XGROUP CREATE a g 0', 'XREADGROUP GROUP g c CLAIM 0 STREAMS a >'),
        ['XNACK', 'a', 'g', 'FAIL', 'IDS', '2', id(3), id(1)],
      ]),
    );

    it('goes both ways by DUMP and RESTORE', async () => {
      const [ours, theirs] = [
        await holt.callBytes('DUMP', 'a'),
        await redis.callBytes('DUMP', 'a'),
      ];
      assert.equal(await holt.call('RESTORE', 'a', 0, theirs as Buffer, 'REPLACE'), 'OK');
      assert.equal(await redis.call('RESTORE', 'a', 0, ours as Buffer, 'REPLACE'), 'OK');
      await compare(checks);
    });

    it('moves between groups', () => compare([...lines('RENAME a b', 'RENAME b a'), ...checks]));

    it('moves with its slot', async () => {
      const slot = String(await holt.call('CLUSTER', 'KEYSLOT', 'a'));
      const connect = ['--connect', cluster.server(1).baseAddress];
      const result = await runHolt(['cluster', 'move-slots', slot, '--to', '1', ...connect]);
      assert.equal(result.code, 0, result.stderr);
      await eventually(
        'the slot has moved',
        async () => (await cluster.server(1).call('XLEN', 'a')) === 4,
      );
      await compare(checks);
    });

    async function exportFor(format: string, name: 'Redis 8.8' | 'Valkey 9.1') {
      const [directory, address] = [cluster.directory, cluster.server(1).baseAddress];
      const to = `${directory}/${format}`;
      const result = await runHolt(['export', '--connect', address, '--for', format, '--to', to]);
      assert.equal(result.code, 0, result.stderr);
      oracles.push(await RedisOracle.start(['--dir', directory, '--dbfilename', format], name));
      const loaded = await oracles.at(-1)!.connect();
      await eventually('the file is loaded', async () => (await loaded.call('PING')) === 'PONG');
      return { loaded, warnings: result.stderr };
    }

    it('is exported whole for Redis 8.8', async () => {
      await compare(checks, (await exportFor('redis-8.8', 'Redis 8.8')).loaded);
    });

    it('keeps its pending entries in an export for other servers', async () => {
      const { loaded, warnings } = await exportFor('valkey-9', 'Valkey 9.1');
      assert.match(warnings, /in 1 stream, idempotent ids/);
      const consumers = lines('c 2', 'released 2');
      assert.deepEqual(await loaded.call('XPENDING', 'a', 'g'), [4, id(1), id(4), consumers]);
    });
  });
});
