// The table that shows for which shares of writes the performance target is met.

import type { Measurement, ThroughputRow } from './drive.js';
import { median } from './median.js';
import { grouped, threeDigits } from './number-text.js';

const target = { requestsPerSecond: 20_000, p99Ms: 800 };

/** The rows of this table, which the table of the other loads leaves out. */
export function isTargetLoad({ valueBytes, clients }: ThroughputRow): boolean {
  return valueBytes === 4096 && clients === 1000;
}

/** A line for each row and peer, in their order, with the medians of the rounds. */
export function writesTable(measurements: readonly Measurement[]): string {
  const rounds = new Map<string, Measurement[]>();
  for (const one of measurements) {
    const { set = 0, get = 0 } = one.row.mix;
    const name = `${Math.round((100 * set) / (set + get))} % | ${one.peer}`;
    rounds.set(name, [...(rounds.get(name) ?? []), one]);
  }
  return [
    '| SETs | system | requests/s | p99 ms | leader CPU µs | total CPU µs | target |',
    '|--:|---|--:|--:|--:|--:|---|',
    ...[...rounds].map(([name, its]) => `| ${name} | ${cells(its).join(' | ')} |`),
  ].join('\n');
}

function cells(its: readonly Measurement[]): string[] {
  const rate = median(its.map((one) => one.requestsPerSecond));
  const p99Ms = median(its.map((one) => one.p99Ms));
  return [
    grouped(rate),
    threeDigits(p99Ms),
    threeDigits(median(its.map((one) => one.leaderCpuMicros))),
    threeDigits(median(its.map((one) => one.cpuMicros))),
    rate >= target.requestsPerSecond && p99Ms < target.p99Ms ? 'met' : 'missed',
  ];
}
