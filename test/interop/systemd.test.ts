// The unit for systemd, and what a server tells a service manager. The socket is the test's own.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { join, resolve } from 'node:path';
import { ClusterUnderTest, mainPath } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

const unitPath = resolve(import.meta.dirname, '../../../deploy/systemd/holt.service');

/** Node.js has no such sockets. Prints a line for each message, until its input ends. */
const listenerProgram = `
import select, socket, sys
listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
listener.bind(sys.argv[1])
while listener in select.select([listener, sys.stdin], [], [])[0]:
    message = listener.recv(4096).decode()
    if message != 'BARRIER=1': print(' '.join(message.split('\\n')), flush=True)
`;

describe('Under systemd', () => {
  let directory: string;
  let cluster: ClusterUnderTest | undefined;

  beforeEach(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-systemd-'));
  });
  afterEach(() => {
    fs.rmSync(directory, { recursive: true });
    cluster?.dispose();
    cluster = undefined;
  });

  it('a server is ready when it listens, without a majority, and says when it stops', async () => {
    const path = join(directory, 'notify');
    const listener = spawn('python3', ['-c', listenerProgram, path]);
    let heard = '';
    listener.stdout.on('data', (bytes) => (heard += bytes));
    try {
      await eventually('the socket is there', () => fs.existsSync(path));
      cluster = await ClusterUnderTest.create({
        hasElections: true,
        environment: { NOTIFY_SOCKET: path },
      });
      const server = cluster.server(1);
      server.launch();
      await eventually('it is ready', () => heard.includes('READY=1'));
      const client = await RespConnection.open(server.basePort);
      assert.equal(await client.call('PING'), 'PONG');
      client.close();
      assert.equal(await server.stop(), 0);
      await eventually('it has said that it stops', () => heard.includes('STOPPING=1'));
      assert.deepEqual(heard.trimEnd().split('\n'), [
        'STATUS=Starting',
        'READY=1 STATUS=Running',
        'STOPPING=1 STATUS=Stopping: handing leaderships over',
      ]);

      heard = '';
      await server.refusal(['--bind', '']);
      assert.doesNotMatch(heard, /READY/);
    } finally {
      listener.stdin.end();
    }
  });

  it('a server that cannot tell it says so, and serves', async () => {
    const environment = { NOTIFY_SOCKET: join(directory, 'notify'), PATH: directory };
    cluster = await ClusterUnderTest.start({ serverCount: 1, environment });
    const server = cluster.server(1);
    const warning = /cannot tell the service manager READY=1: spawn systemd-notify ENOENT/;
    await eventually('it has warned', () => warning.test(server.log));
    assert.equal(await server.call('SET', 'a', 'b'), 'OK');
    assert.equal(await server.stop(), 0);
  });

  it('the unit has no mistakes', async () => {
    // The program has to exist, and is not installed here.
    const unit = fs.readFileSync(unitPath, 'utf8');
    const copy = join(directory, 'holt.service');
    const program = join(directory, 'holt');
    fs.writeFileSync(program, fs.readFileSync(mainPath), { mode: 0o755 });
    fs.writeFileSync(copy, unit.replace(/^ExecStart=\S+/m, `ExecStart=${program}`));
    const args = ['verify', '--recursive-errors=no', copy];
    const { code, stderr } = await runProgram('systemd-analyze', args);
    assert.deepEqual([code, stderr], [0, '']);
  });

  it('the unit is hardened', async () => {
    // In tenths: systemd calls an exposure below 5.0 of 10 "OK".
    const args = ['security', '--offline=true', '--threshold=20', unitPath];
    const { code, stdout } = await runProgram('systemd-analyze', args);
    assert.equal(code, 0, stdout);
  });
});
