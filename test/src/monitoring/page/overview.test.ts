// The figures and rows that the dashboard gets.

import assert from 'node:assert/strict';
import { noSearchStatistics } from '../../../../sqlite-sm/index.js';
import { percentileMs, RecentVitals } from '../../../../src/monitoring/page/activity.js';
import type { Vitals } from '../../../../src/monitoring/vitals.js';
import { MadeUpCluster, replicaVitals, vitalsOf } from './made-up.js';

const MiB = 1024 ** 2;

describe('The overview of the dashboard', () => {
  it('marks leaders, followers, and the replicas of a server that is down', () => {
    const cluster = new MadeUpCluster(3, 3);
    assert.equal(cluster.overview().summary, '3 servers · 3 groups · 4,500 keys');
    cluster.kill(3);
    const { servers, groups } = cluster.overview();
    assert.deepEqual(
      servers.map(({ state, level, replicas }) => [state, level, replicas]),
      [
        ['up', undefined, { leader: [1, 3], follower: [2] }],
        ['up', undefined, { leader: [2], follower: [1, 3] }],
        ['down', 'failure', { failed: [1, 2, 3] }],
      ],
    );
    assert.equal(groups[0]!.state, 'without server 3');
  });

  it('shows a server of an earlier release without figures, and finds no fault with it', () => {
    const cluster = new MadeUpCluster();
    cluster.heard.delete(1);
    cluster.status.servers[0]!.version = '0.3.0';
    const { servers, troubles: problems, summary } = cluster.overview();
    assert.deepEqual([servers[0]!.state, servers[0]!.gauges, problems], ['up', [], []]);
    assert.match(servers[0]!.note, /from release 0.4.0 on/);
    assert.equal(summary, '3 servers · 1 group');
  });

  it('stays small with a thousand groups, and has those with a problem first', () => {
    const cluster = new MadeUpCluster(31, 1000);
    cluster.kill(20);
    cluster.status.groups[776]!.leader = null;
    for (const { vitals } of cluster.heard.values()) vitals!.replicas = [];
    const overview = cluster.overview();
    assert.deepEqual([overview.servers[0]!.server, overview.groups[0]!.group], [20, 777]);
    const { length } = JSON.stringify(overview);
    assert(length < 30_000, `${length} bytes`);
  });

  it("has search only with indexes, and adds up the leaders' figures", () => {
    const cluster = new MadeUpCluster(3, 2);
    assert.equal(cluster.overview().search, undefined);
    const own = { indexCount: 3, singleShardCount: 1, documentCount: 600, byteLength: MiB };
    for (const { vitals } of cluster.heard.values()) {
      for (const replica of vitals!.replicas) {
        replica.search = { ...noSearchStatistics, ...own, backfillCount: 1, backlogCount: 4 };
      }
    }
    assert.deepEqual(cluster.overview().search, {
      indexes: '4, 1 being built',
      documents: '1,200',
      failures: '0',
      memory: '2.0 MiB',
      backlog: '8',
      perSecond: '0',
    });
    cluster.heard.delete(2);
    assert.equal(cluster.overview().search?.documents, '–');
  });

  it('names the indexes with failed documents, unless keys are hidden', () => {
    const cluster = new MadeUpCluster(3, 2);
    for (const { vitals } of cluster.heard.values()) {
      for (const replica of vitals!.replicas) {
        replica.search = { ...noSearchStatistics, indexCount: 3, failureCount: 2 };
        replica.indexesWithFailures = [
          { db: 0, name: 'books' },
          { db: 15 + replica.group, name: 'jobs' },
        ];
      }
    }
    assert.equal(
      cluster.overview().search!.indexesWithFailures,
      'books, jobs (db 16), jobs (db 17)',
    );
    assert.doesNotMatch(JSON.stringify(cluster.overview(false)), /books|jobs/);
  });

  it('has the share of data in memory and the cold reads of a server that has cold data', () => {
    const recent = new RecentVitals();
    const cluster = new MadeUpCluster();
    for (const at of [1, 2]) {
      const cold = { bytes: 3 * 2 ** 30, reads: 500 * at, readMs: 750 * at };
      const vitals = { ...cluster.vitals(1), monotonicMs: 2000 * at, cold };
      vitals.memory.dataBytes = 4 * 2 ** 30;
      Object.assign(cluster.heard.get(1)!, recent.add([{ server: 1, ageMs: 0, vitals }])[0]);
    }
    const texts = cluster
      .overview()
      .servers.map(({ gauges }) =>
        gauges.filter(({ name }) => /In memory|Cold/.test(name)).map(({ text }) => text),
      );
    assert.deepEqual(texts, [['25 % of 4.0 GiB', '250/s, 1.5 ms'], [], []]);
  });

  it('has the rate of searches of a server that reports them', () => {
    const recent = new RecentVitals();
    const [, later] = [10, 30].map((searchCount, at) => {
      const vitals = { ...vitalsOf(1), monotonicMs: 2000 * at };
      vitals.requests.searchCount = searchCount;
      return recent.add([{ server: 1, ageMs: 0, vitals }])[0]!;
    });
    assert.equal(later!.activity?.searchesPerSecond, 10);
  });

  it('has no keys among the hot ones that do not stand out', () => {
    const cluster = new MadeUpCluster();
    cluster.vitals(1).hotKeys = [
      { database: 0, name: 'often', perSecond: 200, share: 0.02 },
      { database: 0, name: 'seldom', perSecond: 50, share: 0.005 },
    ];
    const names = cluster.overview().hotKeys.map(({ name }) => name);
    assert.deepEqual(names, ['often']);
  });

  it('does not know the lag while a replica is not connected', () => {
    const cluster = new MadeUpCluster();
    cluster.vitals(1).replicas[0]!.members = [
      { server: 2, isConnected: true, lagEntries: 7 },
      { server: 3, isConnected: false, lagEntries: 9000 },
    ];
    assert.equal(cluster.overview().figures.lag, null);
  });

  it('has the time left for slots and for replicas', () => {
    const cluster = new MadeUpCluster(3, 2);
    const progress = { sentBytes: 10 * MiB, leftBytes: 30 * MiB, bytesPerSecond: 2 * MiB };
    cluster.status.moves = [
      { from: 2, to: 1, slots: [[9000, 9000]] },
      { from: 1, to: 2, slots: [[0, 99]], progress },
    ];
    const recent = new RecentVitals();
    for (const [monotonicMs, doneBytes] of [
      [0, 0],
      [2000, 2 * MiB],
    ] as const) {
      const transfers = [{ server: 3, doneBytes, totalBytes: 200 * MiB }];
      const replicas = [{ ...replicaVitals(1, true), transfers }];
      const vitals = { ...vitalsOf(1), monotonicMs, replicas };
      Object.assign(cluster.heard.get(1)!, recent.add([{ server: 1, ageMs: 0, vitals }])[0]);
    }
    assert.deepEqual(
      cluster.overview().moves.map(({ title, text }) => `${title}: ${text}`),
      [
        '100 slots from group 1 to group 2: 10 MiB of 40 MiB · 2.0 MiB/s · 15 s left',
        'Replica of group 1 to server 3: 2.0 MiB of 200 MiB · 1.0 MiB/s · 3 min left',
        '1 slot from group 2 to group 1: waiting',
      ],
    );
  });

  it('orders slow commands by their age on the clock of their own server', () => {
    const cluster = new MadeUpCluster();
    cluster.vitals(2).wallMs += 3_600_000;
    for (const [server, ago] of [
      [1, 5],
      [2, 40],
      [3, -100],
    ] as const) {
      const at = cluster.vitals(server).wallMs / 1000 - ago;
      cluster.vitals(server).slowCommands = [{ at, microseconds: 25_000, words: ['KEYS', '*'] }];
    }
    assert.deepEqual(
      cluster.overview().slowCommands.map(({ server, ago }) => `${server}: ${ago}`),
      ['3: 0 s', '1: 5 s', '2: 40 s'],
    );
  });

  it('shows invisible characters of a key, cuts it, and keeps it from who may not see it', () => {
    const cluster = new MadeUpCluster();
    const name = `secret\n\u202e${'x'.repeat(200)}`;
    cluster.vitals(1).hotKeys = [{ database: 0, name, perSecond: 500, share: 1 }];
    cluster.vitals(1).slowCommands = [{ at: 0, microseconds: 1, words: ['GET', name] }];
    assert.equal(cluster.overview().hotKeys[0]!.name, `secret\\x0a\\u{202e}${'x'.repeat(92)}…`);
    const hidden = cluster.overview(false);
    assert.doesNotMatch(JSON.stringify(hidden), /secret/);
    assert.deepEqual([hidden.troubles[0]!.id, hidden.slowCommands[0]!.command], ['hot-key', 'GET']);
  });
});

