// Apply version 16 corrects what searches and JSON paths find. Until a group enables it, its
// replicas of both releases must give the answers of 0.14.3.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { releasedBuild } from '../released/released-build.js';
import { callAt } from '../released/transfer-load.js';
import { ClusterUnderTest, mainPath } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const indexes = [
  'FT.CREATE filtered PREFIX 1 h FILTER @a==1||@b==1 SCHEMA a NUMERIC b NUMERIC',
  'FT.CREATE words PREFIX 1 h LANGUAGE russian SCHEMA t TEXT g TAG',
  'FT.CREATE docs ON JSON SCHEMA $.p AS p NUMERIC $.l[*] AS l TAG $.e AS e TAG INDEXMISSING',
];
/** The two tags belong to different groups. */
const writes = ['a', 'b'].flatMap((tag) => [
  `HSET h{${tag}} b 1 t зелёный g kim@example.org`,
  `JSON.SET j{${tag}} $ {"p":20.0,"l":["x","y"],"e":null,"jobs":[{"id":1,"s":"done"},{"id":2}]}`,
  `JSON.NUMINCRBY j{${tag}} $.jobs[?(@.s!="done")].id 10`,
]);
/** Each has another answer at version 16. */
const reads = [
  'FT.SEARCH filtered * LIMIT 0 0',
  'FT.SEARCH words зеленый LIMIT 0 0',
  String.raw`FT.SEARCH words @g:{$e} LIMIT 0 0 PARAMS 2 e kim\@example\.org DIALECT 2`,
  'FT.SEARCH docs ismissing(@e) LIMIT 0 0 DIALECT 2',
  'FT.SEARCH docs * RETURN 1 p',
  'FT.AGGREGATE docs * GROUPBY 1 @l DIALECT 3',
  'JSON.GET j{a} $.jobs[?(@.s!="done")].id',
  'JSON.GET j{b} $.jobs[*].id',
];

describe('During an upgrade from 0.14.3', () => {
  let cluster: ClusterUnderTest;
  after(() => cluster?.dispose());

  async function send(lines: readonly string[]): Promise<void> {
    for (const line of lines) await callAt(cluster.server(1), line.split(' '));
  }

  /** Asserts that they are the same at every base port, from the leaders and from its replicas. */
  async function answers(): Promise<string[]> {
    const all: string[][] = [];
    for (const server of cluster.servers) {
      for (const mode of ['READWRITE', 'READONLY']) {
        const own: string[] = [];
        for (const line of reads) own.push(String(await callAt(server, [mode], line.split(' '))));
        all.push(own);
      }
    }
    for (const own of all) assert.deepEqual(own, all[0]);
    return all[0]!;
  }

  /** The command is unknown until the leaders have learned the versions of all members. */
  async function sendOnceKnown(line: string): Promise<void> {
    const client = await RespConnection.open(cluster.server(1).basePort);
    await eventually(line, async () => (await client.call(...line.split(' '))) === 'OK');
    client.close();
  }

  it('answers change only when the upgrade is finished, and then at all servers', async () => {
    const program = join(releasedBuild('0.14.3'), 'src/holt.cjs');
    cluster = await ClusterUnderTest.start({ groupCount: 2, program });
    for (const line of indexes) await sendOnceKnown(line);
    await send(writes);
    const released = await answers();

    for (const server of cluster.servers) {
      assert.equal(await server.stop(), 0);
      server.program = mainPath;
      await server.start();
      await cluster.converged();
      await cluster.spreadLeaders();
      await send(writes);
      assert.deepEqual(await answers(), released, `after server ${server.number}`);
    }

    await sendOnceKnown('HOLT FINISH-UPGRADE');
    const corrected = await answers();
    assert.deepEqual(corrected.slice(0, 4), ['2', '2', '2', '0']);
    await send(writes);
    for (const [at, answer] of (await answers()).entries()) {
      assert.notEqual(answer, released[at], reads[at]);
    }
  });
});
