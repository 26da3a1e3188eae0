// Clients with TLS: unchanged libraries, good and bad certificates, and those who get it wrong.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { type ConnectionOptions, connect as connectTls } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { Cluster, Redis } from 'ioredis';
import { createClient, createCluster } from 'redis';
import { makeAuthority, makeCertificate, type TestCertificate } from '../certificates.js';
import { ClusterUnderTest, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

const password = 'correct horse battery';
const host = '127.0.0.1';
const redisPy = fileURLToPath(
  new URL('../../../test/interop/programs/redis_py_tls.py', import.meta.url),
);
/** In all groups. */
const names = Array.from({ length: 50 }, (_, at) => `tls:${at}`);

describe('TLS for clients', () => {
  let files: string;
  let authority: TestCertificate;
  let stranger: TestCertificate;
  let client: TestCertificate;
  let ca: Buffer;
  let cluster: ClusterUnderTest;
  let server: ServerUnderTest;

  before(async () => {
    files = fs.mkdtempSync(join(os.tmpdir(), 'holt-tls-'));
    authority = makeAuthority(files, 'authority');
    stranger = makeAuthority(files, 'stranger');
    client = makeCertificate(files, 'client', { name: 'client', by: authority });
    ca = fs.readFileSync(authority.cert);
    const own = makeCertificate(files, 'server', { name: 'server', by: authority });
    cluster = await ClusterUnderTest.start({
      groupCount: 2,
      environment: { HOLT_REQUIREPASS: password },
      password,
      serverArguments: [
        '--tls-cert-file',
        own.cert,
        '--tls-key-file',
        own.key,
        '--tls-ca-cert-file',
        authority.cert,
        '--tls-auth-clients',
        'no',
      ],
    });
    server = cluster.server(1);
  });
  after(() => {
    cluster?.dispose();
    fs.rmSync(files, { recursive: true });
  });
  afterEach(async () => {
    const usual = { tls: 'optional', 'tls-auth-clients': 'no', 'tls-auth-clients-user': 'off' };
    const words = Object.entries(usual).flat();
    const connection = await open(presented(client));
    assert.equal(await connection.call('AUTH', password), 'OK');
    assert.equal(await connection.call('CONFIG', 'SET', ...words), 'OK');
    connection.close();
  });

  const open = (options: ConnectionOptions): Promise<RespConnection> =>
    RespConnection.openTls(server.basePort, options);

  const presented = ({ cert, key }: TestCertificate): ConnectionOptions => ({
    ca,
    cert: fs.readFileSync(cert),
    key: fs.readFileSync(key),
  });

  describe('is spoken by', () => {
    it('ioredis, at a proxy and as a cluster client', async () => {
      const plain = new Redis({ host, port: server.basePort, password, tls: { ca } });
      const clustered = new Cluster([{ host, port: server.clientPort }], {
        redisOptions: { password, tls: { ca } },
      });
      try {
        await Promise.all(names.map((name) => plain.set(name, name)));
        assert.deepEqual(await Promise.all(names.map((name) => clustered.get(name))), names);
        assert.equal(clustered.nodes('master').length, 2);
      } finally {
        plain.disconnect();
        clustered.disconnect();
      }
    });

    it('node-redis, at a proxy and as a cluster client', async () => {
      const socket = { tls: true, ca } as const;
      const plain = createClient({ url: `rediss://${server.baseAddress}`, password, socket });
      const clustered = createCluster({
        rootNodes: [{ url: `rediss://${server.address}` }],
        defaults: { password, socket },
      });
      try {
        await Promise.all([plain.connect(), clustered.connect()]);
        await Promise.all(names.map((name) => clustered.set(name, `${name}!`)));
        const values = await Promise.all(names.map((name) => plain.get(name)));
        assert.deepEqual(
          values,
          names.map((name) => `${name}!`),
        );
      } finally {
        plain.destroy();
        clustered.destroy();
      }
    });

    for (const mode of ['plain', 'cluster'] as const) {
      it(`redis-py, ${mode}`, async () => {
        const port = mode === 'plain' ? server.basePort : server.clientPort;
        const args = [redisPy, mode, String(port), password, authority.cert];
        const { code, stderr } = await runProgram('/usr/bin/python3', args);
        assert.equal(code, 0, stderr);
      });
    }

    it('redis-cli, at a proxy and following MOVED', async () => {
      const say = async (port: number, ...words: string[]): Promise<string> => {
        const access = ['--tls', '--cacert', authority.cert, '-a', password, '--no-auth-warning'];
        const { stdout } = await runProgram('redis-cli', [...access, '-p', `${port}`, ...words]);
        return stdout.trim();
      };
      for (const name of names.slice(0, 8)) {
        assert.equal(await say(server.basePort, 'SET', name, 'x'), 'OK');
        assert.equal(await say(server.clientPort, '-c', 'GET', name), 'x');
      }
    });
  });

  it('carries values of any size, in both directions', async () => {
    const connection = await open({ ca });
    assert.equal(await connection.call('AUTH', password), 'OK');
    const value = Buffer.alloc(5 * 1024 * 1024, 'holt');
    assert.equal(await connection.call('SET', 'tls:large', value), 'OK');
    const answers = await connection.pipeline(
      Array.from({ length: 10 }, () => ['GETRANGE', 'tls:large', 0, 1_000_000]),
    );
    const expected = value.subarray(0, 1_000_001).toString();
    assert(answers.every((answer) => answer === expected));
    connection.close();
  });

  it('is refused to clients with a certificate that does not count', async () => {
    await server.call('CONFIG', 'SET', 'tls-auth-clients', 'yes');
    const make = (file: string, more: object): TestCertificate =>
      makeCertificate(files, file, { name: file, by: authority, ...more });
    const cases: [string, ConnectionOptions, string][] = [
      ['no certificate', { ca }, 'this server wants a client certificate'],
      ['expired', presented(make('expired', { days: -1 })), 'certificate has expired'],
      ['self-signed', presented(make('alone', { by: undefined })), 'self-signed certificate'],
      [
        'of another authority',
        presented(make('foreign', { by: stranger })),
        'unable to verify the first certificate',
      ],
    ];
    for (const [what, options, reason] of cases) {
      const connection = await open(options);
      // The server may have answered before it is asked.
      const answer = await connection.call('PING').catch(() => undefined);
      assert(
        String(answer).startsWith('-ERR') && String(answer).includes(reason),
        `${what}: ${answer}`,
      );
      await connection.closed;
    }
    const good = await open(presented(make('good', {})));
    assert.match(String(await good.call('PING')), /^-NOAUTH/);
    good.close();
    // Without a certificate is enough now, but a wrong one is not.
    await server.call('CONFIG', 'SET', 'tls-auth-clients', 'optional');
    const without = await open({ ca });
    assert.match(String(await without.call('PING')), /^-NOAUTH/);
    without.close();
    const wrong = await open(cases[2]![1]);
    assert.match(String(await wrong.call('PING')), /certificate is not accepted/);
  });

  it('is refused by clients that do not trust the server, and its log says so', async () => {
    const args = ['--tls', '--cacert', stranger.cert, '-p', `${server.basePort}`, 'PING'];
    await runProgram('redis-cli', args);
    await eventually('the log has the reason', () =>
      server.log.includes('"the TLS handshake failed: tlsv1 alert unknown ca"'),
    );
  });

  it('resumes no session, whose certificate would not be looked at again', async () => {
    let ticket: Buffer | undefined;
    const first = await open({ ca });
    first.socket.on('session', (session: Buffer) => {
      ticket = session;
    });
    await first.call('PING');
    first.close();
    if (ticket === undefined) return;
    const second = await open({ ca, session: ticket });
    assert.equal(
      (second.socket as unknown as { isSessionReused(): boolean }).isSessionReused(),
      false,
    );
    second.close();
  });

  it('names the user by the certificate', async () => {
    const words = ['tls-auth-clients', 'optional', 'tls-auth-clients-user', 'CN'];
    assert.equal(await server.call('CONFIG', 'SET', ...words), 'OK');
    const owner = makeCertificate(files, 'owner', { name: 'default', by: authority });
    const connection = await open(presented(owner));
    assert.equal(await connection.call('ACL', 'WHOAMI'), 'default');
    connection.close();
    for (const [name, state, seen] of [
      ['reporter', 'on', 'reporter'],
      ['former', 'off', undefined],
    ] as const) {
      const rules = [state, 'resetpass', '+@all', '~*'];
      assert.equal(await server.call('ACL', 'SETUSER', name, ...rules), 'OK');
      const certificate = makeCertificate(files, name, { name, by: authority });
      await eventually(`${name} is known`, async () => {
        const users = (await server.call('ACL', 'USERS')) as string[];
        return users.includes(name);
      });
      const client = await open(presented(certificate));
      const answer = String(await client.call('ACL', 'WHOAMI'));
      assert(seen === undefined ? answer.startsWith('-NOAUTH') : answer === seen, answer);
      client.close();
    }
    const nobody = makeCertificate(files, 'nobody', { name: 'nobody', by: authority });
    const other = await open(presented(nobody));
    assert.match(String(await other.call('ACL', 'WHOAMI')), /^-NOAUTH/);
    assert.equal(await other.call('AUTH', password), 'OK');
    other.close();
  });

  it('can be required: a plain client is told so, and closed', async () => {
    await server.call('CONFIG', 'SET', 'tls', 'required');
    for (const port of [server.basePort, server.clientPort]) {
      const plain = await RespConnection.open(port);
      const answer = await plain.call('AUTH', password);
      assert.equal(answer, '-ERR this port takes only connections with TLS');
      await plain.closed;
    }
  });

  it('is used by holt, with the names that redis-cli gives the options', async () => {
    await server.call('CONFIG', 'SET', 'tls', 'required');
    const passwordFile = join(files, 'password');
    fs.writeFileSync(passwordFile, `${password}\n`);
    const access = ['--tls', '--cacert', authority.cert, '--password-file', passwordFile];
    const at = ['--connect', server.baseAddress];
    const status = await runHolt(['cluster', 'status', ...at, ...access]);
    assert.match(status.stdout, /^group /m, status.stderr);
    const list = ['members', 'list', '--connect', server.address, '--user', 'default'];
    assert.match((await runHolt([...list, ...access])).stdout, /leader/);
    const to = join(files, 'backup');
    const backup = await runHolt(['backup', '--to', to, '--connect', server.address, ...access]);
    assert.equal(backup.code, 0, backup.stderr);
    // As in a container, which has the variables of its server.
    const variables = {
      HOLT_TLS: 'required',
      HOLT_TLS_CA_CERT_FILE: authority.cert,
      HOLT_REQUIREPASS: password,
    };
    assert.match((await runHolt(['cluster', 'status', ...at], variables)).stdout, /^group /m);
    const plain = await runHolt(['cluster', 'status', ...at], { HOLT_REQUIREPASS: password });
    assert.equal(plain.stderr, 'holt: this port takes only connections with TLS (use --tls)\n');
    const untrusting = await runHolt(['cluster', 'status', ...at, '--tls'], variables);
    assert.equal(untrusting.code, 0);
    const stranger = ['--cacert', join(files, 'stranger.crt')];
    const wrong = await runHolt(['cluster', 'status', ...at, '--tls', ...stranger], variables);
    assert.match(wrong.stderr, /self-signed certificate in certificate chain \(use --cacert/);
  });

  it('lets a server join, whatever clients have to show', async () => {
    const words = ['tls', 'required', 'tls-auth-clients', 'yes'];
    assert.equal(await server.call('CONFIG', 'SET', ...words), 'OK');
    const newcomer = await cluster.newServer();
    const foreign = makeCertificate(files, 'newcomer', { name: 'newcomer', by: stranger });
    const own = ['--tls-cert-file', foreign.cert, '--tls-key-file', foreign.key];
    newcomer.launch([...newcomer.joinArguments(server), ...own]);
    await eventually('it has joined', () => !newcomer.isRunning || newcomer.log.includes('joined'));
    assert.match(newcomer.log, /"joined: replicas may be placed on this server"/);
    // The same certificate is of no use to a client.
    const refused = await open(presented(foreign));
    assert.match(String(await refused.call('PING')), /certificate is not accepted/);
  });

  it('logs only a few of many connections that fail, at any port', async () => {
    const target = cluster.server(2);
    const before = target.log.length;
    const noHello = Buffer.from([0x16, 3, 1, 0, 4, 9, 0, 0, 0]);
    for (const [port, bytes, line] of [
      [target.basePort, noHello, 'the TLS handshake failed'],
      [target.clientPort, Buffer.from('*x\r\n'), 'broke the protocol'],
      [target.busPort, Buffer.alloc(200, 'x'), 'it does not speak the bus protocol'],
    ] as const) {
      for (let count = 0; count < 50; count += 1) {
        const socket = net.connect(port, host).on('error', () => {});
        socket.resume().write(bytes);
        await new Promise((resolve) => socket.once('close', resolve));
      }
      // Lines are written in their order, and this command makes one.
      await target.call('CONFIG', 'SET', 'timeout', port);
      await eventually('the log is written', () => target.log.includes(`["timeout","${port}"]`));
      const lineCount = target.log.slice(before).split(line).length - 1;
      // Three in a minute, which may end meanwhile.
      assert(lineCount >= 1 && lineCount <= 6, `${lineCount} lines of "${line}"`);
    }
  });

  it('can be switched off: a client with TLS is told so at once', async () => {
    await server.call('CONFIG', 'SET', 'tls', 'off');
    await assert.rejects(open({ ca }), /wrong version number/);
    const access = ['--connect', server.baseAddress, '--cacert', authority.cert];
    const { stderr } = await runHolt(['cluster', 'status', ...access]);
    assert.match(stderr, /^holt: .*: wrong version number \(there is no TLS at this port\)\n$/);
    await server.call('CONFIG', 'SET', 'tls', 'optional');
  });

  it('answers a client that has sent all and closed its side by the end of the handshake', async () => {
    const socket = connectTls({ host, port: server.clientPort, ca, servername: '' });
    socket.end('PING\r\n');
    const [answer] = await once(socket, 'data');
    assert.match(String(answer), /^-NOAUTH/);
    socket.destroy();
  });

  it('counts clients whose handshake is not over, and does not wait for them for ever', async () => {
    const before = Number((await server.info('clients')).get('connected_clients'));
    const half = net.connect(server.clientPort, host);
    half.write(Buffer.from([0x16, 3, 1, 2, 0, 1]));
    const ended = new Promise((resolve) => half.once('close', resolve));
    half.on('error', () => {});
    half.resume();
    await eventually('the client is counted', async () => {
      return Number((await server.info('clients')).get('connected_clients')) === before + 1;
    });
    await ended;
    assert.match(server.log, /the TLS handshake failed: the client did not complete it in time/);
  });
});

describe('A server with TLS', () => {
  it('refuses to start with options that do not fit together', async () => {
    const files = fs.mkdtempSync(join(os.tmpdir(), 'holt-tls-'));
    const cluster = await ClusterUnderTest.create({ serverCount: 1 });
    try {
      const server = cluster.server(1);
      const { cert, key } = makeCertificate(files, 'server', { name: 'server' });
      const cases: [string[], RegExp][] = [
        [['--tls', 'required'], /Option tls: `required` needs a certificate/],
        [
          ['--tls-cert-file', cert, '--tls-key-file', key],
          /Option tls-auth-clients: `yes` needs the authorities of the clients' certificates/,
        ],
        [
          ['--tls-cert-file', cert, '--tls-key-file', cert, '--tls-auth-clients', 'no'],
          /Cannot read the key in tls-key-file ".*server.crt"/,
        ],
      ];
      for (const [words, reason] of cases) assert.match(await server.refusal(words), reason);
    } finally {
      cluster.dispose();
      fs.rmSync(files, { recursive: true });
    }
  });
});
