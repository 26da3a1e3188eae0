import assert from 'node:assert/strict';
import fs from 'node:fs';
import { resolve } from 'node:path';
import type { Figures, Measured } from '../../bench/measured.js';
import {
  type Report,
  ratioText,
  reportTables,
  withoutWanted,
  withTable,
} from '../../bench/report.js';
import { chosenRows } from '../../bench/rows.js';
import { quickRun } from '../../bench/settings.js';

const speed = { systemCallNs: 350.4, syncWriteUs: 153.6 };

function measured(row: string, peer: string, figures: Figures): Measured {
  return { row, peer, round: 1, version: peer.split(',')[0]!, speed, figures };
}

function load(
  row: string,
  peer: string,
  requestsPerSecond: number,
  ms: number,
  more = {},
): Measured {
  const [p50Ms, p99Ms, maxMs] = [ms, ms * 10, ms * 100];
  const cpuMicros = 500_000 / requestsPerSecond;
  const figures = {
    requestsPerSecond,
    p50Ms,
    p99Ms,
    maxMs,
    seconds: 11.25,
    cpuMicros,
    leaderCpuMicros: cpuMicros / 2,
    ...more,
  };
  return measured(row, peer, figures);
}

function reportOf(rows: string, its: readonly Measured[]): Report {
  return {
    settings: { ...quickRun, rounds: 3, seconds: 10 },
    peers: [
      { title: 'Holt, 3 servers', note: 'on a majority' },
      { title: 'Redis, 1 server', note: 'on one disk' },
    ],
    rows: chosenRows(rows),
    measured: its,
    machine: '2 × processor',
    commit: 'commit abc',
    date: '2026-01-31',
  };
}

const gets = 'GET 4 KiB, 50 clients';
const report = reportOf(`^${gets}$`, [
  load(gets, 'Holt, 3 servers', 9_000, 2.111),
  load(gets, 'Redis, 1 server', 10_000, 1),
  load(gets, 'Holt, 3 servers', 12_345, 1.5),
  { ...load(gets, 'Redis, 1 server', 12_500, 0.5), speed: { systemCallNs: 401, syncWriteUs: 90 } },
  load(gets, 'Holt, 3 servers', 10_000, 9),
  load(gets, 'Redis, 1 server', 8_000, 0.25),
]);

