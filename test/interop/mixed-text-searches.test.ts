// What an earlier release cannot apply is refused until all servers are upgraded.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { releasedBuild } from '../released/released-build.js';
import { ClusterUnderTest, mainPath } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const newWrites = [
  'FT.SYNUPDATE i g lamp light',
  'FT.DICTADD d lamp',
  'FT.CREATE zh LANGUAGE chinese SCHEMA t TEXT',
  'FT.ALTER i SCHEMA ADD p TEXT PHONETIC dm:en',
  'FT.SUGADD s lamp 1',
];

describe('During an upgrade', () => {
  let cluster: ClusterUnderTest;
  afterEach(() => cluster?.dispose());

  async function ask(line: string, server = 1): Promise<string> {
    const client = await RespConnection.open(cluster.server(server).basePort);
    return String(await client.call(...line.split(' ')).finally(() => client.close()));
  }

  const succeed = (line: string) =>
    eventually(line, async () => {
      assert.doesNotMatch(await ask(line), /^-/);
      return true;
    });

  it('from 0.19.0, scores stay, and synonyms and new indexes wait for the last server', async () => {
    const program = join(releasedBuild('0.19.0'), 'src/holt.cjs');
    cluster = await ClusterUnderTest.start({ groupCount: 2, program });
    await succeed('FT.CREATE i SCHEMA t TEXT g TAG');
    // They belong to different groups.
    for (const line of ['HSET a t lamp', 'HSET b t lamp g sale']) await succeed(line);
    const search = 'FT.SEARCH i lamp~@g:{sale} NOCONTENT WITHSCORES';
    const released = await ask(search);
    assert.match(released, /^2,a,/);

    for (const server of cluster.servers) {
      for (const line of newWrites) assert.match(await ask(line), /^-/, line);
      assert.equal(await server.stop(), 0);
      server.program = mainPath;
      await server.start();
      await cluster.converged();
      await cluster.spreadLeaders();
      for (const number of [1, 3]) assert.equal(await ask(search, number), released);
    }

    for (const line of newWrites) await succeed(line);
    assert.match(await ask(search.replace('lamp', 'light')), /^2,b,/);
  });

  it('from 0.23.2, indexes keep the rules of Redis for words until the last server', async () => {
    const program = join(releasedBuild('0.23.2'), 'src/holt.cjs');
    cluster = await ClusterUnderTest.start({ groupCount: 2, program });
    await succeed('HSET a t garden\nwindow');
    for (const server of cluster.servers) {
      // In the last turn both leaders are upgraded, and only a follower is not.
      await cluster.spreadLeaders();
      await succeed(`FT.CREATE before${server.number} SCHEMA t TEXT`);
      assert.match(await ask('FT.CREATE asked WORDRULES UNICODE SCHEMA t TEXT'), /^-/);
      assert.equal(await server.stop(), 0);
      server.program = mainPath;
      await server.start();
      await cluster.converged();
    }
    await succeed('FT.CREATE asked WORDRULES UNICODE SCHEMA t TEXT');
    await succeed('FT.CREATE after SCHEMA t TEXT');
    for (const [index, word, rules] of [
      ['before1', 'gardenwindow', 'redis'],
      ['before3', 'gardenwindow', 'redis'],
      ['after', 'window', 'unicode'],
    ]) {
      assert.equal(await ask(`FT.SEARCH ${index} ${word} NOCONTENT`), '1,a');
      assert.match(await ask(`FT.INFO ${index}`), new RegExp(`word_rules,${rules}`));
    }
  });

  it('from 0.21.1, shapes and payloads wait for the last server', async () => {
    const program = join(releasedBuild('0.21.1'), 'src/holt.cjs');
    cluster = await ClusterUnderTest.start({ groupCount: 2, program });
    await succeed('FT.CREATE i SCHEMA t TEXT');
    for (const line of ['HSET a s POINT(1\t1) p x', 'HSET b s POINT(2\t2) p y'])
      await succeed(line);
    const writes = [
      'FT.ALTER i SCHEMA ADD s GEOSHAPE FLAT',
      'FT.CREATE j PAYLOAD_FIELD p SCHEMA t TEXT',
    ];
    for (const server of cluster.servers) {
      for (const line of writes) assert.match(await ask(line), /^-/, line);
      assert.equal(await server.stop(), 0);
      server.program = mainPath;
      await server.start();
      await cluster.converged();
    }
    for (const line of writes) await succeed(line);
    const disjoint = '@s:[DISJOINT\t$q] PARAMS 2 q POINT(1\t1) DIALECT 2';
    assert.equal(await ask(`FT.SEARCH i ${disjoint} NOCONTENT`), '1,b');
    assert.equal(await ask('FT.SEARCH j * NOCONTENT WITHPAYLOADS'), '2,a,x,b,y');
  });
});
