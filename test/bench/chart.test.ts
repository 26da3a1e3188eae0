import assert from 'node:assert/strict';
import { chartText } from '../../bench/chart.js';
import type { Measurement, ThroughputRow } from '../../bench/drive.js';
import { rows } from '../../bench/rows.js';

const peers = ['Holt, 3 servers', 'Redis, 1 server'];

function measurementsOf(requestsPerSecond: (row: ThroughputRow) => number): Measurement[] {
  return rows.flatMap((row) => {
    if (row.kind !== 'throughput') return [];
    const figures = { p50Ms: 1, p99Ms: 5, maxMs: 9, seconds: 10, cpuMicros: 1, leaderCpuMicros: 1 };
    return peers.map((peer) => {
      return { ...figures, row, peer, requestsPerSecond: requestsPerSecond(row) };
    });
  });
}

describe('bench: picture', () => {
  const text = chartText(measurementsOf(({ clients }) => clients * 100))!;

  it('has a line for each peer and figure, with a place for each number of clients', () => {
    const lines = [...text.matchAll(/<polyline points="([^"]+)"/g)];
    assert.equal(lines.length, 2 * 2);
    for (const [, points] of lines) assert.equal(points!.split(' ').length, 4);
  });

  it('grows upwards, within its frame', () => {
    const [points] = /(?<=<polyline points=")[^"]+/.exec(text)!;
    const heights = points.split(' ').map((point) => Number(point.split(',')[1]));
    assert.deepEqual(
      heights,
      heights.toSorted((a, b) => b - a),
    );
    // 100,000 requests/s are the uppermost tick.
    assert.deepEqual([heights[0], heights.at(-1)], [170, 0]);
  });

  it('tells who is who, and has a background', () => {
    for (const peer of peers) assert(text.includes(`>${peer}</text>`));
    assert.match(text, /<rect [^>]*fill="#ffffff"/);
  });

  it('is not there when nothing that it shows was measured', () => {
    assert.equal(chartText([]), undefined);
  });
});
