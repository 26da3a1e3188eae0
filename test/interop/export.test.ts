// Data goes to a real Redis: by `holt export`, and by `redis-cli --rdb`.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { exportsMax } from '../../src/migration/export/index.js';
import { makeAuthority, makeCertificate } from '../certificates.js';
import { ClusterUnderTest, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { checkFile, contentsOf, randomData, withRedis } from './export-data.js';
import { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

const data = randomData(1, 54);
const serverArguments = ['--enable-debug-command', 'yes'];

describe('Exports', () => {
  let directory: string;
  let fileCount = 0;

  before(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-exports-'));
  });
  after(() => fs.rmSync(directory, { recursive: true, force: true }));

  function newFile(): string {
    fileCount += 1;
    return join(directory, `${fileCount}.rdb`);
  }

  async function holtExport(...args: string[]) {
    const file = newFile();
    const result = await runHolt(['export', '--to', file, ...args]);
    assert.equal(result.code, 0, result.stderr);
    return { file, ...result };
  }

  async function failedExport(...args: string[]): Promise<string> {
    const before = fs.readdirSync(directory);
    const result = await runHolt(['export', '--to', newFile(), ...args]);
    assert.equal(result.code, 1, result.stdout);
    assert.deepEqual(fs.readdirSync(directory), before);
    return result.stderr;
  }

  async function redisCli(port: number, ...args: string[]): Promise<string> {
    const file = newFile();
    const result = await runProgram('redis-cli', ['-p', String(port), ...args, file]);
    assert.equal(result.code, 0, result.stderr);
    assert.doesNotMatch(result.stderr, /error/i);
    return file;
  }

  async function writeAll(holt: RespConnection, writes: typeof data.writes): Promise<void> {
    const replies = await holt.pipeline(writes);
    assert.deepEqual(replies.filter((reply) => /^-[A-Z]{3}/.test(String(reply))).slice(0, 3), []);
  }

  describe('of three groups', () => {
    let cluster: ClusterUnderTest;
    let server: ServerUnderTest;
    let holt: RespConnection;
    let expected: unknown[];

    before(async () => {
      cluster = await ClusterUnderTest.start({
        hasElections: true,
        groupCount: 3,
        serverArguments,
      });
      server = cluster.server(1);
      holt = await RespConnection.open(server.basePort);
      await writeAll(holt, data.writes);
      expected = await contentsOf(holt, data);
    });
    after(() => {
      holt?.close();
      cluster?.dispose();
    });

    async function assertHasAll(file: string): Promise<void> {
      await checkFile(file);
      assert.deepEqual(await withRedis(file, (redis) => contentsOf(redis, data)), expected);
    }

    it('holt export gives Redis all of it, from the port of a replica as well', async () => {
      const { file, stdout, stderr } = await holtExport('--connect', server.replica(2).address);
      assert.match(
        stdout,
        new RegExp(`^exported ${data.keyCount} keys and 1 library, .* version 10`),
      );
      assert.match(stderr, /^warning: database 31 has keys: .*`databases 32` or more\n$/);
      assert.equal(fs.statSync(file).mode & 0o777, 0o600);
      await assertHasAll(file);
    });

    it('so does redis-cli --rdb at a base port', async () => {
      await assertHasAll(await redisCli(server.basePort, '--rdb'));
    });

    it('at the port of a replica it gives that group', async () => {
      for (const group of cluster.groups) {
        const file = await redisCli(server.replica(group).clientPort, '--rdb');
        const digest = await eventually('the leader has a digest', async () => {
          const reply = String(await (await cluster.leaderOf(group)).call('DEBUG', 'DIGEST'));
          return reply.startsWith('-') ? undefined : reply;
        });
        assert.equal(await withRedis(file, (redis) => redis.call('DEBUG', 'DIGEST')), digest);
      }
    });

    it('--functions-rdb gives the libraries alone', async () => {
      const file = await redisCli(server.basePort, '--functions-rdb');
      await checkFile(file);
      const reads = [
        ['FCALL', 'greet', 0],
        ['DEBUG', 'DIGEST'],
      ];
      const replies = await withRedis(file, (redis) => redis.pipeline(reads));
      assert.deepEqual(replies, ['hello', '0'.repeat(40)]);
    });

    it('a backup gives the same, and one group of it nothing', async () => {
      await cluster.converged();
      const backup = join(directory, 'backup');
      const taken = await runHolt(['backup', '--connect', server.address, '--to', backup]);
      assert.equal(taken.code, 0, taken.stderr);
      await assertHasAll((await holtExport('--from', backup)).file);
      const part = join(backup, 'group-1');
      assert.match(await failedExport('--from', part), /the sources have 546\d of 16384 slots/);
    });

    it('wrong arguments leave no file, and change none', async () => {
      assert.match(await failedExport(), /no server in the current directory. Give --connect/);
      assert.match(await failedExport('--from', server.directory), /a server is running on it/);
      assert.match(await failedExport('--from', join(directory, 'none')), /Cannot export from/);
      const file = newFile();
      fs.writeFileSync(file, 'precious');
      const result = await runHolt(['export', '--connect', server.address, '--to', file]);
      assert.match(result.stderr, /it exists, and nothing is overwritten/);
      assert.equal(fs.readFileSync(file, 'utf8'), 'precious');
    });

    it('a Redis that wants to follow a replica port is told why it gets nothing', async () => {
      await withRedis(newFile(), async (redis, log) => {
        await redis.call('SET', 'own', 'value');
        await redis.call('REPLICAOF', '127.0.0.1', server.clientPort);
        await eventually('Redis logs the refusal', () => /ERR SYNC is not supported/.test(log()));
        assert.match(String(await redis.call('INFO', 'replication')), /master_link_status:down/);
        assert.deepEqual(await redis.call('KEYS', '*'), ['own']);
      });
    });

    it('a server without replicas gets the groups from others, while their slots move [slow]', async () => {
      const newcomer = await cluster.newServer();
      await newcomer.startJoining(server);
      await eventually('its base port is open', () => newcomer.log.includes('proxy open'));
      const files: string[] = [];
      for (const group of [1, 3]) {
        await eventually('the move is recorded', async () => {
          const answer = await holt.call('HOLT', 'CLUSTER', 'MOVE-SLOTS', group, 2000, 14_000);
          return String(answer).includes('revision');
        });
        await eventually('the slots have moved', async () => {
          files.push(await redisCli(newcomer.basePort, '--rdb'));
          const { groups } = JSON.parse(String(await holt.call('HOLT', 'CLUSTER', 'STATUS')));
          const slots: number[][] = groups[group - 1].slots;
          return slots.some(([first, last]) => first! <= 2000 && last! >= 14_000);
        });
      }
      // Redis refuses a file that has a key twice.
      for (const file of files) await assertHasAll(file);
      await newcomer.stop();
    });

    it('a follower that was away has what was acknowledged meanwhile', async () => {
      const { server: leader } = await cluster.leaderOf(1);
      const follower = cluster.servers.find((each) => each !== leader)!;
      const reader = await RespConnection.open(follower.clientPort);
      await reader.call('REPLCONF', 'capa', 'eof', 'rdb-only', 1);
      const received: Buffer[] = [];
      reader.socket.removeAllListeners('data').on('data', (chunk: Buffer) => received.push(chunk));
      const writer = await RespConnection.open(leader.basePort);
      follower.pause();
      try {
        // The key has slot 549, which has stayed with group 1.
        const large = Array.from({ length: 8 }, () => ['SET', 'late', Buffer.alloc(1_000_000)]);
        await writeAll(writer, [...large, ['SET', 'late', 'the last word']]);
        // The request waits in its socket, and is seen before most of these entries.
        reader.send('SYNC\r\n');
      } finally {
        follower.resume();
      }
      await reader.closed;
      assert(Buffer.concat(received).includes('the last word'));
      await writeAll(writer, [['DEL', 'late']]);
      writer.close();
    });

    it('the directory of a stopped server gives the same', async () => {
      await cluster.converged(undefined, cluster.servers.slice(0, 3));
      await server.stop();
      await assertHasAll((await holtExport('--from', server.directory)).file);
    });
  });

  describe('of a server with users and TLS [slow]', () => {
    let cluster: ClusterUnderTest;
    let server: ServerUnderTest;
    let holt: RespConnection;
    let cacert: string;

    before(async () => {
      const authority = makeAuthority(directory, 'authority');
      const own = makeCertificate(directory, 'server', { name: 'server', by: authority });
      cacert = authority.cert;
      cluster = await ClusterUnderTest.start({
        serverCount: 1,
        serverArguments: [
          ...serverArguments,
          '--tls-cert-file',
          own.cert,
          '--tls-key-file',
          own.key,
          '--tls-auth-clients',
          'no',
        ],
      });
      server = cluster.server(1);
      holt = await RespConnection.open(server.basePort);
    });
    after(() => {
      holt?.close();
      cluster?.dispose();
    });
    afterEach(() => writeAll(holt, [['FLUSHALL'], ['FUNCTION', 'FLUSH']]));

    /** It asks for the file and reads nothing. */
    async function hangingReader(...before: string[]): Promise<net.Socket> {
      const begun = logged('an export begins');
      const socket = net.connect(server.basePort, '127.0.0.1').on('error', () => socket.destroy());
      socket.write([...before, 'REPLCONF capa eof rdb-only 1', 'SYNC', ''].join('\r\n'));
      await eventually('the export begins', () => logged('an export begins') > begun);
      return socket;
    }

    /** More than sockets hold. */
    function writeMuch(): Promise<void> {
      return writeAll(holt, [['SETRANGE', 'large', 40_000_000, 'end']]);
    }

    function logged(text: string): number {
      return server.log.split(text).length - 1;
    }

    it('no keys are a file as well', async () => {
      const { file, stdout } = await holtExport('--connect', server.baseAddress);
      assert.match(stdout, /^exported 0 keys, .* version 6 /);
      assert.equal(await withRedis(file, (redis) => redis.call('DBSIZE')), 0);
    });

    it('holt import brings all of it back', async () => {
      const more = [
        ['XGROUP', 'CREATE', 'events', 'group', '$', 'MKSTREAM'],
        ['XGROUP', 'CREATECONSUMER', 'events', 'group', 'never active'],
        ['HSET', 'timed', 'stays', 1, 'goes', 2],
        ['HPEXPIREAT', 'timed', 4_000_000_000_123, 'FIELDS', 1, 'goes'],
      ];
      const reads = [
        ...data.reads,
        ['XINFO', 'STREAM', 'events', 'FULL'],
        ['HPEXPIRETIME', 'timed', 'FIELDS', 2, 'stays', 'goes'],
      ];
      await writeAll(holt, [...data.writes, ...more]);
      const before = await contentsOf(holt, { reads });
      const { file, stderr } = await holtExport('--connect', server.address, '--for', 'redis-7.4');
      assert.doesNotMatch(stderr, /field/);
      await writeAll(holt, [['FLUSHALL'], ['FUNCTION', 'FLUSH']]);
      const result = await runHolt(['import', file, '--to', server.baseAddress]);
      assert.equal(result.code, 0, result.stderr);
      assert.deepEqual(await contentsOf(holt, { reads }), before);
    });

    it('fields lose their times for Redis 7.2, and everybody is told', async () => {
      await writeAll(holt, [
        ['HSET', 'timed', 'stays', 1, 'goes', 2],
        ['HEXPIRE', 'timed', 1000, 'FIELDS', 1, 'goes'],
      ]);
      const told = /1 field in 1 hash will not expire one by one/;
      assert.match((await holtExport('--connect', server.address)).stderr, told);
      await withRedis(await redisCli(server.basePort, '--rdb'), async (redis, log) => {
        assert.deepEqual(await redis.call('HMGET', 'timed', 'stays', 'goes'), ['1', '2']);
        assert.match(log(), told);
      });
      assert.match(server.log, told);
    });

    it('a user needs SYNC and REPLCONF, over TLS as well', async () => {
      await writeAll(holt, [
        ['SET', 'key', 'value'],
        ['ACL', 'SETUSER', 'copier', 'on', '>secret', '+sync', '+replconf'],
        ['ACL', 'SETUSER', 'application', 'on', '>secret', '~*', '+@all', '-@admin'],
      ]);
      const passwordFile = join(directory, 'password');
      fs.writeFileSync(passwordFile, 'secret\n');
      const tls = ['--tls', '--cacert', cacert];
      const access = [...tls, '--connect', server.address, '--password-file', passwordFile];
      const login = ['--user', 'copier', '--pass', 'secret', '--no-auth-warning'];
      for (const file of [
        (await holtExport(...access, '--user', 'copier')).file,
        await redisCli(server.basePort, ...tls, ...login, '--rdb'),
      ]) {
        assert.equal(await withRedis(file, (redis) => redis.call('GET', 'key')), 'value');
      }
      assert.match(await failedExport(...access, '--user', 'application'), /NOPERM .*'replconf'/);
    });

    it('a user that is limited to some databases gets no file', async () => {
      const user = ['tenant', 'on', '>secret', '~*', 'db=0,3', '+@all'];
      await writeAll(holt, [['ACL', 'SETUSER', ...user]]);
      assert.match(String(await holt.call('ACL', 'DRYRUN', 'tenant', 'SYNC')), /database/);
      const passwordFile = join(directory, 'password of tenant');
      fs.writeFileSync(passwordFile, 'secret\n');
      const login = ['--user', 'tenant', '--password-file', passwordFile];
      assert.match(await failedExport('--connect', server.address, ...login), /NOPERM .*database/);
    });

    it('a user that loses the right loses the export', async () => {
      await writeMuch();
      await writeAll(holt, [['ACL', 'SETUSER', 'former', 'on', '>secret', '+sync', '+replconf']]);
      const reader = await hangingReader('AUTH former secret');
      await writeAll(holt, [['ACL', 'SETUSER', 'former', '-sync']]);
      await eventually('the export ends', () => logged('may not use SYNC any more') === 1);
      reader.destroy();
    });

    it('few run at once, and readers that leave free their places and snapshots', async () => {
      await writeMuch();
      const readers: net.Socket[] = [];
      while (readers.length < exportsMax) readers.push(await hangingReader());
      assert.match(await failedExport('--connect', server.address), /is sending 4 exports already/);
      assert.equal(await holt.call('STRLEN', 'large'), 40_000_003);
      for (const reader of readers) reader.destroy();
      await eventually('all have ended', () => logged('the client has left') === exportsMax);
      await writeAll(holt, [['DEL', 'large']]);
      await holtExport('--connect', server.address);
      await eventually('the server has no snapshot open', () => {
        const descriptors = `/proc/${server.pid}/fd`;
        const paths = fs
          .readdirSync(descriptors)
          .map((fd) => fs.readlinkSync(join(descriptors, fd)));
        return !paths.some((path) => path.includes('data.db'));
      });
    });

    it('REPLCONF and SYNC refuse what they do not do', async () => {
      const replies = await holt.pipeline([
        ['SYNC'],
        ['REPLCONF', 'rdb-only'],
        ['REPLCONF', 'rdb-only', 'yes'],
        ['REPLCONF', 'rdb-filter-only', 'keys'],
        ['REPLCONF', 'holt-export', 'redis-1'],
        ['REPLCONF', 'rdb-only', 1, 'rdb-channel', 1],
        ['SYNC'],
        ['REPLCONF', 'rdb-only', 1],
        ['SYNC'],
        ['RESET'],
      ]);
      const patterns = [
        /^-ERR SYNC is not supported/,
        /^-ERR syntax/,
        /^-ERR value is not an integer/,
        /^-ERR Unsupported rdb-filter-only option: keys/,
        /^-ERR expected one of redis-7.2/,
        /^-ERR REPLCONF is not supported/,
        /^-ERR SYNC is not supported/,
        /^OK/,
        /capa eof/,
      ];
      for (const [at, pattern] of patterns.entries()) assert.match(String(replies[at]), pattern);
    });

    it('a server stops although a reader hangs', async () => {
      await writeMuch();
      const reader = await hangingReader();
      holt.close();
      assert.equal(await server.stop(), 0);
      reader.destroy();
      await server.start();
      await cluster.leader();
      holt = await RespConnection.open(server.basePort);
    });
  });
});
