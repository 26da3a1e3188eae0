// Servers join, are replaced and removed while clients write. Nothing acknowledged is lost, writing
// goes on, and who must not take part is told so in a sentence.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import type { ListedMember } from '../../src/cli/members.js';
import {
  type ClusterOptions,
  ClusterUnderTest,
  runHolt,
  type ServerUnderTest,
} from './cluster-under-test.js';
import { eventually, pause } from './eventually.js';
import { WriteLoad } from './insistent-client.js';
import type { ProgramResult } from './run-program.js';

const deadlineMs = 60_000;

describe('Membership', function () {
  // Up to five servers and a load on whatever the machine has.
  this.timeout(240_000);

  let cluster: ClusterUnderTest;
  let load: WriteLoad | undefined;

  afterEach(() => {
    load?.abort();
    load = undefined;
    cluster.dispose();
  });

  async function start(options: ClusterOptions = {}): Promise<void> {
    cluster = await ClusterUnderTest.start({ hasElections: true, ...options });
  }

  function startLoad(): WriteLoad {
    load = new WriteLoad(cluster, { clientCount: 4 });
    return load;
  }

  /** By any server that runs; the first one unless another is named. */
  async function members(...args: string[]): Promise<ProgramResult> {
    const server = cluster.servers.find(({ isAsleep }) => !isAsleep)!;
    return runHolt(['members', ...args, '--connect', server.address]);
  }

  /** A change of the only group, by any server that runs. */
  async function changeGroup(...args: string[]): Promise<ProgramResult> {
    const server = cluster.servers.find(({ isAsleep }) => !isAsleep)!;
    return runHolt(['cluster', ...args, '--connect', server.baseAddress]);
  }

  function stdoutOf({ code, stdout, stderr }: ProgramResult): string {
    assert.equal(code, 0, `${stdout}${stderr}\n${cluster.logText()}`);
    return stdout;
  }

  function refusalOf({ code, stdout, stderr }: ProgramResult): string {
    assert.equal(code, 1, stdout);
    assert.doesNotMatch(stderr, /\n {4}at /);
    return stderr;
  }

  async function change(...args: string[]): Promise<string> {
    return stdoutOf(await changeGroup(...args));
  }

  async function refusal(...args: string[]): Promise<string> {
    return refusalOf(await changeGroup(...args));
  }

  async function list(): Promise<ListedMember[]> {
    return JSON.parse(stdoutOf(await members('list', '--json')));
  }

  async function roles(): Promise<string[]> {
    const rows = (await list()).map(({ server, role }) => `${server} ${role}`);
    return rows.map((row) => row.replace('leader', 'voter')).toSorted();
  }

  /** A server that runs and has no replica yet. */
  async function joined(number?: number): Promise<ServerUnderTest> {
    const server = await cluster.newServer(number);
    await server.startJoining(await cluster.leader());
    return server;
  }

  async function grow(): Promise<ServerUnderTest> {
    const server = await joined();
    await change('add-replica', '1', `${server.number}`);
    return server;
  }

  /**
   * Every acknowledged write is there, at the leader and, by their number, at all that take part.
   */
  async function verify(writes: WriteLoad, servers: readonly ServerUnderTest[]): Promise<void> {
    await writes.stop();
    const acknowledged = writes.writes.filter(({ outcome }) => outcome === 'acknowledged');
    assert(acknowledged.length > 100, `only ${acknowledged.length} writes were acknowledged`);
    const connection = await (await cluster.leader()).connect();
    try {
      const found = await connection.pipeline(acknowledged.map(({ key }) => ['GET', key]));
      const missing = acknowledged.filter(({ value }, at) => found[at] !== value);
      assert.deepEqual(missing, [], 'acknowledged, and not there');
    } finally {
      connection.close();
    }
    await cluster.converged(deadlineMs, servers);
  }

  it('1 → 3 → 5 → 3 under load, and the leader among those that go [slow]', async () => {
    await start({ serverCount: 1 });
    const writes = startLoad();
    await writes.progresses();
    const first = cluster.server(1);
    const second = await grow();
    const third = await grow();
    assert.deepEqual(await roles(), ['1 voter', '2 voter', '3 voter']);

    // Three that decide: one of them may go.
    await first.kill9();
    await writes.progresses();
    await first.start();

    const fourth = await grow();
    const fifth = await grow();
    assert.equal((await list()).length, 5);
    for (const server of cluster.servers) {
      const [range] = (await server.call('CLUSTER', 'SLOTS')) as unknown[][];
      assert.equal(range!.length, 2 + 5);
    }

    const leader = await cluster.leader();
    const another = [fourth, fifth].find((server) => server !== leader)!;
    for (const server of [leader, another]) {
      await change('remove-replica', '1', `${server.number}`);
      await server.stop();
    }
    const left = [first, second, third, fourth, fifth].filter(({ isRunning }) => isRunning);
    assert.deepEqual(await roles(), left.map(({ number }) => `${number} voter`).toSorted());
    await writes.progresses();
    await verify(writes, left);
  });

  it('a dead server is replaced under load, and does not disturb when it comes back [slow]', async () => {
    await start();
    const writes = startLoad();
    await writes.progresses();
    const [dead] = await cluster.followers();
    await dead!.kill9();
    const fresh = await joined();
    await change('move-replica', '1', `${dead!.number}`, `${fresh.number}`);
    const left = cluster.servers.filter((server) => server !== dead);
    assert.deepEqual(await roles(), left.map(({ number }) => `${number} voter`).toSorted());
    await writes.progresses();

    const leader = await cluster.leader();
    const term = (await leader.info('raft')).get('raft_term');
    dead!.launch();
    await eventually(
      'it removes what is left of its replica',
      () => !fs.existsSync(dead!.groupDirectory),
    );
    // Longer than it takes to campaign.
    await pause(3000);
    assert.equal(await cluster.leader(), leader);
    assert.equal((await leader.info('raft')).get('raft_term'), term);
    await dead!.stop();
    await writes.progresses();
    await verify(writes, left);
  });

  it('a server that lost its disk comes back as a new one [slow]', async () => {
    await start();
    const writes = startLoad();
    await writes.progresses();
    const [lost] = await cluster.followers();
    await lost!.kill9();
    fs.rmSync(lost!.directory, { recursive: true });
    assert.match(
      await refusal('remove-server', `${lost!.number}`),
      /has nowhere to go: add a server/,
    );
    const fresh = await joined();
    await change('remove-server', `${lost!.number}`);
    const left = cluster.servers.filter(({ isRunning }) => isRunning);
    assert(left.includes(fresh));
    assert.deepEqual(await roles(), left.map(({ number }) => `${number} voter`).toSorted());
    await verify(writes, left);
  });

  it('the leader is removed: another takes over, and it says that it is out [slow]', async () => {
    await start();
    const leader = await cluster.leader();
    assert.equal(await leader.call('SET', 'a', '1'), 'OK');
    await change('remove-replica', '1', `${leader.number}`);
    const next = await cluster.leader();
    assert.notEqual(next, leader);
    assert.equal(await next.call('GET', 'a'), '1');
    await eventually('its files are gone', () => !fs.existsSync(leader.groupDirectory));
    assert.equal(await leader.infoIfUp('server'), undefined);
    // The server can be given another one.
    await change('add-replica', '1', `${leader.number}`);
    assert.equal((await list()).length, 3);
    await cluster.converged();
  });

  it('a learner gets everything and decides nothing, until it is promoted', async () => {
    await start({ serverCount: 1 });
    const only = cluster.server(1);
    await only.call('SET', 'a', '1');
    const learner = await joined();
    await change('add-replica', '1', '2', '--learner');
    assert.deepEqual(await roles(), ['1 voter', '2 learner']);
    await cluster.converged();
    assert.match(String(await learner.call('GET', 'a')), /^-MOVED /);
    assert.match(String(await learner.call('CLUSTER', 'NODES')), /myself,slave/);
    // One voter is a majority of one.
    await learner.kill9();
    assert.equal(await only.call('SET', 'a', '2'), 'OK');
    await learner.start();
    await change('add-replica', '1', '2');
    assert.deepEqual(await roles(), ['1 voter', '2 voter']);
    assert.match(
      stdoutOf(await members('list')),
      /^server {2}role +address +match +lag +linked {2}id\n/,
    );
  });

  it('the leadership goes where it is sent', async () => {
    await start();
    const [target] = await cluster.followers();
    const said = stdoutOf(await members('transfer-leader', `${target!.number}`));
    assert.match(said, new RegExp(`^server ${target!.number} .* leads\n$`));
    assert.equal(await cluster.leader(), target);
    stdoutOf(await members('transfer-leader'));
    assert.notEqual(await cluster.leader(), target);
  });

  it('who takes part by mistake is refused [slow]', async () => {
    await start({ serverCount: 1 });
    const only = cluster.server(1);
    assert.match(await refusal('remove-replica', '1', '9'), /server 9 has no replica of group 1/);
    assert.match(await refusal('add-replica', '1', '9'), /there is no server 9/);
    assert.match(await refusal('remove-replica', '1', '1'), /last voter/);
    assert.match(await refusal('move-slots', '5-x', '--to', '1'), /"5-x" is not a range of slots/);
    assert.match(await refusal('move-slots', '9-5', '--to', '1'), /the first one first/);
    assert.match(refusalOf(await members('transfer-leader')), /no other voter is up to date/);
    assert.match(
      String(await only.call('HOLT', 'MEMBERS', 'ADD', '127.0.0.1:1')),
      /use `holt cluster add-replica GROUP SERVER`/,
    );

    const other = await ClusterUnderTest.start({ serverCount: 1 });
    try {
      const stranger = other.server(1);
      const secret = fs.readFileSync(join(only.directory, 'bus-secret'));
      await stranger.stop();
      // With the same secret only the ids tell them apart.
      fs.writeFileSync(join(stranger.directory, 'bus-secret'), secret);
      const sentence = await stranger.refusal(stranger.joinArguments(only));
      assert.match(
        sentence,
        /^cannot start: Cannot join the cluster of \S+ with .* it holds server 1/,
      );
    } finally {
      other.dispose();
    }

    const wrong = await cluster.newServer();
    fs.writeFileSync(join(wrong.directory, 'bus-secret'), 'another secret\n');
    const sentence = await wrong.refusal(wrong.joinArguments(only));
    assert.match(sentence, /^cannot start: Cannot join: cannot trust the server .* bus secret/);
    assert(!fs.existsSync(join(wrong.directory, 'identity.json')));
    assert.deepEqual(await roles(), ['1 voter']);
    assert.equal(await only.call('SET', 'a', '1'), 'OK');
  });

  it('a group that has lost its majority is listed all the same, and not changed [slow]', async () => {
    await start();
    const [one, two] = await cluster.followers();
    await one!.kill9();
    await two!.kill9();
    const left = cluster.servers.find(({ isRunning }) => isRunning)!;
    await eventually('the leader notices that it is alone', async () => {
      return (await left.info('raft')).get('raft_role') !== 'leader';
    });
    const { code, stdout, stderr } = await members('list');
    assert.equal(code, 0);
    assert.equal(stdout.trimEnd().split('\n').length, 4);
    assert.match(stderr, /the leader does not answer/);
    assert.match(await refusal('remove-replica', '1', `${one!.number}`), /cannot be changed now/);
  });

  it('with a password, administration and servers that join need it, too [slow]', async () => {
    const password = 'correct horse';
    await start({ serverCount: 1, environment: { HOLT_REQUIREPASS: password }, password });
    const path = join(cluster.directory, 'password');
    fs.writeFileSync(path, `${password}\n`);
    assert.match(refusalOf(await members('list')), /^holt: NOAUTH /);
    assert.match(await refusal('status'), /^holt: NOAUTH /);
    const second = await joined();
    await change('add-replica', '1', `${second.number}`, '--password-file', path);
    const { address } = cluster.server(1);
    const listed = await runHolt(['members', 'list', '--json', '--connect', address], {
      HOLT_REQUIREPASS: password,
    });
    assert.equal(JSON.parse(listed.stdout).length, 2);
  });
});
