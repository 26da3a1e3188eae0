// Finds the steps of two-phase commits in an entry of the log, without applying it.

import { Buffer } from 'node:buffer';
import { decodeRecord, endOfRecord, writeKind } from '../../base/command-codec.js';
import {
  readDecision,
  readHold,
  readRelease,
  type UnacknowledgedCommit,
} from '../../keyspace/group-state/two-phase-records.js';

export type LoggedStep =
  /** A prepare. */
  | { readonly kind: 'hold'; readonly coordinator: number }
  /** A decision, with the commits that the participants have yet to acknowledge. */
  | { readonly kind: 'decide'; readonly unacknowledged: readonly UnacknowledgedCommit[] }
  /** A commit or an abort, with the number of its lock. */
  | { readonly kind: 'release'; readonly lock: number; readonly hasEffect: boolean };

const namePrefix = Buffer.from('holt|');

/** `payload`: of an entry with commands. The steps have views of it. */
export function twoPhaseSteps(payload: Buffer): LoggedStep[] {
  if (!payload.includes(namePrefix)) return [];
  const steps: LoggedStep[] = [];
  for (let offset = 0; offset < payload.length; offset = endOfRecord(payload, offset)) {
    // Leaders propose these records, so none is numbered or in a transaction.
    if (payload[offset + kindOffset] !== writeKind) continue;
    const record = decodeRecord(payload, offset);
    const step = record.kind === writeKind ? stepOf(record.args) : undefined;
    if (step !== undefined) steps.push(step);
  }
  return steps;
}

/** Behind the length of the record. */
const kindOffset = 4;

function stepOf([name, bytes]: readonly Buffer[]): LoggedStep | undefined {
  if (bytes === undefined) return undefined;
  switch (name?.toString('latin1')) {
    case 'holt|hold':
      return { kind: 'hold', coordinator: readHold(bytes).coordinator };
    case 'holt|decide':
      return { kind: 'decide', unacknowledged: readDecision(bytes).unacknowledged };
    case 'holt|release': {
      const { lock, parts, contents } = readRelease(bytes);
      return { kind: 'release', lock, hasEffect: parts.length + contents.length > 0 };
    }
    default:
      return undefined;
  }
}
