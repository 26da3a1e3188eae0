// `cluster-scripts/cluster` as people use it: the real script, real servers, a directory of its
// own.

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { requireCluster } from '../../cluster-scripts/local-cluster.js';
import { isServerOf } from '../../cluster-scripts/process-table.js';
import {
  type ClusterStatus,
  clusterStatus,
  type ServerStatus,
} from '../../cluster-scripts/status.js';
import { makeAuthority, makeCertificate } from '../certificates.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';
import { type ProgramResult, runProgram } from './run-program.js';

const script = fileURLToPath(new URL('../../../cluster-scripts/cluster', import.meta.url));
const example = fileURLToPath(new URL('../../examples/client.js', import.meta.url));

/** For whatever a busy machine takes long to do. */
const deadlineMs = 60_000;

/** Server N of the script is N - 1 times this above the first. */
const basePortStep = 100;

describe('cluster script', function () {
  this.timeout(3 * deadlineMs);

  let directory: string;
  let basePort: number;
  /** Every pid seen as a server's, for the end. */
  const pids = new Set<number>();
  /** Programs that run beside the test. */
  const children: ChildProcess[] = [];

  beforeEach(async () => {
    directory = join(fs.realpathSync(fs.mkdtempSync(join(os.tmpdir(), 'holt-script-'))), 'data');
    basePort = await freeBasePort(3);
  });

  afterEach(async () => {
    for (const child of children.splice(0)) {
      child.kill('SIGTERM');
      if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
    }
    // Not through the script, which is what is being tested.
    for (const pid of [...pids, ...pidFiles()]) if (isOurs(pid)) process.kill(pid, 'SIGKILL');
    await eventually('the servers have ended', () => ![...pids].some(isOurs));
    pids.clear();
    fs.rmSync(join(directory, '..'), { recursive: true });
  });

  function cluster(...args: string[]): Promise<ProgramResult> {
    return runProgram(script, [...args, '--dir', directory], { deadlineMs });
  }

  /** Fails unless the exit code is 0. Returns what was printed. */
  async function clusterOk(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await cluster(...args);
    assert.equal(code, 0, `cluster ${args.join(' ')}:\n${stdout}${stderr}`);
    return stdout;
  }

  async function assertProblem(args: string[], code: number, message: RegExp): Promise<void> {
    const result = await cluster(...args);
    assert.match(result.stderr, message);
    assert.doesNotMatch(result.stderr, /\n {4}at /);
    assert.equal(result.code, code);
  }

  /** As `status` has it, without a process for each look. */
  async function status(): Promise<ClusterStatus> {
    const found = await clusterStatus(requireCluster(directory));
    for (const { pid } of found.servers) if (pid !== null) pids.add(pid);
    return found;
  }

  async function serverOf(number: number): Promise<ServerStatus> {
    return (await status()).servers.find(({ server }) => server === number)!;
  }

  /** By default three servers with one group. */
  function startDetached(...size: string[]): Promise<string> {
    return clusterOk('start', '--detach', '--port', `${basePort}`, ...size);
  }

  /** In the foreground, with the output in a pipe. Resolves when it shows the cluster. */
  async function startInForeground(
    ...size: string[]
  ): Promise<{ child: ChildProcess; output: () => string }> {
    const args = ['start', '--dir', directory, '--port', `${basePort}`, ...size];
    const child = spawn(script, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    children.push(child);
    let text = '';
    for (const stream of [child.stdout!, child.stderr!]) {
      stream.on('data', (bytes: Buffer) => {
        text += bytes.toString();
      });
    }
    await eventually('the cluster is shown', () => {
      assert.equal(child.exitCode, null, text);
      return /^Try it:/m.test(text);
    });
    return { child, output: () => text };
  }

  function pidFiles(): number[] {
    return [1, 2, 3].flatMap((number) => {
      const path = join(directory, `server-${number}`, 'pid');
      return fs.existsSync(path) ? [Number(fs.readFileSync(path, 'utf8'))] : [];
    });
  }

  function isOurs(pid: number): boolean {
    return [1, 2, 3].some((number) => isServerOf(pid, join(directory, `server-${number}`)));
  }

  function setHello(): Promise<ProgramResult> {
    const args = [example, '--port', `${basePort + 1}`, 'set', 'hello', 'world'];
    return runProgram(process.execPath, args, { deadlineMs });
  }

  it('starts, shows and changes servers that take only TLS', async () => {
    const parent = join(directory, '..');
    const authority = makeAuthority(parent, 'authority');
    const own = makeCertificate(parent, 'server', { name: 'server', by: authority });
    const variables = {
      HOLT_TLS: 'required',
      HOLT_TLS_CERT_FILE: own.cert,
      HOLT_TLS_KEY_FILE: own.key,
      HOLT_TLS_CA_CERT_FILE: authority.cert,
    };
    Object.assign(process.env, variables);
    try {
      await startDetached('--servers', '1');
      await clusterOk('add');
      assert.deepEqual(
        (await status()).servers.map(({ state }) => state),
        ['running', 'running'],
      );
    } finally {
      for (const name of Object.keys(variables)) delete process.env[name];
    }
  });

  it('deploys a cluster that outlives it, and takes it down again', async () => {
    const printed = await startDetached('--groups', '3');
    assert.match(printed, /^Holt, 3 servers, 3 groups in /);
    assert.match(printed, new RegExp(`redis-cli -p ${basePort}\n`));

    await status();
    const told = JSON.parse(await clusterOk('status', '--json')) as ClusterStatus;
    const { servers, groups, clusterId } = told;
    assert.match(clusterId, /^[0-9a-f]{32}$/);
    for (const [at, { server, state, pid, note, ...rest }] of servers.entries()) {
      const port = basePort + at * basePortStep;
      assert.deepEqual([server, state, note, rest.basePort], [at + 1, 'running', null, port]);
      assert.ok(isServerOf(pid!, join(directory, `server-${server}`)));
      assert.ok(rest.memoryBytes! > 0);
      assert.deepEqual(
        rest.replicas.map((replica) => [replica.group, replica.port, replica.busPort]),
        [1, 2, 3].map((group) => [group, port + group, port + group + 10_000]),
      );
      for (const { isServing, group, term, logBytes, appliedIndex, commitIndex } of rest.replicas) {
        assert.equal(isServing, rest.leads.includes(group));
        assert.ok(term! >= 1 && logBytes! > 0 && appliedIndex! <= commitIndex!);
      }
    }
    assert.deepEqual(
      groups.map(({ group, leader }) => servers[leader! - 1]!.leads.includes(group)),
      [true, true, true],
    );
    // Leaders that still move end redis-benchmark --cluster.
    assert.deepEqual(
      servers.map(({ leads }) => leads.length),
      [1, 1, 1],
    );

    const { code, stdout, stderr } = await setHello();
    assert.equal(stdout, 'OK\n', stderr);
    assert.equal(code, 0);

    assert.match(await clusterOk('start', '--detach'), /servers 1, 2, 3 running already/);
    assert.match(await clusterOk('status'), /^Holt, 3 servers, 3 groups in /);
    assert.match(
      await clusterOk('logs', '2', '--no-follow', '--lines', '500'),
      /"msg":"replica started"/,
    );

    assert.equal(await clusterOk('stop'), 'server 1 stopped\nserver 2 stopped\nserver 3 stopped\n');
    assert.ok(![...pids].some(isOurs));
    for (const server of (await status()).servers) {
      assert.equal(server.state, 'stopped');
      assert.equal(server.note, null);
    }
    assert.match(await clusterOk('stop'), /server 1 was not running/);

    await assertProblem(['clean'], 2, /give --yes/);
    await clusterOk('clean', '--yes');
    assert.ok(!fs.existsSync(directory));
  });

  it('makes a cluster that takes any keys together', async () => {
    assert.match(await startDetached(), /^Holt, 3 servers, 1 group in /);
    await status();
    const script = "return redis.call('RENAME', KEYS[1], KEYS[2])";
    for (const [at, port] of [basePort, basePort + basePortStep].entries()) {
      const client = await RespConnection.open(port);
      const answers = await client.pipeline([
        ['MULTI'],
        ['SET', 'job', `${at}`],
        ['LPUSH', `queue:${at}`, 'job'],
        ['EXEC'],
        ['EVAL', script, '2', 'job', 'done'],
        ['GET', 'done'],
      ]);
      assert.deepEqual(answers.slice(3), [['OK', 1], 'OK', `${at}`]);
      client.close();
    }
  });

  it('says which variables are no options', async () => {
    const args = [
      'start',
      '--detach',
      '--port',
      `${basePort}`,
      '--servers',
      '1',
      '--dir',
      directory,
    ];
    const environment = { ...process.env, HOLT_LOG_LEVLE: 'debug' };
    const { code, stdout, stderr } = await runProgram(script, args, { environment, deadlineMs });
    assert.equal(code, 0, stderr);
    assert.match(
      stdout,
      /^warning: HOLT_LOG_LEVLE is not an option.*did you mean HOLT_LOG_LEVEL\?/m,
    );
    await status();
  });

  it('breaks servers and repairs them', async () => {
    await startDetached();
    const killed = (await status()).groups[0]!.leader!;
    await clusterOk('kill', `${killed}`);
    const dead = await serverOf(killed);
    assert.equal(dead.state, 'stopped');
    assert.match(dead.note!, /its pid file says \d+, which has exited/);
    await assertProblem(['kill', `${killed}`], 1, /is not running/);
    await eventually('others lead', async () => {
      const { groups } = await status();
      return groups.every(({ leader }) => leader !== null && leader !== killed);
    });
    assert.equal((await setHello()).stdout, 'OK\n');

    await clusterOk('restart', `${killed}`);
    assert.equal((await serverOf(killed)).state, 'running');

    const follower = (await status()).servers.find(({ leads }) => !leads.includes(1))!;
    await clusterOk('pause', `${follower.server}`);
    assert.equal((await serverOf(follower.server)).state, 'paused');
    await assertProblem(['clean', '--yes'], 1, /is running .*`cluster stop` first/);
    await clusterOk('resume', `${follower.server}`);
    const resumed = await serverOf(follower.server);
    assert.equal(resumed.state, 'running');
    assert.equal(resumed.pid, follower.pid);

    const hanging = (await status()).groups[0]!.leader!;
    await clusterOk('pause', `${hanging}`);
    const answer = await setHello();
    assert.equal(answer.stdout, 'OK\n', answer.stderr);
    await clusterOk('resume', `${hanging}`);

    const before = await status();
    await clusterOk('restart');
    const after = await status();
    assert.ok(after.groups.every(({ leader }) => leader !== null));
    for (const [at, server] of after.servers.entries()) {
      assert.equal(server.state, 'running');
      assert.notEqual(server.pid, before.servers[at]!.pid);
    }

    await clusterOk('pause', '1');
    assert.equal(await clusterOk('stop', '1'), 'server 1 stopped\n');
  });

  it('stops its servers when it is interrupted in the foreground', async () => {
    const { child, output } = await startInForeground();
    await status();
    assert.equal(pids.size, 3);
    await assertProblem(['start'], 1, /nothing to start: `cluster watch`/);
    // A server that was started from elsewhere meanwhile belongs to the cluster as well.
    await clusterOk('restart', '2');
    await status();
    assert.equal(pids.size, 4);
    child.kill('SIGINT');
    await once(child, 'close');
    assert.equal(child.exitCode, 0, output());
    assert.match(output(), /stopped; the data is kept/);
    assert.ok(![...pids].some(isOurs));
    assert.deepEqual(pidFiles(), []);
  });

  it('has the console, and ends when another command stops its servers', async () => {
    const { child, output } = await startInForeground('--servers', '1');
    const closed = once(child, 'close');
    await status();
    assert(fs.existsSync(join(directory, 'console-enabled')));
    await clusterOk('stop');
    await closed;
    assert.equal(child.exitCode, 0, output());
  });

  for (const signal of ['SIGTERM', 'SIGHUP'] as const) {
    it(`leaves nothing behind after ${signal}`, async () => {
      const { child, output } = await startInForeground('--servers', '1');
      await status();
      assert.equal(pids.size, 1);
      child.kill(signal);
      await once(child, 'close');
      assert.equal(child.exitCode, 0, output());
      assert.ok(![...pids].some(isOurs));
    });
  }

  it('leaves nothing behind when nobody reads its output any more', async () => {
    const { child } = await startInForeground('--servers', '1');
    const { servers } = await status();
    child.stdout!.destroy();
    // Something to tell: the view prints only changes.
    process.kill(servers[0]!.pid!, 'SIGKILL');
    await once(child, 'exit');
    assert.ok(![...pids].some(isOurs));
  });

  it('prints changes, not indexes, where the output is no terminal', async () => {
    const { child, output } = await startInForeground('--servers', '1');
    await status();
    await setHello();
    await clusterOk('kill', '1');
    await eventually('the end of server 1 is told', () => /server 1 is stopped/.test(output()));
    const lines = output().split('\n');
    assert.equal(lines.filter((line) => line.startsWith('server 1 is running')).length, 1);
    child.kill('SIGINT');
    await once(child, 'close');
  });

  it('shows why a server died at its start', async () => {
    await startDetached('--servers', '1', '--groups', '1');
    await status();
    await clusterOk('stop');
    fs.rmSync(join(directory, 'server-1', 'group-1'), { recursive: true });
    await assertProblem(
      ['start', '--detach'],
      1,
      /server 1 exited during startup \(exit code 1\); its last lines:\n.* fatal cannot start: /s,
    );
  });

  it('signals no program that only has the number of a server', async () => {
    await startDetached('--servers', '1', '--groups', '1');
    await status();
    await clusterOk('kill', '1');
    const stranger = spawn(process.execPath, ['-e', 'setInterval(() => {}, 60_000)']);
    children.push(stranger);
    await once(stranger, 'spawn');
    fs.writeFileSync(join(directory, 'server-1', 'pid'), `${stranger.pid}\n`);
    assert.match((await serverOf(1)).note!, /is another program/);
    for (const command of ['kill', 'pause', 'resume']) {
      await assertProblem([command, '1'], 1, /server 1 is not running/);
    }
    assert.equal(await clusterOk('stop'), 'server 1 was not running\n');
    assert.equal(stranger.exitCode ?? stranger.signalCode, null);
    await clusterOk('start', '--detach');
    const { state, pid } = await serverOf(1);
    assert.equal(state, 'running');
    assert.notEqual(pid, stranger.pid);
    assert.equal(stranger.exitCode ?? stranger.signalCode, null);
  });

  it('keeps the size and the ports that a cluster was made with', async () => {
    await startDetached('--servers', '1', '--groups', '1');
    await status();
    await clusterOk('stop');
    const printed = await clusterOk(
      'start',
      '--detach',
      '--servers',
      '3',
      '--groups',
      '2',
      '--port',
      '7000',
    );
    assert.match(printed, /--servers 3 is ignored: the cluster in .* has 1\n/);
    assert.match(printed, /--groups 2 is ignored: the cluster in .* has 1\n/);
    assert.match(
      printed,
      new RegExp(`--port 7000 is ignored: the cluster in .* is on ${basePort}\n`),
    );
    assert.equal((await status()).servers.length, 1);
    await assertProblem(['pause', '2'], 2, /no server 2 in .*: the servers there are 1/);
  });

  it('grows and shrinks while it runs', async () => {
    await startDetached('--servers', '1', '--groups', '1');
    await status();
    assert.match(
      await clusterOk('add'),
      new RegExp(`^server 2 is a voter of group 1 \\(port ${basePort + basePortStep + 1}\\)\n$`),
    );
    assert.match(await clusterOk('add', '--learner'), /^server 3 is a learner of group 1 /);
    const grown = await status();
    assert.deepEqual(
      grown.servers.map(({ server, state, replicas }) => [server, state, replicas[0]!.membership]),
      [
        [1, 'running', 'voter'],
        [2, 'running', 'voter'],
        [3, 'running', 'learner'],
      ],
    );
    assert.match(await clusterOk('status'), / 1, 2, 3 \(learner\)$/m);
    assert.equal((await setHello()).stdout, 'OK\n');

    const printed = await clusterOk('remove', '3');
    assert.match(
      printed,
      /^server 3 is removed from the cluster\nserver 3 stopped; its directory stays/,
    );
    assert.match(
      await clusterOk('remove', '3', '--clean'),
      /^server 3 has already been removed from the cluster\nserver 3 stopped; its directory is gone\n$/,
    );
    assert.ok(!fs.existsSync(join(directory, 'server-3')));

    await clusterOk('stop');
    await clusterOk('start', '--detach');
    const again = await status();
    assert.deepEqual(
      again.servers.map(({ replicas }) => replicas[0]!.membership),
      ['voter', 'voter'],
    );
    await assertProblem(['remove', '9'], 2, /no server 9 in .*: the servers there are 1, 2/);
    await clusterOk('remove', '1');
    await assertProblem(['remove', '2'], 1, /last voter/);
    await clusterOk('stop');
    await assertProblem(['add'], 1, /a group has no leader/);
  });

  it('gives a server that is added its share of several groups', async () => {
    await startDetached('--servers', '1', '--groups', '2');
    await status();
    assert.match(await clusterOk('add'), /^server 2 is a voter of group \d /);
    const { groups, servers } = await status();
    assert.ok(groups.every(({ leader }) => leader !== null));
    assert.ok(servers[1]!.replicas.length > 0);
    assert.equal((await setHello()).stdout, 'OK\n');
  });

  it('tells wrong usage from a failure', async () => {
    await assertProblem([], 2, /give a command/);
    await assertProblem(['frobnicate'], 2, /frobnicate/);
    await assertProblem(['start', '--frobnicate'], 2, /frobnicate/);
    await assertProblem(['start', '--groups', 'many'], 2, /--groups takes a number/);
    await assertProblem(['start', '--servers', 'many'], 2, /--servers takes a number/);
    await assertProblem(['kill'], 2, /which server\?/);
    for (const command of [['status'], ['stop'], ['watch'], ['logs', '1'], ['clean', '--yes']]) {
      await assertProblem(command, 1, /no cluster in .*: `cluster start` makes one/);
    }
    assert.ok(!fs.existsSync(directory));
  });

  it('the example says so when nobody answers', async () => {
    const { code, stdout, stderr } = await setHello();
    assert.equal(code, 1);
    assert.equal(stdout, '');
    assert.match(stderr, new RegExp(`^No cluster answers on ports ${basePort + 1}, `));
  });
});

/** A base port whose servers' ports are free, and outside what the kernel lends to clients. */
async function freeBasePort(servers: number): Promise<number> {
  for (;;) {
    const base = randomInt(18_000, 22_500);
    const ports = Array.from({ length: servers }, (_, at) => base + at * basePortStep);
    const isFree = await Promise.all(
      ports
        .flatMap((port) => [0, 1, 2, 3].map((replica) => port + replica))
        .flatMap((port) => [port, port + 10_000])
        .map((port) => isPortFree(port)),
    );
    if (isFree.every(Boolean)) return base;
  }
}

function isPortFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = net.createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
