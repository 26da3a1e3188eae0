// The steps by which slots move from one group to another: see
// sqlite-sm/keyspace/group-state/slot-moves.ts. Each group has those of its side in its log.
// Leaders propose them, and clients cannot.
//
//   target   begin-move ─▶ take-keys … ─▶ finish-move ─▶ forget-move        at any time: abort-move
//   source                            hand-over ─▶     end-hand-over
//
// All of them may come twice: what has been done is not done again.

import { Buffer } from 'node:buffer';
import { errorReply, errors, type Reply } from '../../../resp/internal.js';
import { parseInteger } from '../../base/integers.js';
import { parseSlots, type SlotRange, slotsIn } from '../../base/slot-ranges.js';
import { featuresAt, featureVersions, versionIf } from '../../base/versions.js';
import { internalCommand } from '../../keyspace/command-api/rows.js';
import type { DataCommand } from '../../keyspace/command-api/table.js';
import { importRefusal } from '../../keyspace/group-state/import-mode.js';
import { applyVersionOfItems, type CatalogItem } from '../../keyspace/group-state/index-catalog.js';
import type { SlotLock } from '../../keyspace/group-state/two-phase-state.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { decodePart } from '../two-phase-commit/dry-run.js';
import { putArrivedKeys } from './arrived-keys.js';
import { takeScripts } from './moved-scripts.js';
import { purgeSlots } from './purge-slots.js';
import type { SlotCopy } from './slot-copy.js';

/** As long as keys of an earlier move are being deleted, or another one is not decided. */
const slotsInUse = errorReply('TRYAGAIN some of the slots are in use here');
const notOwned = errorReply('ERR the group does not own all of the slots');
/** It was aborted, or never begun. */
const noSuchMove = errorReply('NOMOVE there is no such move');
const otherBatch = errorReply('ERR a batch of keys is missing');

/** Returns the number of the move. */
function beginMove(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const source = readNumber(args[1]);
  const slots = parseSlots(args, 2);
  if (source === undefined || slots === undefined) return errors.syntax;
  if (keyspace.importMode.state) return importRefusal(keyspace.importMode.state);
  const number = keyspace.numbers.draw();
  return keyspace.slotMoves.begin(number, source, slots) ? number : slotsInUse;
}

/** Precedes the first keys from a group with change feeds. */
function deferExpiry({ slotMoves }: Keyspace, args: readonly Buffer[]): Reply {
  const move = slotMoves.find(readNumber(args[1]) ?? 0);
  if (move === undefined || move.batches > 0) return noSuchMove;
  slotMoves.deferExpiry(move.number);
  return 1;
}

/** Batches are numbered from 1. Returns how many have come. */
function takeKeys(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const { slotMoves } = keyspace;
  const [number, batch] = [readNumber(args[1]), readNumber(args[2])];
  if (number === undefined || batch === undefined) return errors.syntax;
  const move = slotMoves.find(number);
  if (move === undefined) return noSuchMove;
  if (move.isDone || batch <= move.batches) return move.batches;
  if (batch > move.batches + 1) return otherBatch;
  // Otherwise a hash whose fields are all due would not be stored.
  if (move.defersExpiry) Object.assign(keyspace, { stampMs: 0, nowMs: 0 });
  if (!putArrivedKeys(keyspace, move.slots, args[3] as Buffer)) {
    slotMoves.abort(number);
    return noSuchMove;
  }
  slotMoves.countBatch(number);
  return batch;
}

/**
 * From here on the group owns the slots. The arguments are the number of the move, how many batches
 * there are, time and counter of the source, and its scripts, indexes and feeds. Returns 0 when the
 * move was aborted.
 */
