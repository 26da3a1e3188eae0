// Debian's Prometheus and redis_exporter, beside a cluster.

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { join } from 'node:path';
import { alerts, alertsPath, panelQueries } from '../deploy/boards.js';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { httpArguments, httpGet, httpPortOf, type Scraped, scrape } from './http-client.js';
import { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

/** Metrics of the exporter that have no meaning here. */
const leftOut = [
  // About the exporter itself.
  /^redis_(exporter_|target_scrape_|last_key_groups_)/,
  // About jemalloc, threads for sockets, and the gossip of Redis Cluster.
  /^redis_(allocator_|io_threads_active|config_io_threads|cpu_\w+_main_thread_)/,
  /^redis_cluster_(messages_|my_epoch)/,
  // It takes `subexpiry` in INFO keyspace for a field of KeyDB.
  /^redis_db_keys_cached\b/,
  // What it makes of Holt's own fields in INFO cluster, which are `holt_cluster_…` here.
  /^redis_cluster_(servers|failures_tolerated|(\w+_)?groups|\w+_replicas)$/,
];

/** For each alert, series under which it fires: a sample a minute, for an hour. */
const problems: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  HoltServerDown: { up: '0' },
  HoltServerNotReady: { holt_ready: '0' },
  HoltGroupWithoutLeader: { holt_raft_leader: '0', holt_raft_voters: '3' },
  HoltRedundancyLost: { holt_cluster_degraded_groups: '1' },
  HoltMemberUnreachable: { holt_raft_member_connected: '0' },
  HoltMemberLagging: { holt_raft_member_lag_entries: '5000', holt_raft_member_connected: '1' },
  HoltFrequentElections: { holt_raft_elections_total: '0+1' },
  HoltReplicaStuck: { holt_raft_held_index: '912' },
  HoltReplicasDiffer: { holt_cluster_differing_groups: '1' },
  HoltDiskLow: { holt_disk_low: '1' },
  HoltDiskFillsUp: { holt_disk_usable_bytes: '10000', holt_disk_needed_bytes: '8000+2' },
  HoltHistoryCutShort: { holt_history_cut_short: '1' },
  HoltWritesSlowed: { 'holt_writes_delayed_seconds_total backlog="log"': '0+30' },
  HoltVoterLeftBehind: { holt_voters_left_behind: '1' },
  HoltMemoryRunsOut: { holt_value_memory_needed_bytes: '95', holt_value_memory_limit_bytes: '100' },
  HoltMaxmemoryNear: {
    redis_memory_used_dataset_bytes: '95',
    redis_memory_max_bytes: '100',
    holt_ready: '1',
    'redis_instance_info maxmemory_policy="noeviction"': '1',
  },
  HoltClientsNearLimit: {
    redis_connected_clients: '95',
    redis_max_clients: '100',
    holt_ready: '1',
  },
  HoltSlowRequests: slow('holt_request_duration_seconds'),
  HoltSlowDisk: slow('holt_raft_log_write_duration_seconds'),
  HoltEventLoopStalls: { holt_event_loop_stalled_seconds_total: '0+10' },
  HoltUncertainReplies: { holt_uncertain_replies_total: '0+1' },
  HoltSnapshotsFail: { redis_rdb_last_bgsave_status: '0', holt_ready: '1' },
  HoltSlotMoveStalled: { holt_slot_move_left_bytes: '1000', holt_slot_move_bytes_per_second: '0' },
  HoltSlotsStayHeld: { holt_rounds_oldest_loan_seconds: '45' },
  HoltCertificateEndsSoon: { holt_tls_certificate_left_seconds: '86400' },
  HoltBackupTooOld: { holt_backup_age_seconds: '7300', holt_backup_every_seconds: '3600' },
  HoltBackupsFail: { holt_backup_last_status: '0' },
  HoltBackupHookFails: { holt_backup_hook_last_status: '0' },
  HoltArchiveBehind: { holt_archive_lag_seconds: '61' },
  HoltArchiveFails: { holt_archive_last_status: '0' },
  HoltArchiveGap: { holt_archive_gaps: '1' },
  HoltFeedBehind: { holt_feed_lag_seconds: '61' },
  HoltFeedOutboxFull: { holt_feeds_overflowing: '0', holt_feeds_refusing_writes: '1' },
  HoltFeedGap: { holt_feed_gaps: '0+1' },
};

