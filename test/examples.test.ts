// The example programs, as far as they need no servers. The others are in `interop/`.

import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { freeBasePorts } from './interop/free-ports.js';

const pathOf = (name: string) => fileURLToPath(new URL(`../examples/${name}.js`, import.meta.url));
const client = pathOf('client');

describe('The example client', () => {
  it('explains itself, and sends no option as a command', async () => {
    // Should it send something after all, nobody is there.
    const [port] = await freeBasePorts(1, 1);
    const run = (option: string) => {
      const { status, stdout, stderr } = spawnSync(
        process.execPath,
        [client, '--port', `${port}`, option],
        { encoding: 'utf8' },
      );
      return [status, stdout, stderr];
    };
    const usage = 'Usage: npm run client -- [--port 7001] <command> [argument …]\n';
    assert.deepEqual(run('--help'), [0, usage, '']);
    assert.deepEqual(run('--hlep'), [2, '', usage]);
  });
});

describe('The example of holt/resp', () => {
  it('answers a pipeline, and closes the connection after a malformed request', async () => {
    const server = spawn(process.execPath, [pathOf('resp-server'), '0']);
    try {
      const [line] = await once(server.stdout, 'data');
      const socket = net.connect(Number(/\d+/.exec(String(line))![0]), '127.0.0.1');
      socket.write('PING\r\nSET a 1\r\nGET a\r\nGET b\r\nSET a\r\n*x\r\n');
      assert.deepEqual((await text(socket)).split('\r\n'), [
        ...['+PONG', '+OK', '$1', '1', '$-1'],
        '-ERR unknown command, or too few arguments',
        '-ERR Protocol error: invalid multibulk length',
        '',
      ]);
    } finally {
      server.kill();
    }
  });
});

describe('The example of holt/sqlite-sm', () => {
  let directory: string;
  before(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-example-'));
  });
  after(() => fs.rmSync(directory, { recursive: true }));

  function run(command: string): string {
    const words = [pathOf('state-machine'), directory, ...command.split(' ')];
    const { status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' });
    assert.equal(status, 0, stderr);
    return stdout;
  }

  it('keeps the data between runs, and has a command of its own', () => {
    assert.equal(run('APP.RAISE visits 5'), '+OK\r\n');
    assert.equal(run('APP.RAISE visits 10'), '+OK\r\n');
    assert.equal(run('APP.RAISE visits 7'), '+OK\r\n');
    assert.equal(run('INCR visits'), ':11\r\n');
    assert.equal(run('RPUSH jobs a'), ':1\r\n');
    assert.match(run('APP.RAISE jobs 1'), /^-WRONGTYPE /);
  });
});
