// HOTKEYS. https://redis.io/docs/latest/commands/hotkeys/

import {
  type ErrorReply,
  errorReply,
  errors,
  mapReply,
  okReply,
  type Reply,
} from '../../../resp/internal.js';
import { arg, rangesOf, slotCount } from '../../../sqlite-sm/internal.js';
import { KeyProfile, type ProfileOptions, type Ranking } from '../../statistics/index.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { container, helpRow } from './containers.js';
import { parseCount } from './numbers.js';
import { lowerCase, type Subcommands } from './table.js';

/** The options with one number from 1 on, with Redis' limits and errors. */
const numberOptions = new Map([
  ['count', { max: 64, error: 'COUNT must be between 1 and 64' }],
  ['duration', { max: 1_000_000, error: 'DURATION must be between 1 and 1000000' }],
  ['sample', { max: 2 ** 31 - 1, error: 'SAMPLE ratio must be positive' }],
]);

const failure = (text: string): ErrorReply => errorReply(`ERR ${text}`);

function numberIn(word: Buffer, min: number, max: number): number | undefined {
  const number = parseCount(word);
  return number !== undefined && number >= min && number <= max ? number : undefined;
}

/** `words` begins with `METRICS count`. Returns the metrics in lower case. */
function parseMetrics(words: readonly Buffer[]): readonly string[] | ErrorReply {
  const [keyword, countText] = words;
  if (keyword === undefined || countText === undefined || lowerCase(keyword) !== 'metrics') {
    return failure('METRICS parameter is required');
  }
  const count = numberIn(countText, 1, 2);
  if (count === undefined) return failure('METRICS count must be > 0 and <= 2');
  const metrics = words.slice(2, 2 + count).map(lowerCase);
  if (metrics.length < count) {
    return failure('METRICS count does not match number of metric types provided');
  }
  if (metrics.some((metric) => metric !== 'cpu' && metric !== 'net')) {
    return failure('METRICS no valid metrics passed. Supported: CPU|NET');
  }
  const [first, second] = metrics;
  return first === second
    ? failure(`METRICS ${first?.toUpperCase()} defined more than once!`)
    : metrics;
}

/** The count of the slots is at `countAt`. */
function parseSlots(args: readonly Buffer[], countAt: number): Set<number> | ErrorReply {
  const count = numberIn(args[countAt]!, 1, slotCount);
  if (count === undefined) return failure(`SLOTS count must be between 1 and ${slotCount}`);
  if (countAt + count >= args.length) return failure('not enough slot numbers provided');
  const slots = new Set<number>();
  for (const word of args.slice(countAt + 1, countAt + 1 + count)) {
    const slot = numberIn(word, 0, slotCount - 1);
    if (slot === undefined) return failure('Invalid or out of range slot');
    if (slots.has(slot)) return failure('duplicate slot number');
    slots.add(slot);
  }
  return slots;
}

function parseOptions(args: readonly Buffer[]): ProfileOptions | ErrorReply {
  const metrics = parseMetrics(args.slice(2, 6));
  if ('kind' in metrics) return metrics;
  const numbers = new Map<string, number>();
  let slots: Set<number> | undefined;
  for (let at = 4 + metrics.length; at < args.length; at += 2) {
    const word = lowerCase(args[at]!);
    const value = args[at + 1];
    if (value === undefined) return errors.syntax;
    if (word === 'slots') {
      const parsed = parseSlots(args, at + 1);
      if ('kind' in parsed) return parsed;
      slots = parsed;
      at += slots.size;
      continue;
    }
    const option = numberOptions.get(word);
    if (option === undefined) return errors.syntax;
    const number = numberIn(value, 1, option.max);
    if (number === undefined) return failure(option.error);
    numbers.set(word, number);
  }
  return {
    hasCpu: metrics.includes('cpu'),
    hasNet: metrics.includes('net'),
    count: numbers.get('count') ?? 10,
    durationMs: (numbers.get('duration') ?? Number.POSITIVE_INFINITY) * 1000,
    sampleRatio: numbers.get('sample') ?? 1,
    slots,
  };
}

function start(context: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  const { statistics, nowMs, process } = context;
  if (statistics.keyProfile?.isActive()) {
    return failure('hotkey tracking session already in progress');
  }
  const options = parseOptions(args);
  if ('kind' in options) return options;
  const { commands } = statistics;
  const source = { nowMs, usage: () => process.usage(), commands, random: Math.random };
  statistics.keyProfile = new KeyProfile(options, source);
  return okReply;
}

function stop({ statistics: { keyProfile } }: ServerContext): Reply {
  if (!keyProfile?.isActive()) return null;
  keyProfile.stop();
  // Fixes the report while the times that the groups have just told are those of its commands.
  keyProfile.report();
  return okReply;
}

