// OBJECT: how Redis would store a value. https://redis.io/docs/latest/commands/object/
//
// Holt stores all values as bytes. Clients that look at encodings expect those of Redis, so the
// reply is the encoding that Redis would choose for such a value.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../resp/internal.js';
import { errorReply } from '../../resp/internal.js';
import { parseInteger } from '../base/integers.js';
import { stringType } from '../base/type-codes.js';
import * as arg from '../keyspace/command-api/argument-docs.js';
import { helpReply, helpText } from '../keyspace/command-api/help.js';
import { commandRows, containerRow } from '../keyspace/command-api/rows.js';
import { secondKey } from '../keyspace/command-api/table.js';
import { type KeyHead, typeColumn } from '../keyspace/key-head.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { textFlag, writtenIntoFlag } from '../memory/entries.js';
import { encodingOf } from '../types/registry.js';

/** Redis allocates longer strings separately from their objects. */
const embeddedBytesMax = 44;

const noteOnSwitching =
  'Please note that when switching between policies at runtime LRU and LFU data will take some ' +
  'time to adjust.';
const noLfu = errorReply(
  `ERR An LFU maxmemory policy is not selected, access frequency not tracked. ${noteOnSwitching}`,
);
const noLru = errorReply(
  `ERR An LFU maxmemory policy is selected, idle time not tracked. ${noteOnSwitching}`,
);

const helpLines = [
  'ENCODING <key>',
  '    Return the encoding that clients expect of such a value.',
  'FREQ <key>',
  '    Return how much the key is used, on a logarithmic scale from 0 to 255.',
  'IDLETIME <key>',
  '    Return the seconds since the key was last used.',
  'REFCOUNT <key>',
  '    Return 1 for a key that exists: no two keys share a value.',
];

function encoding(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const head = keyspace.readHead(args[2] as Buffer);
  if (head === undefined) return null;
  if (head[typeColumn] !== stringType) return encodingOf(head[typeColumn]);
  // As in Redis, a restart forgets the form of a string, so replicas may differ. See `replyOfUses`.
  const form = keyspace.isOutsideLog ? keyspace.strings.formOf(head) : 0;
  if ((form & writtenIntoFlag) !== 0) return 'raw';
  const value = keyspace.strings.viewOf(head);
  if ((form & textFlag) === 0 && parseInteger(value) !== undefined) return 'int';
  return value.length <= embeddedBytesMax ? 'embstr' : 'raw';
}

function freq(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  return replyOfUses(keyspace, args, noLfu, (head) =>
    keyspace.useMeasure === 'frequency' ? keyspace.frequency(head) : noLfu,
  );
}

function idletime(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  return replyOfUses(keyspace, args, 0, (head) =>
    keyspace.useMeasure === 'recency' ? keyspace.idleSeconds(head) : noLru,
  );
}

/**
 * Replicas know of different uses, because a read runs on only one of them. In an entry all have to
 * reply the same, because the reply may become state, or decide what a script does. `logged` is
 * that reply.
 */
function replyOfUses(
  keyspace: Keyspace,
  args: readonly Buffer[],
  logged: Reply,
  replyOf: (head: KeyHead) => Reply,
): Reply {
  const head = keyspace.readHead(args[2] as Buffer);
  if (head === undefined) return null;
  return keyspace.isOutsideLog ? replyOf(head) : logged;
}

/** No value is shared. */
function refcount(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  return keyspace.readHead(args[2] as Buffer) === undefined ? null : 1;
}

const keyFacts = {
  arity: 3,
  arguments: [arg.key()],
  flags: ['readonly'],
  keySpecs: [secondKey('RO')],
  tips: ['nondeterministic_output'],
  complexity: 'O(1)',
} as const;

const subcommands = commandRows({ group: 'generic' }, [
  {
    ...keyFacts,
    name: 'object|encoding',
    since: '2.2.3',
    summary: 'Return the encoding that clients expect of such a value.',
    run: encoding,
  },
  {
    ...keyFacts,
    name: 'object|freq',
    since: '4.0.0',
    summary: 'Return how much a key is used, on a logarithmic scale from 0 to 255.',
    run: freq,
  },
  {
    name: 'object|help',
    arity: 2,
    flags: ['loading', 'stale'],
    keySpecs: [],
    since: '6.2.0',
    summary: 'Explain the subcommands.',
    complexity: 'O(1)',
    constantReply: helpText('OBJECT', helpLines),
    run: (keyspace) => helpReply(keyspace, 'OBJECT', helpLines),
  },
  {
    ...keyFacts,
    name: 'object|idletime',
    since: '2.2.3',
    summary: 'Return the seconds since a key was last used.',
    run: idletime,
  },
  {
    ...keyFacts,
    name: 'object|refcount',
    since: '2.2.3',
    summary: 'Return 1 for a key that exists: no two keys share a value.',
    run: refcount,
  },
]);

export const objectCommand = containerRow(
  {
    name: 'object',
    group: 'generic',
    since: '2.2.3',
    summary: 'Show how a value is encoded and used.',
  },
  subcommands,
);
