// The options of XADD and XTRIM, and how many entries they remove.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors } from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import { featuresAt, versionIf } from '../../../base/versions.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import type { Stream } from '../stream.js';
import { idMin, nextId, nextIdOf, parseId, type StreamId } from '../stream-ids.js';
import { invalidId } from './arguments.js';
import { type Idempotence, parseIdempotence } from './idempotence.js';
import { type Policy, parsePolicy, References } from './references.js';

const twoStrategies = errorReply(
  'ERR syntax error, MAXLEN and MINID options at the same time are not compatible',
);
const negativeLength = errorReply('ERR The MAXLEN argument must be >= 0.');
const negativeLimit = errorReply('ERR The LIMIT argument must be >= 0.');
const limitWithoutStrategy = errorReply(
  'ERR syntax error, LIMIT cannot be used without specifying a trimming strategy',
);
const noStrategy = errorReply('ERR syntax error, XTRIM must be called with a trimming strategy');
const twoProducers = errorReply('ERR syntax error, IDMP/IDMPAUTO specified multiple times');
const idOfProducer = errorReply(
  'ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs',
);
const limitOfExact = errorReply(
  'ERR syntax error, LIMIT cannot be used without the special ~ option',
);

/**
 * With `~`, Redis only removes whole nodes, which have up to so many entries
 * (`stream-node-max-entries`), and up to a hundred of them. A node is not refilled when it loses
 * entries. Holt has no nodes, and keeps only the number of gaps in the first one.
 */
const nodeEntries = 100;
const limitByDefault = 100 * nodeEntries;
/**
 * A node also ends at `stream-node-max-bytes`. Holt takes all entries to be as long as the newest
 * one. In a node, an entry has about so many bytes besides its values, and usually shares the names
 * of its fields with the others.
 */
const nodeBytes = 4096;
const entryOverheadBytes = 8;
const valueOverheadBytes = 2;

const asterisk = 0x2a;

type Threshold = { readonly length: number } | { readonly id: StreamId };

export interface Trimming {
  readonly threshold: Threshold;
  readonly isApproximate: boolean;
  /** 0: none. */
  readonly limit: number;
  readonly policy: Policy;
}

export interface TrimOptions {
  readonly trimming: Trimming | undefined;
  readonly idempotence: Idempotence | undefined;
  /** XADD with NOMKSTREAM. */
  readonly needsStream: boolean;
  /** By the id that XADD has; undefined when there is none. */
  readonly chooseId: ChooseId | undefined;
  /** The position of the first argument that is no option. For XADD it is the id. */
  readonly end: number;
}

/** The id of a new entry behind the last one; undefined when there is none left. */
export type ChooseId = (last: StreamId, nowMs: number) => StreamId | undefined;

export function parseTrimOptions(
  args: readonly Buffer[],
  isAdd: boolean,
  hasNewerOptions: boolean,
): TrimOptions | ErrorReply {
  let threshold: Threshold | undefined;
  let isApproximate = false;
  let limit: number | undefined;
  let needsStream = false;
  let chooseId: ChooseId | undefined;
  let policy: Policy | undefined;
  let idempotence: Idempotence | undefined;
  let at = 2;
  for (; at < args.length; at++) {
    const option = args[at] as Buffer;
    const hasValue = at + 1 < args.length;
    const isLength = isWord(option, 'maxlen');
    if ((isLength || isWord(option, 'minid')) && hasValue) {
      if (threshold !== undefined) return twoStrategies;
      const next = args[at + 1] as Buffer;
      const hasOperator = at + 2 < args.length && (isWord(next, '~') || isWord(next, '='));
      isApproximate = hasOperator && isWord(next, '~');
      at += hasOperator ? 2 : 1;
      const parsed = isLength ? parseLength(args[at] as Buffer) : parseMinId(args[at] as Buffer);
      if ('kind' in parsed) return parsed;
      threshold = parsed;
    } else if (isWord(option, 'limit') && hasValue) {
      at++;
      const value = parseInteger(args[at] as Buffer);
      if (value === undefined) return errors.notInteger;
      if (value < 0) return negativeLimit;
      limit = Number(value);
    } else if (isAdd && isWord(option, 'nomkstream')) needsStream = true;
    else if (hasNewerOptions && policy === undefined && parsePolicy(option) !== undefined) {
      policy = parsePolicy(option);
    } else if (!isAdd) return errors.syntax;
    else {
      const given = hasNewerOptions ? parseIdempotence(args, at) : undefined;
      if (given !== undefined) {
        if (idempotence !== undefined) return twoProducers;
        if ('kind' in given) return given;
        idempotence = given;
        at += given.idempotentId === undefined ? 1 : 2;
        continue;
      }
      chooseId = parseNewId(option);
      if (chooseId === undefined) return invalidId;
      if (idempotence !== undefined && chooseId !== nextId) return idOfProducer;
      break;
    }
  }
  if (threshold === undefined) {
    // As in Redis, a limit of 0 is none here.
    if (limit !== undefined && limit > 0) return limitWithoutStrategy;
    if (!isAdd) return noStrategy;
  }
  if (limit !== undefined && !isApproximate) return limitOfExact;
  const trimming = threshold && {
    threshold,
    isApproximate,
    limit: isApproximate ? (limit ?? limitByDefault) : 0,
    policy: policy ?? 'keepref',
  };
  return { trimming, idempotence, needsStream, chooseId, end: at };
}

