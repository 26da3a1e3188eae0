// The commands that describe a vector set and its elements.

import { Buffer } from 'node:buffer';
import {
  double,
  errorReply,
  errors,
  mapReply,
  nullArrayReply,
  type Reply,
  simpleString,
  wrongArity,
} from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { randomElements } from '../../../keyspace/command-api/random-elements.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { headRowCount } from '../shape.js';
import { type VectorSet, vectorSetType } from '../vector-set.js';
import { normOf, rangeOf, restoredVector } from '../vectors.js';
import type { VectorSetView } from '../view.js';
import { row } from './rows.js';

type Run = (keyspace: Keyspace, args: readonly Buffer[]) => Reply;

function reading(withoutKey: Reply, read: (set: VectorSet, args: readonly Buffer[]) => Reply): Run {
  return (keyspace, args) => {
    const set = keyspace.read(args[1]!, vectorSetType);
    if (set === null) return errors.wrongType;
    return set === undefined ? withoutKey : read(set, args);
  };
}

function infoReply(view: VectorSetView): Reply {
  const { header, count } = view;
  // The graph of a replica is no part of the state. This is the level of the one in a dump.
  let maxLevel = 0;
  for (let stride = header.m; stride < count; stride *= header.m) maxLevel++;
  const facts: [string, Reply][] = [
    ['quant-type', simpleString(header.quantization)],
    ['hnsw-m', header.m],
    ['vector-dim', header.dimensions],
    ['projection-input-dim', header.inputDimensions],
    ['size', view.count],
    ['max-level', maxLevel],
    ['attributes-count', header.attributeCount],
    ['vset-uid', 0],
    ['hnsw-max-node-uid', view.highestNumber - headRowCount(header)],
  ];
  return mapReply(facts.map(([name, fact]) => [simpleString(name), fact]));
}

const readEmbedding = reading(null, (set, args) => {
  const element = set.find(args[2]!);
  if (element === undefined) return null;
  const { view, data } = set;
  const { shape } = view;
  const value = element.value!;
  if (args.length === 3) {
    data.owner.budget.copy(0, shape.dimensions);
    data.owner.budget.visit(shape.dimensions);
    return Array.from(restoredVector(shape, value), double);
  }
  const vector = view.vectorOf(element);
  data.owner.budget.copy(vector.length);
  const range = shape.quantization === 'int8' ? [double(rangeOf(value))] : [];
  return [simpleString(shape.quantization), Buffer.from(vector), double(normOf(value)), ...range];
});

function embedding(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const isValid = args.length === 3 || (args.length === 4 && isWord(args[3]!, 'raw'));
  return isValid ? readEmbedding(keyspace, args) : errorReply('ERR invalid option');
}

function attributes(set: VectorSet, args: readonly Buffer[]): Reply {
  const element = set.find(args[2]!);
  const text = element && set.view.attributesOf(element);
  if (text === undefined || text.length === 0) return null;
  set.data.owner.budget.copy(text.length);
  return Buffer.from(text);
}

const random = randomElements({
  commandName: 'vrandmember',
  type: vectorSetType,
  at: (set, rank) => [set.nameAt(rank), null],
});

function randomMembers(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (args.length > 3) return wrongArity('VRANDMEMBER');
  const count = args.length === 3 ? parseInteger(args[2]!) : 1;
  if (count === undefined) return errorReply('ERR COUNT value is not an integer');
  return count === 0 ? [] : random.run(keyspace, args);
}

/** `-`, `+`, or a name with whether it is included. Undefined if it is none of these. */
function parseBound(text: Buffer): '-' | '+' | readonly [Buffer, boolean] | undefined {
  const first = text.toString('latin1', 0, 1);
  if (text.length === 1) return first === '-' || first === '+' ? first : undefined;
  return first === '[' || first === '(' ? [text.subarray(1), first === '['] : undefined;
}

const nextAfter = (name: Buffer): Buffer => Buffer.concat([name, Buffer.of(0)]);

function range(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (args.length > 5) return wrongArity('VRANGE');
  const count = args.length === 5 ? parseInteger(args[4]!) : -1;
  if (count === undefined) return errorReply('ERR invalid COUNT value');
  const [start, end] = [parseBound(args[2]!), parseBound(args[3]!)];
  if (start === undefined) return errorReply('ERR invalid start range format');
  if (end === undefined) return errorReply('ERR invalid end range format');
  if (start === '+' || end === '-')
    return errorReply("ERR '-' can only be used as first argument, '+' only as second");
  const set = keyspace.read(args[1]!, vectorSetType);
  if (set === null) return errors.wrongType;
  if (set === undefined) return [];
  const low = start === '-' ? Buffer.alloc(0) : start[1] ? start[0] : nextAfter(start[0]);
  const high = end === '+' ? undefined : end[1] ? nextAfter(end[0]) : end[0];
  return set.namesBetween(low, high, count < 0 ? Number.POSITIVE_INFINITY : Number(count));
}

const element = arg.string('element');

export const readingCommands = [
  row(['readonly', 'fast'], {
    name: 'vcard',
    arity: 2,
    arguments: [arg.key()],
    summary: 'Count the elements of a vector set.',
    complexity: 'O(1)',
    run: reading(0, (set) => set.count),
  }),
  row(['readonly', 'fast'], {
    name: 'vdim',
    arity: 2,
    arguments: [arg.key()],
    summary: 'Return the number of dimensions of a vector set.',
    complexity: 'O(1)',
    run: reading(errorReply('ERR key does not exist'), (set) => set.view.shape.dimensions),
  }),
  row(['readonly', 'fast'], {
    name: 'vinfo',
    arity: 2,
    arguments: [arg.key()],
    summary: 'Return the options and counts of a vector set.',
    complexity: 'O(1)',
    run: reading(nullArrayReply, (set) => infoReply(set.view)),
  }),
  row(['readonly', 'fast'], {
    name: 'vemb',
    arity: -3,
    arguments: [arg.key(), element, arg.token('RAW', arg.optional)],
    summary: 'Return the vector of an element of a vector set.',
    complexity: 'O(D) for D dimensions',
    run: embedding,
  }),
  row(['readonly', 'fast'], {
    name: 'vgetattr',
    arity: 3,
    arguments: [arg.key(), element],
    summary: 'Return the attributes of an element of a vector set.',
    complexity: 'O(1)',
    run: reading(null, attributes),
  }),
  row(['readonly'], {
    name: 'vismember',
    arity: 3,
    arguments: [arg.key(), element],
    summary: 'Tell whether a vector set has an element.',
    complexity: 'O(1)',
    run: reading(false, (set, args) => set.find(args[2]!) !== undefined),
  }),
  row(['readonly'], {
    name: 'vrandmember',
    arity: -2,
    arguments: [arg.key(), arg.integer('count', arg.optional)],
    summary: 'Return random elements of a vector set.',
    complexity: 'O(N) for N returned elements',
    isLocal: true,
    run: randomMembers,
    begin: (args) => (args.length === 3 ? random.begin(args) : undefined),
  }),
  row(['readonly'], {
    name: 'vrange',
    arity: -4,
    arguments: [
      arg.key(),
      arg.string('start'),
      arg.string('end'),
      arg.integer('count', arg.optional),
    ],
    since: '8.4.0',
    summary: 'Return the elements of a vector set within a range of names.',
    complexity: 'O(log N + M) for N elements, of which M are returned',
    run: range,
  }),
];
