// The HTTP port of real servers: what the metrics count, health, and who may look.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { makeAuthority, makeCertificate } from '../certificates.js';
import { ClusterUnderTest, mainPath, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually, within } from './eventually.js';
import { httpArguments, httpGet, httpPortOf, scrape } from './http-client.js';
import { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

async function readiness(server: ServerUnderTest): Promise<string> {
  const { status, body } = await httpGet(httpPortOf(server), '/readyz');
  return `${status} ${body.trim()}`;
}

function untilReady(server: ServerUnderTest): Promise<unknown> {
  return eventually(`server ${server.number} is ready`, async () => {
    return (await readiness(server)) === '200 ready';
  });
}

async function atBase<Result>(
  { basePort }: ServerUnderTest,
  use: (client: RespConnection) => Promise<Result>,
): Promise<Result> {
  const client = await RespConnection.open(basePort);
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

describe('Metrics and health', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await ClusterUnderTest.create({
      hasElections: true,
      groupCount: 2,
      serverArguments: ['--enable-debug-command', 'local'],
    });
    await Promise.all(cluster.servers.map((server) => server.start(httpArguments(server))));
    await Promise.all(cluster.servers.map(untilReady));
    await cluster.spreadLeaders();
  });
  after(() => cluster?.dispose());

  const valuesOf = async (server: ServerUnderTest) => (await scrape(httpPortOf(server))).values;

  /** The sums over all servers. */
  async function sums(...names: string[]): Promise<number[]> {
    const all = await Promise.all(cluster.servers.map(valuesOf));
    return names.map((name) => all.reduce((sum, values) => sum + (values.get(name) ?? 0), 0));
  }

  it('counts every command, error and key once, whichever port was asked', async () => {
    for (const server of cluster.servers) {
      await atBase(server, async (client) => {
        for (let at = 0; at < 20; at++) {
          const name = `key:${server.number}:${at}`;
          assert.equal(await client.call('SET', name, 'v', 'EX', 1000), 'OK');
          await client.call('GET', name);
          await client.call('GET', `${name}:missing`);
        }
        assert.match(
          String(await client.call('LPUSH', `key:${server.number}:0`, 1)),
          /^-WRONGTYPE/,
        );
        await client.call('ECHO', 'a');
        // The proxy learns of the times and hits at the groups by this.
        await client.call('INFO', 'all');
      });
    }
    // Its slot is the first group's.
    assert.equal(await (await cluster.leaderOf(1)).call('SET', 'b', 'v'), 'OK');
    await cluster.converged();
    const expected = {
      'redis_commands_total{cmd="set"}': 61,
      'redis_commands_total{cmd="get"}': 120,
      'redis_commands_latencies_usec_count{cmd="get"}': 120,
      'redis_commands_total{cmd="echo"}': 3,
      'redis_commands_failed_calls_total{cmd="lpush"}': 3,
      'redis_errors_total{err="WRONGTYPE"}': 3,
      redis_total_error_replies: 3,
      redis_keyspace_hits_total: 60,
      redis_keyspace_misses_total: 60,
      'redis_db_keys{db="db0"}': 61,
      'redis_db_keys_expiring{db="db0"}': 60,
      holt_request_duration_seconds_count: 184,
      holt_proxy_commands_total: 183,
      'holt_raft_is_leader{group="1"}': 1,
      redis_cluster_state: 3,
    };
    const names = Object.keys(expected);
    const counted = async () => {
      const found = await sums(...names);
      return Object.fromEntries(names.map((name, at) => [name, found[at]]));
    };
    assert.deepEqual(await counted(), expected);
    const [commits] = await sums('holt_raft_commit_duration_seconds_count');
    assert(commits! >= 64, `${commits}`);
    for (const server of cluster.servers) await server.call('CONFIG', 'RESETSTAT');
    assert.deepEqual(await counted(), expected);
    for (const server of cluster.servers) {
      await atBase(server, (client) => client.call('CONFIG', 'RESETSTAT'));
    }
    assert.deepEqual(await counted(), expected);
  });

  it('counts transactions once, whether the base port or a group executes them', async () => {
    const names = ['total{cmd="watch"}', 'total{cmd="exec"}', 'latencies_usec_count{cmd="exec"}'];
    const counted = () => sums(...names.map((name) => `redis_commands_${name}`));
    await atBase(cluster.server(1), async (client) => {
      for (const words of [['MULTI'], ['PING'], ['EXEC']]) await client.call(...words);
      assert.deepEqual(await counted(), [0, 1, 1]);
      for (const words of [['WATCH', 'n'], ['MULTI'], ['INCR', 'n'], ['EXEC'], ['INFO', 'all']]) {
        await client.call(...words);
      }
      assert.deepEqual(await counted(), [1, 2, 2]);
    });
  });

  it('counts the time for which a command was held, and a loop that was blocked', async () => {
    const server = cluster.server(1);
    const names = ['holt_request_duration_seconds_sum', 'holt_event_loop_stalled_seconds_total'];
    const before = await valuesOf(server);
    await atBase(server, async (client) => {
      await Promise.all([client.call('CLIENT', 'PAUSE', 500, 'WRITE'), client.call('SET', 'k', 1)]);
    });
    await server.call('DEBUG', 'SLEEP', '0.6');
    await eventually('both are counted', async () => {
      const after = await valuesOf(server);
      return names.every((name) => after.get(name)! - before.get(name)! > 0.4);
    });
  });

  it('stays readable whatever errors scripts make up', async () => {
    const server = cluster.server(1);
    const script = "return redis.error_reply(ARGV[1] .. ' text')";
    await atBase(server, async (client) => {
      await client.call('EVAL', script, 0, 'A"}\\');
      await client.call('EVAL', script, 0, 'L'.repeat(1_000_000));
      await Promise.all(
        Array.from({ length: 2000 }, (_, at) => client.call('EVAL', script, 0, `E${at}`)),
      );
    });
    const series = [...(await valuesOf(server)).keys()].filter((name) => name.includes('{err='));
    assert(series.includes('redis_errors_total{err="A\\"}\\\\"}'));
    assert(series.length < 400, `${series.length}`);
    assert(series.every((name) => name.length < 200));
  });

  it('serves clients, health checks and scrapers while hundreds of others hang', async () => {
    const server = cluster.server(1);
    const port = httpPortOf(server);
    const hanging = [];
    try {
      for (let at = 0; at < 300; at++) {
        const socket = net.connect(port, '127.0.0.1').on('error', () => socket.destroy());
        hanging.push(socket);
        await once(socket, 'connect');
        socket.write(['', 'GET /metr', 'GET /metrics HTTP/1.1\r\n\r\n'][at % 3]!);
      }
      assert.equal((await httpGet(port, '/livez')).body, 'ok\n');
      const scrapes = await Promise.all(Array.from({ length: 100 }, () => scrape(port)));
      assert(scrapes.every(({ values }) => values.get('redis_up') === 1));
      assert.equal(await atBase(server, (client) => client.call('SET', 'k', 2)), 'OK');
    } finally {
      for (const socket of hanging) socket.destroy();
    }
  });

  it('holt health says it in a word and an exit code', async () => {
    const server = cluster.server(2);
    const health = async (args: string[], environment = {}) => {
      const { code, stdout } = await runHolt(['health', ...args], environment);
      return `${code} ${stdout}`.trim();
    };
    const port = String(httpPortOf(server));
    assert.equal(await health(['--connect', `localhost:${port}`, '--wait', '60']), '0 ready');
    assert.equal(await health(['--live'], { HOLT_HTTP_PORT: port, HOLT_HTTP_BIND: '*' }), '0 ok');
    assert.equal(await health(['--connect', server.baseAddress]), '1 unreachable');
    // In a checkout it would find the cluster that `npm start` has left.
    const elsewhere = { cwd: '/dev', environment: {} };
    const lost = await runProgram(process.execPath, [mainPath, 'health'], elsewhere);
    assert.deepEqual([lost.code, lost.stdout], [2, '']);
    assert.equal(await health(['--connect', 'no address']), '2');
    assert.equal(await health(['--connect', `localhost:${port}`, '--wait', 'long']), '2');
  });

  it('a server that comes back is ready only when it has what it missed', async () => {
    const [first, , third] = cluster.servers as [ServerUnderTest, unknown, ServerUnderTest];
    await third.kill9();
    await atBase(first, async (client) => {
      for (let at = 0; at < 600; at++) assert.equal(await client.call('SET', 'b', at), 'OK');
    });
    const leader = await cluster.leaderOf(1);
    const values = await valuesOf(leader.server);
    assert.equal(values.get('holt_raft_member_connected{group="1",member="3"}'), 0);
    assert(values.get('holt_raft_member_lag_entries{group="1",member="3"}')! >= 600);
    third.launch(httpArguments(third));
    await untilReady(third);
    const applied = Number((await third.info('raft')).get('raft_applied_index'));
    assert(applied >= values.get('holt_raft_commit_index{group="1"}')!);
  });

  it('without a majority a server says so at once, and is not ready after 30 s [slow]', async () => {
    const [first, ...others] = cluster.servers as ServerUnderTest[];
    const withoutReplicas = await cluster.newServer();
    withoutReplicas.launch([
      ...withoutReplicas.joinArguments(first!),
      ...httpArguments(withoutReplicas),
    ]);
    await Promise.all([first!, withoutReplicas].map(untilReady));
    await Promise.all(others.map((server) => server.kill9()));
    await eventually('it is shown', async () => (await readiness(first!)) === '200 leaderless');
    await within(90_000, 'it counts', async () => (await readiness(first!)) === '503 leaderless');
    await eventually(
      'it counts where no replica is',
      async () => (await readiness(withoutReplicas)) === '503 leaderless',
    );
    const values = await valuesOf(first!);
    const names = ['holt_ready', 'redis_cluster_state', 'holt_raft_leader{group="2"}', 'redis_up'];
    assert.deepEqual(
      names.map((name) => values.get(name)),
      [0, 0, 0, 1],
    );
    assert.equal((await httpGet(httpPortOf(first!), '/livez')).status, 200);
    const { code, stdout } = await runHolt([
      'health',
      '--connect',
      `127.0.0.1:${httpPortOf(first!)}`,
    ]);
    assert.deepEqual([code, stdout], [1, 'leaderless\n']);

    await first!.stop();
    await first!.start(httpArguments(first!));
    assert.equal(await readiness(first!), '503 starting');
    await others[0]!.start();
    await untilReady(first!);
  });
});

