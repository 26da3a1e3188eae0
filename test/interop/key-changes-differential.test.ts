// Redis and Holt tell alike, byte for byte, which keys have changed: by keyspace notifications, and
// to clients that keep what they read.

import assert from 'node:assert/strict';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RedisOracle } from './redis-oracle.js';
import { RespConnection } from './resp-connection.js';
import { transcript } from './subscriber-transcript.js';

/** Commands with all events that they have. */
const changes = {
  strings: [
    'SET s 1',
    'SET s 2',
    'SET s 3 EX 100',
    'SET s 4 KEEPTTL',
    'SETNX s 5',
    'SETNX t 5',
    'SETEX s 100 1',
    'PSETEX s 100000 1',
    'GETSET s 2',
    'GETDEL t',
    'GETDEL t',
    'MSET a 1 b 2',
    'MSETNX a 1 z 1',
    'MSETNX y 1 z 1',
    'DEL y z none',
    'INCR n',
    'INCRBY n 5',
    'DECR n',
    'DECRBY n 2',
    'INCRBYFLOAT n 1.5',
    'INCR s x',
    'APPEND s xy',
    'SETRANGE s 1 z',
    'SETRANGE s 1 ""',
    'GETEX s EX 50',
    'GETEX s PERSIST',
    'GETEX s',
    'GETEX s EXAT 1',
    'SET l x GET',
  ],
  bitmaps: [
    'SETBIT b 9 1',
    'BITOP NOT c b',
    'BITOP AND c none',
    'BITOP AND c none',
    'BITFIELD b SET u8 0 5',
    'BITFIELD b GET u8 0',
    'BITFIELD d SET u8 0 0 INCRBY u8 0 1',
  ],
  hyperloglogs: [
    'PFADD h a',
    'PFADD h a',
    'PFADD h',
    'PFADD i',
    'PFMERGE j h i',
    'PFMERGE j',
    'PFADD j b',
  ],
  geo: [
    'GEOADD g 1 1 a',
    'GEOADD g 1 1 a',
    'GEOADD g 2 2 b',
    'GEORADIUS g 1 1 1 km STORE h',
    'GEORADIUSBYMEMBER g a 1 km STOREDIST h',
    'GEORADIUS g 50 50 1 km STORE h',
    'GEORADIUS none 1 1 1 km STORE h',
    'GEOSEARCHSTORE h g FROMMEMBER a BYRADIUS 1 km',
    'GEOSEARCHSTORE h none FROMMEMBER a BYRADIUS 1 km',
  ],
  'keys and expiry': [
    'SET a 1',
    'EXPIRE a 100',
    'PEXPIRE a 100000',
    'PERSIST a',
    'PERSIST a',
    'EXPIRE none 1',
    'RENAME a b',
    'SET c 1',
    'RENAME b c',
    'RENAMENX c d',
    'RENAME d d',
    'COPY d e',
    'COPY d e REPLACE',
    'COPY d e',
    'MOVE d 3',
    'EXPIREAT e 1',
    'UNLINK e',
    'SET x 1',
    'FLUSHDB',
  ],
  hashes: [
    'HSET h a 1 b 2',
    'HSETNX h a 1',
    'HSETNX h c 1',
    'HMSET h a 2',
    'HINCRBY h a 1',
    'HINCRBYFLOAT h a 1.5',
    'HDEL h none',
    'HDEL h a b',
    'HDEL h c',
  ],
  lists: [
    'RPUSH l a b c d',
    'LPUSH l x',
    'LPUSHX l y',
    'RPUSHX none y',
    'LINSERT l BEFORE a z',
    'LSET l 0 w',
    'LPOP l',
    'RPOP l 2',
    'LREM l 1 none',
    'LREM l 1 a',
    'LTRIM l 0 1',
    'LMOVE l m LEFT RIGHT',
    'RPOPLPUSH l m',
    'LMOVE m m LEFT LEFT',
    'LMPOP 1 m RIGHT COUNT 5',
    'RPUSH l 1 2',
    'BLPOP l 0',
    'BRPOP l 0',
    'RPUSH l 3 1 2',
    'SORT l STORE o',
    'SORT none STORE o',
    'BLMOVE l o LEFT LEFT 0',
    'BLMPOP 0 1 l LEFT',
    'DEL l o',
  ],
  sets: [
    'SADD s a b c',
    'SADD s a',
    'SREM s none',
    'SREM s a',
    'SMOVE s t b',
    'SMOVE s t c',
    'SADD s b',
    'SMOVE s t b',
    'SADD s q',
    'SPOP s 2',
    'SUNIONSTORE u t',
    'SINTERSTORE u t none',
    'SDIFFSTORE u t',
    'SDIFFSTORE u none',
    'SDIFFSTORE u none',
    'SREM t b c',
  ],
  'sorted sets': [
    'ZADD z 1 a 2 b 3 c 4 d 5 e 6 f',
    'ZADD z 1 a',
    'ZADD z INCR 1 a',
    'ZINCRBY z 1 a',
    'ZREM z none',
    'ZREM z a',
    'ZPOPMIN z',
    'ZPOPMAX z',
    'ZREMRANGEBYRANK z 0 0',
    'ZUNIONSTORE y 1 z',
    'ZINTERSTORE y 1 none',
    'ZRANGESTORE y z 0 -1',
    'ZDIFFSTORE y 1 z',
    'ZREMRANGEBYSCORE z 5 5',
    'BZPOPMIN y 0',
    'ZREMRANGEBYLEX y [a [z',
    'ZMPOP 1 z MAX',
  ],
  scripts: [
    'EVAL return{redis.call("set",KEYS[1],1),redis.call("incr",KEYS[1]),redis.call("del",KEYS[1])} 1 k',
    'EVAL redis.call("rpush",KEYS[1],1,2)redis.call("lpop",KEYS[1])return(1) 1 l',
    'EVAL return(redis.call("expire",KEYS[1],100)) 1 l',
  ],
} as const;

