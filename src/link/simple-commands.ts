// Simple commands have one key, never block and run no script. Most requests are of this kind, and
// a group can admit one from a short description, without decoding its record.

import {
  arityFits,
  type Command,
  dataCommands,
  decodeCommand,
  findCommand,
  peekRecord,
  searchCommandNames,
  slotOf,
  versionOfCommand,
  writeKind,
} from '../../sqlite-sm/internal.js';
import type { Frame } from './frames.js';
import { frameKind } from './messages.js';
import { noArguments } from './pending-command.js';

/** What a group needs to know about a simple command. All of it follows from the arguments. */
export interface SimpleCommand {
  readonly command: Command;
  readonly database: number;
  readonly slot: number;
  readonly applyVersion: number;
  readonly repliesAtCommit: boolean;
  /** Empty if it is logged, because the memory of its arguments may have been reused. */
  readonly args: readonly Buffer[];
}

/** Longer records may need a higher apply version, and gain nothing here. */
const recordBytesMax = 64 * 1024;
const families = ['string', 'hash', 'list', 'set', 'sorted-set', 'stream'];
/** Of the commands for any type, these. MOVE also has one key, but needs two databases. */
const expiryCommands = ['expire', 'expireat', 'persist', 'pexpire', 'pexpireat'];

const simpleCommands = new Set(
  dataCommands
    .filter(({ name }) => !searchCommandNames.has(name))
    .map(({ name }) => findCommand(Buffer.from(name))!)
    .filter(({ name, group, module, keySpecs, firstKey, lastKey, awaits }) => {
      const hasOneKey = keySpecs.length === 1 && firstKey === 1 && lastKey === 1;
      const isOfType = families.includes(group) || module !== undefined;
      return (isOfType || expiryCommands.includes(name)) && hasOneKey && awaits === undefined;
    }),
);

export function isSimple(command: Command): boolean {
  return simpleCommands.has(command);
}

/** Admission needs the arguments of a command that makes a string longer. */
export function isDescribable(
  command: Command | undefined,
  recordBytes: number,
): command is Command {
  if (command === undefined || recordBytes > recordBytesMax) return false;
  return command.lengthAfter === undefined && isSimple(command);
}

/** `kind` is that of its frame. */
export function describe(
  kind: number,
  command: Command,
  database: number,
  slot: number,
  args: readonly Buffer[],
): SimpleCommand {
  return {
    command,
    database,
    slot,
    applyVersion: versionOfCommand(command, database, args),
    repliesAtCommit: command.replyAtCommit?.(args) === true,
    args: kind === frameKind.read ? args : noArguments,
  };
}

/** Undefined unless the frame has a valid simple command. Throws as `decodeCommand`. */
export function simpleCommandOf({ kind, body }: Frame): SimpleCommand | undefined {
  if (kind !== frameKind.command && kind !== frameKind.read) return undefined;
  const { name } = peekRecord(body, 0);
  const command = name && findCommand(name);
  if (!isDescribable(command, body.length)) return undefined;
  const record = decodeCommand(body, 0);
  const { db, args } = record;
  const isWrite = record.kind === writeKind;
  if (isWrite !== command.isWrite || (isWrite && kind === frameKind.read)) return undefined;
  if (record.end !== body.length || record.permissions !== undefined) return undefined;
  if (!arityFits(command, args.length)) return undefined;
  return describe(kind, command, db, slotOf(db, args[1]!), args);
}
