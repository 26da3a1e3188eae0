// From measurements to tables, for the terminal and for docs/benchmarks.md. Nothing here touches
// the world.

import { type CommandFigures, commandLines } from './commands.js';
import { type Driven, keyCount, type Measurement } from './drive.js';
import { type Figure, figureTable } from './group/figure.js';
import type { MachineSpeed } from './machine.js';
import type { Measured } from './measured.js';
import { median } from './median.js';
import { idleConnections, type MemoryFigures } from './memory.js';
import { grouped, threeDigits } from './number-text.js';
import type { Peer } from './peers/peer.js';
import type { Row } from './rows.js';
import type { Settings } from './settings.js';
import { isTargetLoad, writesTable } from './writes-table.js';

export interface Report {
  readonly settings: Settings;
  /** The first one is compared with the others. */
  readonly peers: readonly Pick<Peer, 'title' | 'note' | 'isVariant'>[];
  readonly rows: readonly Row[];
  /** In the order of the rounds, for each row and peer. */
  readonly measured: readonly Measured[];
  readonly machine: string;
  readonly commit: string;
  /** YYYY-MM-DD */
  readonly date: string;
}

/** By the place that it has on the page. One of which nothing was measured says so. */
export function reportTables(report: Report): Map<string, string> {
  const tables = {
    throughput: throughputTable,
    commands: commandsTable,
    memory: memoryTable,
    group: groupTable,
  };
  const targetLoads = throughputOf(report).filter(({ row }) => isTargetLoad(row));
  return new Map([
    ['conditions', conditionsText(report)],
    ['writes', targetLoads.length > 0 ? writesTable(targetLoads) : 'Not measured.'],
    ...Object.entries(tables).map(([place, table]): [string, string] => [
      place,
      report.rows.some(({ kind }) => kind === place) ? table(report) : 'Not measured.',
    ]),
  ]);
}

/** `page` with `text` between the marks of `place`. Throws when it has none. */
export function withTable(page: string, text: string, place: string): string {
  const beginMark = `<!-- begin ${place} -->\n`;
  const endMark = `\n<!-- end ${place} -->`;
  const from = page.indexOf(beginMark) + beginMark.length;
  const to = page.indexOf(endMark);
  if (from < beginMark.length || to < from - 1) {
    throw new Error(`the page has no ${beginMark.trim()} and ${endMark.trim()} in this order`);
  }
  return page.slice(0, from) + text + page.slice(to);
}

/**
 * `table` as users see it: without its last column, if that is `wanted`. The goals are for those
 * who change Holt, and they see them in the terminal.
 */
export function withoutWanted(table: string): string {
  return /\| wanted \|$/m.test(table) ? table.replaceAll(/[^|]*\|$/gm, '') : table;
}

function conditionsText({ settings, peers, commit, machine, measured, date }: Report): string {
  const { rounds, seconds } = settings;
  const versions = new Set(measured.map(({ version }) => version));
  const range = (what: keyof MachineSpeed): string => {
    const values = measured.map(({ speed }) => speed[what]);
    return `${Math.min(...values).toFixed(0)} to ${Math.max(...values).toFixed(0)}`;
  };
  return [
    `Measured on ${date}, ${commit}: ${rounds} round${rounds === 1 ? '' : 's'} of ${seconds} s.`,
    '',
    `- ${[...versions].join(', ')}.`,
    `- ${machine}.`,
    `- Speed of the machine meanwhile: a system call took ${range('systemCallNs')} ns; ` +
      `a synchronous write of 4 KiB ${range('syncWriteUs')} µs.`,
    ...peers.map(({ title, note }) => `- **${title}**: ${note}.`),
  ].join('\n');
}

/** The measurements of the rows with a load. */
export function throughputOf({ rows, measured }: Pick<Report, 'rows' | 'measured'>): Measurement[] {
  return rows.flatMap((row) => {
    if (row.kind !== 'throughput') return [];
    const its = measured.filter((one) => one.row === row.name);
    return its.map(({ peer, figures }) => ({ row, peer, ...(figures as Driven) }));
  });
}