/** Commands that look for what is not there. */
const misses = [
  'GET none',
  'MGET none s',
  'STRLEN none',
  'HGET none a',
  'LLEN none',
  'SCARD none',
  'ZSCORE none a',
  'GETSET m 1',
  'GETDEL none',
  'GETEX none',
  'SET m2 1 GET',
  'GET m',
  'COPY none m',
  'EXISTS none',
  'TTL none',
  'TYPE none',
  'INCR n',
  'LPOP none',
];

const keeping = {
  'what it has read, once': [
    'HELLO 3',
    'CLIENT TRACKING ON',
    'CLIENT TRACKINGINFO',
    'GET a',
    'MGET b {c}1 {c}2',
    '> SET a 1 ; EXISTS a',
    '> SET a 2 ; EXISTS a',
    '> MSET b 1 {c}1 2 ; EXISTS a',
    'MULTI ; GET a ; STRLEN b ; EXEC',
    '> DEL a b ; EXISTS a',
    'GET a',
    '> FLUSHALL ; EXISTS a',
    'CLIENT TRACKING OFF',
    'GET a',
    '> SET a 3 ; EXISTS a',
  ],
  'with OPTIN, OPTOUT and NOLOOP': [
    'HELLO 3',
    'CLIENT CACHING YES',
    'CLIENT TRACKING ON OPTIN NOLOOP',
    'CLIENT CACHING NO',
    'GET a',
    '> SET a 1 ; EXISTS a',
    'CLIENT CACHING YES',
    'CLIENT TRACKINGINFO',
    'GET a',
    'CLIENT TRACKINGINFO',
    '> SET a 2 ; EXISTS a',
    'CLIENT CACHING YES ; MULTI ; GET a ; PTTL a ; EXEC',
    '> SET a 3 ; EXISTS a',
    'CLIENT TRACKING ON OPTOUT',
    'CLIENT TRACKING OFF',
    'CLIENT TRACKING ON OPTOUT',
    'CLIENT CACHING NO ; GET a',
    '> SET a 4 ; EXISTS a',
    'GET a',
    '> SET a 5 ; EXISTS a',
    'RESET',
    'CLIENT TRACKINGINFO',
  ],
  'prefixes, whatever it reads': [
    'HELLO 3',
    'CLIENT TRACKING ON BCAST PREFIX user: PREFIX cart: NOLOOP',
    'CLIENT TRACKING ON BCAST PREFIX us',
    'CLIENT TRACKING ON BCAST PREFIX x PREFIX xy',
    'CLIENT TRACKING ON',
    'CLIENT TRACKINGINFO',
    '> SET user:1 a ; EXISTS a',
    '> SET other a ; EXISTS a',
    'SET user:1 a ; EXISTS a',
    '> DEL cart:1 user:1 ; EXISTS a',
    'CLIENT GETREDIR',
  ],
  refusals: [
    'CLIENT TRACKING ON PREFIX a',
    'CLIENT TRACKING ON OPTIN OPTOUT',
    'CLIENT TRACKING ON BCAST OPTIN',
    'CLIENT TRACKING ON REDIRECT 999999',
    'CLIENT TRACKING ON REDIRECT x',
    'CLIENT TRACKING ON NOSUCH',
    'CLIENT TRACKING MAYBE',
    'CLIENT CACHING YES',
    'CLIENT GETREDIR',
    'CLIENT TRACKINGINFO',
  ],
} as const;

