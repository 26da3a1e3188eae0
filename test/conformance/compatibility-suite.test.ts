// The third-party compatibility suite in RESP2: its variant for a single Redis at a base port, and
// that for clusters at the leader's port.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { ClusterUnderTest, type ServerUnderTest } from '../interop/cluster-under-test.js';
import { type Answer, ErrorAnswer, RespConnection } from '../interop/resp-connection.js';
import { readSuite, type SuiteReply } from './compatibility-suite.js';

const strings =
  'append decr decrby get getdel getex getrange getset incr incrby incrbyfloat lcs mget mset ' +
  'msetnx psetex set setex setnx setrange strlen substr';
const bitmaps = 'bitcount bitfield bitfield_ro bitop bitpos getbit setbit';
const hyperLogLogs = 'pfadd pfcount pfmerge';
const geo =
  'geoadd geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro ' +
  'geosearch geosearchstore';
const keys =
  'copy del exists keys move object randomkey rename renamenx scan touch type unlink ' +
  'dbsize flushall flushdb';
const expiry = 'expire expireat expiretime persist pexpire pexpireat pexpiretime pttl ttl';
const hashes =
  'hdel hexists hget hgetall hincrby hincrbyfloat hkeys hlen hmget hmset hrandfield hscan hset ' +
  'hsetnx hstrlen hvals';
const sets =
  'sadd scard sdiff sdiffstore sinter sintercard sinterstore sismember smembers smismember smove ' +
  'spop srandmember srem sscan sunion sunionstore';
const sortedSets =
  'zadd zcard zcount zdiff zdiffstore zincrby zinter zintercard zinterstore zlexcount zmpop ' +
  'zmscore zpopmax zpopmin zrandmember zrange zrangebylex zrangebyscore zrangestore zrank zrem ' +
  'zremrangebylex zremrangebyrank zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore ' +
  'zrevrank zscan zscore zunion zunionstore';
const transactions = 'multi exec discard watch unwatch';
const connection = 'auth client echo hello ping quit reset select';

const promised = new Set(
  [
    strings,
    bitmaps,
    hyperLogLogs,
    geo,
    keys,
    expiry,
    hashes,
    sets,
    sortedSets,
    transactions,
    connection,
  ].flatMap((family) => family.split(' ')),
);

/** Cases that Holt does not pass, by variant and position, each with the reason. */
const exceptions: ReadonlyMap<string, string> = new Map([
  ['cluster 33', 'KEYS: its MSET has keys of several slots, which every cluster answers CROSSSLOT'],
]);

describe('Compatibility suite', function () {
  this.timeout(60_000);

  const path = process.env.HOLT_CTS;
  if (path === undefined || path === '') {
    it('has its file', () => {
      assert.fail(
        'Set HOLT_CTS to the path of cts.json, the data file of ' +
          'tair-opensource/compatibility-test-suite-for-redis; it is not part of this repository',
      );
    });
    return;
  }

  let cluster: ClusterUnderTest;
  let leader: ServerUnderTest;

  before(async function () {
    this.timeout(60_000);
    cluster = await ClusterUnderTest.start();
    leader = await cluster.leader();
  });
  after(() => cluster?.dispose());

  it('is about commands that COMMAND LIST has', async () => {
    const known = new Set((await leader.call('COMMAND', 'LIST')) as string[]);
    assert.deepEqual(
      [...promised].filter((name) => !known.has(name)),
      [],
      'promised and missing',
    );
  });

  const cases = (['standalone', 'cluster'] as const).flatMap((variant) =>
    readSuite(path, variant).map((each) => ({ ...each, variant })),
  );
  it('has cases', () => assert(cases.length > 600, `${path} gives ${cases.length} cases`));
  for (const { variant, name, position, commands, replies, isSorted } of cases) {
    if (exceptions.has(`${variant} ${position}`)) continue;
    it(`${name} (${variant} ${position})`, async () => {
      const client = await (variant === 'cluster'
        ? leader.connect()
        : RespConnection.open(leader.basePort));
      try {
        assert.equal(await client.call('FLUSHALL'), 'OK');
        for (const [at, args] of commands.entries()) {
          const answer = comparable(await client.callBytes(...args));
          const [actual, expected] = [answer, replies[at]!].map((reply) =>
            isSorted ? sorted(reply) : reply,
          );
          assert.deepEqual(actual, expected, args.join(' '));
        }
      } finally {
        client.close();
      }
    });
  }
});

/** As the suite writes it. It expects no error anywhere, so an error is a failure. */
function comparable(answer: Answer): SuiteReply {
  if (answer instanceof ErrorAnswer) throw new Error(answer.text);
  if (Buffer.isBuffer(answer)) return answer.toString();
  return Array.isArray(answer) ? answer.map(comparable) : (answer as string | number | null);
}

function sorted(reply: SuiteReply): SuiteReply {
  if (!Array.isArray(reply)) return reply;
  const isInnermost = !reply.some((each) => Array.isArray(each));
  return isInnermost ? reply.toSorted() : reply.map(sorted);
}
