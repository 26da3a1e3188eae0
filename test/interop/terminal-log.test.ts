// The log of a server at a terminal, which `script` provides, and elsewhere.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { ClusterUnderTest, mainPath } from './cluster-under-test.js';
import { eventually } from './eventually.js';

describe('The log of a server', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await ClusterUnderTest.create({ serverCount: 1 });
  });
  after(() => cluster.dispose());

  /** What is shown from the start until Ctrl-C has ended the server. */
  async function atTerminal(variables: NodeJS.ProcessEnv): Promise<string> {
    const command = `exec "${process.execPath}" "${mainPath}" server`;
    const env = { PATH: process.env.PATH, HOLT_DIR: cluster.server(1).directory, ...variables };
    const terminal = spawn('script', ['--quiet', '--return', '-c', command, '/dev/null'], { env });
    const closed = once(terminal, 'close');
    let shown = '';
    terminal.stdout.on('data', (bytes) => (shown += bytes));
    try {
      await eventually('it has started', () => /proxy open/.test(shown));
      await eventually('it serves', () => cluster.server(1).call('SET', 'a', 'b'));
      terminal.stdin.write('\x03');
      assert.deepEqual(await closed, [0, null]);
    } finally {
      terminal.kill('SIGKILL');
    }
    return shown;
  }

  it('is text at a terminal, in colours unless NO_COLOR is set', async () => {
    const plain = await atTerminal({ NO_COLOR: '1' });
    assert.match(plain, /\d\d:\d\d:\d\d\.\d{3} INFO {2}stopping {2}signal=SIGINT\r\n/);
    assert.match(plain, /INFO {2}server stopped\r\n$/);
    assert(!plain.includes('\x1b') && !plain.includes('"msg"'));
    assert((await atTerminal({})).includes('\x1b[32mINFO \x1b[0m server stopped'));
  });

  it('is JSON in a file', async () => {
    const server = cluster.server(1);
    await server.start();
    await eventually('it has started', () => /proxy open/.test(server.log));
    await server.stop();
    assert.match(server.log, /^\{"level":30,"time":"[-\dT:.]+Z","msg":"server stopped"\}$/m);
  });
});
