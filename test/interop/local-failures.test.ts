// Servers that lack WebAssembly or a file, and a command that throws on one replica only.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import type { ClusterStatus } from '../../src/metadata/index.js';
import { ClusterUnderTest, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

async function replicasOf({ baseAddress }: ServerUnderTest) {
  const { stdout } = await runHolt(['cluster', 'status', '--connect', baseAddress, '--json']);
  return (JSON.parse(stdout) as ClusterStatus).groups[0]!.replicas;
}

describe('A server that is restarted on a machine that lacks something', function () {
  this.timeout(240_000);
  let cluster: ClusterUnderTest;
  let server: ServerUnderTest;

  beforeEach(async () => {
    cluster = await ClusterUnderTest.start({ serverCount: 1 });
    server = cluster.server(1);
  });
  afterEach(() => cluster.dispose());

  async function restart(prelude: string): Promise<void> {
    await server.kill9();
    // Without its marker, live.db is rebuilt from the log.
    fs.rmSync(join(server.groupDirectory, 'live.db.marker'));
    server.prelude = prelude;
    server.launch();
  }

  const vector = (seed: number): Buffer =>
    Buffer.from(Float32Array.from({ length: 19 }, (_, at) => Math.sin(seed * (at + 1))).buffer);
  /** Enough for a graph. */
  const count = 1100;

  async function answers(): Promise<unknown[]> {
    await cluster.leader();
    const knn = `*=>[KNN 5 @v $q EF_RUNTIME ${count} AS d]`;
    const options = ['PARAMS', 2, 'q', vector(0.5), 'SORTBY', 'd', 'RETURN', 1, 'd', 'DIALECT', 2];
    return [
      await server.call('VCARD', 'v'),
      await server.call('DEBUG', 'DIGEST'),
      await server.call('VSIM', 'v', 'FP32', vector(0.5), 'WITHSCORES', 'EF', count),
      await server.call('FT.SEARCH', 'i', knn, ...options, 'TIMEOUT', 0),
    ];
  }

  for (const prelude of ['ulimit -v 8000000', 'export NODE_OPTIONS=--jitless']) {
    it(`has the same vectors, and finds the same, after ${prelude}`, async () => {
      const client = await RespConnection.open(server.basePort);
      const schema = 'SCHEMA v VECTOR HNSW 6 TYPE FLOAT32 DIM 19 DISTANCE_METRIC COSINE';
      assert.equal(await client.call('FT.CREATE', 'i', ...schema.split(' ')), 'OK');
      const writes = Array.from({ length: count }, (_, at) => [
        client.call('VADD', 'v', 'FP32', vector(at + 1), at),
        client.call('HSET', at, 'v', vector(at + 1)),
      ]);
      await Promise.all(writes.flat());
      const expected = await answers();
      assert.equal(expected[0], count);
      assert.equal((expected[3] as unknown[])[0], 5);
      await restart(prelude);
      assert.deepEqual(await answers(), expected);
      await eventually('the log says so', async () => /Cannot create a graph/.test(server.log));
      assert.deepEqual(await answers(), expected);
    });
  }

  it('waits at a write that needs a damaged package, and refuses to leave it out', async () => {
    assert.equal(await server.call('JSON.SET', 'j', '$', '["a","b"]'), 'OK');
    assert.equal(await server.call('JSON.DEL', 'j', '$[?(@=~"a+")]'), 1);
    const preload = join(cluster.directory, 'truncate.cjs');
    fs.writeFileSync(
      preload,
      `const { prototype } = require('node:module');
       const compile = prototype._compile;
       prototype._compile = function (code, path, ...rest) {
         return compile.call(this, path.includes('re2js') ? '' : code, path, ...rest);
       };`,
    );
    await restart(`export NODE_OPTIONS=--require=${preload}`);
    const { index } = await eventually('the replica waits', async () => {
      const { held } = (await replicasOf(server))[0]!;
      return held?.record && held;
    });
    assert.match(server.log, /Cannot load the package re2js/);
    const leaveOut = ['cluster', 'leave-out', '1', `${index}`, '--connect', server.baseAddress];
    await eventually('leave-out is refused', async () =>
      /may have been told/.test((await runHolt(leaveOut)).stderr),
    );
    await server.stop();
    fs.rmSync(join(server.groupDirectory, 'applying'));
    server.prelude = ':';
    await server.start();
    await cluster.leader();
    assert.equal(await server.call('JSON.GET', 'j'), '["b"]');
  });
});

describe('A command that throws on one follower only [slow]', function () {
  this.timeout(240_000);
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await ClusterUnderTest.start();
  });
  after(() => cluster.dispose());

  it('makes the replicas compare its keys, without further writes', async () => {
    const leader = await cluster.leader();
    const [faulty] = await cluster.followers();
    const preload = join(cluster.directory, 'mistake.cjs');
    // VADD computes the norm of its vector.
    const code = 'const { sqrt } = Math; Math.sqrt = (x) => (x === 4093 ** 2 ? null.x : sqrt(x));';
    fs.writeFileSync(preload, code);
    faulty!.prelude = `export NODE_OPTIONS=--require=${preload}`;
    await faulty!.restart();
    await cluster.converged();
    assert.equal(await leader.call('VADD', 'skip:k', 'VALUES', 1, 4093, 'e'), 1);
    const log = join(leader.groupDirectory, 'log', '0000000000000001.log');
    await eventually('the comparison is in the log', async () =>
      /holt\|compare-keys.{1,20}skip:k/s.test(fs.readFileSync(log).toString('latin1', 0, 2 ** 20)),
    );
    await eventually('the status names the follower', async () => {
      const index = Number((await leader.info('raft')).get('raft_applied_index'));
      const differing = (await replicasOf(leader)).filter((each) => each.differsAt === index);
      return differing.length === 1 && differing[0]!.server === faulty!.number;
    });
  });
});
