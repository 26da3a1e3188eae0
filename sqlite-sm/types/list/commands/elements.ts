// The commands of lists. https://redis.io/docs/latest/commands/?group=list

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../../../resp/internal.js';
import {
  BulkWriter,
  errors,
  nullArrayReply,
  okReply,
  wrongArity,
} from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import {
  type ChangedKey,
  type ChangingCommand,
  findChanged,
  type KeyEvents,
  type Tell,
} from '../../../keyspace/command-api/event-rules.js';
import { multiplePop, type PopForm } from '../../../keyspace/command-api/pops.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import {
  editOpen,
  keyRun,
  openLarge,
  type Run,
  saveOpen,
} from '../../../keyspace/command-api/runs.js';
import { type DataCommand, firstKey, secondKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { isElement } from '../../../memory/element-block.js';
import { packElement } from '../../../memory/listpack.js';
import { type List, listType } from '../list.js';
import {
  ends,
  fromStart,
  moveArguments,
  notPositive,
  parseEnd,
  parsePositionOptions,
  parseSymmetric,
  rangeOf,
} from './arguments.js';

// ---------------------------------------------------------------------------- pushes and pops

function push(isLeft: boolean, isForExisting: boolean): DataCommand['run'] {
  return (keyspace, args) => {
    const list = keyspace.edit(args[1] as Buffer, listType);
    if (list === null) return errors.wrongType;
    if (isForExisting && list.count === 0) return 0;
    list.push(args.slice(2), isLeft);
    keyspace.save(list);
    return list.count;
  };
}

function pop(isLeft: boolean): DataCommand['run'] {
  return (keyspace, args) => {
    if (args.length > 3) return wrongArity(isLeft ? 'lpop' : 'rpop');
    const countText = args[2];
    const count = countText === undefined ? 1 : parseInteger(countText);
    if (count === undefined || count < 0) return notPositive;
    const list = keyspace.edit(args[1] as Buffer, listType);
    if (list === null) return errors.wrongType;
    if (list.count === 0) return countText === undefined ? null : nullArrayReply;
    if (countText === undefined) {
      const element = list.pop(isLeft);
      keyspace.save(list);
      return element;
    }
    const taken = Math.min(Number(count), list.count);
    const reply = bulksOf(keyspace, list, isLeft ? 0 : list.count - 1, taken, !isLeft);
    list.drop(taken, isLeft);
    keyspace.save(list);
    return reply;
  };
}

export const listPopForm: PopForm<List, 'left' | 'right'> = {
  type: listType,
  ends,
  take(list, end, limit) {
    const isLeft = end === 'left';
    const count = Math.min(limit, list.count);
    // Tens of millions of short elements would take gigabytes as objects.
    const { budget } = list.data.owner;
    if (budget.features.chargedPoppedElements) budget.copy(0, count);
    const elements = list.range(isLeft ? 0 : list.count - 1, count, !isLeft);
    list.drop(count, isLeft);
    return elements;
  },
  eventOf: (end) => (end === 'left' ? 'lpop' : 'rpop'),
};

function lmove(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [, source, target, fromText, toText] = args as [Buffer, Buffer, Buffer, Buffer, Buffer];
  const isFromLeft = parseEnd(fromText);
  const isToLeft = parseEnd(toText);
  if (isFromLeft === undefined || isToLeft === undefined) return errors.syntax;
  return moveElement(keyspace, source, target, isFromLeft, isToLeft);
}

function rpoplpush(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  return moveElement(keyspace, args[1] as Buffer, args[2] as Buffer, false, true);
}

/** Null: there is none. */
export function moveElement(
  keyspace: Keyspace,
  sourceName: Buffer,
  targetName: Buffer,
  isFromLeft: boolean,
  isToLeft: boolean,
): Reply {
  const source = keyspace.edit(sourceName, listType);
  if (source === null) return errors.wrongType;
  if (source.count === 0) return null;
  const isRotation = sourceName.equals(targetName);
  const target = isRotation ? source : keyspace.edit(targetName, listType);
  if (target === null) return errors.wrongType;
  const element = source.at(isFromLeft ? 0 : source.count - 1) as Buffer;
  source.drop(1, isFromLeft);
  target.push([element], isToLeft);
  keyspace.save(source);
  if (!isRotation) keyspace.save(target);
  return element;
}

// ---------------------------------------------------------------------------- reads

/** The event of the push comes before that of the pop. */
function tellMove(
  command: ChangingCommand,
  isFromLeft: boolean,
  isToLeft: boolean,
  tell: Tell,
): void {
  const source = findChanged(command, command.args[1]) as ChangedKey;
  const target = findChanged(command, command.args[2]) as ChangedKey;
  if (target.isNew) tell('new', target);
  tell(isToLeft ? 'lpush' : 'rpush', target);
  tell(isFromLeft ? 'lpop' : 'rpop', source);
  if (source.isRemoved) tell('del', source);
}

export const lmoveEvents: KeyEvents = (command, tell) => {
  const [fromText, toText] = command.args.slice(3) as [Buffer, Buffer];
  tellMove(command, isWord(fromText, 'left'), isWord(toText, 'left'), tell);
};

export const rpoplpushEvents: KeyEvents = (command, tell) => tellMove(command, false, true, tell);

function llen(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const list = keyspace.read(args[1] as Buffer, listType);
  return list === null ? errors.wrongType : (list?.count ?? 0);
}

function lindex(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const list = keyspace.read(args[1] as Buffer, listType);
  if (list === null) return errors.wrongType;
  if (list === undefined) return null;
  const index = parseInteger(args[2] as Buffer);
  if (index === undefined) return errors.notInteger;
  return list.at(fromStart(Number(index), list.count)) ?? null;
}

function lrange(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const start = parseInteger(args[2] as Buffer);
  const stop = parseInteger(args[3] as Buffer);
  if (start === undefined || stop === undefined) return errors.notInteger;
  const list = keyspace.read(args[1] as Buffer, listType);
  if (list === null) return errors.wrongType;
  if (list === undefined) return [];
  const { first, length } = rangeOf(Number(start), Number(stop), list.count);
  return bulksOf(keyspace, list, first, length, false);
}

/** The elements from an index on, in their order or in the other direction. */
function bulksOf(
  { budget }: Keyspace,
  list: List,
  first: number,
  length: number,
  isBackwards: boolean,
): Reply {
  const elements = new BulkWriter(budget);
  list.addRange(elements, first, length, isBackwards);
  return elements.reply('array');
}

/** Replies where the element is: once, or with COUNT each time. */
function lpos(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const options = parsePositionOptions(args);
  if ('kind' in options) return options;
  const { rank, count, lengthMax } = options;
  const list = keyspace.read(args[1] as Buffer, listType);
  if (list === null) return errors.wrongType;
  const found: number[] = [];
  if (list !== undefined) {
    const isBackwards = rank < 0;
    const sought = packElement(args[2] as Buffer);
    const limit = count ?? 1;
    const step = isBackwards ? -1 : 1;
    const first = isBackwards ? list.count - 1 : 0;
    let toSkip = Math.abs(rank) - 1;
    let index = first;
    list.search(isBackwards, (bytes, start, end) => {
      if (isElement(bytes, start, end, sought)) {
        if (toSkip > 0) toSkip--;
        else found.push(index);
      }
      index += step;
      return found.length < limit && Math.abs(index - first) < lengthMax;
    });
  }
  return count === undefined ? (found[0] ?? null) : found;
}

// ---------------------------------------------------------------------------- the middle

function lset(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const list = keyspace.edit(args[1] as Buffer, listType);
  if (list === null) return errors.wrongType;
  if (list.count === 0) return errors.noSuchKey;
  const index = parseInteger(args[2] as Buffer);
  if (index === undefined) return errors.notInteger;
  const at = fromStart(Number(index), list.count);
  if (at < 0 || at >= list.count) return errors.outOfRange;
  list.set(at, args[3] as Buffer);
  keyspace.save(list);
  return okReply;
}

function linsert(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [, name, where, pivot, element] = args as [Buffer, Buffer, Buffer, Buffer, Buffer];
  const isBehind = isWord(where, 'after');
  if (!isBehind && !isWord(where, 'before')) return errors.syntax;
  const list = keyspace.edit(name, listType);
  if (list === null) return errors.wrongType;
  if (list.count === 0) return 0;
  const at = indexOf(list, pivot);
  if (at === undefined) return -1;
  list.insert(isBehind ? at + 1 : at, element);
  keyspace.save(list);
  return list.count;
}

function indexOf(list: List, element: Buffer): number | undefined {
  const sought = packElement(element);
  let index = 0;
  let isFound = false;
  list.search(false, (bytes, start, end) => {
    isFound = isElement(bytes, start, end, sought);
    if (!isFound) index++;
    return !isFound;
  });
  return isFound ? index : undefined;
}

/** A negative count begins at the end; 0 takes out all. */
function lrem(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const count = parseSymmetric(args[2] as Buffer);
  if (typeof count !== 'number') return count;
  const list = keyspace.edit(args[1] as Buffer, listType);
  if (list === null) return errors.wrongType;
  const limit = count === 0 ? Number.POSITIVE_INFINITY : Math.abs(count);
  const removedCount = list.removeEqual(args[3] as Buffer, limit, count < 0);
  keyspace.save(list);
  return removedCount;
}

function ltrim(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const start = parseInteger(args[2] as Buffer);
  const stop = parseInteger(args[3] as Buffer);
  if (start === undefined || stop === undefined) return errors.notInteger;
  const list = keyspace.edit(args[1] as Buffer, listType);
  if (list === null) return errors.wrongType;
  const { first, length } = rangeOf(Number(start), Number(stop), list.count);
  const behind = list.count - first - length;
  if (length === 0) list.drop(list.count, true);
  else {
    list.drop(first, true);
    list.drop(behind, false);
  }
  keyspace.save(list);
  return okReply;
}

// ---------------------------------------------------------------------------- the table

function pushRun(keyspace: Keyspace, args: readonly Buffer[], isLeft: boolean): Run | undefined {
  const list = args.length === 3 ? openLarge(keyspace, args[1]!, listType) : undefined;
  if (list === undefined) return undefined;
  return {
    next(value) {
      editOpen(keyspace, list);
      list.push([value], isLeft);
      saveOpen(keyspace, list);
      keyspace.onNewElements(keyspace.db, list.data.name as Buffer);
      return list.count;
    },
  };
}

const pushFacts = {
  arity: -3,
  arguments: [arg.key(), arg.string('element', arg.multiple)],
  flags: ['write', 'denyoom', 'fast'],
  keySpecs: [firstKey('RW', 'insert')],
  complexity: 'O(N) for N elements pushed',
} as const;

export const listElementCommands = commandRows({ group: 'list', applyVersion: 2 }, [
  {
    name: 'lindex',
    arity: 3,
    arguments: [arg.key(), arg.integer('index')],
    flags: ['readonly'],
    keySpecs: [firstKey('RO', 'access')],
    since: '1.0.0',
    summary: 'Return the element at an index of a list.',
    complexity: 'O(N) for N elements between it and the nearer end',
    run: lindex,
  },
  {
    name: 'linsert',
    arity: 5,
    arguments: [
      arg.key(),
      arg.oneOfTokens('where', ['BEFORE', 'AFTER']),
      arg.string('pivot'),
      arg.string('element'),
    ],
    flags: ['write', 'denyoom'],
    keySpecs: [firstKey('RW', 'insert')],
    since: '2.2.0',
    summary: 'Insert an element next to a given one.',
    complexity: 'O(N) for N elements to the left of the given one',
    run: linsert,
  },
  {
    name: 'llen',
    arity: 2,
    arguments: [arg.key()],
    flags: ['readonly', 'fast'],
    keySpecs: [firstKey('RO')],
    since: '1.0.0',
    summary: 'Count the elements of a list.',
    complexity: 'O(1)',
    run: llen,
  },
  {
    name: 'lmove',
    arity: 5,
    arguments: moveArguments,
    flags: ['write', 'denyoom'],
    keySpecs: [firstKey('RW', 'access', 'delete'), secondKey('RW', 'insert')],
    since: '6.2.0',
    summary: 'Move an element from an end of one list to an end of another, and return it.',
    complexity: 'O(1)',
    run: lmove,
    keyEvents: lmoveEvents,
  },
  {
    name: 'lmpop',
    since: '7.0.0',
    summary: 'Pop elements from an end of the first list that has any.',
    complexity: 'O(K + M) for K keys, M elements popped',
    ...multiplePop(listPopForm),
  },
  {
    name: 'lpop',
    arity: -2,
    arguments: [arg.key(), arg.integer('count', { since: '6.2.0', ...arg.optional })],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'access', 'delete')],
    since: '1.0.0',
    summary: 'Pop elements from the left end of a list.',
    complexity: 'O(N) for N elements popped',
    run: pop(true),
    beginRun: keyRun(pop(true)),
  },
  {
    name: 'lpos',
    arity: -3,
    arguments: [
      arg.key(),
      arg.string('element'),
      arg.integer('rank', { token: 'RANK', ...arg.optional }),
      arg.integer('num-matches', { token: 'COUNT', ...arg.optional }),
      arg.integer('len', { token: 'MAXLEN', ...arg.optional }),
    ],
    flags: ['readonly'],
    keySpecs: [firstKey('RO', 'access')],
    since: '6.0.6',
    summary: 'Return the indexes at which a list has a given element.',
    complexity: 'O(N) for N elements looked at',
    run: lpos,
  },
  {
    ...pushFacts,
    name: 'lpush',
    since: '1.0.0',
    summary: 'Push elements to the left end of a list.',
    run: push(true, false),
    beginRun: (keyspace, args) => pushRun(keyspace, args, true),
  },
  {
    ...pushFacts,
    name: 'lpushx',
    since: '2.2.0',
    summary: 'Push elements to the left end of a list that exists.',
    run: push(true, true),
    keyEvents: ['lpush'],
  },
  {
    name: 'lrange',
    arity: 4,
    arguments: [arg.key(), arg.integer('start'), arg.integer('stop')],
    flags: ['readonly'],
    keySpecs: [firstKey('RO', 'access')],
    since: '1.0.0',
    summary: 'Return the elements between two indexes of a list.',
    complexity: 'O(N + M) for N elements between the first one and the nearer end, M returned',
    run: lrange,
  },
  {
    name: 'lrem',
    arity: 4,
    arguments: [arg.key(), arg.integer('count'), arg.string('element')],
    flags: ['write'],
    keySpecs: [firstKey('RW', 'delete')],
    since: '1.0.0',
    summary: 'Delete the elements of a list that are equal to a given one.',
    complexity: 'O(N) for N elements in the list',
    run: lrem,
  },
  {
    name: 'lset',
    arity: 4,
    arguments: [arg.key(), arg.integer('index'), arg.string('element')],
    flags: ['write', 'denyoom'],
    keySpecs: [firstKey('RW', 'update')],
    since: '1.0.0',
    summary: 'Replace the element at an index of a list.',
    complexity: 'O(N) for N elements between it and the nearer end',
    run: lset,
  },
  {
    name: 'ltrim',
    arity: 4,
    arguments: [arg.key(), arg.integer('start'), arg.integer('stop')],
    flags: ['write'],
    keySpecs: [firstKey('RW', 'delete')],
    since: '1.0.0',
    summary: 'Delete all elements of a list but those between two indexes.',
    complexity: 'O(N) for N elements deleted',
    run: ltrim,
  },
  {
    name: 'rpop',
    arity: -2,
    arguments: [arg.key(), arg.integer('count', { since: '6.2.0', ...arg.optional })],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'access', 'delete')],
    since: '1.0.0',
    summary: 'Pop elements from the right end of a list.',
    complexity: 'O(N) for N elements popped',
    run: pop(false),
    beginRun: keyRun(pop(false)),
  },
  {
    name: 'rpoplpush',
    arity: 3,
    arguments: [arg.key('source'), arg.key('destination', { keySpecIndex: 1 })],
    flags: ['write', 'denyoom'],
    keySpecs: [firstKey('RW', 'access', 'delete'), secondKey('RW', 'insert')],
    since: '1.2.0',
    summary:
      'Move an element from the right end of one list to the left end of another, and return it.',
    complexity: 'O(1)',
    run: rpoplpush,
    keyEvents: rpoplpushEvents,
  },
  {
    ...pushFacts,
    name: 'rpush',
    since: '1.0.0',
    summary: 'Push elements to the right end of a list.',
    run: push(false, false),
    beginRun: (keyspace, args) => pushRun(keyspace, args, false),
  },
  {
    ...pushFacts,
    name: 'rpushx',
    since: '2.2.0',
    summary: 'Push elements to the right end of a list that exists.',
    run: push(false, true),
    keyEvents: ['rpush'],
  },
]);
