// What the tests over all types need of each type.

import { randomBitCommand } from '../commands/bit-commands.js';
import { randomHyperLogLogCommand } from '../commands/hyperloglog-commands.js';
import type { Argument, SeededRandom } from '../machine-fixture.js';
import { NewerCommands, templates } from '../newer-commands.js';
import { randomBloomCommand } from './bloom-commands.js';
import { randomExpiringHashCommand } from './hash-commands.js';
import { JsonModel } from './json-model.js';
import { randomListCommand } from './list-commands.js';
import { randomExpiringSetCommand, randomSetCommand } from './set-commands.js';
import * as shapes from './shapes.js';
import { randomSortedSetCommand } from './sorted-set-commands.js';
import { RandomStreamCommands } from './stream-commands.js';
import { randomSuggestionCommand } from './suggestion-commands.js';
import { fp32, randomVectorSetCommand } from './vector-set-commands.js';

/** A value on which commands are expensive. */
export interface Shape {
  readonly title: string;
  readonly make: (key: string) => Argument[][];
  /** The name of an element. Those below `count` exist. */
  readonly element: (at: number) => string;
  readonly count: number;
  /** Runs before each measurement, to do the work that only the first of many commands has. */
  readonly warmUp?: string[];
  /**
   * Values of arguments, where the usual ones do not fit: see test/price-audit/forms.ts. A key has
   * the names of arguments, and may end in ` in ` and a pattern of forms. `$` is an element.
   */
  readonly values?: Readonly<Record<string, string>> | undefined;
}

export interface TypeSamples {
  /** As TYPE prints it. */
  readonly type: string;
  /** Where a type has several samples. */
  readonly title?: string;
  /**
   * Makes a source of commands on a key: reads and writes, few elements and many, now and then a
   * mistake.
   */
  readonly commandsOf: () => (random: SeededRandom, key: string) => Argument[];
  /** Commands that make a value of at least 1 MiB, and one that changes a little of it. */
  readonly large: (key: string) => { make: Argument[][]; change: Argument[] };
  /** If Redis gets only a part of such a value: a command that reads this part. */
  readonly keptByRedis?: (key: string) => string[];
  /** `size` is the number of elements of a large one. */
  readonly shapes: (size: number) => Shape[];
}

const filler = 'x'.repeat(120);
const times = <Item>(count: number, make: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => make(at));

function largeBy(add: (key: string, text: string) => string[]): TypeSamples['large'] {
  return (key) => ({
    make: times(1100, (at) => add(key, filler.repeat(8) + at)),
    change: add(key, 'more'),
  });
}

const largeStream = largeBy((key, text) => ['XADD', key, '*', 'field', text]);

export const samplesOfTypes: readonly TypeSamples[] = [
  {
    type: 'string',
    commandsOf: () => (random, key) =>
      random.pick([
        randomBitCommand(random, [key]),
        randomHyperLogLogCommand(random, [key]),
        ['APPEND', key, filler],
        ['INCR', key],
        ['SET', key, random.pick(['1', filler.repeat(3)])],
      ]),
    large: largeBy((key, text) => ['APPEND', key, text]),
    shapes: shapes.stringShapes,
  },
  {
    type: 'hash',
    commandsOf: () => randomExpiringHashCommand,
    large: largeBy((key, text) => ['HSET', key, text, 'value']),
    shapes: shapes.hashShapes,
  },
  {
    type: 'list',
    commandsOf: () => (random, key) => randomListCommand(random, key, ['a', 'b', 'c']),
    large: largeBy((key, text) => ['RPUSH', key, text]),
    shapes: shapes.listShapes,
  },
  {
    type: 'set',
    commandsOf: () => (random, key) =>
      random.below(20) === 0
        ? ['SPOP', key, ...random.pick([[], ['0'], ['3'], ['1000']])]
        : randomSetCommand(random, [key]),
    large: largeBy((key, text) => ['SADD', key, text]),
    shapes: shapes.setShapes,
  },
  {
    type: 'set',
    title: 'set whose members expire',
    commandsOf: () => (random, key) =>
      random.below(20) === 0 ? ['SPOP', key, '3'] : randomExpiringSetCommand(random, [key]),
    large: largeBy((key, text) => ['SADDEX', key, 'EX', '9000000', 'MEMBERS', '1', text]),
    shapes: shapes.timedSetShapes,
    keptByRedis: (key) => ['SORT_RO', key, 'ALPHA'],
  },
  {
    type: 'zset',
    commandsOf: () => (random, key) => randomSortedSetCommand(random, [key]),
    large: largeBy((key, text) => ['ZADD', key, `${text.length}`, text]),
    shapes: shapes.sortedSetShapes,
  },
  {
    type: 'stream',
    commandsOf() {
      const commands = new RandomStreamCommands();
      return (random, key) => {
        switch (random.below(12)) {
          case 0:
            return ['XADD', key, '*', 'field', 'value'];
          case 1:
            return ['XPENDING', key, 'g1', '-', '+', '100'];
          case 2:
            return ['XINFO', 'STREAM', key, 'FULL', 'COUNT', '0'];
          case 3:
            return ['XTRIM', key, 'MAXLEN', '~', random.pick(['0', '20'])];
          default:
            return commands.next(random, key);
        }
      };
    },
    large: largeStream,
    shapes: shapes.streamShapes,
  },
  {
    type: 'stream',
    title: 'stream with claims, releases and idempotent producers',
    commandsOf() {
      const newer = new NewerCommands();
      const all = [
        ...templates.streams,
        ...templates.producers,
        'XREADGROUP GROUP g|h c CLAIM 0 COUNT_2? STREAMS $key >',
        'XINFO STREAM $key FULL',
      ];
      return (random, key) => newer.next(random, all, [key]);
    },
    large: largeStream,
    shapes: () => [],
  },
  {
    type: 'MBbloom--',
    commandsOf: () => randomBloomCommand,
    large: (key) => ({
      make: [
        ['BF.RESERVE', key, '0.01', '1000000'],
        ['BF.MADD', key, ...times(2000, String)],
      ],
      change: ['BF.ADD', key, 'more'],
    }),
    shapes: shapes.bloomShapes,
  },
  {
    type: 'ReJSON-RL',
    commandsOf() {
      // The commands are for what the model has, which undone ones make differ from the key.
      const models = new Map<string, JsonModel>();
      return (random, key) => {
        if (!models.has(key) || random.below(15) === 0) models.set(key, new JsonModel());
        return models.get(key)!.next(random, key).args;
      };
    },
    large: (key) => ({
      make: [['JSON.SET', key, '$', JSON.stringify(times(10_000, (at) => ({ at, filler })))]],
      change: ['JSON.NUMINCRBY', key, '$[5000].at', '1'],
    }),
    shapes: shapes.jsonShapes,
  },
  {
    type: 'vectorset',
    commandsOf: () => randomVectorSetCommand,
    large: (key) => ({
      make: times(300, (at) => {
        const vector = fp32(times(1000, (place) => Math.sin(at * place)));
        return ['VADD', key, 'FP32', vector, `e${at}`, 'NOQUANT'];
      }),
      change: ['VSETATTR', key, 'e7', '{"n":1}'],
    }),
    shapes: shapes.vectorSetShapes,
  },
  {
    type: 'trietype0',
    commandsOf: () => randomSuggestionCommand,
    large: largeBy((key, text) => ['FT.SUGADD', key, text.slice(-9), '0.1', 'PAYLOAD', text]),
    shapes: shapes.suggestionShapes,
  },
];
