// What release 0.13.0 stored opens, and gives the same answers. Its indexes have no graphs, and its
// saved segments have an earlier format.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { seededRandom } from '../faults/seeded-random.js';
import { releasedBuild } from '../released/released-build.js';
import { ClusterUnderTest, mainPath } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';
import { ask, fill } from './search-fixture.js';

/** Enough for a graph. That release saves a segment when it has 250,000 terms. */
const [documentCount, tagsPerDocument] = [1100, 250];
const schema = 'n NUMERIC tags TAG v VECTOR HNSW 6 TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2';

describe('The directory of release 0.13.0', function () {
  this.timeout(300_000);
  const random = seededRandom(1);
  const draw = () => Buffer.from(new Float32Array(4).map(random).buffer);
  const nearest = (filter: string) => {
    const query = `(${filter})=>[KNN 10 @v $v AS d HYBRID_POLICY ADHOC_BF]`;
    const options = 'SORTBY d RETURN 2 n d DIALECT 2 PARAMS 2 v'.split(' ');
    return ['FT.SEARCH', 'index', query, ...options, draw()];
  };
  const otherReads = [
    'FT.SEARCH index @tags:{5x7|1050x0} SORTBY n RETURN 1 n',
    'FT.SEARCH index * LIMIT 0 0',
    'HGETALL doc:7',
    'JSON.GET json $',
    'BF.MEXISTS filter a b c',
    'BF.INFO filter',
    'DBSIZE',
  ].map((line) => line.split(' '));
  const reads = [nearest('@n:[0 +inf]'), nearest('@n:[990 1010]'), ...otherReads];
  let cluster: ClusterUnderTest;
  let client: RespConnection;

  after(() => {
    client?.close();
    cluster?.dispose();
  });

  async function connect(): Promise<void> {
    client?.close();
    client = await RespConnection.open((await cluster.leader()).basePort);
  }

  function searchFiles(): string[] {
    const directory = join(cluster.server(1).groupDirectory, 'search');
    return fs.existsSync(directory) ? fs.readdirSync(directory) : [];
  }

  async function write(): Promise<void> {
    await eventually('the index is created', async () => {
      return (await ask(client, `FT.CREATE index PREFIX 1 doc: SCHEMA ${schema}`)) === 'OK';
    });
    assert.equal(await ask(client, 'JSON.SET json $ {"a":[1,2.5,"x"],"b":{"c":null}}'), 'OK');
    assert.deepEqual(await ask(client, 'BF.MADD filter a b'), [1, 1]);
    await fill(client, documentCount, (at) => {
      const tags = Array.from({ length: tagsPerDocument }, (_, tag) => `${at}x${tag}`);
      return ['n', at, 'tags', tags.join(), 'v', draw()];
    });
  }

  it('opens with its hashes, HNSW index, JSON document and Bloom filter', async () => {
    const program = join(releasedBuild('0.13.0'), 'src/holt.cjs');
    cluster = await ClusterUnderTest.start({ program, serverCount: 1 });
    await connect();
    await write();
    const expected = await client.pipeline(reads);
    const totals = expected.slice(0, 4).map((reply) => (reply as unknown[])[0]);
    assert.deepEqual(totals, [10, 10, 2, documentCount]);
    const segment = await eventually('a segment is saved', () => {
      return searchFiles().find((name) => !name.includes('.'));
    });

    const server = cluster.server(1);
    await server.kill9();
    server.program = mainPath;
    await server.start();
    await connect();
    assert.deepEqual(await client.pipeline(reads), expected);
    await eventually('a graph is saved, and the old segment is removed', () => {
      const names = searchFiles();
      return names.some((name) => name.endsWith('.manifest')) && !names.includes(segment);
    });
    assert.deepEqual(await client.pipeline(reads), expected);
  });
});
