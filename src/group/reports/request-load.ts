// Charges a sampled request to the hash slots of its keys. A command with several keys is divided
// evenly among them, and the time and reply of a transaction among its commands.

import { encodedLength, type Reply } from '../../../resp/internal.js';
import {
  arityFits,
  commandSlots,
  type DecodedCommand,
  decodePart,
  decodeRecord,
  findCommand,
  numberedKind,
  plainArguments,
  readHold,
  transactionKind,
} from '../../../sqlite-sm/internal.js';
import type { SlotLoad } from '../../statistics/index.js';

export interface Sample {
  /** From `SlotLoad.pick`. */
  readonly weight: number;
  readonly microseconds: number;
  readonly reply: Reply;
}

type Call = Pick<DecodedCommand, 'db' | 'args'>;

/** A transaction may have millions. Its first commands then stand for the rest. */
const examinedArgumentsMax = 16 * 1024;
const prepareName = Buffer.from('holt|hold');

/** For a command or transaction as it is encoded in the log. */
export function chargeRecord(load: SlotLoad, bytes: Buffer, offset: number, sample: Sample): void {
  const found = decodeRecord(bytes, offset);
  const record = found.kind === numberedKind ? found.record : found;
  if (record.kind === transactionKind) return chargeCalls(load, record.commands, sample);
  if (!record.args[0]!.equals(prepareName)) return chargeCalls(load, [record], sample);
  // The prepare record of a two-phase commit has this group's share of the clients' commands.
  const calls = readHold(record.args[1]!).parts.flatMap((part) => decodePart(part).commands);
  chargeCalls(load, calls, sample);
}

export function chargeCalls(load: SlotLoad, calls: readonly Call[], sample: Sample): void {
  let count = 0;
  for (let left = examinedArgumentsMax; left > 0 && count < calls.length; count++) {
    left -= calls[count]!.args.length;
  }
  const weight = (sample.weight * calls.length) / count;
  const microseconds = sample.microseconds / calls.length;
  const replyBytes = encodedLength(sample.reply) / calls.length;
  const { reads, writes, cpuUsec, bytesIn, bytesOut } = load.counters;
  for (let at = 0; at < count; at++) {
    const args = plainArguments(calls[at]!.args);
    const command = args[0] && findCommand(args[0]);
    if (command === undefined || !arityFits(command, args.length)) continue;
    const slots = commandSlots(command, calls[at]!.db, args);
    const share = weight / slots.length;
    const requestBytes = encodedLength(args);
    const commands = command.isWrite ? writes : reads;
    for (const slot of slots) {
      commands[slot]! += share;
      cpuUsec[slot]! += share * microseconds;
      bytesIn[slot]! += share * requestBytes;
      bytesOut[slot]! += share * replyBytes;
    }
  }
}
