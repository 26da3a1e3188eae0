// The families of redis_exporter about commands: counts, times, errors and slow ones.
//
// A command that a proxy passes on is in the statistics of two ports. Here it counts where it is
// executed, because its time is known there, and boards divide the one by the other. An error
// counts where the client gets it.

import type { ServerContext } from '../../../frontend/index.js';
import { type CommandStatistics, timeBoundsMicroseconds } from '../../../statistics/index.js';
import { type Buckets, type Family, label, type Sample } from './family.js';

/** The names come from the tables of commands, so their number is limited. */
const commandLabels = new Map<string, string>();

function commandLabel(name: string): string {
  let text = commandLabels.get(name);
  if (text === undefined) {
    text = label('cmd', name);
    commandLabels.set(name, text);
  }
  return text;
}

/** Undefined adds nothing. */
function byCommand(
  value: (counts: CommandStatistics, isBasePort: boolean) => number | Buckets | undefined,
) {
  return ({ statistics, replica }: ServerContext): readonly Sample[] => {
    const samples: Sample[] = [];
    statistics.commands.forEach((counts, name) => {
      const found = value(counts, replica === undefined);
      if (found !== undefined) samples.push([commandLabel(name), found]);
    });
    return samples;
  };
}

const executionTimes = byCommand((counts) => {
  if (counts.ownMicroseconds === 0) return undefined;
  const buckets = counts.ownCounts.slice();
  buckets.push(counts.ownMicroseconds);
  return buckets;
});

function errorsOfClients({ statistics }: ServerContext): readonly Sample[] {
  return [...statistics.errors].flatMap(([code, count]): Sample[] => {
    const own = count - (statistics.errorsToProxies.get(code) ?? 0);
    return own === 0 ? [] : [[label('err', code), own]];
  });
}

const ofCommands = { type: 'counter', from: 'ports', labels: ['cmd'] } as const;
const ofTimes = { from: 'ports', labels: ['cmd'], bounds: timeBoundsMicroseconds } as const;
const ofEvents = { type: 'gauge', from: 'ports', merge: 'max', labels: ['event_name'] } as const;

export const commandFamilies: readonly Family[] = [
  {
    ...ofCommands,
    name: 'redis_commands_total',
    meaning: 'Commands executed on this server, including forwarded ones',
    read: byCommand(({ calls, passedCalls }, isBasePort) => calls - (isBasePort ? passedCalls : 0)),
  },
  {
    ...ofCommands,
    name: 'redis_commands_duration_seconds_total',
    meaning: 'Execution time, without waits for disks and other servers',
    read: byCommand(({ ownMicroseconds }) => ownMicroseconds / 1e6),
  },
  {
    ...ofCommands,
    name: 'redis_commands_failed_calls_total',
    meaning: 'Commands that failed',
    read: byCommand(({ failedCalls, passedFailedCalls }) => failedCalls - passedFailedCalls),
  },
  {
    ...ofCommands,
    name: 'redis_commands_rejected_calls_total',
    meaning: 'Commands that were refused or redirected',
    read: byCommand(({ rejectedCalls }) => rejectedCalls),
  },
  {
    ...ofTimes,
    name: 'redis_commands_latencies_usec',
    type: 'histogram',
    meaning: 'Time to execute a command, as in LATENCY HISTOGRAM',
    read: executionTimes,
  },
  {
    ...ofTimes,
    name: 'redis_latency_percentiles_usec',
    type: 'summary',
    meaning: 'Percentiles of the execution time since startup',
    read: executionTimes,
  },
  {
    name: 'redis_errors_total',
    type: 'counter',
    from: 'ports',
    labels: ['err'],
    meaning: 'Error replies to the clients of this server, by their first word',
    read: errorsOfClients,
  },
  {
    name: 'redis_total_error_replies',
    type: 'counter',
    from: 'ports',
    meaning: 'Error replies, including MOVED',
    read: ({ statistics }) => statistics.errorReplies - statistics.errorRepliesToProxies,
  },
  {
    name: 'redis_slowlog_length',
    type: 'gauge',
    from: 'ports',
    meaning: 'Entries in SLOWLOG',
    read: ({ slowLog }) => slowLog.latestOwn(-1).length,
  },
  {
    name: 'redis_slowlog_last_id',
    type: 'gauge',
    from: 'ports',
    meaning: 'Rises by one with each slow command',
    read: ({ slowLog }) => slowLog.ownCount,
  },
  {
    name: 'redis_last_slow_execution_duration_seconds',
    type: 'gauge',
    from: 'ports',
    merge: 'max',
    meaning: 'Duration of the last slow command',
    read: ({ slowLog }) => (slowLog.latestOwn(1)[0]?.microseconds ?? 0) / 1e6,
  },
  {
    ...ofEvents,
    name: 'redis_latency_spike_last',
    meaning: 'Unix time of the last LATENCY event',
    read: ({ latency }) =>
      latency.events.map(({ name, samples }) => [label('event_name', name), samples.at(-1)!.at]),
  },
  {
    ...ofEvents,
    name: 'redis_latency_spike_duration_seconds',
    meaning: 'Duration of the last LATENCY event',
    read: ({ latency }) =>
      latency.events.map(({ name, samples }) => [
        label('event_name', name),
        samples.at(-1)!.milliseconds / 1000,
      ]),
  },
];
