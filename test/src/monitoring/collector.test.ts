// From the readings of ports to the text of /metrics.

import assert from 'node:assert/strict';
import { Collector } from '../../../src/monitoring/collector.js';
import { expositionOf } from '../../../src/monitoring/exposition.js';
import { label, type Reading } from '../../../src/monitoring/metrics/families/family.js';
import { type MeasuredPort, metricFamilies } from '../../../src/monitoring/metrics/index.js';
import { durationBoundsMs } from '../../../src/statistics/durations.js';
import { timeBoundsMicroseconds } from '../../../src/statistics/time-histogram.js';

class Port implements MeasuredPort {
  readonly group: number;
  values: Record<string, Reading>;
  resetCount = 0;
  onRead = (): void => {};

  constructor(group: number, values: Record<string, Reading>) {
    this.group = group;
    this.values = values;
  }

  read: MeasuredPort['read'] = (_wantsDetails, send) => {
    this.onRead();
    const readings = metricFamilies.map(({ name }) => this.values[name]);
    send({ group: this.group, resetCount: this.resetCount, readings });
  };
}

function serverWith(...ports: Port[]) {
  const server = { ports, nowMs: 0, onTurn: (): void => {} };
  const collector = new Collector({
    ports: () => server.ports,
    monotonicMs: () => server.nowMs,
    nextTurn: async () => server.onTurn(),
  });
  const lines = async (): Promise<string[]> =>
    expositionOf((await collector.collect(false)).totals)
      .split('\n')
      .filter((line) => line !== '' && !line.startsWith('#'));
  return Object.assign(server, { lines });
}

function bucketsWith(bounds: readonly number[], counts: Record<number, number>, sum: number) {
  return [...Array.from({ length: bounds.length + 1 }, (_, at) => counts[at] ?? 0), sum];
}

describe('Collector', () => {
  it('adds ports up, takes the least or most, or labels them with their groups', async () => {
    const port = (group: number) =>
      new Port(group, {
        redis_connected_clients: group,
        holt_disk_free_bytes: 10 * group,
        holt_disk_low: group - 1,
        holt_raft_term: 7 + group,
        holt_raft_member_connected: [['member="3"', 1]],
      });
    assert.deepEqual(await serverWith(port(1), port(2)).lines(), [
      'holt_disk_free_bytes 10',
      'holt_disk_low 1',
      'holt_raft_term{group="1"} 8',
      'holt_raft_term{group="2"} 9',
      'holt_raft_member_connected{group="1",member="3"} 1',
      'holt_raft_member_connected{group="2",member="3"} 1',
      'redis_connected_clients 3',
    ]);
  });

  it('lets no sum of seconds fall by rounding when a replica leaves', async () => {
    const port = (seconds: number) =>
      new Port(1, {
        holt_raft_log_write_duration_seconds: [['', bucketsWith(durationBoundsMs, {}, seconds)]],
        redis_commands_duration_seconds_total: [[label('cmd', 'set'), seconds]],
      });
    const server = serverWith(...[0.1, 0.2, 0.3].map(port));
    const before = await server.lines();
    server.ports = server.ports.slice(1);
    assert.deepEqual(await server.lines(), before);
    assert.deepEqual(await server.lines(), before);
  });

  it('keeps a limited number of errors, whatever scripts make up between resets', async () => {
    const port = new Port(1, {});
    const server = serverWith(port);
    for (; port.resetCount < 50; port.resetCount++) {
      const codes = Array.from({ length: 100 }, (_, at) => `E${port.resetCount}x${at}`);
      port.values = { redis_errors_total: codes.map((code) => [label('err', code), 1]) };
      await server.lines();
    }
    port.values = {};
    const lines = await server.lines();
    assert.equal(lines.length, 1000);
    assert.equal(lines[0], 'redis_errors_total{err="E0x0"} 1');
  });

  it('keeps what a replica had counted when it leaves, and none of its gauges', async () => {
    const values = { redis_keyspace_hits_total: 5, redis_connected_clients: 2 };
    const server = serverWith(
      new Port(1, values),
      new Port(2, { ...values, holt_raft_elections_total: 4 }),
    );
    await server.lines();
    server.ports.pop();
    const expected = ['redis_connected_clients 2', 'redis_keyspace_hits_total 10'];
    assert.deepEqual(await server.lines(), expected);
    assert.deepEqual(await server.lines(), expected);
  });

  it('lets no counter fall or leap when a port is reset', async () => {
    const port = new Port(1, { redis_keyspace_hits_total: 5, holt_snapshots_total: 3 });
    const server = serverWith(port);
    await server.lines();
    port.resetCount += 1;
    port.values = { redis_keyspace_hits_total: 1, holt_snapshots_total: 3 };
    assert.deepEqual(await server.lines(), [
      'holt_snapshots_total 3',
      'redis_keyspace_hits_total 6',
    ]);
  });

  it('gives way to clients between ports, and reads none that has stopped meanwhile', async () => {
    const server = serverWith(...[1, 2, 3].map((group) => new Port(group, { redis_up: 1 })));
    const events: string[] = [];
    for (const port of server.ports) {
      port.onRead = () => {
        events.push(`read ${port.group}`);
        server.nowMs += 1;
      };
    }
    server.onTurn = () => {
      events.push('turn');
      server.ports = server.ports.slice(0, 2);
    };
    await server.lines();
    assert.deepEqual(events, ['read 1', 'turn', 'read 2', 'turn']);
  });
});

describe('expositionOf', () => {
  it('writes histograms with cumulative buckets, the same at every scrape', async () => {
    const name = 'holt_request_duration_seconds';
    const buckets = bucketsWith(durationBoundsMs, { 0: 1, 2: 2, [durationBoundsMs.length]: 1 }, 20);
    const server = serverWith(
      ...[1, 2].map((group) => new Port(group, { [name]: [['', buckets]] })),
    );
    await server.lines();
    const lines = (await server.lines()).map((line) => line.slice(name.length));
    assert.deepEqual(
      [...lines.slice(0, 3), ...lines.slice(-4)],
      [
        '_bucket{le="0.0001"} 2',
        '_bucket{le="0.00025"} 2',
        '_bucket{le="0.0005"} 6',
        '_bucket{le="10"} 6',
        '_bucket{le="+Inf"} 8',
        '_sum 40',
        '_count 8',
      ],
    );
  });

  it('writes percentiles as redis_exporter does', async () => {
    const name = 'redis_latency_percentiles_usec';
    const buckets = bucketsWith(timeBoundsMicroseconds, { 1: 900, 3: 95, 5: 5 }, 3000);
    const lines = await serverWith(new Port(1, { [name]: [['cmd="get"', buckets]] })).lines();
    assert.deepEqual(
      lines.map((line) => line.slice(name.length)),
      [
        '{cmd="get",quantile="50"} 2',
        '{cmd="get",quantile="99"} 8',
        '{cmd="get",quantile="99.9"} 33',
        '_sum{cmd="get"} 3000',
        '_count{cmd="get"} 1000',
      ],
    );
  });

  it('escapes what a script may put into the code of an error', () => {
    assert.equal(label('err', 'a"} 1\nb\\'), 'err="a\\"} 1\\nb\\\\"');
  });

  it('has each name once', () => {
    const names = metricFamilies.map(({ name }) => name);
    assert.deepEqual(names, [...new Set(names)]);
  });
});
