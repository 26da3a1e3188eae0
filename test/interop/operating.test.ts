// What `holt cluster` and `holt start` tell an operator while a cluster shrinks and then loses its
// majority. The tests share one cluster, and run in order.

import assert from 'node:assert/strict';
import type { Diagnosis } from '../../src/monitoring/index.js';
import { ClusterUnderTest, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';

describe('An operator', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await ClusterUnderTest.start();
  });
  after(() => cluster.dispose());

  const ask = (server: ServerUnderTest, ...words: string[]) =>
    runHolt(['cluster', ...words, '--connect', server.baseAddress]);

  it('removes the server that the command is connected to', async () => {
    const fourth = await cluster.newServer();
    await fourth.startJoining(cluster.server(1));
    const { code, stdout, stderr } = await ask(fourth, 'remove-server', '4');
    assert.deepEqual([code, stdout], [0, 'server 4 is removed; stop it\n'], stderr);
    assert.match((await ask(fourth, 'status')).stdout, /^WARNING: Server 4 is removed from/);
    await fourth.stop();
  });

  it('is told that the majority is lost, and what to do [slow]', async () => {
    const leader = await cluster.leader();
    const [follower, survivor] = (await cluster.followers()) as [ServerUnderTest, ServerUnderTest];
    await leader.kill9();
    await follower.kill9();
    const newcomer = await cluster.newServer();
    const join = ['--join', survivor.baseAddress, '--replace', `${leader.number}`];
    const place = ['--dir', newcomer.directory, '--port', `${newcomer.basePort}`];
    const secret = ['--bus-secret-file', `${newcomer.directory}/bus-secret`, '--http-port', '0'];
    const replacing = runHolt(['start', ...join, ...place, ...secret]);
    let status!: Diagnosis;
    await eventually('the metadata group has no leader', async () => {
      status = JSON.parse((await ask(survivor, 'status', '--json')).stdout);
      return !status.isCurrent;
    });
    assert.equal(status.groups[0]!.leader, null);
    const ids = status.problems.map(({ id }) => id);
    assert.deepEqual(ids.slice(0, 3), ['majority', 'lost', 'leaderless']);
    const { code, stdout, stderr } = await replacing;
    assert.notEqual(code, 0);
    assert.match(stdout + stderr, /also to add or replace a server.* holt recover/);
  });
});
