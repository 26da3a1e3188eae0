// XNACK: a consumer gives pending entries back, so that others can claim them at once.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors, type Reply } from '../../../../resp/internal.js';
import { add, type Integer, parseInteger } from '../../../base/integers.js';
import { streamPrices } from '../../../base/prices/types.js';
import { featuresAt } from '../../../base/versions.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { firstKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { streamType } from '../stream.js';
import type { StreamId } from '../stream-ids.js';
import { idsArgument, invalidId, parseIds } from './arguments.js';
import { noSuchGroup } from './pending.js';

const wrongMode = errorReply('ERR mode must be SILENT, FAIL, or FATAL');
const noIds = errorReply('ERR syntax error, expected IDS keyword');
const wrongCount = errorReply('ERR numids must be a positive integer');
const missingIds = errorReply("ERR number of IDs doesn't match numids");
const negativeRetries = errorReply('ERR Invalid RETRYCOUNT value, must be >= 0');

/** Returns an entry's new delivery count. */
type Recount = (count: Integer) => Integer;

const modes: readonly (readonly [string, Recount])[] = [
  ['silent', (count) => (count > 0 ? add(count, -1)! : 0)],
  ['fail', (count) => count],
  ['fatal', () => 2n ** 63n - 1n],
];

interface Options {
  readonly ids: readonly StreamId[];
  readonly recount: Recount;
  readonly isForced: boolean;
}

function parseOptions(args: readonly Buffer[]): Options | ErrorReply {
  let recount = modes.find(([word]) => isWord(args[3]!, word))?.[1];
  if (recount === undefined) return wrongMode;
  let idTexts: readonly Buffer[] | undefined;
  let isForced = false;
  for (let at = 4; at < args.length; at++) {
    const option = args[at]!;
    const hasValue = at + 1 < args.length;
    if (isWord(option, 'ids') && hasValue) {
      const count = Number(parseInteger(args[++at]!) ?? 0);
      if (count < 1) return wrongCount;
      if (at + count >= args.length) return missingIds;
      idTexts = args.slice(at + 1, at + 1 + count);
      at += count;
    } else if (isWord(option, 'retrycount') && hasValue) {
      const count = parseInteger(args[++at]!);
      if (count === undefined) return errors.notInteger;
      if (count < 0) return negativeRetries;
      recount = () => count;
    } else if (isWord(option, 'force')) isForced = true;
    else return errorReply(`ERR Unrecognized XNACK option '${option.toString('utf8', 0, 128)}'`);
  }
  if (idTexts === undefined) return noIds;
  const ids = parseIds(idTexts);
  return ids === undefined ? invalidId : { ids, recount, isForced };
}

/**
 * Each id with how often it is named, in the order of their last releases. Earlier versions store
 * each release.
 */
function releasesOf(
  ids: readonly StreamId[],
  applyVersion: number,
): readonly (readonly [StreamId, number])[] {
  const isAscending = ids.every((id, at) => at === 0 || ids[at - 1]! < id);
  if (isAscending || !featuresAt(applyVersion).mergedReleases) return ids.map((id) => [id, 1]);
  const times = new Map<StreamId, number>();
  for (const id of ids.toReversed()) times.set(id, (times.get(id) ?? 0) + 1);
  return [...times].reverse();
}

function xnack(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const stream = keyspace.edit(args[1]!, streamType);
  if (stream === null) return errors.wrongType;
  const { groups } = stream;
  const group = groups.find(args[2]!);
  if (group === undefined) return noSuchGroup(args[1]!, args[2]!);
  const options = parseOptions(args);
  if ('kind' in options) return options;
  keyspace.budget.spend(streamPrices.claimQueue * options.ids.length);
  let count = 0;
  for (const [id, times] of releasesOf(options.ids, keyspace.applyVersion)) {
    const pending = groups.findPending(group, id);
    if (pending === undefined && !(options.isForced && stream.has(id))) continue;
    let deliveryCount = pending?.deliveryCount ?? 0;
    for (let left = times; left > 0; left--) deliveryCount = options.recount(deliveryCount);
    groups.release(group, id, deliveryCount);
    count += times;
  }
  stream.hasNewElements = count > 0;
  keyspace.save(stream);
  return count;
}

export const releasingCommands = commandRows({ group: 'stream', applyVersion: 11 }, [
  {
    name: 'xnack',
    arity: -7,
    arguments: [
      arg.key(),
      arg.string('group'),
      arg.oneOfTokens('mode', ['SILENT', 'FAIL', 'FATAL']),
      idsArgument,
      arg.integer('count', { token: 'RETRYCOUNT', ...arg.optional }),
      arg.token('FORCE', arg.optional),
    ],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'update')],
    since: '8.8.0',
    summary: 'Release pending entries, so that any consumer can claim them at once.',
    complexity: 'O(M log N) for M entries, N pending',
    run: xnack,
    keyEvents: [],
  },
]);