function reset({ statistics }: ServerContext): Reply {
  if (statistics.keyProfile?.isActive()) {
    return failure('hotkey tracking session in progress, stop tracking first');
  }
  statistics.keyProfile = undefined;
  return okReply;
}

function get({ statistics: { keyProfile } }: ServerContext): Reply {
  if (keyProfile === undefined) return null;
  const { hasCpu, hasNet, sampleRatio, slots } = keyProfile.options;
  const report = keyProfile.report();
  const { microseconds, bytes } = report;
  const hasSlots = slots !== undefined;
  const hasSample = hasSlots && sampleRatio > 1;
  const fields: [name: string, value: Reply, isShown?: boolean][] = [
    ['tracking-active', report.isActive ? 1 : 0],
    ['sample-ratio', sampleRatio],
    ['selected-slots', slotsReply(slots)],
    ['sampled-commands-selected-slots-us', microseconds.sampled, hasSample],
    ['all-commands-selected-slots-us', microseconds.selected, hasSlots],
    ['all-commands-all-slots-us', microseconds.all],
    ['net-bytes-sampled-commands-selected-slots', bytes.sampled, hasSample],
    ['net-bytes-all-commands-selected-slots', bytes.selected, hasSlots],
    ['net-bytes-all-commands-all-slots', bytes.all],
    ['collection-start-time-unix-ms', report.beganMs],
    ['collection-duration-ms', report.durationMs],
    ['total-cpu-time-user-ms', report.userMicroseconds / 1000, hasCpu],
    ['total-cpu-time-sys-ms', report.systemMicroseconds / 1000, hasCpu],
    ['total-net-bytes', bytes.sampled, hasNet],
    ['by-cpu-time-us', rankingReply(report.byMicroseconds), hasCpu],
    ['by-net-bytes', rankingReply(report.byBytes), hasNet],
  ];
  const shown = fields
    .filter(([, , isShown = true]) => isShown)
    .map(([name, value]) => [name, typeof value === 'number' ? Math.round(value) : value] as const);
  return [mapReply(shown)];
}

/** Ranges of slots. One of a single slot has only one number. */
function slotsReply(slots: ReadonlySet<number> | undefined): Reply {
  const isSelected = Uint8Array.from({ length: slotCount }, (_, at) => Number(slots?.has(at) ?? 1));
  return rangesOf(isSelected).map(([first, last]) => (first === last ? [first] : [first, last]));
}

function rankingReply(ranking: Ranking): Reply {
  return ranking.flatMap(([key, amount]) => [Buffer.from(key, 'latin1'), Math.floor(amount)]);
}

const helpLines = [
  'START METRICS <count> [CPU] [NET] [COUNT <keys>] [DURATION <seconds>] [SAMPLE <ratio>]',
  '      [SLOTS <count> <slot> ...]',
  '    Begin to measure which keys of this port take the most processor time or network bytes.',
  'STOP',
  '    End the measurement, and keep its results.',
  'GET',
  '    Return the results so far.',
  'RESET',
  '    Forget the results of a measurement that has ended.',
];

/** The columns that the subcommands have in common. */
const usual = {
  arity: 2,
  flags: ['admin', 'noscript'],
  tips: ['request_policy:special'],
  since: '8.6.0',
  complexity: 'O(1)',
} as const;

const subcommands: Subcommands = {
  get: {
    ...usual,
    tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
    summary: 'Return the keys that have taken the most processor time or network bytes.',
    asksGroups: true,
    run: get,
  },
  help: helpRow('hotkeys', '8.6.1', helpLines),
  reset: { ...usual, summary: 'Forget the results of HOTKEYS START.', run: reset },
  start: {
    ...usual,
    arity: -2,
    arguments: [
      arg.block(
        'metrics',
        [arg.integer('count'), arg.token('CPU', arg.optional), arg.token('NET', arg.optional)],
        { token: 'METRICS' },
      ),
      arg.integer('k', { token: 'COUNT', ...arg.optional }),
      arg.integer('seconds', { token: 'DURATION', ...arg.optional }),
      arg.integer('ratio', { token: 'SAMPLE', ...arg.optional }),
      arg.block('slots', [arg.integer('count'), arg.integer('slot', arg.multiple)], {
        token: 'SLOTS',
        ...arg.optional,
      }),
    ],
    summary: 'Begin to measure which keys take the most processor time or network bytes.',
    asksGroups: true,
    run: start,
  },
  stop: {
    ...usual,
    summary: 'End the measurement of HOTKEYS START.',
    asksGroups: true,
    run: stop,
  },
};

export const hotkeysCommand = container({
  name: 'hotkeys',
  since: '8.6.0',
  summary: 'Find the keys that cause the most load.',
  showsState: true,
  subcommands,
});