describe('The HTTP port of one server', () => {
  const password = 'correct horse';
  let cluster: ClusterUnderTest;
  let files: string;

  beforeEach(() => {
    files = fs.mkdtempSync(join(os.tmpdir(), 'holt-http-'));
  });
  afterEach(() => {
    cluster?.dispose();
    fs.rmSync(files, { recursive: true });
  });

  it('does not open beyond loopback without a password', async () => {
    cluster = await ClusterUnderTest.create({ serverCount: 1 });
    const server = cluster.server(1);
    const refusal = await server.refusal([...httpArguments(server), '--http-bind', '0.0.0.0']);
    assert.match(refusal, /Cannot open the HTTP port on 0\.0\.0\.0 without a password/);
  });

  it('opens when another program lets go of it, and data is served meanwhile', async () => {
    cluster = await ClusterUnderTest.create({ serverCount: 1 });
    const server = cluster.server(1);
    const holder = net.createServer().listen(httpPortOf(server), '127.0.0.1');
    try {
      await once(holder, 'listening');
      await server.start(httpArguments(server));
      assert.equal(await (await cluster.leader()).call('SET', 'k', 1), 'OK');
      assert.match(server.log, /the HTTP port is in use/);
    } finally {
      holder.close();
    }
    await untilReady(server);
  });

  it('takes the users of the cluster, TLS, and certificates of clients', async () => {
    const authority = makeAuthority(files, 'authority');
    const own = makeCertificate(files, 'server', { name: 'server', by: authority });
    const shown = (by: typeof authority, file: string) => {
      const { cert, key } = makeCertificate(files, file, { name: 'monitor', by });
      return { cert: fs.readFileSync(cert), key: fs.readFileSync(key) };
    };
    const environment = { HOLT_REQUIREPASS: password };
    cluster = await ClusterUnderTest.create({ serverCount: 1, environment, password });
    const server = cluster.server(1);
    await server.start([
      ...httpArguments(server),
      '--http-bind',
      '0.0.0.0',
      '--tls-auth-clients',
      'no',
      '--tls-cert-file',
      own.cert,
      '--tls-key-file',
      own.key,
      '--tls-ca-cert-file',
      authority.cert,
    ]);
    await untilReady(server);
    const ca = fs.readFileSync(authority.cert);
    const status = async (options: object) =>
      (await httpGet(httpPortOf(server), '/metrics', options)).status;
    assert.equal(await status({ ca }), 401);
    assert.equal(await status({ ca, auth: 'monitor:secret' }), 401);
    assert.equal(await server.call('ACL', 'SETUSER', 'monitor', 'on', '>secret', '+info'), 'OK');
    const { body } = await httpGet(httpPortOf(server), '/metrics', { ca, auth: 'monitor:secret' });
    assert.match(body, /^holt_tls_certificate_left_seconds 25\d{5}$/m);
    assert.match(body, /^redis_acl_access_denied_auth_total 1$/m);

    const strict = ['tls', 'required', 'tls-auth-clients', 'yes', 'tls-auth-clients-user', 'CN'];
    const admin = await server.connect();
    try {
      assert.equal(await admin.call('CONFIG', 'SET', ...strict), 'OK');
      assert.equal(await status({ auth: 'monitor:secret' }), 403);
      assert.equal(await status({ ca, auth: 'monitor:secret' }), 403);
      assert.equal(await status({ ca, ...shown(makeAuthority(files, 'stranger'), 'false') }), 403);
      const monitor = { ca, ...shown(authority, 'monitor') };
      assert.equal(await status(monitor), 200);
      assert.equal(await readiness(server), '200 ready');
      assert.equal((await httpGet(httpPortOf(server), '/livez', { ca })).status, 200);
      assert.equal(await admin.call('ACL', 'DELUSER', 'monitor'), 1);
      assert.equal(await status(monitor), 401);
    } finally {
      admin.close();
    }
  });
});