function throughputTable(report: Report): string {
  const measurements = throughputOf(report).filter(({ row }) => !isTargetLoad(row));
  const { title: first } = report.peers[0]!;
  const lines = report.rows.flatMap((row) => {
    const its = measurements.filter((one) => one.row === row);
    const ours = its.filter(({ peer }) => peer === first);
    return report.peers.flatMap(({ title, isVariant }) => {
      const theirs = its.filter(({ peer }) => peer === title);
      if (theirs.length === 0) return [];
      if (title === first || ours.length === 0) {
        return [tableLine([row.name, ...cells(theirs), '', theirs[0]!.row.wanted])];
      }
      // In the row of a variant, a ratio above 1 would read as if the variant were faster.
      const ratio = isVariant ? `${ratioText(theirs, ours)} of ${first}` : ratioText(ours, theirs);
      return [tableLine(['', ...cells(theirs), ratio, ''])];
    });
  });
  return [
    '| load | system | requests/s | p50 ms | p99 ms | max ms | CPU µs | ratio | wanted |',
    '|---|---|--:|--:|--:|--:|--:|--:|---|',
    ...lines,
  ].join('\n');
}

function cells(its: readonly Measurement[]): string[] {
  const middle = (figure: (one: Measurement) => number): number => median(its.map(figure));
  const { peer } = its[0]!;
  const snapshots = its.flatMap((one) => one.snapshots ?? []);
  return [
    snapshots.length === 0 ? peer : `${peer} (${median(snapshots)} snapshots)`,
    grouped(middle((one) => one.requestsPerSecond)),
    threeDigits(middle((one) => one.p50Ms)),
    threeDigits(middle((one) => one.p99Ms)),
    threeDigits(Math.max(...its.map((one) => one.maxMs))),
    threeDigits(middle((one) => one.cpuMicros)),
  ];
}

/** `0.93 (0.88–0.97)`: the ratio of the medians, and the lowest and highest of the rounds. */
export function ratioText(
  ours: readonly { readonly requestsPerSecond: number }[],
  its: readonly { readonly requestsPerSecond: number }[],
): string {
  const speed = (one: { readonly requestsPerSecond: number }): number => one.requestsPerSecond;
  const ratio = median(ours.map(speed)) / median(its.map(speed));
  const rounds = its.map((one, at) => ours[at]!.requestsPerSecond / one.requestsPerSecond);
  if (rounds.length === 1) return ratio.toFixed(2);
  const [least, largest] = [Math.min(...rounds), Math.max(...rounds)];
  return `${ratio.toFixed(2)} (${least.toFixed(2)}–${largest.toFixed(2)})`;
}

/** Compares the first two peers. */
function commandsTable({ peers, measured }: Report): string {
  const titles = peers.slice(0, 2).map(({ title }) => title);
  const names = titles.map((title) => title.replace(/,.*/, ''));
  const [we, they] = new Set(names).size === titles.length ? names : titles;
  const [ours, theirs] = peers.map(({ title }) =>
    measured
      .filter(({ row, peer }) => row === 'redis-benchmark' && peer === title)
      .map(({ figures }) => figures as CommandFigures),
  );
  return [
    `| test | ${we} | ${they} | ratio | x16: ${we} | ${they} | ratio | wanted |`,
    '|---|--:|--:|--:|--:|--:|--:|---|',
    ...commandLines(ours!, theirs!),
  ].join('\n');
}

function memoryTable({ measured, settings }: Report): string {
  const its = measured.filter(({ row }) => row === 'memory');
  return [
    `| system | idle, MB | with ${grouped(idleConnections)} idle connections, MB more ` +
      `| with ${grouped(keyCount)} keys of 64 B, MB ` +
      `| after ${grouped(settings.memoryRequests)} more SETs of them, MB |`,
    '|---|--:|--:|--:|--:|',
    ...its.map(({ peer, figures }) => {
      const { idleBytes, connectionsBytes, filledBytes, lateBytes } = figures as MemoryFigures;
      const megabytes = [idleBytes, connectionsBytes, filledBytes, lateBytes].map((bytes) =>
        String(Math.round(bytes / 1_000_000)),
      );
      return tableLine([peer, ...megabytes]);
    }),
  ].join('\n');
}

/** A column for each build. */
function groupTable({ rows, measured }: Report): string {
  const builds = new Map<string, Figure[]>();
  for (const { name } of rows.filter(({ kind }) => kind === 'group')) {
    for (const { peer, figures } of measured.filter(({ row }) => row === name)) {
      builds.set(peer, [...(builds.get(peer) ?? []), ...(figures as readonly Figure[])]);
    }
  }
  return figureTable(builds);
}

function tableLine(texts: readonly string[]): string {
  return `| ${texts.join(' | ')} |`.replaceAll('  |', ' |');
}
