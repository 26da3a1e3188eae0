// Divides a transaction among the groups that own its keys.
//
//   parts      each command needs one group, or can be split as MSET and LMOVE are. A group gets
//              its commands
//   contents   a command needs keys of several groups at once, or is a script. A group gets the
//              list of its keys, and the coordinator runs the transaction

import { type ErrorReply, isErrorReply, type Reply } from '../../resp/internal.js';
import {
  type Command,
  commandByteLength,
  type DecodedCommand,
  type DecodedTransaction,
  encodeCommand,
  encodeTransaction,
  isRefusableWrite,
  type NamedKey,
  readKind,
  type SlotRange,
  slotOf,
  transactionByteLength,
  usedKeys,
  writeKind,
} from '../../sqlite-sm/internal.js';
import type { ClusterView } from '../cluster/index.js';
import { commandOf, isGrowing } from '../link/index.js';
import { firstGuess, type Guess, type Placeholders } from './element-moves.js';
import {
  isKeylessCall,
  keylessPiecesOf,
  refusalOnCopies,
  slotsInRanges,
} from './keyless-commands.js';
import { spreadOfKeys } from './spread.js';

export type Call = Pick<DecodedCommand, 'kind' | 'db' | 'args'>;
type Watched = DecodedTransaction['watched'];

/** A command alone is a transaction of one. */
export interface CrossGroupTransaction {
  readonly watched: Watched;
  readonly commands: readonly Call[];
  /** What its scripts may do; undefined: everything. */
  readonly permissions?: Buffer | undefined;
  /** Its commands are the pieces of one command: if one of them fails, none takes effect. */
  readonly abortsOnError?: boolean;
  /** Its client has sent it as several commands or transactions. */
  readonly isJoined?: boolean;
}

/** The share of one group. */
export interface Part {
  readonly watched: Watched[number][];
  readonly commands: Call[];
  /** Of watched keys and of commands. A slot may be there twice. */
  readonly slots: number[];
  /** Locked for commands without keys. They are among `slots`, too. */
  readonly locked: Set<readonly SlotRange[]>;
  /**
   * Without `needsContents`: one of the client's commands is refused when there is no free space.
   */
  isGrowing: boolean;
  /** With `needsContents`: the indexes in `commands` of the keys that a change feed may refuse. */
  readonly written: number[];
}

export interface Division {
  readonly needsContents: boolean;
  /** The transaction cannot run. */
  readonly refusal?: ErrorReply | undefined;
  /** By group. */
  readonly parts: ReadonlyMap<number, Part>;
  /** Those of the commands. */
  readonly keys: readonly NamedKey[];
  /** Without `needsContents`: the replies of the transaction, from those of each part. */
  merge(repliesOf: RepliesOf): Reply[];
  /**
   * Only with element moves, whose parts are guesses. Undefined when the replies confirm them.
   * Parts that stay the same are not copied.
   */
  readonly correct?: (repliesOf: RepliesOf) => Division | undefined;
}

type RepliesOf = (group: number) => readonly Reply[];

/** Where the replies of a command are: in which parts, and at which places. */
interface Sources {
  readonly places: readonly (readonly [group: number, place: number])[];
  /** A function is called when none of the replies is an error. */
  readonly merge: Guess | ((replies: readonly Reply[]) => Reply);
}

const onlyReply = ([reply]: readonly Reply[]): Reply => reply!;
const existsName = Buffer.from('exists');

/** Undefined while a slot has no owner. Without `placeholders`, element moves need contents. */
export function divide(
  transaction: CrossGroupTransaction,
  view: ClusterView,
  placeholders?: Placeholders,
): Division | undefined {
  const groupOf = ({ db, name }: NamedKey): number => view.ownerOf(slotOf(db, name))?.group ?? 0;
  const calls = transaction.commands.map((call) => {
    const command = commandOf(call);
    const keys = usedKeys(command, call.db, call.args);
    const pieces: Pieces | undefined = isKeylessCall(call)
      ? keylessPiecesOf(call, view)
      : piecesOf(command, call, keys.map(groupOf), view, placeholders);
    return { call, command, keys, pieces };
  });
  const parts = new Map<number, Part>();
  const partOf = (group: number): Part => {
    if (!parts.has(group)) {
      parts.set(group, {
        watched: [],
        commands: [],
        slots: [],
        locked: new Set(),
        isGrowing: false,
        written: [],
      });
    }
    return parts.get(group)!;
  };
  for (const key of transaction.watched) partOf(groupOf(key)).watched.push(key);
  const keys = calls.flatMap((each) => each.keys);
  for (const key of [...transaction.watched, ...keys]) {
    partOf(groupOf(key)).slots.push(slotOf(key.db, key.name));
  }
  if (parts.has(0)) return undefined;
  if (calls.some(({ pieces }) => pieces === undefined)) {
    for (const each of calls) {
      for (const key of each.keys) {
        const { commands, written } = partOf(groupOf(key));
        if (isRefusableWrite(each.command)) written.push(commands.length);
        commands.push({ kind: readKind, db: key.db, args: [existsName, key.name] });
      }
    }
    const refusal = refusalOnCopies(transaction.commands);
    return { needsContents: true, refusal, parts, keys, merge: () => [] };
  }
  const sources: Sources[] = calls.map(({ call, pieces }) => ({
    places: pieces!.each.map(({ group, args, locked }) => {
      const part = partOf(group);
      if (locked !== undefined && !part.locked.has(locked)) {
        part.locked.add(locked);
        part.slots.push(...slotsInRanges(locked));
      }
      part.isGrowing ||= isGrowing(call);
      return [group, part.commands.push({ kind: call.kind, db: call.db, args }) - 1];
    }),
    merge: pieces!.merge,
  }));
  return parts.has(0) ? undefined : inParts(parts, keys, sources);
}

