// Servers with less memory than others: growth ends where the smallest voter ends, and nothing else
// does.

import assert from 'node:assert/strict';
import { ClusterUnderTest, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import type { RespConnection } from './resp-connection.js';

const small = ['--value-memory', '1mb'];
/** Three times what fits there. */
const keyCount = 60_000;
const batch = 500;
const outOfMemory = /^-OOM command not allowed: .* at server 3 \(value-memory\)/;

describe('A voter with less memory than its leader', () => {
  let cluster: ClusterUnderTest;
  let leader: ServerUnderTest;
  let client: RespConnection;

  before(async () => {
    cluster = await ClusterUnderTest.create({ hasElections: true });
    const [first, second, third] = cluster.servers as [
      ServerUnderTest,
      ServerUnderTest,
      ServerUnderTest,
    ];
    await Promise.all([first.start(), second.start(), third.start(small)]);
    leader = await cluster.leader();
    if (leader === third) {
      await eventually('another one leads', async () => {
        await third.call('HOLT', 'MEMBERS', 'TRANSFER-LEADER', 1);
        return (await cluster.leader()) !== third;
      });
      leader = await cluster.leader();
    }
    client = await leader.connect();
  });
  after(() => {
    client?.close();
    cluster?.dispose();
  });

  /**
   * Adds hashes with an expiring field, which cannot leave memory. Returns how many were taken
   * before the first refusal, and that.
   */
  async function fill(
    name: string,
  ): Promise<{ readonly taken: number; readonly refusal?: string }> {
    for (let at = 0; at < keyCount; at += batch) {
      const sets = Array.from({ length: batch }, (_, i) => [
        'HSETEX',
        `${name}:${at + i}`,
        'EX',
        9999,
        'FIELDS',
        1,
        'f',
        'v',
      ]);
      const answers = (await client.pipeline(sets)).map(String);
      const refused = answers.findIndex((answer) => answer !== '1');
      if (refused >= 0) return { taken: at + refused, refusal: answers[refused]! };
    }
    return { taken: keyCount };
  }

  async function takesWrites(): Promise<void> {
    await eventually('writes are taken', async () => {
      return (await client.call('SET', 'more', '1')) === 'OK';
    });
  }

  it('ends growth for the group, and neither reads nor deletes', async () => {
    const { taken, refusal } = await fill('key');
    assert.match(refusal ?? `${taken} keys were taken`, outOfMemory);
    assert(taken > 8000, `refused after ${taken} keys`);
    assert.match(String(await client.call('MSET', '{a}1', '1', '{a}2', '2')), outOfMemory);
    assert.equal(await client.call('HGET', 'key:1', 'f'), 'v');
    assert.equal(await client.call('DEL', 'key:1'), 1);
    await cluster.converged();
    const log = leader.log;
    assert.match(log, /"server":3,.*"a voter has no memory left for keys and short values/);
  });

  it('does not, while it is not there', async () => {
    const third = cluster.server(3);
    await third.kill9();
    await takesWrites();
    const { refusal } = await fill('other');
    assert.equal(refusal, undefined);
    // It applies what is committed, however little memory it has.
    await third.start(small);
    await cluster.converged(60_000);
    assert.match(String(await client.call('SET', 'even more', '1')), outOfMemory);
  });

  it('lets it go on when enough was deleted', async () => {
    for (let at = 0; at < keyCount; at += batch) {
      const names = Array.from({ length: batch }, (_, i) => [`other:${at + i}`, `key:${at + i}`]);
      await client.pipeline(names.flat().map((name) => ['DEL', name]));
    }
    await takesWrites();
  });

  it('leaves small keys on its disk that the leader has in memory', async () => {
    const third = cluster.server(3);
    const coldBytesOf = async (server: ServerUnderTest) =>
      Number((await server.info('memory')).get('cold_data_bytes'));
    const names = Array.from({ length: 10_000 }, (_, number) => `small:${number}`);
    const valueAt = (name: string, round: number) => `${name} ${round}`.padEnd(200, '.');
    // The second round overwrites what has left the memory of the small voter.
    for (const round of [1, 2]) {
      for (let at = 0; at < names.length; at += batch) {
        const sets = names.slice(at, at + batch).map((name) => ['SET', name, valueAt(name, round)]);
        assert.deepEqual(new Set(await client.pipeline(sets)), new Set(['OK']));
      }
      await eventually('they are cold there', async () => (await coldBytesOf(third)) > 1_000_000);
    }
    assert.equal(await coldBytesOf(leader), 0);
    await cluster.converged();
    for (let at = 0; at < names.length; at += batch) {
      await client.pipeline(names.slice(at, at + batch).map((name) => ['DEL', name]));
    }
  });

  it('does not become a voter where it cannot hold the state, and the operator reads why', async () => {
    const third = cluster.server(3);
    await third.stop();
    await third.start();
    await takesWrites();
    assert.equal((await fill('last')).refusal, undefined);
    const fourth = await cluster.newServer();
    fourth.launch([...fourth.joinArguments(leader), ...small]);
    const connect = ['--connect', leader.baseAddress];
    await eventually('it has joined', () => fourth.log.includes('"joined: replicas may'));
    const added = await runHolt(['cluster', 'add-replica', '1', '4', ...connect]);
    const problem =
      /Server 4 cannot vote in group 1\n.*The learner's server would need \d+ MiB of memory .* 1 MiB\.\n/;
    assert.match(added.stdout, problem, added.stderr);
    assert.equal(added.code, 1);
    const status = await runHolt(['cluster', 'status', ...connect]);
    assert.match(status.stdout, problem);
    assert.match(status.stdout, /4 \(joining\)/);
    // With more memory it votes.
    await fourth.stop();
    await fourth.start();
    await eventually('it votes', async () => {
      const { stdout } = await runHolt(['cluster', 'status', ...connect]);
      assert.doesNotMatch(stdout, /\d \(|cannot vote/, `${stdout}\n${fourth.log}`);
      return true;
    });
  });
});
