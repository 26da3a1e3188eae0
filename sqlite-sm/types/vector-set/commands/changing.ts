// The commands that change a vector set.

import { Buffer } from 'node:buffer';
import {
  type ErrorReply,
  errorReply,
  errors,
  okReply,
  type Reply,
  wrongArity,
} from '../../../../resp/internal.js';
import { finish } from '../../../base/work.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { isSoundMatrix, isStandardMatrix, project, projectionSteps } from '../projection.js';
import {
  defaultEf,
  defaultM,
  efMax,
  headerBytes,
  isValidShape,
  matrixEntries,
  matrixEntriesMax,
  matrixTooLargeText,
  mMax,
  mMin,
  type Quantization,
  readHeader,
  type Shape,
  writeHeader,
} from '../shape.js';
import { vectorSetType } from '../vector-set.js';
import { encode, isSound, vectorEnd } from '../vectors.js';
import {
  dimensionMismatch,
  inputMismatch,
  invalidVector,
  notFinite,
  parseVector,
  parseWithin,
  vectorArguments,
} from './arguments.js';
import { row } from './rows.js';

interface Options {
  quantization: Quantization;
  m: number;
  ef: number;
  attributes: Buffer | undefined;
}

const invalidOption = errorReply('ERR invalid option after element');
const invalidChunk = errorReply('ERR invalid chunk of a vector set');

function add(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const isReduced = isWord(args[2]!, 'reduce');
  const given = parseVector(args, isReduced ? 4 : 2, keyspace.budget);
  if (given === undefined) return invalidVector;
  const dimensions = isReduced ? parseWithin(args[3], 1, given.dimensions) : given.dimensions;
  if (dimensions === undefined) return invalidVector;
  const name = args[given.end];
  if (name === undefined) return wrongArity('VADD');
  const options = parseOptions(args, given.end + 1);
  if ('kind' in options) return options;
  const set = keyspace.edit(args[1]!, vectorSetType);
  if (set === null) return errors.wrongType;

  const { quantization, m, ef } = options;
  const inputDimensions = isReduced ? given.dimensions : 0;
  const shape = { dimensions, quantization, m, ef, inputDimensions, hasMatrix: false };
  const view = set.isNew ? undefined : set.view;
  const refusal = view && mismatchOf(shape, view.shape);
  if (refusal !== undefined) return refusal;
  if (matrixEntries(shape) > matrixEntriesMax) return errorReply(`ERR ${matrixTooLargeText}`);
  if (isReduced) keyspace.budget.spend(projectionSteps(shape, keyspace.budget));
  const vector = isReduced ? finish(project(shape, view?.matrix, given.bytes)) : given.bytes;
  const before = view && set.find(name);
  const value = encode(shape, vector, options.attributes ?? (before && view.attributesOf(before)));
  if (value === undefined) return notFinite;
  if (view === undefined) set.create(shape);
  set.put(name, value, before);
  keyspace.save(set);
  return before === undefined;
}

function parseOptions(args: readonly Buffer[], start: number): Options | ErrorReply {
  const options: Options = {
    quantization: 'int8',
    m: defaultM,
    ef: defaultEf,
    attributes: undefined,
  };
  for (let at = start; at < args.length; at++) {
    const word = args[at]!;
    // Redis can look for the neighbours on another thread. Holt never does that within VADD.
    if (isWord(word, 'cas')) continue;
    if (isWord(word, 'noquant')) options.quantization = 'f32';
    else if (isWord(word, 'q8')) options.quantization = 'int8';
    else if (isWord(word, 'bin')) options.quantization = 'bin';
    else if (++at === args.length) return invalidOption;
    else if (isWord(word, 'setattr')) options.attributes = args[at];
    else if (isWord(word, 'ef')) {
      options.ef = parseWithin(args[at], 1, efMax) ?? 0;
      if (options.ef === 0) return errorReply('ERR invalid EF');
    } else if (isWord(word, 'm')) {
      options.m = parseWithin(args[at], mMin, mMax) ?? 0;
      if (options.m === 0) return errorReply('ERR invalid M');
    } else return invalidOption;
  }
  return options;
}

