// The commands of an entry, for those who look at what a log says.

import { crc32 } from 'node:zlib';
import type { CommittedEntry } from '../../raft/index.js';
import { commandKeys, decodeRecord, findCommand, slotOf } from '../../sqlite-sm/index.js';
import {
  readDecision,
  readHold,
  readRelease,
} from '../../sqlite-sm/keyspace/group-state/two-phase-records.js';
import { correctedMark, type TwoPhaseStep } from '../checkers/locks.js';

export interface EntryCommand {
  readonly db: number;
  /** The name, as it was sent, and the arguments. */
  readonly args: readonly Buffer[];
}

/** Also those in transactions, and those that proxies have numbered. */
export function* commandsIn({
  kind,
  payload,
}: Pick<CommittedEntry, 'kind' | 'payload'>): Generator<EntryCommand> {
  if (kind !== 'command') return;
  for (let offset = 0; offset < payload.length;) {
    const record = decodeRecord(payload, offset);
    offset = record.end;
    const plain = 'record' in record ? record.record : record;
    if ('commands' in plain) yield* plain.commands;
    else yield plain;
  }
}

export function* twoPhaseStepsOf({ db, args }: EntryCommand): Generator<TwoPhaseStep> {
  const name = String(args[0]);
  if (name === 'holt|hold') yield { kind: 'hold', batchId: readHold(args[1]!).batchId };
  else if (name === 'holt|release') yield { kind: 'release', ...releaseIn(args[1]!) };
  else if (name === 'holt|decide') {
    const { acknowledged, unacknowledged } = readDecision(args[1]!);
    for (const commit of acknowledged) yield { kind: 'forget', ...commit };
    for (const { group, release } of unacknowledged)
      yield { kind: 'decide', group, ...releaseIn(release) };
  } else {
    const command = findCommand(args[0]!);
    const keys = command === undefined ? [] : commandKeys(command, args);
    for (const key of keys) yield { kind: 'command', slot: slotOf(db, key) };
  }
}

function releaseIn(bytes: Buffer): { readonly lock: number; readonly outcome: string } {
  const { lock, parts, corrected, contents } = readRelease(bytes);
  const ofParts = [...corrected.values()].map((each) => `${correctedMark}${crc32(each)}`);
  const ofContents = contents.map((each) => `#${crc32(each)}`);
  return { lock, outcome: [...parts, ...ofParts, ...ofContents].join() };
}