function slow(name: string): Record<string, string> {
  const bucket = (bound: string): string => `${name}_bucket le="${bound}"`;
  return { [bucket('0.01')]: '0+90', [bucket('1')]: '0+100', [bucket('+Inf')]: '0+100' };
}

/** The names of the labels of each series, as `name{a,b}`. */
function shapesOf({ values }: Scraped): Set<string> {
  const shape = (series: string): string => series.replace(/="(\\.|[^"\\])*"/g, '');
  return new Set([...values.keys()].map(shape));
}

describe('Prometheus', () => {
  let cluster: ClusterUnderTest;
  const children: ChildProcess[] = [];

  function run(program: string, ...args: string[]): void {
    children.push(spawn(program, args, { stdio: 'ignore', cwd: cluster.directory }));
  }

  /** Commands of every kind that makes a metric appear. */
  async function work(port: number): Promise<void> {
    const client = await RespConnection.open(port);
    try {
      await client.call(
        'CONFIG',
        'SET',
        'slowlog-log-slower-than',
        0,
        'latency-monitor-threshold',
        1,
      );
      await client.call('SET', 'a', 1, 'EX', 1000);
      await client.call('GET', 'a');
      await client.call('LPUSH', 'a', 1);
      await client.call('EVAL', 'for i = 1, 1e6 do end', 1, 'a');
    } finally {
      client.close();
    }
  }

  async function exported(address: string): Promise<Scraped> {
    const [port] = await freeBasePorts(1, 0);
    run(
      'prometheus-redis-exporter',
      '-redis.addr',
      address,
      '-web.listen-address',
      `127.0.0.1:${port}`,
      '-redis-only-metrics',
      '-include-system-metrics',
    );
    return eventually('the exporter has asked', async () => {
      const scraped = await scrape(port!);
      return scraped.values.get('redis_up') === 1 ? scraped : undefined;
    }) as Promise<Scraped>;
  }

  before(async () => {
    cluster = await ClusterUnderTest.create({ hasElections: true });
    const backups = ['--backup-dir', join(cluster.directory, 'backups'), '--backup-every', '3600'];
    const archive = ['--archive', join(cluster.directory, 'archive')];
    await Promise.all(
      cluster.servers.map((server) =>
        server.start([
          ...httpArguments(server),
          ...archive,
          ...(server.number === 1 ? backups : []),
        ]),
      ),
    );
    await cluster.leader();
  });
  after(async () => {
    const running = children.filter(({ exitCode, pid }) => exitCode === null && pid !== undefined);
    for (const child of running) child.kill('SIGKILL');
    await Promise.all(running.map((child) => once(child, 'exit')));
    cluster?.dispose();
  });

  it('finds each metric of redis_exporter with its type and labels', async () => {
    const leader = await cluster.leader();
    const [plain, clustered] = (await freeBasePorts(2, 0)) as [number, number];
    const redis = ['--bind', '127.0.0.1', '--save', ''];
    run('redis-server', '--port', `${plain}`, ...redis, '--appendonly', 'yes');
    run('redis-server', '--port', `${clustered}`, ...redis, '--cluster-enabled', 'yes');
    for (const port of [plain, clustered])
      await eventually('Redis works', () => work(port).then(() => true));
    await work(leader.basePort);
    const ours = await scrape(httpPortOf(leader));
    const shapes = shapesOf(ours);
    for (const address of [`127.0.0.1:${plain}`, `127.0.0.1:${clustered}`, leader.baseAddress]) {
      const theirs = await exported(address);
      const isMeant = (name: string): boolean => !leftOut.some((pattern) => pattern.test(name));
      const types = [...theirs.types].filter(([name]) => isMeant(name));
      assert(types.length > 80, `${types.length}`);
      assert.deepEqual(
        types.filter(([name, type]) => ours.types.get(name) !== type),
        [],
        address,
      );
      const missing = [...shapesOf(theirs)].filter((each) => isMeant(each) && !shapes.has(each));
      assert.deepEqual(missing, [], address);
    }
    const theirs = await exported(leader.baseAddress);
    for (const name of [
      'redis_db_keys{db="db0"}',
      'redis_db_keys_expiring{db="db0"}',
      'redis_process_id',
      'redis_commands_total{cmd="set"}',
      'redis_commands_failed_calls_total{cmd="lpush"}',
      'redis_errors_total{err="WRONGTYPE"}',
      'redis_keyspace_hits_total',
      'redis_config_maxclients',
      'redis_total_system_memory_bytes',
      'redis_aof_enabled',
    ]) {
      assert(ours.values.get(name)! > 0, name);
      assert.equal(ours.values.get(name), theirs.values.get(name), name);
    }
  });

  it('fires each alert under the problem that it is for', async () => {
    assert.deepEqual(
      Object.keys(problems),
      alerts.map(({ name }) => name),
    );
    const tests = Object.entries(problems).map(([name, series]) => ({
      name,
      interval: '1m',
      input_series: Object.entries(series).map(([text, values]) => {
        const [metric, ...labels] = text.split(' ');
        const all = ['job="holt"', 'instance="a"', ...labels];
        return {
          series: `${metric}{${all}}`,
          values: `${values}${/[+-]/.test(values) ? '' : '+0'}x60`,
        };
      }),
      promql_expr_test: [
        {
          expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
          eval_time: '60m',
          exp_samples: [{ labels: `{alertname="${name}"}`, value: 1 }],
        },
      ],
    }));
    const path = join(cluster.directory, 'alerts-test.json');
    fs.writeFileSync(path, JSON.stringify({ rule_files: [alertsPath], tests }));
    const { code, stdout, stderr } = await runProgram('promtool', ['test', 'rules', path], {
      deadlineMs: 100_000,
    });
    assert.equal(code, 0, stdout + stderr);
  });

  it('scrapes the servers, evaluates every alert and panel, and notices a problem', async () => {
    const [port] = await freeBasePorts(1, 0);
    const targets = cluster.servers.map((server) => `127.0.0.1:${httpPortOf(server)}`);
    const configuration = {
      global: { scrape_interval: '2s', evaluation_interval: '1s' },
      rule_files: [alertsPath],
      scrape_configs: [{ job_name: 'holt', static_configs: [{ targets }] }],
    };
    fs.writeFileSync(join(cluster.directory, 'prometheus.yml'), JSON.stringify(configuration));
    run(
      'prometheus',
      '--config.file',
      'prometheus.yml',
      '--storage.tsdb.path',
      'prometheus',
      '--web.listen-address',
      `127.0.0.1:${port}`,
    );
    const api = async (path: string) => {
      const { status, body } = await httpGet(port!, `/api/v1/${path}`);
      assert.equal(status, 200, body);
      return JSON.parse(body).data;
    };
    const query = async (text: string): Promise<unknown[]> =>
      (await api(`query?query=${encodeURIComponent(text)}`)).result;
    const rules = async (): Promise<{ name: string; health: string; state: string }[]> =>
      (await api('rules')).groups[0].rules;

    for (const { title, expr } of panelQueries) {
      const text = expr
        .replaceAll('$instance', '.*')
        .replaceAll('$job', 'holt')
        .replaceAll('$__rate_interval', '1m');
      await eventually(`the panel ${title} shows something`, async () => {
        if ((await query(text)).length > 0) return true;
        await work(cluster.server(1).basePort);
        return false;
      });
    }
    // These may be pending on a machine that is busy with other work, or has a full disk.
    const ofMachine = /^Holt(Slow|EventLoop|DiskFillsUp)/;
    await eventually('all rules are evaluated, and none finds anything', async () => {
      const all = await rules();
      assert.deepEqual(
        all.map(({ name, health }) => [name, health]),
        alerts.map(({ name }) => [name, 'ok']),
      );
      assert.deepEqual(
        all.filter(({ name, state }) => state !== 'inactive' && !ofMachine.test(name)),
        [],
      );
      return (await query('up == 1')).length === 3;
    });

    const [lost, full] = await cluster.followers();
    await lost!.kill9();
    assert.equal(await full!.call('CONFIG', 'SET', 'min-free-disk', '1024gb'), 'OK');
    await eventually('the alerts are raised', async () => {
      const raised = (await rules()).filter(({ state }) => state !== 'inactive');
      return ['HoltServerDown', 'HoltMemberUnreachable', 'HoltDiskLow'].every((wanted) =>
        raised.some(({ name }) => name === wanted),
      );
    });
  });
});