/** The options of XADD end at the id, which is usually `*`. */
function mayHaveNewerOption(args: readonly Buffer[]): boolean {
  for (let at = 2; at < args.length; at++) {
    const word = args[at] as Buffer;
    if (isWord(word, '*')) return false;
    if (parsePolicy(word) !== undefined || isWord(word, 'idmp') || isWord(word, 'idmpauto')) {
      return true;
    }
  }
  return false;
}

export function versionOfOptions(args: readonly Buffer[], isAdd: boolean): number {
  // This runs several times for each XADD, so most of them are not parsed.
  if (!mayHaveNewerOption(args)) return 1;
  const isValid = (isNewer: boolean) => !('kind' in parseTrimOptions(args, isAdd, isNewer));
  return versionIf(!isValid(false) && isValid(true), 'redis88Commands');
}

/** `*`, `time-*` or an id. */
function parseNewId(text: Buffer): ChooseId | undefined {
  if (isWord(text, '*')) return nextId;
  const isOfTime = text.at(-1) === asterisk && text.indexOf('-') === text.length - 2;
  const id = parseId(isOfTime ? text.subarray(0, -2) : text);
  if (id === undefined) return undefined;
  return isOfTime ? (last) => nextIdOf(id, last) : () => id;
}

function parseLength(text: Buffer): Threshold | ErrorReply {
  const length = parseInteger(text);
  if (length === undefined) return errors.notInteger;
  return length < 0 ? negativeLength : { length: Number(length) };
}

function parseMinId(text: Buffer): Threshold | ErrorReply {
  const id = parseId(text);
  return id === undefined ? invalidId : { id };
}

/** How many entries with these fields and values a node of Redis holds. */
export function entriesPerNode(fields: readonly Uint8Array[]): number {
  let bytes = entryOverheadBytes;
  for (let at = 1; at < fields.length; at += 2) bytes += valueOverheadBytes + fields[at]!.length;
  return Math.max(1, Math.min(nodeEntries, Math.floor(nodeBytes / bytes)));
}

/** Returns how many entries it has removed. `added`: the fields and values of XADD. */
export function trim(
  stream: Stream,
  trimming: Trimming,
  applyVersion: number,
  added?: readonly Uint8Array[],
): number {
  const { threshold, limit, policy } = trimming;
  const { length } = stream;
  const excess =
    'id' in threshold ? stream.countBefore(threshold.id) : Math.max(0, length - threshold.length);
  const dependsOnSize = featuresAt(applyVersion).streamNodeBytes && trimming.isApproximate;
  const perNode =
    dependsOnSize && excess > 0 ? entriesPerNode(added ?? newestFields(stream)) : nodeEntries;
  const count = countTrimmed(stream, trimming, excess, perNode);
  if (policy !== 'keepref' && count > 0 && stream.groups.count > 0) {
    // With MAXLEN, later entries are deleted instead of those that have to stay.
    const candidates = stream.firstIds(
      Math.min('id' in threshold ? excess : length, limit || length),
    );
    const ids = chooseTrimmed(new References(stream, policy), candidates, count);
    // Unlike XDEL, trimming does not record its highest id.
    const { deletedId } = stream;
    if (deleteEntries(stream, ids, applyVersion) > 0) stream.change({ deletedId });
    return ids.length;
  }
  const tracksGaps = featuresAt(applyVersion).streamNodeGaps && count < length;
  stream.trim(count, tracksGaps ? (stream.firstNodeGaps + count) % perNode : 0);
  return count;
}

function newestFields(stream: Stream): readonly Uint8Array[] {
  return stream.range(idMin, undefined, 1, true)[0]?.fields ?? [];
}

function chooseTrimmed(
  references: References,
  candidates: Iterable<StreamId>,
  count: number,
): StreamId[] {
  const ids: StreamId[] = [];
  for (const id of candidates) {
    if (ids.length === count || id > references.lastId) break;
    if (references.prepareDelete(id)) ids.push(id);
  }
  return ids;
}

/** How many entries go when `excess` of them are beyond the threshold. */
export function countTrimmed(
  { length, firstNodeGaps }: Pick<Stream, 'length' | 'firstNodeGaps'>,
  { isApproximate, limit, policy }: Trimming,
  excess: number,
  perNode = nodeEntries,
): number {
  const count = limit === 0 ? excess : Math.min(excess, limit);
  if (!isApproximate || policy !== 'keepref') return count;
  return count === length ? count : Math.max(0, count - ((firstNodeGaps + count) % perNode));
}

/** Returns how many of the entries existed. Gaps in later nodes than the first are not tracked. */
export function deleteEntries(
  stream: Stream,
  ids: readonly StreamId[],
  applyVersion: number,
): number {
  if (!featuresAt(applyVersion).streamNodeGaps) return stream.delete(ids);
  const { firstNodeGaps } = stream;
  const inFirstNode = new Set(
    ids.filter((id) => firstNodeGaps + stream.countBefore(id) < nodeEntries && stream.has(id)),
  );
  const count = stream.delete(ids);
  const gaps = stream.length === 0 ? 0 : (firstNodeGaps + inFirstNode.size) % nodeEntries;
  if (gaps !== firstNodeGaps) stream.change({ firstNodeGaps: gaps });
  return count;
}
