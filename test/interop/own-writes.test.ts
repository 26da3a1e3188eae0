// What a client sees of its own writes: in blocking commands of the same pipeline, and in its
// cache. With three groups, at a base port and at the port of a replica.

import assert from 'node:assert/strict';
import { createClient } from 'redis';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { encodeRequest, plain, RespConnection } from './resp-connection.js';

const repeats = 10;

function words(line: string): string[] {
  return line.split(' ');
}

describe('The own writes of a client', () => {
  let cluster: ClusterUnderTest;
  let other: RespConnection;
  const connections: RespConnection[] = [];

  async function connect(port: number, ...lines: string[]): Promise<RespConnection> {
    const connection = await RespConnection.open(port);
    connections.push(connection);
    await connection.pipeline(lines.map(words));
    return connection;
  }

  before(async () => {
    cluster = await ClusterUnderTest.start({ groupCount: 3 });
    await cluster.spreadLeaders();
    other = await connect(cluster.server(1).basePort);
    await eventually('the groups have two-phase commits', async () => {
      return (await other.call('RPOPLPUSH', 'a', 'b')) === null;
    });
  });
  beforeEach(() => other.call('FLUSHALL'));
  afterEach(() => {
    for (const connection of connections.splice(1)) connection.close();
  });
  after(() => {
    other?.close();
    cluster?.dispose();
  });

  /** Everything that has arrived when the last reply has, as one line. */
  async function heard(connection: RespConnection, ...lines: string[]): Promise<string> {
    const answers = await connection.pipeline(lines.map(words));
    while (connection.unclaimed.length > 0) answers.push(plain(await connection.next()));
    return answers.map((each) => JSON.stringify(each).replaceAll('"', '')).join(' ');
  }

  const places = {
    'a base port': { x: '{a}x', y: '{b}y', port: async () => cluster.server(2).basePort },
    'the port of a replica': {
      x: '{b}x',
      y: '{b}y',
      port: async () => (await cluster.leaderOf(1)).clientPort,
    },
  };

  for (const [name, { x, y, port }] of Object.entries(places)) {
    describe(`at ${name}`, () => {
      it('come before a blocking command, however short its timeout', async () => {
        const client = await connect(await port());
        const cases = [
          [`RPUSH ${x} e`, `BLPOP ${x} 0.001`, /,e\]$/],
          [`RPUSH ${y} e`, `BRPOP ${x} ${y} 0.001`, /,e\]$/],
          [`RPUSH ${y} e`, `BLMPOP 0.001 2 ${x} ${y} LEFT`, /\[e\]/],
          [`RPUSH ${x} e`, `BLMOVE ${x} ${y} LEFT LEFT 0.001`, / e$/],
          [`ZADD ${x} 1 e`, `BZPOPMIN ${x} 0.001`, /,e,1\]$/],
          [`XADD ${y} 1-1 f e`, `XREAD BLOCK 1 STREAMS ${x} ${y} 0 0`, /\[f,e\]/],
          [`SET ${x} 1`, `BLPOP ${x} 0.001`, /-WRONGTYPE/],
          [`SET ${x} 1`, `BLPOP ${x} 0`, /-WRONGTYPE/],
          [`MSET ${x} 1 ${y} 1`, `BZPOPMAX ${y} 0.001`, /-WRONGTYPE/],
          [`SET ${y} 1`, `BLPOP ${x} ${y} 0.001`, /-WRONGTYPE/],
          [`SET ${x} 1`, `XREAD BLOCK 1 STREAMS ${x} $`, /-WRONGTYPE/],
          [`SET ${x} 1`, `XREADGROUP GROUP g c BLOCK 1 STREAMS ${x} >`, /-WRONGTYPE/],
          [`DEL ${x}`, `XREADGROUP GROUP g c BLOCK 1 STREAMS ${x} ${y} > >`, /-NOGROUP/],
        ] as const;
        for (const [write, blocking, expected] of cases) {
          for (let run = 0; run < 3; run += 1) {
            assert.match(await heard(client, write, blocking), expected, blocking);
            await client.call('DEL', x, y);
          }
        }
      });

      it('leave no old value in the cache of node-redis', async () => {
        const client = createClient({
          socket: { host: '127.0.0.1', port: await port() },
          RESP: 3,
          clientSideCache: { ttl: 0, maxEntries: 0, evictPolicy: 'LRU' },
        });
        await client.connect();
        const script = 'return redis.call("set", KEYS[1], ARGV[1])';
        const writes: Record<string, (value: string) => Promise<unknown>> = {
          set: (value) => client.set(x, value),
          getSet: (value) => client.getSet(x, value),
          mSet: (value) => client.mSet({ [x]: value, [y]: value }),
          multi: (value) => client.multi().get(x).set(x, value).set(y, value).exec(),
          eval: (value) => client.eval(script, { keys: [x, y], arguments: [value] }),
          'set before other commands': (value) =>
            Promise.race([client.set(x, value), client.incr('{b}n'), client.incr('{b}n')]),
        };
        try {
          for (let run = 0; run < repeats; run += 1) {
            for (const [kind, write] of Object.entries(writes)) {
              await client.get(x);
              await write(`${kind} ${run}`);
              assert.equal(await client.get(x), `${kind} ${run}`);
            }
            await client.flushAll();
            assert.equal(await client.get(x), null);
          }
        } finally {
          client.destroy();
        }
      });

      it('are invalidated with their reply, in one message for each prefix', async () => {
        const client = await connect(await port(), 'HELLO 3', 'CLIENT TRACKING ON BCAST');
        const both = `[invalidate,[${x},${y}]]`;
        assert.equal(await heard(client, `MSET ${x} 1 ${y} 1`), `OK ${both}`);
        const transaction = ['MULTI', `INCR ${y}`, `INCR ${x}`, `INCR ${y}`, 'EXEC'];
        assert.equal(
          await heard(client, ...transaction),
          `OK QUEUED QUEUED QUEUED [2,2,3] ${both}`,
        );
        assert.equal(await heard(client, `RENAME ${x} ${y}`), `OK ${both}`);
        assert.equal(await heard(client, `SETNX ${y} 1`), '0');
        // The second time there are no keys.
        assert.equal(await heard(client, 'FLUSHALL'), 'OK [invalidate,null]');
        assert.equal(await heard(client, 'FLUSHALL'), 'OK [invalidate,null]');
        await other.call('FLUSHALL');
        assert.deepEqual(plain(await client.next()), ['invalidate', null]);
      });

      it('are not invalidated with NOLOOP', async () => {
        for (const mode of ['BCAST PREFIX { NOLOOP', 'NOLOOP']) {
          const client = await connect(await port(), 'HELLO 3', `CLIENT TRACKING ON ${mode}`);
          await heard(client, `GET ${x}`);
          await heard(client, `GET ${y}`);
          assert.equal(await heard(client, `MSET ${x} 1 ${y} 1`), 'OK');
          assert.equal(await heard(client, `RENAME ${x} ${y}`), 'OK');
          assert.equal(await heard(client, `SET ${x} 2`), 'OK');
          await other.call('MSET', y, 3, 'c', 3);
          assert.deepEqual(plain(await client.next()), ['invalidate', [y]]);
        }
      });

      it('are not invalidated because a script was given the key', async () => {
        const client = await connect(await port(), 'HELLO 3', 'CLIENT TRACKING ON');
        await heard(client, `GET ${x}`);
        assert.equal(await heard(client, `EVAL_RO return(1) 1 ${y}`), '1');
        assert.equal(await heard(client, `SET ${y} 1`), 'OK');
      });

      it('aside, a lower limit of tracked keys invalidates the oldest', async () => {
        const client = await connect(await port(), 'HELLO 3', 'CLIENT TRACKING ON');
        await heard(client, `GET ${x}`);
        await heard(client, `GET ${y}`);
        client.send(encodeRequest(words('CONFIG SET tracking-table-max-keys 1')));
        await eventually('the oldest key is evicted', () => client.unclaimed.length === 2);
        const restored = await heard(client, 'CONFIG SET tracking-table-max-keys 1000000');
        assert(restored.includes(`[invalidate,[${x}]]`), restored);
      });
    });
  }
});
