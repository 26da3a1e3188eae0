// Inputs whose cost adds up within a transaction or a script, or grows with a key.

import { encodeBatch } from '../sqlite-sm/machine-fixture.js';
import type { Words } from './commands.js';

/** Commands that are sent alone, and transactions, which are only made when they are sent. */
export type Sequence = readonly (Words | (() => readonly Words[]))[];

export interface InputKeys {
  readonly key: string;
  readonly other: string;
}

export const many = (count: number, make: (at: number) => string | string[]): string[] =>
  Array.from({ length: count }, (_, at) => make(at)).flat();

/** Just below the limit of 64 KiB. */
export const longName = (key: string): string => key.padEnd(65_000, 'x');

export function transaction(count: number, make: (at: number) => Words): Sequence[number] {
  return () => Array.from({ length: count }, (_, at) => make(at));
}

const endless = 'while true do end';

export function manyScripts({ key, other }: InputKeys): Record<string, Sequence> {
  const scripts = (count: number, script: string, name = 'EVAL'): Sequence => [
    transaction(count, () => [name, script, '1', key]),
  ];
  const spinning = `#!lua name=spin\nredis.register_function('spin', function() ${endless} end)`;
  return {
    'five thousand endless scripts': scripts(5000, endless),
    'five thousand endless read-only scripts': scripts(5000, endless, 'EVAL_RO'),
    'five thousand endless functions': [
      ['FUNCTION', 'LOAD', 'REPLACE', spinning],
      ...scripts(5000, 'spin', 'FCALL'),
    ],
    'five thousand scripts that count to a million': scripts(5000, 'for i=1,1000000 do end'),
    'five thousand scripts with a long string': scripts(5000, 'return #("x"):rep(30000000)'),
    'five thousand scripts with a long reply': scripts(5000, 'return ("x"):rep(3000000)'),
    'five thousand scripts that fail after their writes': scripts(
      5000,
      "for i=1,10000 do redis.call('sadd',KEYS[1],i) end error('undone')",
    ),
    'ten thousand different scripts': [
      transaction(10_000, (at) => ['EVAL', `${'do local a=1 end '.repeat(100)}return ${at}`, '0']),
    ],
    'ten thousand loaded scripts': [
      transaction(10_000, (at) => ['SCRIPT', 'LOAD', `return ${at}`]),
      ['SCRIPT', 'FLUSH'],
    ],
    'a read-only script with endless tail calls': [
      ['EVAL_RO', 'local function f() return f() end return f()', '1', key],
    ],
    'ten thousand scripts that move an element': [
      ['RPUSH', key, ...many(10_000, String)],
      transaction(10_000, () => {
        return ['EVAL', "return redis.call('rpoplpush',KEYS[1],KEYS[2])", '2', key, other];
      }),
    ],
  };
}

/** The shortest arguments that there are, so that a transaction has millions. */
export function manyArguments({ key }: InputKeys): Record<string, Sequence> {
  const empty = many(100_000, () => '');
  return {
    'a transaction of six million empty members': [transaction(60, () => ['SADD', key, ...empty])],
    'a transaction of a million empty members': [transaction(10, () => ['SADD', key, ...empty])],
    'a transaction of two million keys': [
      transaction(20, () => ['EXISTS', ...many(100_000, () => key)]),
    ],
  };
}

export function longNames({ key, other }: InputKeys): Record<string, Sequence> {
  const [long, longOther] = [longName(key), longName(other)];
  const repeated = (count: number, calls: string): Words => {
    return ['EVAL', `for i=1,${count} do ${calls} end`, '2', long, longOther];
  };
  const names = many(400, (at) => longName(`${at % 2 === 0 ? key : other}${at}`));
  const there = "redis.call('rename',KEYS[1],KEYS[2])";
  return {
    'a long key that a script sets four thousand times': [
      repeated(4200, "redis.call('set',KEYS[1],1,'ex',999)"),
    ],
    'a long key that a script creates and deletes four thousand times': [
      repeated(4200, "redis.call('rpush',KEYS[2],1) redis.call('lpop',KEYS[2])"),
    ],
    'a long key that a script renames four thousand times': [
      ['SET', long, 'x'],
      repeated(2100, `${there} redis.call('rename',KEYS[2],KEYS[1])`),
    ],
    'a long key that four hundred scripts set': [
      transaction(400, () => repeated(20, "redis.call('set',KEYS[1],1,'ex',999)")),
    ],
    'a long channel on which a script publishes four thousand times': [
      repeated(4200, "redis.call('publish',KEYS[1],KEYS[2])"),
    ],
    'four hundred long keys': [
      ['MSET', ...names.flatMap((name) => [name, 'x'])],
      transaction(1000, () => ['RANDOMKEY']),
      ['DEL', ...names],
    ],
  };
}

