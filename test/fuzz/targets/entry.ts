// The payload of a command entry, which the log and the bus have summed.
//
// Checked: it is taken apart or refused as a `corruptEntry`; what was taken apart is exactly what
// was written, byte for byte, so that no two replicas can read it differently.

import assert from 'node:assert/strict';
import {
  addPermissions,
  commandByteLength,
  type DecodedCommand,
  type DecodedNumbered,
  type DecodedTransaction,
  decodeRecord,
  encodeCommand,
  encodeNumbered,
  encodeTransaction,
  FatalMachineError,
  numberedByteLength,
  setShortage,
  sharedPermissionsBytes,
  sharePermissions,
  transactionByteLength,
} from '../../../sqlite-sm/index.js';
import { randomInteger } from '../../faults/seeded-random.js';
import { batchFrom } from '../batches.js';
import { mutated, type Random } from '../mutate.js';
import type { FuzzTarget, Verdict } from '../target.js';

type DecodedRecord = DecodedCommand | DecodedTransaction | DecodedNumbered;

function make(random: Random): Buffer {
  const valid = batchFrom(random, randomInteger(random, 0, 5));
  return random() < 0.2 ? valid : mutated(random, valid);
}

function check(input: Buffer): Verdict {
  const records: DecodedRecord[] = [];
  try {
    for (let offset = 0; offset < input.length;) {
      const record = decodeRecord(input, offset);
      assert(record.end > offset, 'A record has an end behind its beginning');
      assert(record.end <= input.length, 'A record ends in the payload');
      assert(encoded(record, input, offset).equals(input.subarray(offset, record.end)));
      records.push(record);
      offset = record.end;
    }
  } catch (error) {
    if (!(error instanceof FatalMachineError)) throw error;
    assert.equal(error.code, 'corruptEntry');
    return 'refused';
  }
  return 'accepted';
}

/** The record was at `offset` of the input. */
function encoded(record: DecodedRecord, input: Buffer, offset: number): Buffer {
  if ('record' in record) {
    const inner = encoded(record.record, input, offset + numberedByteLength(0));
    const bytes = Buffer.alloc(numberedByteLength(inner.length));
    encodeNumbered(bytes, 0, record, inner);
    return bytes;
  }
  const { permissions } = record;
  const plain = encodedPlain(record);
  if (permissions === undefined) return plain;
  const at = permissions.byteOffset - input.byteOffset - offset;
  const isOwn = at >= 0;
  const addedBytes = isOwn ? permissions.length : sharedPermissionsBytes;
  const bytes = Buffer.concat([plain, Buffer.alloc(addedBytes)]);
  if (isOwn) addPermissions(bytes, 0, permissions);
  else sharePermissions(bytes, 0, at, permissions.length);
  return bytes;
}

function encodedPlain(record: DecodedCommand | DecodedTransaction): Buffer {
  if ('args' in record) {
    const bytes = Buffer.alloc(commandByteLength(record.args));
    encodeCommand(bytes, 0, record.kind, record.db, record.args);
    setShortage(bytes, 0, record.shortage);
    return bytes;
  }
  const commands = Buffer.concat(record.commands.map(encodedPlain));
  const bytes = Buffer.alloc(transactionByteLength(record.watched, commands.length));
  encodeTransaction(bytes, 0, record.watched, record.commands.length, commands);
  setShortage(bytes, 0, record.shortage);
  return bytes;
}

export const entry: FuzzTarget = { name: 'entry', runsInTest: 5000, make, check };
