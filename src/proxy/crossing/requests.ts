// What a proxy asks of the crossing group, and what it is answered.
//
//   request   tries u16, flags u16, then the record of a transaction
//   answer    a number (`putOff`, `notKnown`), an error, or [replies, what scripts may not do]
//
// Release 0.5.0 reads tries and flags as one number, which only changes the order within a batch.

import { isErrorReply, type Reply } from '../../../resp/index.js';
import {
  addPermissions,
  type DecodedTransaction,
  decodeRecord,
  type Refusal,
  transactionKind,
} from '../../../sqlite-sm/index.js';
import { FrameError } from '../frames.js';
import { type CrossingTransaction, recordOf } from './division.js';

/** It had no effect, and may come again. */
export const putOff = 0;
/** It had no effect, because a member of a group may be of a release without rounds. */
export const notKnown = 1;

export interface CrossingRequest {
  /** How often it was put off. */
  readonly tries: number;
  readonly transaction: DecodedTransaction;
  /** As in `CrossingTransaction`. */
  readonly abortsOnError: boolean;
}

const abortsOnErrorFlag = 1;

export function packRequest(transaction: CrossingTransaction, tries: number): Buffer {
  const head = Buffer.allocUnsafe(4);
  head.writeUInt16LE(Math.min(tries, 0xffff));
  head.writeUInt16LE(transaction.abortsOnError === true ? abortsOnErrorFlag : 0, 2);
  return Buffer.concat([head, recordWithUser(transaction)]);
}

/** As `recordOf`, with what its scripts may do. */
export function recordWithUser(transaction: CrossingTransaction): Buffer {
  const { permissions } = transaction;
  const record = recordOf(transaction, permissions?.length);
  if (permissions !== undefined) addPermissions(record, 0, permissions);
  return record;
}

/** Throws as `readTransaction`. */
export function readRequest(body: Buffer): CrossingRequest {
  if (body.length < 4) throw new FrameError('a request for a round is cut short');
  return {
    tries: body.readUInt16LE(0),
    abortsOnError: (body.readUInt16LE(2) & abortsOnErrorFlag) !== 0,
    transaction: readTransaction(body.subarray(4)),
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