describe('bench: report', () => {
  it('has medians of the rounds, the largest max, the spread of the ratio and what is wanted', () => {
    const lines = reportTables(report).get('throughput')!.split('\n');
    assert.deepEqual(lines, [
      '| load | system | requests/s | p50 ms | p99 ms | max ms | CPU µs | ratio | wanted |',
      '|---|---|--:|--:|--:|--:|--:|--:|---|',
      '| GET 4 KiB, 50 clients | Holt, 3 servers | 10,000 | 2.11 | 21.1 | 900 | 50.0 | | 0.65 × Redis |',
      '| | Redis, 1 server | 10,000 | 0.50 | 5.00 | 100 | 50.0 | 1.00 (0.90–1.25) | |',
    ]);
  });

  it('gives a slower variant of Holt a ratio below 1', () => {
    const variant = { title: 'Holt, 3 groups', note: 'divided', isVariant: true };
    const measured = [load(gets, 'Holt, 3 servers', 10_000, 1), load(gets, variant.title, 4000, 1)];
    const tables = reportTables({ ...report, peers: [report.peers[0]!, variant], measured });
    assert.match(tables.get('throughput')!, /Holt, 3 groups .* 0\.40 of Holt, 3 servers \|/);
  });

  it('has the snapshots that a server took meanwhile', () => {
    const { name } = chosenRows('with snapshots')[0]!;
    const its = [4, 3, 6].map((snapshots) =>
      load(name, 'Holt, 3 servers', 9_000, 2, { snapshots }),
    );
    const table = reportTables(reportOf('with snapshots', its)).get('throughput')!;
    assert.match(
      table,
      /^\| SET 4 KiB, 200 clients, with snapshots \| Holt, 3 servers \(4 snapshots\) \|/m,
    );
  });

  it('says for each share of writes whether rate and p99 meet the target', () => {
    const names = chosenRows('1000 clients').map(({ name }) => name);
    const its = [
      ...[19_000, 50_000, 25_000].map((rate) => load(names[0]!, 'Holt, 3 servers', rate, 2)),
      load(names[1]!, 'Holt, 3 servers', 20_000, 80),
      load(names[4]!, 'Holt, 3 servers', 10_000, 2),
      load(names[4]!, 'Redis, 1 server', 20_000, 2),
    ];
    const tables = reportTables(reportOf('1000 clients', its));
    assert.deepEqual(tables.get('writes')!.split('\n').slice(2), [
      '| 0 % | Holt, 3 servers | 25,000 | 20.0 | 10.0 | 20.0 | met |',
      '| 10 % | Holt, 3 servers | 20,000 | 800 | 12.5 | 25.0 | missed |',
      '| 100 % | Holt, 3 servers | 10,000 | 20.0 | 25.0 | 50.0 | missed |',
      '| 100 % | Redis, 1 server | 20,000 | 20.0 | 12.5 | 25.0 | met |',
    ]);
    assert.doesNotMatch(tables.get('throughput')!, /1000 clients/);
  });

  it('has the memory in megabytes', () => {
    const figures = {
      idleBytes: 79_400_000,
      connectionsBytes: 66_000_000,
      filledBytes: 207_000_000,
      lateBytes: 1_207_600_000,
    };
    const its = [measured('memory', 'Holt, 3 servers', figures)];
    const table = reportTables(reportOf('^memory$', its)).get('memory')!;
    assert.match(table, /^\| Holt, 3 servers \| 79 \| 66 \| 207 \| 1208 \|$/m);
    assert.match(table, /10,000 idle connections.*after 100,000 more SETs/);
  });

  it('has the tests of redis-benchmark, with medians of the rounds', () => {
    const figures = (get: number, set: number) => ({
      plain: { GET: get, 'LPUSH (needed to benchmark LRANGE)': 1, SET: set },
      pipelined: { GET: 8 * get, 'LPUSH (needed to benchmark LRANGE)': 1, SET: 8 * set },
    });
    const its = [1, 3, 2].flatMap((factor) => [
      measured('redis-benchmark', 'Holt, 3 servers', figures(15_000 * factor, 8000 * factor)),
      measured('redis-benchmark', 'Redis, 1 server', figures(60_000, 40_000)),
    ]);
    const lines = reportTables(reportOf('redis-benchmark', its)).get('commands')!.split('\n');
    assert.deepEqual(lines, [
      '| test | Holt | Redis | ratio | x16: Holt | Redis | ratio | wanted |',
      '|---|--:|--:|--:|--:|--:|--:|---|',
      '| GET | 30,000 | 60,000 | 0.50 | 240,000 | 480,000 | 0.50 | 0.5, x16 0.35 |',
      '| SET | 16,000 | 40,000 | 0.40 | 128,000 | 320,000 | 0.40 | 0.3, x16 0.35 |',
    ]);
  });

  it('names two builds of Holt in full', () => {
    const title = 'Holt, commit b';
    const figures = { plain: { GET: 2 }, pipelined: { GET: 4 } };
    const its = ['Holt, 3 servers', title].map((peer) =>
      measured('redis-benchmark', peer, figures),
    );
    const ofRedis = reportOf('redis-benchmark', its);
    const ofBuilds = { ...ofRedis, peers: [ofRedis.peers[0]!, { title, note: 'another build' }] };
    const [head] = reportTables(ofBuilds).get('commands')!.split('\n');
    assert.match(head!, /^\| test \| Holt, 3 servers \| Holt, commit b \| ratio \| x16: Holt, 3/);
  });

  it('has the figures of a group, a column for each build', () => {
    const its = ['Holt, 3 servers', 'Holt, commit b'].flatMap((peer) => [
      measured('disk', peer, [{ work: 'most', measured: `${peer.length} MiB`, wanted: '< 5' }]),
      measured('install', peer, [{ work: 'speed', measured: '1 MiB/s', wanted: '' }]),
    ]);
    const table = reportTables(reportOf('^(disk|install)$', its)).get('group')!;
    assert.match(table, /^\| work \| Holt, 3 servers \| Holt, commit b \| wanted \|$/m);
    assert.match(table, /^\| most \| 15 MiB \| 14 MiB \| < 5 \|$/m);
  });

  it('says of what, on what machine, and how fast that was', () => {
    const text = reportTables(report).get('conditions')!;
    assert.match(text, /^Measured on 2026-01-31, commit abc: 3 rounds of 10 s\.$/m);
    assert.match(text, /^- Holt, Redis\.$/m);
    assert.match(text, /^- 2 × processor\.$/m);
    assert.match(text, /call took 350 to 401 ns; a synchronous write of 4 KiB 90 to 154 µs\.$/m);
    assert.match(text, /^- \*\*Redis, 1 server\*\*: on one disk\.$/m);
  });

  it('says what was not measured', () => {
    assert.equal(reportTables(report).get('memory'), 'Not measured.');
  });
});

describe('bench: ratio', () => {
  it('is that of the medians, and each round is compared with itself', () => {
    const ours = [100, 300, 200].map((requestsPerSecond) => ({ requestsPerSecond }));
    const its = [200, 200, 400].map((requestsPerSecond) => ({ requestsPerSecond }));
    assert.equal(ratioText(ours, its), '1.00 (0.50–1.50)');
  });

  it('of one round has no spread', () => {
    assert.equal(ratioText([{ requestsPerSecond: 1 }], [{ requestsPerSecond: 3 }]), '0.33');
  });
});

describe('bench: page', () => {
  it('lacks what is wanted, which is for the terminal', () => {
    const table = withoutWanted(reportTables(report).get('throughput')!);
    assert.deepEqual(table.split('\n'), [
      '| load | system | requests/s | p50 ms | p99 ms | max ms | CPU µs | ratio |',
      '|---|---|--:|--:|--:|--:|--:|--:|',
      '| GET 4 KiB, 50 clients | Holt, 3 servers | 10,000 | 2.11 | 21.1 | 900 | 50.0 | |',
      '| | Redis, 1 server | 10,000 | 0.50 | 5.00 | 100 | 50.0 | 1.00 (0.90–1.25) |',
    ]);
    const other = '| peer | idle, MB |\n|---|--:|\n| Holt | 90 |';
    assert.equal(withoutWanted(other), other);
  });

  it('keeps what is around a table', () => {
    const page = 'before\n<!-- begin it -->\nold\n<!-- end it -->\nafter\n';
    const expected = 'before\n<!-- begin it -->\nnew\n<!-- end it -->\nafter\n';
    assert.equal(withTable(page, 'new', 'it'), expected);
  });

  it('docs/benchmarks.md has a place for each', () => {
    const path = resolve(import.meta.dirname, '../../../docs/benchmarks.md');
    const page = fs.readFileSync(path, 'utf8');
    for (const place of reportTables(report).keys()) {
      assert.match(withTable(page, `new ${place}`, place), new RegExp(`\nnew ${place}\n`));
    }
  });

  it('without a place for it is refused', () => {
    assert.throws(() => withTable('before\n', 'new', 'it'), /the page has no <!-- begin it -->/);
  });
});
