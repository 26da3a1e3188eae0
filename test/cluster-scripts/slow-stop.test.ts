// `stop` and `start` with a stand-in for a server, which stops only when the test lets it.

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import type { LocalServer } from '../../cluster-scripts/local-cluster.js';
import { staysRunning } from '../../cluster-scripts/running-servers.js';
import { stopServers } from '../../cluster-scripts/server-process.js';

/** After SIGTERM it either closes its port, or only logs that it stops. */
const standIn = `
  const [, , , directory, how] = process.argv;
  const listener = require('net').createServer((socket) => {
    socket.on('error', () => {}).end('-NOAUTH\\r\\n');
  });
  listener.listen(0, '127.0.0.1', () => console.log(listener.address().port));
  process.on('SIGTERM', () => {
    const line = JSON.stringify({ time: new Date(Date.now() + 1000), msg: 'stopping' });
    if (how === 'closes') listener.close();
    else require('fs').appendFileSync(directory + '/log', line + '\\n');
    console.log('stopping');
  });
  setInterval(() => {}, 60_000);`;

describe('A server that takes long to stop', () => {
  const { write } = process.stderr;
  let child: ChildProcess;
  let server: LocalServer;
  let said: string;

  async function launch(how: 'closes' | 'logs'): Promise<void> {
    const directory = fs.realpathSync(fs.mkdtempSync(join(os.tmpdir(), 'holt-stop-')));
    child = spawn(process.execPath, ['-e', standIn, '--', 'server', '--dir', directory, how]);
    fs.writeFileSync(join(directory, 'pid'), `${child.pid}\n`);
    const basePort = Number.parseInt(String(await once(child.stdout!, 'data')), 10);
    server = { number: 2, directory, host: '127.0.0.1', basePort, replicas: [] };
  }

  /** A minute passes at each look at the clock. The server exits once the script says why it waits. */
  function hurry(): void {
    let nowMs = performance.now();
    performance.now = () => {
      nowMs += 60_000;
      return nowMs;
    };
    said = '';
    process.stderr.write = (text) => {
      said += String(text);
      return child.kill('SIGKILL');
    };
  }

  afterEach(() => {
    Reflect.deleteProperty(performance, 'now');
    process.stderr.write = write;
    child.kill('SIGKILL');
    fs.rmSync(server.directory, { recursive: true });
  });

  it('is waited for by `stop`', async () => {
    await launch('closes');
    hurry();
    assert.deepEqual(await stopServers([server]), [server]);
    assert.match(said, /^waiting for server 2 \(pid \d+\) to save its data and stop; /);
  });

  for (const [how, notice] of [
    ['closes', /^waiting for server 2 .* to answer or exit/],
    ['logs', /^waiting for server 2 .* to save its data and stop/],
  ] as const) {
    it(`is not taken for a running one by \`start\`, if it only ${how}`, async () => {
      await launch(how);
      assert.equal(await staysRunning(server), true);
      child.kill('SIGTERM');
      await once(child.stdout!, 'data');
      hurry();
      assert.equal(await staysRunning(server), false);
      assert.match(said, notice);
    });
  }
});