function finishMove(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [number, batches, clockMs, counter] = args.slice(1, 5).map(readNumber);
  const [scripts, indexes, feeds] = args.slice(5);
  if (
    number === undefined ||
    batches === undefined ||
    clockMs === undefined ||
    counter === undefined
  ) {
    return errors.syntax;
  }
  const move = keyspace.slotMoves.find(number);
  if (move === undefined) return 0;
  if (move.isDone) return 1;
  if (move.batches !== batches) return otherBatch;
  // The flush would delete these keys too, though their source may have committed it long ago.
  if (keyspace.twoPhase.locks.some(hasFlush)) {
    keyspace.slotMoves.abort(number);
    return 0;
  }
  // The first feed is newer than the move, or the source is ahead in a change of the feeds.
  if ((feeds !== undefined && !move.defersExpiry) || keyspace.twoPhase.locks.some(changesFeeds)) {
    keyspace.slotMoves.abort(number);
    return 0;
  }
  const hadSlots = keyspace.ownedSlots.ranges.length > 0;
  keyspace.slotMoves.finish(number, clockMs);
  if (scripts !== undefined) takeScripts(keyspace, scripts, hadSlots);
  keyspace.indexes.take(JSON.parse(String(indexes ?? '[]')) as CatalogItem[], move.slots, hadSlots);
  // Versions must differ from all that clients have seen at the source.
  keyspace.numbers.raise(counter);
  keyspace.feeds.sharding?.onSlotsTaken(move, feeds);
  return 1;
}

const hasFlush = (lock: SlotLock) => hasCommand(lock, /^flush(?:all|db)$/i);
const changesFeeds = (lock: SlotLock) => hasCommand(lock, /^holt\|change-feeds$/);

function hasCommand({ parts }: SlotLock, name: RegExp): boolean {
  return parts.some((part) =>
    decodePart(part).commands.some(({ args }) => name.test(String(args[0]))),
  );
}

/** Returns 1 when it is too late, because the group owns the slots. */
function abortMove(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const number = readNumber(args[1]);
  if (number === undefined) return errors.syntax;
  return keyspace.slotMoves.abort(number) ? 1 : 0;
}

function forgetMove(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const number = readNumber(args[1]);
  if (number === undefined) return errors.syntax;
  keyspace.slotMoves.forget(number);
  return 1;
}

/** From here on the group does not serve the slots: only the target knows whose they are. */
function handOver(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [target, number] = [readNumber(args[1]), readNumber(args[2])];
  const slots = parseSlots(args, 3);
  if (target === undefined || number === undefined || slots === undefined) return errors.syntax;
  const { slotMoves } = keyspace;
  const isKnown = slotMoves.outgoing.some((move) => {
    return move.target === target && move.number === number;
  });
  if (isKnown) return 1;
  if (keyspace.importMode.state) return importRefusal(keyspace.importMode.state);
  const given = slotsIn(slots);
  const isLocked = keyspace.twoPhase.locks.some((lock) =>
    lock.slots.some((slot) => given[slot] === 1),
  );
  // The target would not know which keys of a dropped index are left to delete.
  if (isLocked || keyspace.indexes.deletions.length > 0) return slotsInUse;
  if (!slotMoves.handOver({ target, number, slots }, keyspace.stampMs)) return notOwned;
  keyspace.feeds.sharding?.onHandOver();
  return 1;
}

/** The last argument is what the target has decided: 1 when it owns the slots. */
function endHandOver(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [target, number, isDone] = args.slice(1).map(readNumber);
  if (target === undefined || number === undefined || isDone === undefined) return errors.syntax;
  const { slotMoves, indexes } = keyspace;
  const move = slotMoves.outgoing.find((each) => each.target === target && each.number === number);
  if (move !== undefined && isDone === 1) {
    indexes.leave(move.slots);
    keyspace.feeds.sharding?.onSlotsLeft(move.slots);
  }
  return slotMoves.endHandOver(target, number, isDone === 1) ? 1 : 0;
}

function readNumber(text: Buffer | undefined): number | undefined {
  const value = text === undefined ? undefined : parseInteger(text);
  return typeof value === 'number' && value >= 0 ? value : undefined;
}

// ------------------------------------------------------------------------------ arguments

