// Pops that wait for an element. https://redis.io/docs/latest/commands/?group=list

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errors } from '../../../../resp/internal.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import {
  type BlockingPop,
  blockingRow,
  withTimeout,
} from '../../../keyspace/command-api/blocking.js';
import { blockingMultiplePop, blockingPop } from '../../../keyspace/command-api/pops.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { firstKey, secondKey } from '../../../keyspace/command-api/table.js';
import { moveArguments, parseEnd } from './arguments.js';
import { listPopForm, lmoveEvents, moveElement, rpoplpushEvents } from './elements.js';

type FiveArguments = [Buffer, Buffer, Buffer, Buffer, Buffer];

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
    since: '7.0.0',
    summary: 'Do what LMPOP does, and wait while all lists are empty.',
    complexity: 'O(K + M) for K keys, M elements popped',
    ...blockingMultiplePop(listPopForm),
  },
  {
    name: 'blpop',
    since: '2.0.0',
    summary:
      'Pop an element from the left end of the first list that has any, ' +
      'and wait while all are empty.',
    complexity: 'O(N) for N keys',
    ...blockingPop(listPopForm, 'left'),
  },
  {
    name: 'brpop',
    since: '2.0.0',
    summary:
      'Pop an element from the right end of the first list that has any, ' +
      'and wait while all are empty.',
    complexity: 'O(N) for N keys',
    ...blockingPop(listPopForm, 'right'),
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
