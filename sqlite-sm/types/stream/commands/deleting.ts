// XDELEX and XACKDEL, which delete entries with regard to consumer groups (references.ts).

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors, type Reply } from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { firstKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { streamType } from '../stream.js';
import type { StreamId } from '../stream-ids.js';
import { idsArgument, invalidId, parseIds } from './arguments.js';
import { type Policy, parsePolicy, policyArgument, References } from './references.js';
import { deleteEntries } from './trimming.js';

const wrongCount = errorReply('ERR Number of IDs must be a positive integer');
const missingIds = errorReply('ERR The `numids` parameter must match the number of arguments');
const noIds = errorReply('ERR IDS option is required');

const outcomes = { notFound: -1, deleted: 1, stillReferenced: 2 } as const;

interface Options {
  readonly policy: Policy;
  readonly idTexts: readonly Buffer[];
}

function parseOptions(args: readonly Buffer[], start: number): Options | ErrorReply {
  let policy: Policy | undefined;
  let idTexts: readonly Buffer[] | undefined;
  for (let at = start; at < args.length; at++) {
    if (isWord(args[at]!, 'ids') && at + 1 < args.length) {
      const count = Number(parseInteger(args[++at]!) ?? 0);
      if (count < 1) return wrongCount;
      if (at + count >= args.length) return missingIds;
      idTexts = args.slice(at + 1, at + 1 + count);
      at += count;
    } else {
      policy = policy === undefined ? parsePolicy(args[at]!) : undefined;
      if (policy === undefined) return errors.syntax;
    }
  }
  return idTexts === undefined ? noIds : { policy: policy ?? 'keepref', idTexts };
}

/** With `groupName`, it only concerns entries that are pending there, and acknowledges them. */
function deleteIds(keyspace: Keyspace, args: readonly Buffer[], groupName?: Buffer): Reply {
  const stream = keyspace.edit(args[1]!, streamType);
  if (stream === null) return errors.wrongType;
  const options = parseOptions(args, groupName ? 3 : 2);
  if ('kind' in options) return options;
  const group = groupName && stream.groups.find(groupName);
  if (!stream.exists || (groupName && !group)) return options.idTexts.map(() => outcomes.notFound);
  const ids = parseIds(options.idTexts);
  if (ids === undefined) return invalidId;
  const references = new References(stream, options.policy);
  const deleted = new Set<StreamId>();
  const replies = ids.map((id) => {
    if (group && !stream.groups.deletePending(group, id)) return outcomes.notFound;
    if (!references.prepareDelete(id)) return outcomes.stillReferenced;
    const isFound = stream.has(id) && !deleted.has(id);
    if (isFound) deleted.add(id);
    return isFound || group ? outcomes.deleted : outcomes.notFound;
  });
  if (deleteEntries(stream, [...deleted], keyspace.applyVersion) > 0) stream.events.push('xdel');
  keyspace.save(stream);
  return replies;
}

const complexity = 'O(M * G log N) for M entries, G groups, N entries in the stream';

const facts = {
  flags: ['write', 'fast'],
  group: 'stream',
  applyVersion: 11,
  since: '8.2.0',
  keyEvents: [],
} as const;

export const deletingCommands = commandRows(facts, [
  {
    name: 'xackdel',
    arity: -6,
    arguments: [arg.key(), arg.string('group'), policyArgument, idsArgument],
    keySpecs: [firstKey('RW', 'update', 'delete')],
    summary: 'Acknowledge entries and delete them.',
    complexity,
    run: (keyspace, args) => deleteIds(keyspace, args, args[2]),
  },
  {
    name: 'xdelex',
    arity: -5,
    arguments: [arg.key(), policyArgument, idsArgument],
    keySpecs: [firstKey('RW', 'delete')],
    summary: 'Delete entries, with a policy for those that consumer groups still need.',
    complexity,
    run: (keyspace, args) => deleteIds(keyspace, args),
  },
]);
