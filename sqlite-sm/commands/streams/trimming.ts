// The options of XADD and XTRIM, and how many entries they remove.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors } from '../../../resp/index.js';
import type { Stream } from '../../kinds/stream.js';
import { nextId, nextIdOf, parseId, type StreamId } from '../../kinds/stream-ids.js';
import { recordBudgetApplyVersion } from '../../schema.js';
import { parseInteger } from '../../values/integers.js';
import { isWord } from '../arguments.js';
import { invalidId } from './arguments.js';

const twoStrategies = errorReply(
  'ERR syntax error, MAXLEN and MINID options at the same time are not compatible',
);
const negativeLength = errorReply('ERR The MAXLEN argument must be >= 0.');
const negativeLimit = errorReply('ERR The LIMIT argument must be >= 0.');
const limitWithoutStrategy = errorReply(
  'ERR syntax error, LIMIT cannot be used without specifying a trimming strategy',
);
const noStrategy = errorReply('ERR syntax error, XTRIM must be called with a trimming strategy');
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

type Threshold = { readonly length: number } | { readonly id: StreamId };

export interface Trimming {
  readonly threshold: Threshold;
  readonly isApproximate: boolean;
  /** 0: none. */
  readonly limit: number;
}

export interface TrimOptions {
  readonly trimming: Trimming | undefined;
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
): TrimOptions | ErrorReply {
  let threshold: Threshold | undefined;
  let isApproximate = false;
  let limit: number | undefined;
  let needsStream = false;
  let chooseId: ChooseId | undefined;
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
    else if (!isAdd) return errors.syntax;
    else {
      chooseId = parseNewId(option);
      if (chooseId === undefined) return invalidId;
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
  };
  return { trimming, needsStream, chooseId, end: at };
}

/** `*`, `time-*` or an id. */
function parseNewId(text: Buffer): ChooseId | undefined {
  if (isWord(text, '*')) return nextId;
  const isOfTime = isWord(text.subarray(Math.max(0, text.indexOf('-'))), '-*');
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

/** Returns how many entries it has removed. */
export function trim(
  stream: Stream,
  { threshold, isApproximate, limit }: Trimming,
  applyVersion: number,
): number {
  const { length } = stream;
  const excess =
    'id' in threshold ? stream.countBefore(threshold.id) : Math.max(0, length - threshold.length);
  const count = isApproximate ? wholeNodes(stream, excess, limit) : excess;
  const tracksGaps = applyVersion >= recordBudgetApplyVersion && count < length;
  stream.trim(count, tracksGaps ? (stream.firstNodeGaps + count) % nodeEntries : 0);
  return count;
}

function wholeNodes({ length, firstNodeGaps }: Stream, excess: number, limit: number): number {
  const count = limit === 0 ? excess : Math.min(excess, limit);
  return count === length ? count : Math.max(0, count - ((firstNodeGaps + count) % nodeEntries));
}

/** Returns how many of the entries existed. Gaps in later nodes than the first are not tracked. */
export function deleteEntries(
  stream: Stream,
  ids: readonly StreamId[],
  applyVersion: number,
): number {
  if (applyVersion < recordBudgetApplyVersion) return stream.delete(ids);
  const { firstNodeGaps } = stream;
  const inFirstNode = new Set(
    ids.filter((id) => firstNodeGaps + stream.countBefore(id) < nodeEntries && stream.has(id)),
  );
  const count = stream.delete(ids);
  const gaps = stream.length === 0 ? 0 : (firstNodeGaps + inFirstNode.size) % nodeEntries;
  if (gaps !== firstNodeGaps) stream.change({ firstNodeGaps: gaps });
  return count;
}