function mismatchOf(asked: Shape, present: Shape): ErrorReply | undefined {
  if (asked.quantization !== present.quantization)
    return errorReply('ERR asked quantization mismatch with existing vector set');
  if (asked.m !== present.m)
    return errorReply('ERR asked M value mismatch with existing vector set');
  const given = asked.inputDimensions || asked.dimensions;
  if (present.inputDimensions > 0) {
    if (asked.inputDimensions === 0 || asked.dimensions !== present.dimensions)
      return dimensionMismatch(given, present);
    return given === present.inputDimensions ? undefined : inputMismatch(given, present);
  }
  if (given !== present.dimensions) return dimensionMismatch(given, present);
  if (asked.inputDimensions === 0) return undefined;
  return errorReply('ERR cannot add projection to existing set without projection');
}

function remove(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const set = keyspace.edit(args[1]!, vectorSetType);
  if (set === null) return errors.wrongType;
  const element = set.find(args[2]!);
  if (element === undefined) return false;
  set.remove(element);
  keyspace.save(set);
  return true;
}

function setAttributes(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const set = keyspace.edit(args[1]!, vectorSetType);
  if (set === null) return errors.wrongType;
  const before = set.find(args[2]!);
  if (before === undefined) return false;
  const vector = before.value!.subarray(0, vectorEnd(set.view.shape));
  set.put(args[2]!, Buffer.concat([vector, args[3]!]), before);
  keyspace.save(set);
  return true;
}

/** Adds elements as they are stored, which VADD cannot. The matrix counts only for a new key. */
function loadChunk(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (args.length % 2 === 1) return wrongArity('vloadchunk');
  const set = keyspace.edit(args[1]!, vectorSetType);
  if (set === null) return errors.wrongType;
  const [header, matrix] = [args[2]!, args[3]!];
  const shape = header.length === headerBytes ? readHeader(header) : undefined;
  if (shape === undefined || !isValidShape(shape) || matrixEntries(shape) > matrixEntriesMax)
    return invalidChunk;
  for (let at = 5; at < args.length; at += 2) {
    keyspace.budget.spend(Math.ceil(shape.dimensions / 8));
    if (!isSound(shape, args[at]!)) return invalidChunk;
  }
  if (!set.isNew) {
    if (!writeHeader(shape).equals(writeHeader(set.view.shape))) return invalidChunk;
  } else if (shape.hasMatrix) {
    keyspace.budget.spend(projectionSteps(shape, keyspace.budget));
    if (!isSoundMatrix(shape, matrix) || isStandardMatrix(shape, matrix)) return invalidChunk;
    set.create(shape, matrix);
  } else set.create(shape);
  for (let at = 4; at < args.length; at += 2)
    set.put(args[at]!, args[at + 1]!, set.find(args[at]!));
  keyspace.save(set);
  return okReply;
}

const element = arg.string('element');

export const changingCommands = [
  row(['write', 'denyoom'], {
    name: 'vadd',
    arity: -5,
    arguments: [
      arg.key(),
      arg.integer('dim', { token: 'REDUCE', ...arg.optional }),
      arg.oneOf('format', vectorArguments),
      element,
      arg.token('CAS', arg.optional),
      arg.oneOfTokens('quant_type', ['noquant', 'bin', 'q8'], arg.optional),
      arg.integer('build-exploration-factor', { token: 'EF', ...arg.optional }),
      arg.string('attributes', { token: 'SETATTR', ...arg.optional }),
      arg.integer('numlinks', { token: 'M', ...arg.optional }),
    ],
    summary: 'Add an element to a vector set, or replace its vector.',
    complexity: 'O(D + log N) for D dimensions and N elements',
    run: add,
  }),
  row(['write'], {
    name: 'vrem',
    arity: 3,
    arguments: [arg.key(), element],
    summary: 'Remove an element from a vector set.',
    complexity: 'O(log N) for N elements',
    run: remove,
  }),
  row(['write', 'denyoom', 'fast'], {
    name: 'vsetattr',
    arity: 4,
    arguments: [arg.key(), element, arg.string('json')],
    summary: 'Set or remove the attributes of an element of a vector set.',
    complexity: 'O(D) for D dimensions',
    run: setAttributes,
  }),
  row(['write', 'denyoom'], {
    name: 'vloadchunk',
    arity: -6,
    arguments: [
      arg.key(),
      arg.string('header'),
      arg.string('matrix'),
      arg.block('data', [element, arg.string('stored')], arg.multiple),
    ],
    since: '-',
    categories: ['@write', '@slow', '@dangerous'],
    summary: 'Add elements to a vector set in their stored form, as an import does.',
    complexity: 'O(N) for N bytes',
    run: loadChunk,
  }),
];