export function serverCommands({ key }: InputKeys): Record<string, Sequence> {
  const named: Words = ['CLIENT', 'SETNAME', 'n'.repeat(1_000_000)];
  const patterns = many(1000, (at) => `~*a*${at}*z`);
  return {
    'a name of a megabyte a thousand times': [
      named,
      transaction(1000, () => ['CLIENT', 'GETNAME']),
    ],
    'a thousand lists of clients': [named, transaction(1000, () => ['CLIENT', 'LIST'])],
    'the docs of all commands five thousand times': [transaction(5000, () => ['COMMAND', 'DOCS'])],
    'all of INFO ten thousand times': [transaction(10_000, () => ['INFO', 'everything'])],
    'options by twenty thousand patterns, a hundred times': [
      transaction(100, () => ['CONFIG', 'GET', ...many(20_000, (at) => `*a*${at}*`)]),
    ],
    'twenty thousand prefixes to track': [
      ['CLIENT', 'TRACKING', 'ON', 'BCAST', ...many(20_000, (at) => ['PREFIX', `p${at}:`])],
      transaction(1000, () => ['CLIENT', 'TRACKINGINFO']),
    ],
    'ten thousand keys of a user with a thousand patterns': [
      ['ACL', 'SETUSER', 'patterns', 'reset', 'on', 'nopass', '+@all', ...patterns, '~{?}*'],
      ['AUTH', 'patterns', 'any'],
      transaction(10, () => ['EXISTS', ...many(9000, (at) => `${key}${at}`)]),
    ],
  };
}

/** None of their commands may be refused. The collections are too large to be copied. */
export function elementMoves({ key, other }: InputKeys): Record<string, Sequence> {
  const elements = many(200_000, (at) => `m${at}`);
  return {
    'moves between long lists': [
      ['RPUSH', key, ...elements],
      ['RPUSH', other, ...elements],
      ['RPOPLPUSH', key, other],
      ['LMOVE', other, key, 'LEFT', 'LEFT'],
      ['BLMOVE', key, other, 'RIGHT', 'RIGHT', '1'],
      ['LMPOP', '2', key, other, 'LEFT', 'COUNT', '10'],
    ],
    'moves between large sets': [
      ['SADD', key, ...elements],
      ['SMOVE', key, other, 'm1'],
      ['SMOVE', other, key, 'm1'],
    ],
    'a pop from a large sorted set': [
      ['ZADD', other, ...elements.flatMap((element) => ['1', element])],
      ['ZMPOP', '2', key, other, 'MIN', 'COUNT', '10'],
    ],
  };
}

export function manyMoves({ key, other }: InputKeys): Record<string, Sequence> {
  return {
    'ten thousand moves from a long list': [
      ['RPUSH', key, ...many(100_000, (at) => `m${at}`)],
      transaction(10_000, () => ['RPOPLPUSH', key, other]),
    ],
    'a long list that is renamed ten thousand times': [
      ['RPUSH', key, ...many(100_000, (at) => `m${at}`)],
      transaction(10_000, (at) => ['RENAME', ...(at % 2 === 0 ? [key, other] : [other, key])]),
    ],
  };
}

/** Each import begins and ends within one transaction, so other clients can go on writing. */
export function importBatches({ key }: InputKeys): Record<string, Sequence> {
  const imports = (count: number, make: () => Buffer): Sequence => [
    () => {
      const records = make();
      return [
        ['HOLT', 'IMPORT-OWN', key, '', 'me', ''],
        ...Array.from({ length: count }, (_, at) => [
          'HOLT',
          'IMPORT-APPLY',
          'me',
          `${at + 1}`,
          '',
          records,
          key,
        ]),
        ['HOLT', 'IMPORT-OWN', key, '*', '', ''],
      ];
    },
  ];
  const additions = (count: number) =>
    Array.from({ length: count }, (_, at) => ['sadd', key, `${at}`]);
  return {
    'an import batch of 200,000 commands': imports(1, () => encodeBatch(additions(200_000))),
    'ten thousand import batches that fail at their end': imports(10_000, () =>
      encodeBatch([...additions(20), ['incr', key]]),
    ),
    'an import batch that is cut off': imports(1, () => encodeBatch(additions(9)).subarray(0, -1)),
  };
}
