// Describes a record that crashes every replica, for the operator who is to leave it out.

import type { CommittedEntry } from '../../../raft/internal.js';
import {
  commandKeys,
  type DecodedCommand,
  decodePermissions,
  decodeRecord,
  endOfRecord,
  findCommand,
  numberedKind,
  peekRecord,
  transactionKind,
} from '../../../sqlite-sm/internal.js';
import type { RecordSummary } from '../../metadata/index.js';
import { quoted } from '../../statistics/index.js';

/** Names and values may be long, and there may be many. */
const shownBytes = 64;
const shownArguments = 8;
const shownCommands = 8;
const shownKeys = 100;

type ShownEntry = Pick<CommittedEntry, 'payload' | 'stamp'>;

/**
 * Undefined when the entry has no such record. The form of the record may be the very reason why
 * the replica crashed, and must not crash the server that shows the record.
 */
export function summaryOf(
  { payload, stamp }: ShownEntry,
  position: number,
  mayHaveExecuted = false,
): RecordSummary | undefined {
  const offset = startOf(payload, position);
  if (offset === undefined) return undefined;
  const storedAt = new Date(stamp).toISOString();
  try {
    const summary = { storedAt, ...read(payload, offset) };
    const isAnswered = mayHaveExecuted && summary.source === 'client';
    return isAnswered ? { ...summary, source: 'answered' } : summary;
  } catch {
    return { storedAt, ...readDamaged(payload, offset), keys: [] };
  }
}

function startOf(payload: Buffer, position: number): number | undefined {
  let offset = 0;
  try {
    for (let at = 0; at < position; at += 1) offset = endOfRecord(payload, offset);
  } catch {
    return undefined;
  }
  return offset < payload.length ? offset : undefined;
}

function read(payload: Buffer, offset: number): Omit<RecordSummary, 'storedAt'> {
  const found = decodeRecord(payload, offset);
  const record = found.kind === numberedKind ? found.record : found;
  const commands = record.kind === transactionKind ? record.commands : [record];
  const texts = cut(commands, shownCommands, textOf);
  const keys = new Set(commands.flatMap(keysOf).map(shown));
  const text = record.kind === transactionKind ? `MULTI; ${texts.join('; ')}; EXEC` : texts.join();
  const { permissions } = record;
  const user = permissions && quoted(Buffer.from(decodePermissions(permissions).name, 'latin1'));
  return {
    text: user === undefined ? text : `${text} (by the user ${user})`,
    keys: cut([...keys], shownKeys, (key) => key),
    source: sourceOf(record.kind === transactionKind ? undefined : record),
  };
}

/** The name may be whole, and tell that its client waits for the reply. */
function readDamaged(payload: Buffer, offset: number): Pick<RecordSummary, 'text' | 'source'> {
  const { name, end } = peekRecord(payload, offset);
  const command = name && findCommand(name);
  if (command === undefined || end > payload.length) {
    return { text: 'a record that cannot be read', source: 'unknown' };
  }
  return {
    text: `${command.name.toUpperCase()} with arguments that cannot be read`,
    source: command.replyAtCommit === undefined ? 'client' : 'answered',
  };
}

/** Transactions are answered when they are applied, and only clients send them. */
function sourceOf(single: DecodedCommand | undefined): RecordSummary['source'] {
  if (single === undefined) return 'client';
  const command = findCommand(single.args[0]!);
  if (command === undefined) return 'internal';
  return command.replyAtCommit?.(single.args) === true ? 'answered' : 'client';
}

function keysOf({ args }: DecodedCommand): readonly Buffer[] {
  const command = findCommand(args[0]!);
  return command === undefined ? [] : commandKeys(command, args);
}

function textOf({ args }: DecodedCommand): string {
  const [name, ...others] = args;
  return [name!.toString('latin1').toUpperCase(), ...cut(others, shownArguments, shown)].join(' ');
}

function shown(bytes: Buffer): string {
  const text = quoted(bytes.subarray(0, shownBytes));
  return bytes.length > shownBytes ? `${text}… (${bytes.length} bytes)` : text;
}

function cut<Item>(items: readonly Item[], max: number, show: (item: Item) => string): string[] {
  const texts = items.slice(0, max).map(show);
  return items.length > max ? [...texts, `… (${items.length} in all)`] : texts;
}
