// A command in the log ends every replica that applies it, and again at each start.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import type { ClusterStatus } from '../../src/metadata/index.js';
import { ClusterUnderTest, runHolt } from './cluster-under-test.js';
import { eventually, within } from './eventually.js';
import { withFatalCommand } from './fatal-command.js';
import { freeBasePorts } from './free-ports.js';
import { RespConnection } from './resp-connection.js';

/** Slots 0 to 8191 are group 1's. */
const inGroup1 = '{b}';
const inGroup2 = '{a}';

async function statusOf(cluster: ClusterUnderTest): Promise<ClusterStatus> {
  const address = cluster.servers.find((server) => server.isRunning)!.baseAddress;
  const { stdout } = await runHolt(['cluster', 'status', '--connect', address, '--json']);
  return JSON.parse(stdout) as ClusterStatus;
}

function areAllHeld({ groups }: ClusterStatus, group: number): boolean {
  const { replicas } = groups.find((each) => each.group === group)!;
  return replicas.every(({ held }) => held !== undefined);
}

function areAnyHeld({ groups }: ClusterStatus, group: number): boolean {
  const { replicas } = groups.find((each) => each.group === group)!;
  return replicas.some(({ held }) => held !== undefined);
}

/** Servers report twice a second, so the status may be older than a quick election. */
function untilNoneIsHeld(cluster: ClusterUnderTest): Promise<boolean> {
  return eventually('no replica waits', async () => !areAnyHeld(await statusOf(cluster), 1));
}

describe('A record that ends every replica', function () {
  // Servers start again and again.
  this.timeout(600_000);
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await ClusterUnderTest.start({
      hasElections: true,
      groupCount: 2,
      environment: withFatalCommand,
    });
  });
  after(() => cluster.dispose());

  it('by an error: its group waits, the processes and the other group go on', async () => {
    const pids = cluster.servers.map(({ pid }) => pid);
    const client = await RespConnection.open(cluster.server(1).basePort);
    assert.equal(await client.call('SET', `before:${inGroup1}`, '1'), 'OK');
    const fatal = await RespConnection.open(cluster.server(2).basePort);
    const reply = fatal.call('APPEND', `throw:${inGroup1}`, 'x').catch((error: Error) => error);
    let count = 0;
    await eventually('all replicas wait at the record', async () => {
      count += 1;
      assert.equal(await client.call('SET', `during:${inGroup2}`, count), 'OK');
      return areAllHeld(await statusOf(cluster), 1);
    });
    assert.deepEqual(
      cluster.servers.map(({ pid }) => pid),
      pids,
    );
    assert.equal(await client.call('GET', `during:${inGroup2}`), `${count}`);
    // It may have been executed, for all that its server knows.
    assert.match(String(await reply), /^-UNCERTAIN /);
    const refused = await client.call('GET', `before:${inGroup1}`);
    assert.match(String(refused), /^-CLUSTERDOWN Group 1 waits at a command that ends its servers/);
    for (const server of cluster.servers) {
      const info = await server.replica(1).info('raft');
      assert.notEqual(info.get('raft_held_index'), '0');
    }
  });

  it('by an error, and one replica is beyond it: the others take over its state', async () => {
    const mended = cluster.server(3);
    fs.writeFileSync(join(mended.directory, 'mended'), '');
    // Another version of the program would try again by itself.
    fs.rmSync(join(mended.replica(1).directory, 'applying'));
    await mended.restart();
    await eventually('the group serves again', async () => {
      const leader = await cluster.leaderOf(1);
      return (await leader.call('GET', `throw:${inGroup1}`)) === 'x';
    });
    await cluster.converged();
    await untilNoneIsHeld(cluster);
    assert.match(cluster.server(1).log, /loaded the snapshot/);
  });

  it('by ending the process: whoever starts it again finds the other group served', async () => {
    fs.rmSync(join(cluster.server(3).directory, 'mended'));
    const client = await RespConnection.open(cluster.server(1).basePort);
    const reply = client.call('APPEND', `kill:${inGroup1}`, 'x').catch(() => 'lost');
    const starts = [0, 0, 0];
    const supervisor = setInterval(() => {
      for (const server of cluster.servers) {
        if (server.isRunning) continue;
        starts[server.number - 1]! += 1;
        server.launch();
      }
    }, 100);
    try {
      await within(300_000, 'all replicas wait at the record', async () => {
        return areAllHeld(await statusOf(cluster), 1);
      });
    } finally {
      clearInterval(supervisor);
    }
    // The end in which the command came may not count.
    assert(Math.max(...starts) <= 3, `${starts.join()} starts`);
    await reply;
    const other = await cluster.leaderOf(2);
    assert.equal(await other.call('SET', `after:${inGroup2}`, '1'), 'OK');
  });

  it('does not keep anybody from the data before it', async () => {
    const { storedAt } = (await statusOf(cluster)).groups[0]!.replicas[0]!.held!.record!;
    const until = new Date(Date.parse(storedAt) - 1).toISOString();
    const [source] = cluster.servers;
    await source!.stop();
    const [port] = await freeBasePorts(1, 2);
    const directory = join(cluster.directory, 'restored');
    const to = ['--dir', directory, '--server', `127.0.0.1:${port}`];
    const done = await runHolt(['restore', '--from', source!.directory, '--until', until, ...to]);
    assert.equal(done.code, 0, done.stderr);
    const restored = ClusterUnderTest.existing(directory, [port!], { groupCount: 2 });
    try {
      await restored.server(1).start();
      const leader = await restored.leaderOf(1);
      assert.equal(await leader.call('GET', `before:${inGroup1}`), '1');
      assert.equal(await leader.call('EXISTS', `kill:${inGroup1}`), 0);
    } finally {
      restored.dispose();
    }
    await source!.start();
    await eventually('all replicas wait again', async () => {
      return areAllHeld(await statusOf(cluster), 1);
    });
  });

  it('is left out by an operator, and the group goes on without it', async () => {
    const connect = ['--connect', cluster.server(2).baseAddress];
    const { replicas } = (await statusOf(cluster)).groups[0]!;
    const { index } = replicas[0]!.held!;
    const command = ['cluster', 'leave-out', '1', `${index}`, ...connect];
    const preview = await runHolt([...command, '--dry-run']);
    assert.match(preview.stdout, /^ {2}APPEND "kill:\{b\}" "x"\nIts keys: "kill:\{b\}"$/m);
    const elsewhere = await runHolt(['cluster', 'leave-out', '1', `${index - 1}`, ...connect]);
    assert.match(elsewhere.stderr, /does not wait at entry/);
    assert(areAllHeld(await statusOf(cluster), 1));

    const done = await runHolt(command);
    assert.equal(done.code, 0, done.stderr);
    const leader = await cluster.leaderOf(1);
    assert.equal(await leader.call('EXISTS', `kill:${inGroup1}`), 0);
    assert.equal(await leader.call('APPEND', `after:${inGroup1}`, 'x'), 1);
    await cluster.converged();
    await untilNoneIsHeld(cluster);
    // The log still has it.
    for (const server of cluster.servers) {
      await server.kill9();
      await server.start();
    }
    await cluster.converged();
  });
});
