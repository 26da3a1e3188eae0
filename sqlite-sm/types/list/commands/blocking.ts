// Pops that wait for an element. https://redis.io/docs/latest/commands/?group=list

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errors, nullArrayReply } from '../../../../resp/internal.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import {
  type BlockingPop,
  blockingRow,
  keysBeforeTimeout,
  type Parse,
  withTimeout,
} from '../../../keyspace/command-api/blocking.js';
import {
  multiplePopArguments,
  parseMultiplePop,
} from '../../../keyspace/command-api/multiple-pop.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { countedKeys, firstKey, secondKey } from '../../../keyspace/command-api/table.js';
import { ends, moveArguments, parseEnd } from './arguments.js';
import {
  lmoveEvents,
  moveElement,
  popEvents,
  popFromFirst,
  popMultiple,
  rpoplpushEvents,
} from './elements.js';

type FiveArguments = [Buffer, Buffer, Buffer, Buffer, Buffer];

/** BLPOP and BRPOP: `key [key …] timeout`. */
function parsePop(isLeft: boolean): Parse {
  return (args) => {
    const names = args.slice(1, -1);
    return withTimeout(args.at(-1) as Buffer, names, 'list', (keyspace) => {
      const popped = popFromFirst(keyspace, names, isLeft, 1);
      if (popped === undefined) return nullArrayReply;
      return 'kind' in popped ? popped : [popped.name, popped.elements[0] as Buffer];
    });
  };
}

/** `timeout numkeys key [key …] LEFT|RIGHT [COUNT count]`. */
function parseBlmpop(args: readonly Buffer[]): BlockingPop | ErrorReply {
  const wanted = parseMultiplePop(args, 2, ends);
  if ('kind' in wanted) return wanted;
  return withTimeout(args[1] as Buffer, wanted.names, 'list', (keyspace) =>
    popMultiple(keyspace, wanted),
  );
}

/** `source destination LEFT|RIGHT LEFT|RIGHT timeout`. */
function parseBlmove(args: readonly Buffer[]): BlockingPop | ErrorReply {
  const [source, target, fromText, toText, timeoutText] = args.slice(1) as FiveArguments;
  const isFromLeft = parseEnd(fromText);
  const isToLeft = parseEnd(toText);
  if (isFromLeft === undefined || isToLeft === undefined) return errors.syntax;
  return withTimeout(timeoutText, [source], 'list', (keyspace) =>
    moveElement(keyspace, source, target, isFromLeft, isToLeft),
  );
}

/** `source destination timeout`. */
function parseBrpoplpush(args: readonly Buffer[]): BlockingPop | ErrorReply {
  const [, source, target, timeoutText] = args as [Buffer, Buffer, Buffer, Buffer];
  return withTimeout(timeoutText, [source], 'list', (keyspace) =>
    moveElement(keyspace, source, target, false, true),
  );
}

export const blockingListCommands = commandRows({ group: 'list', applyVersion: 2 }, [
  {
    name: 'blmove',
    arity: 6,
    arguments: [...moveArguments, arg.double('timeout')],
    flags: ['write', 'denyoom', 'blocking'],
    keySpecs: [firstKey('RW', 'access', 'delete'), secondKey('RW', 'insert')],
    since: '6.2.0',
    summary: 'Do what LMOVE does, and wait while the first list is empty.',
    complexity: 'O(1)',
    ...blockingRow(parseBlmove),
    keyEvents: lmoveEvents,
  },
  {
    name: 'blmpop',
    arity: -5,
    arguments: [arg.double('timeout'), ...multiplePopArguments(ends)],
    flags: ['write', 'blocking'],
    keySpecs: [countedKeys(2, 'RW', 'access', 'delete')],
    since: '7.0.0',
    summary: 'Do what LMPOP does, and wait while all lists are empty.',
    complexity: 'O(K + M) for K keys, M elements popped',
    ...blockingRow(parseBlmpop),
    keyEvents: popEvents(2),
  },
  {
    name: 'blpop',
    arity: -3,
    arguments: [arg.key('key', arg.multiple), arg.double('timeout')],
    flags: ['write', 'blocking'],
    keySpecs: [keysBeforeTimeout],
    since: '2.0.0',
    summary:
      'Pop an element from the left end of the first list that has any, ' +
      'and wait while all are empty.',
    complexity: 'O(N) for N keys',
    ...blockingRow(parsePop(true)),
    keyEvents: ['lpop'],
  },
  {
    name: 'brpop',
    arity: -3,
    arguments: [arg.key('key', arg.multiple), arg.double('timeout')],
    flags: ['write', 'blocking'],
    keySpecs: [keysBeforeTimeout],
    since: '2.0.0',
    summary:
      'Pop an element from the right end of the first list that has any, ' +
      'and wait while all are empty.',
    complexity: 'O(N) for N keys',
    ...blockingRow(parsePop(false)),
    keyEvents: ['rpop'],
  },
  {
    name: 'brpoplpush',
    arity: 4,
    arguments: [
      arg.key('source'),
      arg.key('destination', { keySpecIndex: 1 }),
      arg.double('timeout'),
    ],
    flags: ['write', 'denyoom', 'blocking'],
    keySpecs: [firstKey('RW', 'access', 'delete'), secondKey('RW', 'insert')],
    since: '2.2.0',
    summary: 'Do what RPOPLPUSH does, and wait while the first list is empty.',
    complexity: 'O(1)',
    ...blockingRow(parseBrpoplpush),
    keyEvents: rpoplpushEvents,
  },
]);