describe('The rates on the dashboard', () => {
  let recent: RecentVitals;

  beforeEach(() => {
    recent = new RecentVitals();
  });

  function rate(monotonicMs: number, count: number, more: Partial<Vitals> = {}) {
    const vitals = { ...vitalsOf(1), monotonicMs, ...more };
    const told = {
      server: 1,
      ageMs: 0,
      vitals: { ...vitals, requests: { ...vitals.requests, count } },
    };
    return recent.add([told])[0]!.activity?.requestsPerSecond;
  }

  it('are not bent by a wall clock that jumps, or by the same vitals twice', () => {
    assert.equal(rate(1000, 100), undefined);
    assert.equal(rate(3000, 300, { wallMs: 0 }), 100);
    assert.equal(rate(3000, 300), 100);
  });

  it('begin anew after a restart, and after a time in which nobody looked', () => {
    rate(1000, 9000);
    assert.equal(rate(2000, 10, { runId: 'second' }), undefined);
    assert.equal(rate(60_000, 20, { runId: 'second' }), undefined);
    assert.equal(rate(61_000, 50, { runId: 'second' }), 30);
  });

  it('have percentiles of all servers together', () => {
    const bounds = [1, 2, 10];
    const servers = [{ durations: [40, 20, 0, 0] }, { durations: [0, 0, 38, 2] }];
    assert.equal(percentileMs(servers, bounds, 0.5), 1.5);
    assert.equal(percentileMs(servers, bounds, 0.99), 10);
    assert.equal(percentileMs([{ durations: [0, 0, 0, 0] }], bounds, 0.5), null);
  });
});
