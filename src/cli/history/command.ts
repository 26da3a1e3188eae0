// `holt history`: how far back a running cluster can go, and what was deleted in that time.

import { earliestCommonMs } from '../../cluster/index.js';
import { quoted } from '../../statistics/index.js';
import { table } from '../cluster-text.js';
import { durationText } from '../progress.js';
import { type ClusterHistory, leaseHistory } from './cluster-history.js';
import { clusterEvents } from './events.js';
import type { ReplicaAddress } from './replica-lease.js';

type Report = ReturnType<typeof reportOf>;

/** Throws `DirectoryError`. */
export async function runHistory(args: ReplicaAddress & { readonly json: boolean }): Promise<void> {
  const cluster = await leaseHistory(args);
  await cluster.end();
  const report = reportOf(cluster);
  process.stdout.write(`${args.json ? JSON.stringify(report, undefined, 2) : textOf(report)}\n`);
}

function reportOf({ clusterId, groups }: ClusterHistory) {
  const untilMs = Math.min(...groups.map(({ endMs }) => endMs));
  const fromMs = Math.min(untilMs, earliestCommonMs(groups.map(({ start }) => start)) ?? untilMs);
  return {
    clusterId,
    from: timeText(fromMs),
    until: timeText(untilMs),
    seconds: Math.floor((untilMs - fromMs) / 1000),
    groups: groups.map(({ group, start, endMs }) => {
      return { group, from: timeText(start?.stamp ?? endMs), until: timeText(endMs) };
    }),
    events: clusterEvents(groups)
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

function textOf({ from, until, seconds, events }: Report): string {
  const range = `History: ${durationText(seconds)}, from ${from} to ${until}`;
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
