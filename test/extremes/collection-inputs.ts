// Inputs that do much with little to show for it: they skip elements, share bytes, or are undone.

import type { Words } from './commands.js';
import { type InputKeys, many, type Sequence, transaction } from './transaction-inputs.js';

const longText = (): string => 'x'.repeat(2_000_000);
const repeated = (words: Words): Sequence[number] => transaction(19_000, () => words);

/** The words are a command, in which `KEY` stands for the key. */
function callOf(words: string): string {
  const args = words.split(' ').map((word) => (word === 'KEY' ? 'KEYS[1]' : `'${word}'`));
  return `redis.call(${args.join()})`;
}

function endlessly(key: string, words: string): Words {
  return ['EVAL', `while true do ${callOf(words)} end`, '1', key];
}

function failing(key: string, words: string): Sequence[number] {
  return repeated(['EVAL', `${callOf(words)} error('undone')`, '1', key]);
}

export function streamWalks({ key }: InputKeys): Record<string, Sequence> {
  const pending = (count: number): Sequence => [
    transaction(count, (at) => ['XADD', key, `${at + 1}-0`, 'f', 'v']),
    ['XGROUP', 'CREATE', key, 'g', '0'],
    ['XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', key, '>'],
  ];
  return {
    'a script that looks for idle entries among two thousand': [
      ...pending(2000),
      endlessly(key, 'XPENDING KEY g IDLE 1000000000 - + 1'),
    ],
    'a transaction that claims none of two thousand entries': [
      ...pending(2000),
      repeated(['XAUTOCLAIM', key, 'g', 'd', '1000000000', '0', 'COUNT', '1000000']),
    ],
    'a script that counts five thousand consumers': [
      ...pending(1),
      transaction(5000, (at) => ['XGROUP', 'CREATECONSUMER', key, 'g', `c${at}`]),
      endlessly(key, 'XINFO GROUPS KEY'),
    ],
    'deleted pending entries that one command reads five thousand times': [
      ...pending(5000),
      ['XTRIM', key, 'MAXLEN', '0'],
      [
        'XREADGROUP',
        'GROUP',
        'g',
        'c',
        'STREAMS',
        ...many(5000, () => key),
        ...many(5000, () => '0'),
      ],
    ],
    'a long idempotent id that failing scripts evict': [
      ...pending(1),
      ['XCFGSET', key, 'IDMP-MAXSIZE', '1'],
      ['XADD', key, 'IDMP', 'p', longText(), '*', 'f', 'v'],
      failing(key, 'XADD KEY IDMP p other * f v'),
    ],
    'idempotent ids in a short stream': [
      transaction(19_000, (at) => [
        'XADD',
        key,
        'IDMP',
        'p',
        `${at}`,
        'MAXLEN',
        '10',
        '*',
        'f',
        'v',
      ]),
    ],
    'twelve thousand releases of a few entries': [
      ...pending(150),
      ['XNACK', key, 'g', 'FAIL', 'IDS', '12000', ...many(12_000, (at) => `${1 + (at % 150)}-0`)],
    ],
    'trimming behind three thousand pending entries': [
      ...pending(3000),
      repeated(['XADD', key, 'ACKED', 'MAXLEN', '~', '1000', '*', 'f', 'v']),
    ],
  };
}

export function sharedBytes({ key, other }: InputKeys): Record<string, Sequence> {
  const there = "redis.call('rename',KEYS[1],KEYS[2])";
  const back = "redis.call('rename',KEYS[2],KEYS[1])";
  return {
    'a list of sixteen megabytes that is copied again and again': [
      ['RPUSH', key, ...many(8, longText)],
      repeated(['COPY', key, other, 'REPLACE']),
    ],
    'a hash with a long value that a script renames': [
      ['HSET', key, 'f', longText()],
      ['EVAL', `while true do ${there} ${back} end`, '2', key, other],
    ],
    'a hash with a long value that failing scripts change': [
      ['HSET', key, 'short', '1', 'long', longText()],
      failing(key, 'HDEL KEY short'),
    ],
    'a long member that failing scripts remove by its rank': [
      ['ZADD', key, '1', longText(), '2', 'short'],
      failing(key, 'ZREMRANGEBYRANK KEY 0 0'),
    ],
  };
}