export const slotMoveArgs = {
  begin: (source: number, slots: readonly SlotRange[]) =>
    argsOf('holt|begin-move', source, ...slots.flat()),
  takeKeys: (number: number, batch: number, keys: Buffer) =>
    argsOf('holt|take-keys', number, batch, keys),
  /** As `takeKeys`, for `SlotCopy.hasParts`. */
  takeParts: (number: number, batch: number, keys: Buffer) =>
    argsOf('holt|take-parts', number, batch, keys),
  /** As `takeParts`, for `SlotCopy.hasNewerStreams`. */
  takeStreams: (number: number, batch: number, keys: Buffer) =>
    argsOf('holt|take-streams', number, batch, keys),
  /** For the last batch of the copy, with the oldest command that can bring it. */
  takeBatch(copy: SlotCopy, number: number, batch: number, keys: Buffer): Buffer[] {
    const { applyVersion, hasNewerStreams, hasParts } = copy;
    if (featuresAt(applyVersion).moduleTypes)
      return takeValuesArgs(number, batch, keys, applyVersion);
    if (hasNewerStreams) return slotMoveArgs.takeStreams(number, batch, keys);
    return (hasParts ? slotMoveArgs.takeParts : slotMoveArgs.takeKeys)(number, batch, keys);
  },
  finish: (
    ...[number, batches, clockMs, counter, ...state]: [
      number,
      number,
      number,
      number,
      ...(Buffer | undefined)[],
    ]
  ) => [
    ...argsOf('holt|finish-move', number, batches, clockMs, counter),
    ...state.filter((each) => each !== undefined),
  ],
  abort: (number: number) => argsOf('holt|abort-move', number),
  forget: (number: number) => argsOf('holt|forget-move', number),
  handOver: (target: number, number: number, slots: readonly SlotRange[]) =>
    argsOf('holt|hand-over', target, number, ...slots.flat()),
  endHandOver: (target: number, number: number, isDone: boolean) =>
    argsOf('holt|end-hand-over', target, number, isDone ? 1 : 0),
  purge: () => argsOf('holt|purge-slots'),
} as const;

/** The target enables the apply version first, or refuses if a member does not know it. */
export function takeValuesArgs(
  number: number,
  batch: number,
  keys: Buffer,
  applyVersion: number,
): Buffer[] {
  return argsOf('holt|take-values', number, batch, keys, applyVersion);
}

export function deferExpiryArgs(number: number): Buffer[] {
  return argsOf('holt|defer-expiry', number);
}

function argsOf(...words: readonly (string | number | Buffer)[]): Buffer[] {
  return words.map((word) => (typeof word === 'object' ? word : Buffer.from(String(word))));
}

// ------------------------------------------------------------------------------ table

function row(name: string, arity: number, summary: string, run: DataCommand['run']): DataCommand {
  return internalCommand({
    name: `holt|${name}`,
    arity,
    applyVersion: 3,
    movesSlots: true,
    since: '7.2.0',
    summary,
    complexity: 'O(N) for N slots, or N keys that it brings',
    run,
  });
}

function takeRow(name: string, applyVersion: number, summary: string): DataCommand {
  return { ...row(name, 4, summary, takeKeys), flags: ['write', 'denyoom'], applyVersion };
}

export const slotMoveCommands: readonly DataCommand[] = [
  row('begin-move', -4, 'Make room for keys of slots that another group has.', beginMove),
  takeRow('take-keys', 3, 'Store keys of these slots.'),
  takeRow('take-parts', 4, 'Store keys of these slots, or parts of long strings.'),
  takeRow('take-streams', 11, 'Store keys, including newer streams.'),
  {
    ...takeRow('take-values', 14, 'Store keys that need the given apply version.'),
    arity: 5,
    applyVersionFor: (args) => readNumber(args[4]) ?? 1,
  },
  {
    ...row('finish-move', -5, 'Let the group own the slots from now on.', finishMove),
    applyVersionFor: (args) =>
      Math.max(
        versionIf(args.length > 6, 'search'),
        versionIf(args.length > 7, 'changeFeeds'),
        applyVersionOfItems(args[6]),
      ),
  },
  {
    ...row('defer-expiry', 2, 'Keep keys that are due until the move is done.', deferExpiry),
    applyVersion: featureVersions.changeFeeds,
  },
  row('abort-move', 2, 'Leave the slots to the group that has them.', abortMove),
  row('forget-move', 2, 'Forget the move, which the source knows to be complete.', forgetMove),
  row('hand-over', -5, 'Stop serving some slots, for another group to own them.', handOver),
  row('end-hand-over', 4, 'Note what the target has decided about these slots.', endHandOver),
  row('purge-slots', 1, 'Delete some of the keys of slots that are gone.', purgeSlots),
];
