// Backups in buckets, with two S3 implementations behind a proxy that injects faults.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import http from 'node:http';
import type { TcpNetConnectOpts } from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { type ObjectStore, openS3Store } from '../../src/object-store/index.js';
import { bytesOf } from '../src/object-store/memory-store.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import {
  accessKey,
  awsEnvironment,
  type Fault,
  FaultProxy,
  rclone,
  type S3Server,
  s3Error,
  secretKey,
  startS3Server,
  tool,
} from './object-stores.js';
import { RespConnection } from './resp-connection.js';
import { StartedProgram } from './started-program.js';

const program = join(import.meta.dirname, '../../src/holt.cjs');
const kinds = ['SeaweedFS', 'rclone'] as const;

describe('Object storage', function () {
  this.timeout(240_000);
  /** It needs two parts, also when compressed. */
  const large = randomBytes(9 * 1024 * 1024);
  const small = Buffer.from('small');
  const proxy = new FaultProxy();
  const servers = new Map<string, S3Server>();
  const started: StartedProgram[] = [];
  let cwd: string;
  let store: ObjectStore;

  before(async () => {
    cwd = fs.mkdtempSync(join(os.tmpdir(), 'holt-buckets-'));
    await proxy.listen();
    for (const kind of kinds) servers.set(kind, await startS3Server(kind, join(cwd, kind)));
  });
  beforeEach(async () => {
    proxy.target = servers.get('SeaweedFS')!.port;
    proxy.fault = () => false;
    store = await open();
  });
  after(async () => {
    proxy.close();
    for (const each of started) await each.stop();
    for (const { program } of servers.values()) await program.stop();
    fs.rmSync(cwd, { recursive: true });
  });

  /** The variables stay, so that a request that outlives its test also goes to loopback. */
  function open(variables: NodeJS.ProcessEnv = {}, { idleMs = 60_000, bucket = 'bucket' } = {}) {
    for (const name of Object.keys(process.env)) if (/^AWS_/.test(name)) delete process.env[name];
    Object.assign(process.env, awsEnvironment(proxy.port), variables);
    return openS3Store(bucket, { idleMs, backoffMs: 1 });
  }

  async function keys(prefix: string, pattern = /./): Promise<string[]> {
    const found: string[] = [];
    for await (const { key } of store.list(prefix)) if (pattern.test(key)) found.push(key);
    return found.sort();
  }

  async function uploads(prefix: string): Promise<string[]> {
    const found: string[] = [];
    await store.abortUploads(prefix, (key) => {
      found.push(key);
      return false;
    });
    return found;
  }

  /** Each request gets these faults in turn, and then succeeds. */
  function failFirst(...faults: Fault[]): void {
    const counts = new Map<string, number>();
    proxy.fault = (line, { range }) => {
      const count = counts.get(line + range) ?? 0;
      counts.set(line + range, count + 1);
      return faults[count] ?? false;
    };
  }

  for (const kind of kinds) {
    describe(`the client, with ${kind}${kind === 'rclone' ? ' [slow]' : ''}`, () => {
      beforeEach(() => {
        proxy.target = servers.get(kind)!.port;
      });

      it('stores objects of any size, without the checksums that providers reject', async () => {
        proxy.fault = (_, headers) =>
          /checksum|aws-chunked/.test(JSON.stringify(headers)) && s3Error(400, 'InvalidArgument');
        for (const size of [0, 1, 8 * 1024 * 1024]) {
          const [key, bytes] = [`sizes/ü +&=${size}`, large.subarray(0, size)];
          await store.put(key, [bytes], { isExclusive: true });
          await assert.rejects(store.put(key, [small], { isExclusive: true }), { code: 'exists' });
          assert(bytes.equals(await bytesOf(store.get(key))));
          assert.deepEqual(await keys('sizes/'), [key]);
          await store.remove(key);
          await store.remove(key);
          await assert.rejects(bytesOf(store.get(key)), { code: 'missing' });
        }
      });

      it('retries each request after a 503, and a response that is lost or cut short', async () => {
        failFirst(s3Error(503, 'SlowDown'), 'lose', 'cut');
        for (const [name, bytes] of Object.entries({ small, large })) {
          await store.put(`retried/${name}`, [bytes], { isExclusive: true });
          assert(bytes.equals(await bytesOf(store.get(`retried/${name}`))));
        }
        assert.deepEqual(await keys('retried/'), ['retried/large', 'retried/small']);
      });

      it('sends bytes again that were changed on their way', async () => {
        failFirst('corrupt');
        await store.put('changed', [small]);
        assert.deepEqual(await bytesOf(store.get('changed')), small);
      });

      it('leaves nothing in a full bucket, and frees parts after an outage [slow]', async () => {
        proxy.fault = (line) => /partNumber=2/.test(line) && s3Error(507, 'StorageFull');
        await assert.rejects(store.put('full/a', [large]), /full\/a" at http\S+ StorageFull/);
        assert.deepEqual([await keys('full/'), await uploads('full/')], [[], []]);
        proxy.fault = (line) => /partNumber=2|^DELETE/.test(line) && 'reset';
        await assert.rejects(store.put('full/b', [large]), /after 10 attempts: socket hang up/);
        proxy.fault = () => false;
        assert.deepEqual([await keys('full/'), await uploads('full/')], [[], ['full/b']]);
        await store.abortUploads('full/', () => true);
        assert.deepEqual(await uploads('full/'), []);
      });

      it('names a missing bucket and a wrong secret key', async () => {
        store = await open({}, { bucket: 'absent' });
        await assert.rejects(keys(''), /Cannot list "s3:\/\/absent".*NoSuchBucket/);
        store = await open({ AWS_SECRET_ACCESS_KEY: 'wrong' });
        await assert.rejects(keys(''), /SignatureDoesNotMatch/);
      });

      it('lists more than 1,000 objects [slow]', async () => {
        const all = Array.from({ length: 1050 }, (_, n) => `many/backup-${n % 50}/${n}`).sort();
        for (const key of all) await store.put(key, [small]);
        assert.deepEqual(await keys('many/backup-'), all);
      });
    });
  }

  describe('the client', () => {
    it('gives up on a bucket that hangs before or during its response', async () => {
      await store.put('slow', [small]);
      store = await open({}, { idleMs: 100 });
      for (const fault of ['hang', 'stall'] as const) {
        proxy.fault = () => fault;
        await assert.rejects(bytesOf(store.get('slow')), /attempts: the request timed out/);
      }
    });

    it('uses conditional writes where the provider has them', async () => {
      proxy.fault = async (_, headers) => {
        if (headers['if-none-match']) await store.put('race', [Buffer.from('first')]);
        return false as const;
      };
      await assert.rejects(store.put('race', [small], { isExclusive: true }), { code: 'exists' });
      assert.equal(String(await bytesOf(store.get('race'))), 'first');
      for (const status of [501, 400]) {
        const refusal = s3Error(status, 'NotImplemented');
        proxy.fault = (_, headers) => 'if-none-match' in headers && refusal;
        await store.put(`plain-${status}`, [small], { isExclusive: true });
        assert.deepEqual(await bytesOf(store.get(`plain-${status}`)), small);
      }
    });

    it('plans for fewer than 1,000 parts', async () => {
      const sizes: number[] = [];
      proxy.fault = (line, headers) => {
        if (line.includes('partNumber=1&')) sizes.push(Number(headers['content-length']));
        return false;
      };
      const expectedBytes = 8_450_000_000;
      await store.put('planned', [large], { expectedBytes });
      assert(sizes.length === 1 && expectedBytes / sizes[0]! < 1000, `${sizes}`);
    });

    it('learns the region of its bucket once', async () => {
      for (const status of [301, 400]) {
        store = await open({ AWS_REGION: 'eu-west-1', AWS_MAX_ATTEMPTS: '1' });
        let refusals = 0;
        proxy.fault = (_, { authorization }) => {
          if (authorization!.includes('/us-east-1/')) return false;
          refusals += 1;
          return { status, body: '', headers: { 'x-amz-bucket-region': 'us-east-1' } };
        };
        await store.put(`region-${status}`, [small], { isExclusive: true });
        assert.deepEqual(await bytesOf(store.get(`region-${status}`)), small);
        assert.equal(refusals, 1);
      }
    });

    it('gives each address of the endpoint more than a second to connect', async () => {
      const { createConnection } = http.Agent.prototype;
      const timeouts: unknown[] = [];
      http.Agent.prototype.createConnection = function (options, ...rest) {
        timeouts.push((options as TcpNetConnectOpts).autoSelectFamilyAttemptTimeout);
        return createConnection.call(this, options, ...rest);
      };
      await keys('none/').finally(() => {
        http.Agent.prototype.createConnection = createConnection;
      });
      assert(timeouts.some((ms) => Number(ms) > 1000));
    });

    it('begins a listing where it is asked to', async () => {
      for (const name of ['1', '2', '3']) await store.put(`after/${name}`, [small]);
      const found: string[] = [];
      for await (const { key } of store.list('after/', 'after/1')) found.push(key);
      assert.deepEqual(found, ['after/2', 'after/3']);
    });

    it('does not take a web page for an empty bucket', async () => {
      for (const body of ['<html><body>Sign in</body></html>', 'Sign in', '']) {
        proxy.fault = () => ({ status: 200, body });
        await assert.rejects(keys(''), /not from an S3 service/);
      }
    });

    it('reports expired credentials without quoting secrets', async () => {
      store = await open({ AWS_SESSION_TOKEN: 'the-token' });
      proxy.fault = () => s3Error(400, 'ExpiredToken', `the-token, ${secretKey}`);
      await assert.rejects(keys(''), /ExpiredToken \(HTTP 400\): \(redacted\), \(redacted\)$/);
      const AWS_ENDPOINT_URL = `http://ada:secret@127.0.0.1:${proxy.port}`;
      await assert.rejects(open({ AWS_ENDPOINT_URL }), /^(?!.*secret).*without credentials/);
    });

    const noKeys = { AWS_ACCESS_KEY_ID: '', AWS_SECRET_ACCESS_KEY: '' };
    const expired = s3Error(400, 'ExpiredToken');

    it('reads a profile, and reads it again when its credentials expire', async () => {
      const path = join(cwd, 'credentials');
      const write = (id: string) =>
        fs.writeFileSync(
          path,
          `[holt]\nregion=eu-north-1\naws_access_key_id=${id}\naws_secret_access_key=${secretKey}\n`,
        );
      write('old');
      store = await open({ ...noKeys, AWS_PROFILE: 'holt', AWS_SHARED_CREDENTIALS_FILE: path });
      const seen: string[] = [];
      proxy.fault = (_, { authorization }) => {
        seen.push(authorization!.replace(/.*Credential=(.+?)\/\d+\/(.+?)\/.*/, '$1 $2'));
        write(accessKey);
        return seen.length === 1 && expired;
      };
      await keys('none/');
      assert.deepEqual(seen, ['old eu-north-1', `${accessKey} eu-north-1`]);
    });

    for (const role of ['container', 'web identity']) {
      it(`renews the credentials of a ${role} role`, async () => {
        const [mock, token] = [`http://127.0.0.1:${proxy.port}/role`, join(cwd, 'token')];
        fs.writeFileSync(token, 'token');
        store = await open({
          ...noKeys,
          ...(role === 'container'
            ? {
                AWS_CONTAINER_CREDENTIALS_FULL_URI: mock,
                AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: token,
              }
            : {
                AWS_ENDPOINT_URL_STS: mock,
                AWS_WEB_IDENTITY_TOKEN_FILE: token,
                AWS_ROLE_ARN: 'arn:aws:iam::1:role/holt',
              }),
        });
        const seen: unknown[] = [];
        proxy.fault = (line, headers) => {
          if (!line.includes('/role')) {
            return seen.push(headers['x-amz-security-token']) === 1
              ? expired
              : { status: 204, body: '' };
          }
          const Token = `token-${seen.length}`;
          const Expiration = new Date(Date.now() + 3_600_000).toISOString();
          const fields = {
            AccessKeyId: accessKey,
            SecretAccessKey: secretKey,
            Token,
            SessionToken: Token,
            Expiration,
          };
          if (role === 'container') return { status: 200, body: JSON.stringify(fields) };
          const tag = (name: string, text: string) => `<${name}>${text}</${name}>`;
          const credentials = tag(
            'Credentials',
            Object.entries(fields)
              .map((each) => tag(...each))
              .join(''),
          );
          const action = 'AssumeRoleWithWebIdentity';
          return {
            status: 200,
            body: tag(`${action}Response`, tag(`${action}Result`, credentials)),
          };
        };
        await store.remove('none');
        assert.deepEqual(seen, ['token-0', 'token-1']);
      });
    }
  });

  describe('the program', () => {
    let publicKey: string;
    let backup: string;
    let basePort: number;
    const withKey = '--decryption-key-file key.txt';

    function start(line: string): StartedProgram {
      const env = { ...awsEnvironment(proxy.port), TMPDIR: cwd, AWS_MAX_ATTEMPTS: '2' };
      started.push(
        new StartedProgram([process.execPath, program, ...line.split(' ')], { cwd, env }),
      );
      return started.at(-1)!;
    }

    async function holt(line: string, code = 0): Promise<string> {
      const command = start(line);
      assert.equal(await command.exited, code, command.output);
      return command.output;
    }

    async function call(port: number, ...args: (string | Buffer)[]): Promise<unknown> {
      const client = await eventually('the server listens', () => RespConnection.open(port));
      return client.call(...args).finally(() => client.close());
    }

    async function fill(port: number): Promise<void> {
      await eventually(
        'it takes writes',
        async () => (await call(port, 'MSET', 'a', '1', 'b', '2')) === 'OK',
      );
      assert.equal(await call(port, 'SET', 'large', large), 'OK');
    }

    const temporaries = (path = '') =>
      fs.readdirSync(join(cwd, path)).filter((name) => name.startsWith('.holt-'));

    before(async () => {
      execFileSync(tool('age-keygen'), ['-o', 'key.txt'], { cwd, stdio: 'ignore' });
      publicKey = /age1\w+/.exec(fs.readFileSync(join(cwd, 'key.txt'), 'utf8'))![0];
      const [port] = await freeBasePorts(1);
      await holt(`init --dir data --groups 2 --server 127.0.0.1:${port}`);
      start('server --dir data/server-1');
      basePort = port!;
      await fill(basePort);
      assert.equal(await call(port!, 'ACL', 'SETUSER', 'ada', 'on', '>password'), 'OK');
      backup = `backup --connect 127.0.0.1:${port! + 1} --to`;
    });
    afterEach(() => {
      for (const { output } of started)
        assert.doesNotMatch(output, RegExp(`${secretKey}|AGE-SECRET`));
    });

    it('backs up with encryption, and restores with Holt or with standard tools', async () => {
      const url = 's3://bucket/manual/today';
      assert.match(
        await holt(`${backup} ${url} --encrypt-to ${publicKey}`),
        /^(backed up .* to s3:.*\n){2}$/,
      );
      assert.match(await holt(`${backup} ${url}`, 1), /nothing is overwritten/);
      assert.match(await holt(`verify ${url}`, 2), /is encrypted.*All objects match/);
      const [port] = await freeBasePorts(1);
      await holt(`restore --from ${url} ${withKey} --dir restored --server 127.0.0.1:${port}`);
      const server = start('server --dir restored/server-1');
      await eventually(
        'it has the keys',
        async () => String(await call(port!, 'MGET', 'a', 'b')) === '1,2',
      );
      const client = await RespConnection.open(port!);
      assert(large.equals((await client.callBytes('GET', 'large')) as Buffer));
      assert.deepEqual(await client.call('ACL', 'USERS'), ['ada', 'default']);
      await client.call('DEL', 'a');
      assert.match(
        await holt(`undo --from ${url} ${withKey} --dir restored --yes`),
        /another cluster.*restored 1 key/s,
      );
      client.close();
      await server.stop();
      assert.deepEqual([temporaries(), temporaries('restored')], [[], []]);

      await rclone(proxy.port, 'copy', 'store:bucket/manual/today', join(cwd, 'copy'));
      const page = fs.readFileSync(
        join(import.meta.dirname, '../../../docs/object-storage.md'),
        'utf8',
      );
      const env = { PATH: `${tool('')}:${process.env.PATH}` };
      execFileSync('sh', ['-ec', /^find copy .*?done$/ms.exec(page)![0]], { cwd, env });
      const { folder } = JSON.parse(fs.readFileSync(join(cwd, 'copy/holt-backup.json'), 'utf8'));
      assert.match(await holt(`verify copy/${folder}`), /\nwhole\n$/);
    });

    for (const kind of kinds) {
      it(`exports from and to ${kind}, and finds damage there [slow]`, async () => {
        proxy.target = servers.get(kind)!.port;
        const url = 's3://bucket/exports/source';
        await holt(`${backup} ${url}/`);
        assert.match(await holt(`verify ${url}`), /^s3:.*\nwhole\n$/s);
        const exported = `export --from ${url} --to s3://bucket/exports/dump --encrypt-to ${publicKey}`;
        assert.match(await holt(exported), /exported 3 keys/);
        assert.match(await holt(exported, 1), /nothing is overwritten/);
        const input = await bytesOf(store.get('exports/dump'));
        const file = execFileSync(tool('age'), ['-d', '-i', 'key.txt'], {
          cwd,
          input,
          maxBuffer: 2 ** 25,
        });
        assert(file.indexOf('REDIS') === 0 && file.includes(large));

        const [key] = await keys('exports/source/', /data\.db/);
        await store.put(key!, [(await bytesOf(store.get(key!))).fill(7, 200, 300)]);
        assert.match(await holt(`verify ${url}`, 1), /data\.db\.gz.*\ndamaged: use another/);
        assert.match(await holt(`export --from ${url} --to dump.rdb`, 1), /data\.db\.gz/);
        assert.match(
          await holt(`${backup} local --encrypt-to ${publicKey}`, 2),
          /only with --to s3/,
        );
        proxy.fault = () => s3Error(503, 'SlowDown');
        assert.match(await holt(`verify ${url}`, 2), /after 2 attempts: SlowDown/);
        assert.deepEqual(temporaries(), []);
      });

      it(`keeps a schedule in ${kind} [slow]`, async () => {
        proxy.target = servers.get(kind)!.port;
        const [port] = await freeBasePorts(1);
        const server = start(
          `start --dir with-${kind} --port ${port} --http-port 0 --backup-dir s3://bucket/all --backup-every 1 ` +
            `--backup-keep 1 --backup-encrypt-to ${publicKey}`,
        );
        const manifests = () => keys('all/', /holt-backup/);
        const first = await eventually('there is a backup', async () => (await manifests())[0]);
        await eventually(
          'it is removed',
          async () => (await keys(first.replace(/holt-.*/, ''))).length === 0,
        );
        assert.doesNotMatch(server.output, /backup failed|cannot read/);
        proxy.fault = (line) => /^PUT/.test(line) && s3Error(403, 'QuotaExceeded');
        await server.prints(/QuotaExceeded.*backup failed/);
        assert.doesNotMatch(String(await call(port!, 'CONFIG', 'GET', '*')), RegExp(secretKey));
        assert.doesNotMatch(await holt(`status --dir with-${kind}`), /instead of a path/);
        await server.stop();
        await holt(
          `verify s3://bucket/${(await manifests()).at(-1)!.replace(/holt-.*/, '')} ${withKey}`,
        );
      });
    }

    it('undoes a deletion from an encrypted backup [slow]', async () => {
      await holt(`${backup} s3://bucket/undo --encrypt-to ${publicKey}`);
      assert.equal(await call(basePort, 'DEL', 'a', 'b'), 2);
      await holt(`undo --connect 127.0.0.1:${basePort} --from s3://bucket/undo ${withKey} --yes`);
      assert.deepEqual(await call(basePort, 'MGET', 'a', 'b'), ['1', '2']);
    });

    it('leaves no backup when it is killed at any write, and can be run again [slow]', async () => {
      const url = 's3://bucket/killed';
      for (let step = 1; ; step += 1) {
        let count = 0;
        const command = start(`${backup} ${url}`);
        proxy.fault = (line) =>
          /^P/.test(line) && ++count >= step && command.stop().then(() => 'reset' as const);
        if ((await command.exited) === 0) {
          assert(step > 8, `${step}`);
          assert.match(command.output, /is from an unfinished upload/);
          break;
        }
        assert.equal(await command.exited, null, command.output);
        assert.match(await holt(`verify ${url}`, 2), /is not a backup/);
      }
      await holt(`verify ${url}`);
      assert.deepEqual(temporaries(), []);
    });

    it('shares a path among servers, and cleans up after a killed upload [slow]', async () => {
      const ports = await freeBasePorts(3);
      await holt(`init --dir three ${ports.map((port) => `--server 127.0.0.1:${port}`).join(' ')}`);
      const startAll = (options: string) =>
        [1, 2, 3].map((n) => start(`server --dir three/server-${n}${options}`));
      let three = startAll('');
      const stopAll = () => Promise.all(three.map((each) => each.stop()));
      await fill(ports[0]!);
      await stopAll();
      const schedule = ' --backup-dir s3://bucket/shared --backup-every 1h';
      proxy.fault = (line) => /partNumber=2/.test(line) && 'hang';
      three = startAll(schedule);
      await eventually('an upload hangs', async () => (await uploads('shared/')).length > 0);
      await stopAll();
      proxy.fault = () => false;
      three = startAll(schedule);
      for (const port of ports) {
        await eventually('each server knows the backup', async () =>
          /backup_last_bytes:[1-9]/.test(String(await call(port, 'INFO', 'persistence'))),
        );
      }
      const names = new Set((await keys('shared/backup-')).map((key) => key.split('/')[1]));
      assert.deepEqual([names.size, await uploads('shared/')], [1, []]);
      await eventually('the local copies are gone', () =>
        [1, 2, 3].every((n) => temporaries(`three/server-${n}`).length === 0),
      );
      await stopAll();
      await holt(`verify s3://bucket/shared/${[...names][0]}`);
    });
  });
});
