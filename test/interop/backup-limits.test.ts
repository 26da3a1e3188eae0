// What is as large as it may be comes into a backup and out of it again; what is larger is refused
// when it is written.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { limits } from '../../src/options/limits.js';
import { ClusterUnderTest, mainPath } from './cluster-under-test.js';
import { freeBasePorts } from './free-ports.js';
import { encodeRequest, plain, RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

const MiB = 1024 * 1024;
/** Of a string, and of a command with all that belongs to it. */
const longest = 64 * MiB;
/** Of a command. */
const wordsMax = 1024 * 1024;
/** Hundreds of megabytes are copied, on a machine that others may use. */
const patienceMs = 600_000;
const serverArguments = ['--enable-debug-command', 'yes'];

const filled = (text: string): string => text.padEnd(longest - 100, 'x');
const script = filled('return 1 --');
const library = filled("#!lua name=lib\nredis.register_function('f', function() return 7 end) --");
const counting = (reply: string): string => `redis.call('incr','n') return ${reply}`;
const nested = (levels: number): string =>
  counting(`cjson.decode(('['):rep(${levels})..(']'):rep(${levels}))`);

describe('A backup of values at their limits', function () {
  this.timeout(900_000);

  let cluster: ClusterUnderTest;
  let restored: ClusterUnderTest | undefined;
  /** To proxies. */
  const connections: RespConnection[] = [];

  before(async () => {
    cluster = await ClusterUnderTest.start({ serverCount: 1, serverArguments });
  });
  after(() => {
    for (const connection of connections) connection.close();
    restored?.dispose();
    cluster?.dispose();
  });

  async function connect({ servers }: ClusterUnderTest): Promise<RespConnection> {
    const connection = await RespConnection.open(servers[0]!.basePort);
    connections.push(connection);
    return connection;
  }

  async function holt(...words: readonly string[]): Promise<void> {
    const { code, stderr } = await runProgram(process.execPath, [mainPath, ...words], {
      deadlineMs: patienceMs,
    });
    assert.equal(code, 0, stderr);
  }

  function contentsOf(connection: RespConnection): Promise<unknown[]> {
    return connection.pipeline([
      ['DEBUG', 'DIGEST'],
      ['DBSIZE'],
      ['SCRIPT', 'EXISTS', createHash('sha1').update(script).digest('hex')],
      ['FCALL', 'f', '0'],
    ]);
  }

  it('is restored as it was', async () => {
    const client = await connect(cluster);
    const answer = async (request: Buffer): Promise<string> => {
      client.send(request);
      return String(plain(await client.next())).slice(0, 200);
    };
    const isDone = async (...words: readonly string[]): Promise<void> => {
      assert.doesNotMatch(await answer(encodeRequest(words)), /^-/);
    };
    const isRefused = async (...words: readonly string[]): Promise<void> => {
      assert.match(await answer(encodeRequest(words)), /^-ERR /);
    };
    await isDone('SETRANGE', 'string', `${longest - 1}`, 'x');
    await isRefused('APPEND', 'string', 'x');
    await isDone('SET', 'n'.repeat(limits.keyBytesMax), 'x');
    await isRefused('SET', 'n'.repeat(limits.keyBytesMax + 1), 'x');
    await isDone('EVAL', "redis.call('set', ('k'):rep(30000000), 'x')", '0');
    await isRefused('EVAL', "redis.call('set', ('k'):rep(130000000), 'x')", '0');
    const fields = '$1\r\nf\r\n$0\r\n\r\n'.repeat((wordsMax - 4) / 2);
    const entry = `*${wordsMax - 1}\r\n$4\r\nXADD\r\n$6\r\nstream\r\n$3\r\n1-0\r\n${fields}`;
    assert.equal(await answer(Buffer.from(entry)), '1-0');
    await isDone('SCRIPT', 'LOAD', script);
    await isDone('FUNCTION', 'LOAD', library);
    // The group keeps their replies for the proxy, until it says that it has them.
    await Promise.all([
      isDone('EVAL', counting("('x'):rep(1000000)"), '0'),
      isDone('EVAL', nested(500), '0'),
      isRefused('EVAL', nested(501), '0'),
    ]);

    const backup = join(cluster.directory, 'backup');
    await holt('backup', '--connect', cluster.server(1).baseAddress, '--to', backup);
    const basePorts = await freeBasePorts(1);
    const directory = join(cluster.directory, 'restored');
    const to = ['--dir', directory, '--server', `127.0.0.1:${basePorts[0]}`];
    await holt('restore', '--from', backup, ...to);
    restored = ClusterUnderTest.existing(directory, basePorts, { serverArguments });
    await restored.server(1).start();
    await restored.leader(patienceMs);
    const [now, before] = await Promise.all([
      connect(restored).then(contentsOf),
      contentsOf(client),
    ]);
    assert.deepEqual(now, before);
    assert.match(String(before[0]), /^[0-9a-f]{40}$/);
  });
});
