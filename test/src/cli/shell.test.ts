import assert from 'node:assert/strict';
import fs from 'node:fs';
import { Readable } from 'node:stream';
import { textOf } from '../../../resp/text/index.js';
import { partsOf } from '../../../src/cli/shell/input.js';
import { parseShellArguments, wantsHelp } from '../../../src/cli/shell/options.js';
import { Session } from '../../../src/cli/shell/session.js';
import { addressText } from '../../../src/options/index.js';
import { ScriptedServer } from './scripted-server.js';

describe('holt cli', () => {
  it('takes options only before the command', () => {
    const words = ['-3', '-n', '2', 'set', '007', '-1', '--help', '--', ''];
    const { db, resp3, command } = parseShellArguments(words);
    assert.deepEqual([db, resp3, command], ['2', true, words.slice(3)]);
    assert(!wantsHelp(words) && wantsHelp(['--raw', '--help']));
    for (const [line, message] of Object.entries({
      '-p 1 ping': /Use --connect/,
      '--raw --json': /only one/,
      '-n x': /number/,
      '-x': /needs a command/,
      '--dir': /missing/,
      'get \ufffd': /not UTF-8/,
    }))
      assert.throws(() => parseShellArguments(line.split(' ')), message);
  });

  it('gives up a line that never ends', async () => {
    const gigabyte = Readable.from(Array(1024).fill(Buffer.alloc(2 ** 20)));
    await assert.rejects(partsOf(gigabyte, '\n').next(), /too long/);
  });

  it('has a bundle without the server, SQLite and yargs', () => {
    const code = fs.readFileSync(new URL('../../../bundles/shell.cjs', import.meta.url), 'utf8');
    assert(code.length < 120_000, `It has ${code.length} bytes`);
    assert.deepEqual(code.match(/(?<=require\(")(?!node:)[^"]+/g), ['redis-parser']);
  });
});

describe('A session of holt cli', () => {
  const status = 'HOLT CLUSTER STATUS';
  let first: ScriptedServer;
  let second: ScriptedServer;
  let session: Session;
  let printed: string[];

  /** The argument `drop` closes the connection. */
  function script(server: ScriptedServer, clusterId: string, members = [first, second]): void {
    const servers = members.map(({ address }) => ({ address: addressText(address) }));
    server.answer = ([name, argument]) => {
      if (name === 'HOLT') return `+${JSON.stringify({ clusterId, servers })}\r\n`;
      return argument === 'drop' ? undefined : '+OK\r\n';
    };
  }

  function answerOnce(server: ScriptedServer, bytes: string | undefined): void {
    const { answer } = server;
    server.answer = () => {
      server.answer = answer;
      return bytes;
    };
  }

  async function run(...lines: string[]): Promise<void> {
    for (const line of lines) assert(await session.run(line.split(' ')), line);
  }

  async function open(): Promise<void> {
    printed = [];
    session = new Session(
      first.address,
      {},
      {
        isTerminal: false,
        reply: async (_, value) => void printed.push(textOf(value)),
        notice: (text) => printed.push(text),
      },
    );
    await session.open({ mayFailOver: true });
  }

  beforeEach(async () => {
    [first, second] = await Promise.all([ScriptedServer.start(), ScriptedServer.start()]);
    for (const server of [first, second]) script(server, 'ours');
    await open();
  });
  afterEach(async () => {
    session.interrupt();
    await Promise.all([first.stop(), second.stop()]);
  });

  it('restores its settings at another server, and does not resend a write', async () => {
    await run('hello 3 setname auth auth ada pw', 'select 1', 'multi');
    answerOnce(first, '+QUEUED\r\n');
    await run('select 2');
    answerOnce(first, '*1\r\n+OK\r\n');
    await run('exec');
    await assert.rejects(run('incr drop'), /may have been executed/);
    await first.stop();
    await run('get a');
    assert.equal(first.requests.filter((each) => each === 'incr drop').length, 1);
    assert.deepEqual(second.requests, [
      'auth ada pw',
      'hello 3',
      'select 2',
      'CLIENT setname auth',
      status,
      'get a',
    ]);
    assert.equal(session.prompt, `${addressText(second.address)}[2]> `);
  });

  it('does not run the rest of a lost transaction', async () => {
    await run('multi');
    await assert.rejects(run('incr drop'), /had no effect/);
    for (const line of ['incr b', 'exec']) await assert.rejects(run(line), /transaction was lost/);
    await run('watch a');
    session.interrupt();
    await run('get a');
    for (const line of ['multi', 'incr b', 'discard']) await assert.rejects(run(line), /was lost/);
    assert(!first.requests.includes('incr b'));
    await run('multi');
    answerOnce(first, undefined);
    await assert.rejects(run('exec'), /may have been executed/);
    await run('incr b');
  });

  it('avoids an address that another cluster has taken', async () => {
    script(first, 'theirs');
    session.interrupt();
    await run('flushall');
    assert.deepEqual(
      [first.requests, second.requests],
      [
        [status, status],
        [status, 'flushall'],
      ],
    );
  });

  it('stays with an address that the cluster does not know', async () => {
    script(first, 'ours', [second]);
    session.interrupt();
    await open();
    session.interrupt();
    answerOnce(first, undefined);
    await run('ping');
    assert.deepEqual(second.requests, []);
  });

  it('does not continue as another user when its login has become invalid', async () => {
    await run('auth ada old');
    session.interrupt();
    for (const server of [first, second]) answerOnce(server, '-WRONGPASS no\r\n');
    await assert.rejects(run('del a'), /WRONGPASS no. The command was not sent/);
    first.requests.length = 0;
    await run('auth ada new');
    assert.equal(first.requests[0], 'auth ada new');
  });

  it('keeps replies and commands in step', async () => {
    answerOnce(first, '>1\r\n+invalidate\r\n+value\r\n');
    await run('get a');
    answerOnce(first, '>1\r\n+unsubscribe\r\n'.repeat(2));
    await run('unsubscribe a b', 'ping');
    assert.deepEqual(printed, ['value', '', '', 'OK']);
    await assert.rejects(run('client reply off'), /does not send/);
  });
});