/** Why a mode of CLIENT TRACKING is not possible, each says in its own words. */
function withoutExplanations(answer: string): string {
  return answer.replace(
    /-ERR (?!syntax error|value is not |unknown |wrong number )[^\r]*/g,
    '-ERR',
  );
}

describe('Redis and Holt, changes of keys', () => {
  let oracle: RedisOracle;
  let cluster: ClusterUnderTest;
  let ports: readonly [number, number];

  before(async () => {
    oracle = await RedisOracle.start();
    cluster = await ClusterUnderTest.start({ serverCount: 1 });
    ports = [oracle.port, cluster.server(1).basePort];
    for (const port of ports) {
      const connection = await RespConnection.open(port);
      await connection.call('CONFIG', 'SET', 'notify-keyspace-events', 'KEAn');
      connection.close();
    }
  });
  after(async () => {
    await oracle?.stop();
    cluster?.dispose();
  });

  async function compare(lines: readonly string[]): Promise<void> {
    const [theirs, ours] = [
      await transcript(ports[0], ['> FLUSHALL ; EXISTS a', ...lines]),
      await transcript(ports[1], ['> FLUSHALL ; EXISTS a', ...lines]),
    ];
    assert.deepEqual(ours.map(withoutExplanations), theirs.map(withoutExplanations));
  }

  for (const [name, commands] of Object.entries(changes)) {
    it(`have the same events: ${name}`, async () => {
      // The read behind a command is answered when the command is applied.
      const lines = commands.map((command) => `> ${command} ; EXISTS a`);
      await compare(['PSUBSCRIBE __key*__:*', ...lines]);
    });
  }

  for (const [name, lines] of Object.entries(keeping)) {
    it(`tell a client that keeps values: ${name}`, () => compare(lines));
  }

  // As Redis 7.2. Its 7.0 goes by the keys that the script is given.
  it('tell of the keys that scripts have read', async () => {
    const { basePort, clientPort } = cluster.server(1);
    for (const port of [basePort, clientPort]) {
      const [reader, writer] = [await RespConnection.open(port), await RespConnection.open(port)];
      await reader.call('HELLO', '3');
      await reader.call('CLIENT', 'TRACKING', 'ON');
      const told = async (key: string): Promise<void> => {
        await writer.call('SET', key, 'x');
        const [kind, names] = (await reader.next()) as [Buffer, Buffer[]];
        assert.deepEqual([kind, ...names].map(String), ['invalidate', key]);
      };
      await reader.call('EVAL', `return redis.call('get', 'a')`, '0');
      await told('a');
      await reader.call('EVAL_RO', `return redis.call('mget', KEYS[1], 'b')`, '1', 'c');
      await told('b');
      await told('c');
      await reader.call('MULTI');
      await reader.call('EVAL', `return redis.call('strlen', 'a')`, '0');
      await reader.call('EVAL', `return redis.call('exists', 'b')`, '0');
      await reader.call('EXEC');
      await told('b');
      await told('a');
      await reader.call('EVAL', `return redis.call('set', 'd', 1)`, '0');
      await writer.call('SET', 'd', 'x');
      await reader.call('GET', 'e');
      await told('e');
      reader.close();
      writer.close();
    }
  });

  it('show what scripts call to who monitors them', async () => {
    const script =
      'redis.call("select",3)redis.call("set",KEYS[1],ARGV[1])return(redis.pcall("incr","k"))';
    const seen = await Promise.all(
      [...ports, cluster.server(1).clientPort].map(async (port) => {
        const [monitor, client] = [
          await RespConnection.open(port),
          await RespConnection.open(port),
        ];
        await monitor.call('MONITOR');
        await client.call('EVAL', script, '1', 'k', 'x y');
        await client.call('EVAL_RO', 'return redis.call("get", "k")', '0');
        await client.call('PING');
        const lines: string[] = [];
        while (!lines.at(-1)?.includes('PING')) {
          const line = String(await monitor.next());
          lines.push(line.replace(/^[\d.]+/, '').replace(/127\.0\.0\.1:\d+/, 'client'));
        }
        monitor.close();
        client.close();
        return lines;
      }),
    );
    assert.equal(seen[0]!.length, 7);
    assert.deepEqual(seen[1], seen[0]);
    assert.deepEqual(seen[2], seen[0]);
  });

  it('tell a client what its own blocked command has changed behind the reply', async () => {
    const seen: string[][] = [];
    for (const port of [...ports, cluster.server(1).clientPort]) {
      const [client, writer] = await Promise.all([
        RespConnection.open(port),
        RespConnection.open(port),
      ]);
      await writer.call('DEL', '{k}from', '{k}to', '{k}other');
      await client.call('HELLO', '3');
      await client.call('CLIENT', 'TRACKING', 'ON');
      await client.call('MGET', '{k}from', '{k}to', '{k}other');
      const first = client.call('BLMOVE', '{k}from', '{k}to', 'LEFT', 'RIGHT', '0');
      await eventually('it is blocked', async () => {
        return String(await writer.call('INFO', 'clients')).includes('blocked_clients:1');
      });
      await writer.call('SET', '{k}other', '1');
      await writer.call('RPUSH', '{k}from', 'x');
      const told = [await first, await client.next(), await client.next(), await client.next()];
      seen.push(told.map(String));
      client.close();
      writer.close();
    }
    const [theirs, ...ours] = seen;
    assert.equal(theirs![2], 'x');
    for (const each of ours) assert.deepEqual(each, theirs);
  });

  it('tell of misses', async () => {
    const seen = await Promise.all(
      ports.map(async (port) => {
        const [subscriber, writer] = await Promise.all([
          RespConnection.open(port),
          RespConnection.open(port),
        ]);
        await writer.call('FLUSHALL');
        await writer.call('CONFIG', 'SET', 'notify-keyspace-events', 'Em');
        await subscriber.call('PSUBSCRIBE', '__key*__:*');
        const names: string[] = [];
        for (const command of misses) {
          await writer.call(...command.split(' '));
          await writer.call('GET', `behind ${command}`);
          for (let name = ''; !name.startsWith('behind ');) {
            name = String(((await subscriber.next()) as unknown[])[3]);
            names.push(name);
          }
        }
        await writer.call('CONFIG', 'SET', 'notify-keyspace-events', 'KEAn');
        subscriber.close();
        writer.close();
        return names;
      }),
    );
    assert.deepEqual(seen[1], seen[0]);
    assert.ok(seen[0]!.includes('none'));
  });

  it('tell of keys that expire', async () => {
    for (const port of ports) {
      const [subscriber, writer] = await Promise.all([
        RespConnection.open(port),
        RespConnection.open(port),
      ]);
      await subscriber.call('SUBSCRIBE', '__keyevent@0__:expired');
      await writer.call('SET', 'brief', 'x', 'PX', '20');
      await eventually('the key expires', () => subscriber.unclaimed.length === 1);
      assert.deepEqual(((await subscriber.next()) as unknown[]).map(String), [
        'message',
        '__keyevent@0__:expired',
        'brief',
      ]);
      subscriber.close();
      writer.close();
    }
  });
});
