// `holt history`: how far back a cluster or its archive can go, and what was deleted in that time.

import { clusterEvents, earliestCommonMs } from '../../../cluster/index.js';
import { DirectoryError } from '../../../disk/index.js';
import { quoted } from '../../../statistics/index.js';
import { findServer, type ServerArguments } from '../../../tooling/find-server.js';
import { durationText } from '../../../tooling/progress.js';
import { table } from '../../../tooling/table.js';
import { type ArchiveReader, findArchive } from '../find-archive.js';
import { type ClusterHistory, pinHistory } from './cluster-history.js';
import { archiveOf } from './past-cluster.js';

type Summary = ArchiveReader['summary'];
type Range = Summary['ranges'][number];
type Report = ReturnType<typeof reportOf>;

interface HistoryArguments extends ServerArguments {
  readonly from?: string | undefined;
  readonly json: boolean;
}

/** Throws `DirectoryError`. */
export async function runHistory(args: HistoryArguments): Promise<void> {
  const report = await (args.from === undefined ? ofCluster(args) : ofArchive(args.from));
  process.stdout.write(`${args.json ? JSON.stringify(report, undefined, 2) : textOf(report)}\n`);
}

async function ofCluster(args: HistoryArguments): Promise<Report> {
  const cluster = await pinHistory(findServer(args, { effect: 'reads' }));
  await cluster.end();
  const { groups } = cluster;
  const untilMs = Math.min(...groups.map(({ endMs }) => endMs));
  const fromMs = Math.min(untilMs, earliestCommonMs(groups.map(({ start }) => start)) ?? untilMs);
  const warn = ({ message }: Error): undefined =>
    void process.stderr.write(`warning: the archive is not shown. ${message}\n`);
  const archive = cluster.archive ? await archiveOf(cluster, {}).catch(warn) : undefined;
  return reportOf(cluster, { fromMs, untilMs }, archive?.summary);
}

async function ofArchive(path: string): Promise<Report> {
  const archive = (await findArchive([path], {}))?.summary;
  if (archive === undefined) throw new DirectoryError(`"${path}" is not an archive`);
  const latest = archive.ranges.at(-1);
  if (latest === undefined) throw new DirectoryError(`No time is restorable from "${path}"`);
  return reportOf({ clusterId: archive.clusterId, groups: [] }, latest, archive);
}

function periodOf({ fromMs, untilMs }: Range) {
  const seconds = Math.floor((untilMs - fromMs) / 1000);
  return { from: timeText(fromMs), until: timeText(untilMs), seconds };
}

function reportOf(
  { clusterId, groups }: Pick<ClusterHistory, 'clusterId' | 'groups'>,
  range: Range,
  archive: Summary | undefined,
) {
  const fromMs = Math.min(range.fromMs, archive?.earliestMs ?? Infinity);
  return {
    clusterId,
    ...periodOf(range),
    archive: archive && { location: archive.location, ranges: archive.ranges.map(periodOf) },
    groups: groups.map(({ group, start, endMs }) => {
      return { group, from: timeText(start?.stamp ?? endMs), until: timeText(endMs) };
    }),
    events: clusterEvents([...groups, ...(archive?.groups ?? [])])
      .filter(({ stamp }) => stamp > fromMs)
      .map(({ id, stamp, command, databases, keyCount, names, parts }) => ({
        id,
        time: timeText(stamp),
        command: command.toUpperCase(),
        databases,
        keys: keyCount,
        dropped: names.map((name) => Buffer.from(name, 'latin1').toString()),
        groups: parts.map(({ group }) => group),
      })),
  };
}

function periodText({ from, until, seconds }: ReturnType<typeof periodOf>): string {
  return `${durationText(seconds)}, from ${from} to ${until}`;
}

function textOf(report: Report): string {
  const { events, archive } = report;
  const archived = archive?.ranges.map(periodText).join(`\n  and after a gap: `);
  const range = [
    ...(report.groups.length > 0 ? [`History: ${periodText(report)}`] : []),
    ...(archive ? [`Archive: ${archived || 'no time is restorable'}`] : []),
  ].join('\n');
  if (events.length === 0) return `${range}\nNo flush, swap or dropped index in that time.`;
  const rows = events.map(({ id, time, command, databases, keys, dropped, groups }) => [
    id,
    time,
    command,
    databases.join(', ') || 'all',
    keys === 0 ? '-' : `${keys}`,
    groups.join(', '),
    dropped.map((name) => quoted(Buffer.from(name))).join(' ') || '-',
  ]);
  return [
    range,
    '',
    ...table([['event', 'time', 'command', 'databases', 'keys', 'groups', 'dropped'], ...rows]),
    '',
    `To go back to just before the last event, use --until before:${events.at(-1)!.id}`,
  ].join('\n');
}

function timeText(ms: number): string {
  return new Date(ms).toISOString();
}