function inParts(
  parts: Division['parts'],
  keys: Division['keys'],
  sources: readonly Sources[],
): Division {
  const merge: Division['merge'] = (repliesOf) =>
    sources.map(({ places, merge: mergeOne }) => {
      const replies = repliesAt(places, repliesOf);
      if (typeof mergeOne !== 'function') return mergeOne.replyOf(replies);
      return replies.find(isErrorReply) ?? mergeOne(replies);
    });
  const division = { needsContents: false, parts, keys, merge };
  if (sources.every((each) => typeof each.merge === 'function')) return division;
  return { ...division, correct: (repliesOf) => corrected(division, sources, repliesOf) };
}

function corrected(
  { parts, keys }: Division,
  sources: readonly Sources[],
  repliesOf: RepliesOf,
): Division | undefined {
  const changed = new Map<number, Part>();
  const next = sources.map(({ places, merge }) => {
    if (typeof merge === 'function') return { places, merge };
    const guess = merge.correct(repliesAt(places, repliesOf));
    if (guess === undefined) return { places, merge };
    for (const [at, [group, place]] of places.entries()) {
      const part = parts.get(group)!;
      const args = guess.commands[at]!;
      if (args === merge.commands[at]) continue;
      if (!changed.has(group)) changed.set(group, { ...part, commands: [...part.commands] });
      changed.get(group)!.commands[place] = { ...part.commands[place]!, args };
    }
    return { places, merge: guess };
  });
  return changed.size === 0 ? undefined : inParts(new Map([...parts, ...changed]), keys, next);
}

function repliesAt(places: Sources['places'], repliesOf: RepliesOf): Reply[] {
  return places.map(([group, place]) => repliesOf(group)[place] as Reply);
}

interface Pieces {
  readonly each: readonly {
    readonly group: number;
    readonly args: readonly Buffer[];
    readonly locked?: readonly SlotRange[];
  }[];
  readonly merge: Sources['merge'];
}

/** `groups`: those of its keys. Undefined: it needs their contents. */
function piecesOf(
  command: Command,
  { args }: Call,
  groups: readonly number[],
  view: ClusterView,
  placeholders: Placeholders | undefined,
): Pieces | undefined {
  const [group] = groups;
  // A script may use undeclared keys, which are not locked.
  if (group === undefined || command.isScript === true) return undefined;
  if (groups.every((other) => other === group))
    return { each: [{ group, args }], merge: onlyReply };
  const guess = placeholders && firstGuess(command, args, placeholders);
  if (guess !== undefined) {
    const each = guess.commands.map((piece, at) => ({ group: groups[at]!, args: piece }));
    return { each, merge: guess };
  }
  const spread = spreadOfKeys(command, args, view);
  if (spread === undefined) return undefined;
  const each = spread.parts.map((part) => ({
    group: view.ownerOf(part.slot)?.group ?? 0,
    args: part.args,
  }));
  return { each, merge: spread.merge };
}

export function hasWrites({ commands }: Pick<CrossGroupTransaction, 'commands'>): boolean {
  return commands.some(({ kind }) => kind === writeKind);
}

/** As `encodeTransaction`, with space for `moreBytes` behind it. */
export function recordOf({ watched, commands }: CrossGroupTransaction, moreBytes = 0): Buffer {
  let commandBytes = 0;
  for (const { args } of commands) commandBytes += commandByteLength(args);
  const byteLength = transactionByteLength(watched, commandBytes);
  const record = Buffer.allocUnsafe(byteLength + moreBytes);
  let offset = byteLength - commandBytes;
  for (const { kind, db, args } of commands) offset = encodeCommand(record, offset, kind, db, args);
  const written = record.subarray(byteLength - commandBytes, byteLength);
  encodeTransaction(record, 0, watched, commands.length, written);
  return record;
}
