// Sequences that random commands hardly ever become, for each way in which one client could stop the
// others. Each is sent on a connection of its own, with keys of one slot and of two groups.

import { sharedBytes, streamWalks } from './collection-inputs.js';
import type { Words } from './commands.js';
import {
  elementMoves,
  type InputKeys,
  importBatches,
  longName,
  longNames,
  many,
  manyArguments,
  manyMoves,
  manyScripts,
  type Sequence,
  serverCommands,
} from './transaction-inputs.js';

export interface Input {
  readonly name: string;
  /** Several commands are a transaction. */
  readonly steps: () => readonly (readonly Words[])[];
  readonly mustSucceed: boolean;
}

const nested = (depth: number, step: string): string =>
  `redis.setresp(3) local t='x' for i=1,${depth} do ${step} end return t`;
const large = many(20_000, (at) => `m${at}`);

const singleCommands = ({ key, other }: InputKeys): Record<string, Sequence> => ({
  'a reply of maps, 90 deep': [['EVAL', nested(90, 't={map={k=t}}'), '0']],
  'a reply of sets, 90 deep': [['EVAL', nested(90, 't={set={[t]=true}}'), '0']],
  'a read-only script with a reply 300 deep': [
    ['EVAL_RO', "return cjson.decode(string.rep('[',300)..string.rep(']',300))", '0'],
  ],
  'a read-only function that does not exist any more': [
    ['FUNCTION', 'DELETE', 'lib'],
    ['FCALL_RO', 'read', '1', key, 'GET', key],
  ],
  'a big number without digits': [['EVAL', "return {big_number=''}", '0']],
  'a text without a format': [['EVAL', "return {verbatim_string={format='',string='x'}}", '0']],
  'a dump of a long list within a script': [
    ['RPUSH', key, ...large],
    ['EVAL', "return #redis.call('dump',KEYS[1])", '1', key],
  ],
  'as many fields as a script can unpack': [
    ['HSET', key, ...large],
    ['EVAL', "return #{unpack(redis.call('hkeys',KEYS[1]),1,7000)}", '1', key],
  ],
  'a HyperLogLog that is merged a thousand times': [
    ['PFADD', key, ...large],
    ['PFMERGE', other, ...many(1000, () => key)],
  ],
  'a sorted set that is intersected a thousand times': [
    ['ZADD', key, ...many(5000, (at) => [`${at}`, `m${at}`])],
    ['ZINTERSTORE', other, '1000', ...many(1000, () => key)],
  ],
  'fifty thousand fields by chance': [
    ['HSET', key, 'a', '1', 'b', '2'],
    ['HRANDFIELD', key, '-50000', 'WITHVALUES'],
  ],
  'fifty thousand members by chance': [
    ['ZADD', key, '1', 'a', '2', 'b'],
    ['ZRANDMEMBER', key, '-50000', 'WITHSCORES'],
  ],
  'all consumers of a stream with a thousand': [
    ['XGROUP', 'CREATE', key, 'g', '0', 'MKSTREAM'],
    ['EVAL', "for i=1,1000 do redis.call('xgroup','createconsumer',KEYS[1],'g',i) end", '1', key],
    ['XINFO', 'STREAM', key, 'FULL', 'COUNT', '0'],
  ],
  'pending entries that are asked for by their age': [
    ['XGROUP', 'CREATE', key, 'g', '0', 'MKSTREAM'],
    ['EVAL', "for i=1,5000 do redis.call('xadd',KEYS[1],i..'-0','f','v') end", '1', key],
    ['XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', '5000', 'STREAMS', key, '>'],
    ['XPENDING', key, 'g', 'IDLE', '9000000000', '-', '+', '1000000'],
  ],
  'the difference of a small set and a large one': [
    ['SADD', key, ...large],
    ['SADD', other, 'm1', 'none'],
    ['SDIFF', other, key],
  ],
  'one common member of two large sets': [
    ['SADD', key, ...large],
    ['SINTERCARD', '2', key, key, 'LIMIT', '1'],
  ],
  'a script that sorts': [
    ['RPUSH', key, ...large],
    ['EVAL', "for i=1,100 do redis.call('sort',KEYS[1],'ALPHA') end return 1", '1', key],
  ],
  'a script that counts bits': [
    ['SETRANGE', key, '5000000', 'x'],
    ['EVAL', "for i=1,300 do redis.call('bitcount',KEYS[1]) end return 1", '1', key],
  ],
  'a value of a megabyte twenty times': [
    ['SETRANGE', key, '1000000', 'x'],
    ['MGET', ...many(20, () => key)],
  ],
  'a member of a megabyte twenty times': [
    ['SADD', key, 'x'.repeat(1_000_000)],
    ['SRANDMEMBER', key, '-20'],
  ],
  'a bit far behind': [['SETBIT', key, '500000000', '1']],
  'ten thousand fields of bits': [
    ['BITFIELD', key, ...many(10_000, (at) => ['INCRBY', 'u63', `${at * 64}`, '1'])],
  ],
  'a pattern of thirty thousand characters': [
    ['SADD', key, 'a'.repeat(1000)],
    ['SSCAN', key, '0', 'MATCH', `${'*a'.repeat(15_000)}b`],
  ],
  'a pattern that has to try everything': [['KEYS', `${'*?'.repeat(1000)}b`]],
});

const together: InputKeys = { key: '{a}input', other: '{a}other' };
const apart: InputKeys = { key: '{a}input', other: '{b}other' };
const usedKeys = [together.key, together.other, apart.other];
const clear: Words = ['DEL', ...usedKeys, ...usedKeys.map(longName)];

function stepsOf(sequence: Sequence, keys: InputKeys): (readonly Words[])[] {
  const steps = sequence.map((step) => (typeof step === 'function' ? step() : [step]));
  const last = steps.pop()!;
  const hasOther = last.some((words) => words.some((word) => String(word).startsWith(keys.other)));
  // What has only one key, or none, reaches two groups in a transaction.
  const more = keys === apart && !hasOther ? [['EXISTS', keys.key, keys.other]] : [];
  return [[clear], ...steps, [...last, ...more]];
}

function inputsOf(kind: (keys: InputKeys) => Record<string, Sequence>, keys: InputKeys): Input[] {
  return Object.keys(kind(keys)).map((name) => ({
    name: keys === apart ? `${name}, over two groups` : name,
    // Only when they are needed, because all together take much memory.
    steps: () => stepsOf(kind(keys)[name]!, keys),
    mustSucceed: kind === elementMoves,
  }));
}

const kinds = [
  singleCommands,
  manyScripts,
  importBatches,
  manyArguments,
  longNames,
  serverCommands,
  elementMoves,
  manyMoves,
  streamWalks,
  sharedBytes,
];

export const inputs: readonly Input[] = kinds.flatMap((kind) => [
  ...inputsOf(kind, together),
  ...inputsOf(kind, apart),
]);

/** Many of the others take seconds. */
export const briefInputs: readonly Input[] = inputsOf(singleCommands, together);
