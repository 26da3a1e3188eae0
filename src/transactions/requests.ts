// What a proxy asks of the coordinator, and what it is answered.
//
//   request   tries u16, flags u8, conflicts u8, then the record of a transaction
//   answer    a number (`deferred`, …), an error, or [replies, what scripts may not do]
//
// Release 0.5.0 reads the first four bytes as one number of tries, and runs a transaction that
// copies keys alone when that is high. So only a newer coordinator is sent a `History`.

import { isErrorReply, type Reply } from '../../resp/internal.js';
import {
  addPermissions,
  type DecodedTransaction,
  decodeRecord,
  type Refusal,
  transactionKind,
} from '../../sqlite-sm/internal.js';
import { FrameError } from '../link/index.js';
import { type CrossGroupTransaction, recordOf } from './division.js';

/** It had no effect because of other transactions of its batch, and may come again. */
export const deferred = 0;
/** It had no effect, because a group member may run a release without two-phase commit. */
export const notKnown = 1;
/**
 * It had no effect, and may come again: a group had no leader or could not lock its slots, or the
 * batch was full. Running it alone would not help.
 */
export const notReached = 2;
/**
 * It had no effect, because its element moves cannot be split, or because it may be joined and
 * repeats a key of a change feed. It comes again as `copiesKeys`, or one by one if it is joined.
 */
export const mustCopy = 3;

/** What has happened to a request so far. */
export interface History {
  /** How often the answer was `deferred`. */
  readonly conflicts: number;
  /** The answer was `mustCopy`. */
  readonly copiesKeys: boolean;
}

export interface CoordinatorRequest {
  /** How often it was deferred, for any reason. The highest number comes first in a batch. */
  readonly tries: number;
  /** Undefined from a proxy of release 0.5.0, which knows only `deferred` and `notKnown`. */
  readonly history: History | undefined;
  readonly transaction: DecodedTransaction;
  /** As in `CrossGroupTransaction`. */
  readonly abortsOnError: boolean;
  /** Its commands may be several requests of its client. */
  readonly mayBeJoined?: boolean;
}

const abortsOnErrorFlag = 1;
const historyFlag = 2;
const copiesKeysFlag = 4;
const joinedFlag = 8;
/**
 * Proxies before release 0.19.0 set neither flag, even when they join commands. Up to 0.20.1 they
 * lack this one, so their transactions must be treated as possibly joined too.
 */
const notJoinedFlag = 16;

export function packRequest(
  transaction: CrossGroupTransaction,
  tries: number,
  history: History | undefined,
): Buffer {
  let flags = transaction.abortsOnError === true ? abortsOnErrorFlag : 0;
  if (history !== undefined) flags |= historyFlag;
  if (history?.copiesKeys === true) flags |= copiesKeysFlag;
  if (history !== undefined) flags |= transaction.isJoined === true ? joinedFlag : notJoinedFlag;
  const head = Buffer.from([0, 0, flags, Math.min(history?.conflicts ?? 0, 0xff)]);
  head.writeUInt16LE(Math.min(tries, 0xffff));
  return Buffer.concat([head, recordWithUser(transaction)]);
}

/** The answer in the form that the proxy of the request understands. */
export function answerFor({ history }: CoordinatorRequest, answer: Reply): Reply {
  return answer === notReached && history === undefined ? deferred : answer;
}

/** As `recordOf`, with what its scripts may do. */
export function recordWithUser(transaction: CrossGroupTransaction): Buffer {
  const { permissions } = transaction;
  const record = recordOf(transaction, permissions?.length);
  if (permissions !== undefined) addPermissions(record, 0, permissions);
  return record;
}

/** Throws as `readTransaction`. */
export function readRequest(body: Buffer): CoordinatorRequest {
  if (body.length < 4) throw new FrameError('a two-phase commit request is truncated');
  const flags = body.readUInt8(2);
  const history = { conflicts: body.readUInt8(3), copiesKeys: (flags & copiesKeysFlag) !== 0 };
  const transaction = readTransaction(body.subarray(4));
  // Only a request that is sent alone has `copiesKeys`. It must not get `mustCopy` again.
  const isUnmarked = (flags & (historyFlag | copiesKeysFlag | notJoinedFlag)) === historyFlag;
  return {
    tries: body.readUInt16LE(0),
    history: (flags & historyFlag) === 0 ? undefined : history,
    abortsOnError: (flags & abortsOnErrorFlag) !== 0,
    mayBeJoined: (flags & joinedFlag) !== 0 || (isUnmarked && transaction.commands.length > 1),
    transaction,
  };
}

/** Throws `FrameError`, or `FatalMachineError` with the code `corruptEntry`. */
export function readTransaction(record: Buffer): DecodedTransaction {
  const decoded = decodeRecord(record, 0);
  if (decoded.kind === transactionKind && decoded.end === record.length) return decoded;
  throw new FrameError('a transaction is none');
}

export function packAnswer(replies: Reply, refusals: readonly Refusal[] = []): Reply {
  return [replies, refusals.map(({ lacks, name }) => [lacks, Buffer.from(name, 'latin1')])];
}

/** Of an answer that is no number. */
export function readAnswer(answer: Reply): { replies: Reply; refusals: Refusal[] } {
  if (isErrorReply(answer)) return { replies: answer, refusals: [] };
  const [replies, refusals] = answer as [Reply, [Buffer, Buffer][]];
  return {
    replies,
    refusals: refusals.map(([lacks, name]) => ({
      lacks: lacks.toString() as Refusal['lacks'],
      name: name.toString('latin1'),
    })),
  };
}
