// LATENCY. https://redis.io/docs/latest/commands/latency/

import { errorReply, mapReply, type Reply, verbatim } from '../../../resp/internal.js';
import { arg } from '../../../sqlite-sm/internal.js';
import type { LatencyEvent } from '../../statistics/index.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { container, helpRow } from './containers.js';
import { lowerCase, type Subcommands } from './table.js';

/** For each event: name, time and duration of the last one, and the longest duration of all. */
function latest({ latency }: ServerContext): Reply {
  return latency.events.map(({ name, samples, max }) => {
    const last = samples.at(-1)!;
    return [name, last.at, last.milliseconds, max];
  });
}

function history({ latency }: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  const event = latency.find(args[2]!.toString('latin1'));
  return event?.samples.map(({ at, milliseconds }) => [at, milliseconds]) ?? [];
}

function reset({ latency }: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  return latency.reset(args.slice(2).map((arg) => arg.toString('latin1')));
}

/** `client` includes its subcommands. */
function histogram(
  { statistics }: ServerContext,
  _session: Session,
  args: readonly Buffer[],
): Reply {
  const wanted = args.slice(2).map(lowerCase);
  const chosen = [...statistics.commands]
    .filter(
      ([name]) =>
        wanted.length === 0 ||
        wanted.some((each) => each === name || each === name.replace(/\|.*/, '')),
    )
    .map(([name, { histogram }]) => [name, histogram.cumulative()] as const)
    .filter(([, rows]) => rows.length > 0);
  return mapReply(
    chosen.map(([name, rows]) => [
      name,
      mapReply([
        ['calls', rows.at(-1)![1]],
        ['histogram_usec', mapReply(rows)],
      ]),
    ]),
  );
}

function doctor({ latency }: ServerContext): Reply {
  if (!latency.isEnabled) {
    return verbatim(
      'No pauses are recorded. ' +
        'CONFIG SET latency-monitor-threshold 100 records those of 100 ms and more.\n',
    );
  }
  if (latency.events.length === 0) {
    return verbatim('No pause was as long as latency-monitor-threshold.\n');
  }
  return verbatim(latency.events.map((event) => `${diagnosis(event)}\n`).join(''));
}

const advice: Readonly<Record<LatencyEvent['name'], string>> = {
  'aof-fsync-always': 'the disk was slow to store the Raft log: see what else uses it',
  command: 'a slow command held the server: see SLOWLOG GET',
  'fast-command': 'a fast command took long, so the machine was busy or swapping',
  'event-loop': 'something held the server: a slow command, a garbage collection, a busy machine',
};

function diagnosis({ name, samples, max }: LatencyEvent): string {
  const sum = samples.reduce((total, { milliseconds }) => total + milliseconds, 0);
  const average = Math.round(sum / samples.length);
  return (
    `${name}: ${samples.length} pauses, of ${average} ms on average and ${max} ms at most: ` +
    `${advice[name]}.`
  );
}

// ------------------------------------------------------------------------------ GRAPH

function graph(context: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  const name = args[2]!.toString('latin1');
  const event = context.latency.find(name);
  if (event === undefined) return errorReply(`ERR No samples available for event '${name}'`);
  return verbatim(drawEvent(event, Math.floor(context.nowMs() / 1000)));
}

const graphRows = 4;
/** A line of text can show three heights, and is filled below them. */
const marks = '_o#';

/** A column for each sample, with its age written vertically below, as in Redis. */
function drawEvent({ name, samples, max }: LatencyEvent, now: number): string {
  const values = samples.map(({ milliseconds }) => milliseconds);
  const [low, high] = [Math.min(...values), Math.max(...values)];
  const steps = marks.length * graphRows;
  const heights = values.map((value) =>
    Math.min(Math.floor(((value - low) * steps) / (high - low || 1)), steps - 1),
  );
  const lines: string[] = [];
  for (let row = graphRows - 1; row >= 0; row -= 1) {
    lines.push(heights.map((height) => markAt(height - row * marks.length)).join(''));
  }
  lines.push(' '.repeat(values.length));
  const labels = samples.map(({ at }) => ageLabel(now - at));
  const labelRows = Math.max(...labels.map(({ length }) => length));
  for (let row = 0; row < labelRows; row += 1) {
    lines.push(labels.map((label) => label[row] ?? ' ').join(''));
  }
  return (
    `${name}: ${low} to ${high} ms, the longest ever ${max} ms\n${'-'.repeat(80)}\n` +
    `${lines.join('\n')}\n`
  );
}

function markAt(height: number): string {
  if (height < 0) return ' ';
  return height < marks.length ? marks[height]! : '|';
}

function ageLabel(seconds: number): string {
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)}m`;
  if (seconds < 86_400) return `${Math.floor(seconds / 3600)}h`;
  return `${Math.floor(seconds / 86_400)}d`;
}

// ------------------------------------------------------------------------------ the table

const helpLines = [
  'DOCTOR',
  '    Explain the pauses that were recorded.',
  'GRAPH <kind>',
  '    Draw the pauses of one kind.',
  'HISTORY <kind>',
  '    Return when there were pauses of one kind, and how long they were.',
  'LATEST',
  '    Return the last pause of each kind, and the longest.',
  'RESET [<kind> ...]',
  '    Forget the pauses of some kinds, or all.',
  'HISTOGRAM [<command> ...]',
  '    Count for each command, or for some, how often it took how long.',
];

/** The columns that most subcommands have in common. */
const usual = {
  flags: ['admin', 'noscript', 'loading', 'stale'],
  tips: ['nondeterministic_output', 'request_policy:all_nodes', 'response_policy:special'],
  since: '2.8.13',
} as const;

const subcommands: Subcommands = {
  doctor: {
    ...usual,
    arity: 2,
    summary: 'Explain the pauses that were recorded.',
    complexity: 'O(N) for N pauses',
    run: doctor,
  },
  graph: {
    ...usual,
    arity: 3,
    arguments: [arg.string('event')],
    summary: 'Draw the pauses of one kind.',
    complexity: 'O(N) for N pauses',
    run: graph,
  },
  help: helpRow('latency', '2.8.13', helpLines),
  histogram: {
    ...usual,
    arity: -2,
    arguments: [arg.string('command', arg.optionalMultiple)],
    since: '7.0.0',
    summary: 'Count for each command how often it took how long.',
    complexity: 'O(N) for N commands',
    asksGroups: true,
    run: histogram,
  },
  history: {
    ...usual,
    arity: 3,
    arguments: [arg.string('event')],
    summary: 'Return when there were pauses of one kind, and how long they were.',
    complexity: 'O(N) for N pauses',
    run: history,
  },
  latest: {
    ...usual,
    arity: 2,
    summary: 'Return the last pause of each kind, and the longest.',
    complexity: 'O(1)',
    run: latest,
  },
  reset: {
    ...usual,
    arity: -2,
    arguments: [arg.string('event', arg.optionalMultiple)],
    tips: ['request_policy:all_nodes', 'response_policy:agg_sum'],
    summary: 'Forget pauses.',
    complexity: 'O(1)',
    run: reset,
  },
};

export const latencyCommand = container({
  name: 'latency',
  since: '2.8.13',
  summary: 'Show pauses of the server, and how long commands took.',
  showsState: true,
  subcommands,
});
