// Search through crashes, elections and changes of the cluster.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { eventually } from './eventually.js';
import { during, lines } from './moving/fixture.js';
import { ask, createIndex, fill, Searching, totalOf } from './search-fixture.js';

describe('Search on one server [slow]', () => {
  const searching = new Searching({ serverCount: 1, groupCount: 1 });

  it('finds every document after kill -9, also with a damaged index file', async () => {
    const server = searching.cluster.server(1);
    const directory = join(server.groupDirectory, 'search');
    // So many tags fill a segment.
    const tagsOf = (at: number) => Array.from({ length: 2000 }, (_, each) => `${at}x${each}`);
    await fill(searching.holt, 300, (at) => ['n', at, 'tags', tagsOf(at).join()]);
    assert.equal(await totalOf(searching.holt), 300);
    let names: string[] = [];
    const restart = async (whileDown = () => {}): Promise<void> => {
      await server.kill9();
      whileDown();
      await server.start();
      await searching.connect();
      const totals = [await totalOf(searching.holt), await totalOf(searching.holt, '@tags:{9x9}')];
      assert.deepEqual(totals, [299, 1]);
    };
    // A file is written before the removal of another one that follows it.
    fs.mkdirSync(directory, { recursive: true });
    fs.writeFileSync(join(directory, 'unknown-1'), '');
    await ask(searching.holt, 'FT.ALIASADD alias index');
    await eventually('the segment is saved', () => {
      names = fs.readdirSync(directory);
      return !names.includes('unknown-1');
    });
    assert.equal(names.length, 1);
    await ask(searching.holt, 'DEL doc:5');
    await restart();
    assert.deepEqual(fs.readdirSync(directory), names);
    await restart(() => fs.truncateSync(join(directory, names[0]!), 100_000));
    assert.match(server.log, /an index file is not used: .* damaged or incomplete/);
  });

  it('has its definitions in a new group, and stays whole while slots move there', async () => {
    const { holt } = searching;
    const single = await searching.open();
    await single.pipeline(lines('SELECT 31', createIndex));
    for (const client of [holt, single]) await fill(client, 200);
    const check = async (): Promise<void> => {
      assert.deepEqual([await totalOf(holt), await totalOf(single)], [200, 200]);
    };
    await during(check, () => searching.run('cluster add-group --replicas 1', 0, /./));
    await during(check, () => searching.run('cluster move-slots 0-16383 --to 2', 0, /./));
    const ofNewGroup = await searching.open(searching.port + 2);
    assert.deepEqual(await ofNewGroup.pipeline(lines('DBSIZE', 'FT._LIST')), [200, ['index']]);
    await check();
    assert.equal(await ask(holt, 'FT.DROPINDEX index DD'), 'OK');
    assert.equal(await ask(holt, 'DBSIZE'), 0);
  });
});

describe('Search on servers that are lost [slow]', () => {
  const searching = new Searching({ serverCount: 3, groupCount: 3, hasElections: true });

  it('finishes DD through a failover, and gives an error without a leader', async () => {
    const { holt, cluster } = searching;
    await fill(holt, 15_000, undefined, '{a}');
    await cluster.spreadLeaders();
    const leader = await searching.open(cluster.server(3).basePort + 3);
    const dropped = ask(holt, 'FT.DROPINDEX index DD');
    while ((await leader.call('DBSIZE')) === 15_000);
    await cluster.server(3).kill9();
    assert.equal(await dropped, 'OK');
    assert.deepEqual(await holt.pipeline(lines('DBSIZE', 'FT._LIST', createIndex)), [0, [], 'OK']);

    await cluster.server(2).kill9();
    const [atReplica, leaving] = [await searching.open(searching.port + 1), await searching.open()];
    const replies = [holt, atReplica, leaving].map((client) => totalOf(client));
    leaving.socket.end();
    const [ofBase, ofReplica, ofLeaving] = await Promise.all(replies);
    for (const reply of [ofBase, ofReplica]) assert.match(String(reply), /^-CLUSTERDOWN/);
    assert.equal(ofLeaving, '-ERR The client has left');
    await cluster.server(2).start();
    await eventually('searches are answered again', async () => (await totalOf(holt)) === 0);
  });
});
