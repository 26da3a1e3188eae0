// The state as of an earlier entry: a snapshot, and the log after it up to that entry.
//
//   snapshots:   ──── S1 ───────── S2 ────        the newest that is not too new
//   log:              └─ entry, entry, …, until ─┘  applied to it, in a scratch directory
//
// The sources are only read, so a mistake in the bound can be corrected by trying again.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { promisify } from 'node:util';
import {
  type Files,
  type LogIndex,
  LogView,
  nodeChance,
  nodeClock,
  nodeTimers,
  type ReplicaIdentity,
  type Snapshot,
  type Term,
} from '../../../../raft/internal.js';
import {
  commandByteLength,
  encodeCommand,
  type MachineEntry,
  type RecordPlace,
  type SnapshotSlots,
  SqliteStateMachine,
  writeKind,
} from '../../../../sqlite-sm/internal.js';
import { DirectoryError, machineFiles } from '../../../disk/index.js';
import { type StepListener, unheard } from '../steps.js';
import { type Bound, stopOf } from './bound.js';
import { payloadBefore } from './event.js';
import { ReplayMemory } from './memory.js';

export interface PastState extends SnapshotSlots {
  readonly index: LogIndex;
  readonly term: Term;
  readonly stamp: number;
}

/** Without `db`, it runs in database 0. */
export type PastCommand =
  readonly Buffer[] | { readonly db: number; readonly args: readonly Buffer[] };

type Log = Pick<LogView, 'baseIndex' | 'lastIndex' | 'termAt' | 'entries' | 'membership'> &
  Partial<Pick<LogView, 'byteLengthBehind'>>;

/** How long to apply the log without a turn of the event loop. */
const sliceMs = 100;

export interface Source {
  readonly group?: number;
  /** Ascending by index. */
  readonly snapshots: readonly Snapshot[];
  /** Undefined where there is only a snapshot. */
  readonly log: Log | undefined;
  /** Records of the log that are not executed. */
  readonly leftOut?: readonly RecordPlace[];
}

/**
 * Parses `123`, or a time with its zone as in `2026-03-01T12:00:00Z`. Without a zone it would be
 * unclear whose time it is. Throws `DirectoryError`.
 */
export function parseBound(text: string | undefined): Bound {
  if (text === undefined) return { kind: 'all' };
  if (/^\d{1,15}$/.test(text)) return { kind: 'index', index: Number(text) };
  const ms = Date.parse(text);
  const forms =
    'the index of an entry, or a time as in 2026-03-01T12:00:00Z or …T13:00:00+01:00, ' +
    'or an age as in 10m, or before:EVENT';
  if (Number.isNaN(ms) || !isDay(text)) {
    throw new DirectoryError(`Cannot read "${text}": expected ${forms}`);
  }
  if (!zoned.test(text)) {
    throw new DirectoryError(`Cannot read "${text}": it has no time zone, expected ${forms}`);
  }
  const withoutZoneName = text.replace(/\(.*\)$/, '');
  const [ambiguous] = ambiguousZone.exec(withoutZoneName) ?? [];
  if (ambiguous !== undefined) {
    throw new DirectoryError(
      `Cannot read "${text}": ${ambiguous} is the name of several time zones. Give the offset ` +
        'instead, as `date -Iseconds` prints it: 2026-03-01T20:00:00+08:00',
    );
  }
  const beginsWithDayOrMonth = /^\d\d?[/.-]\d/.test(text);
  if (beginsWithDayOrMonth) {
    throw new DirectoryError(
      `Cannot read "${text}": its first number may be the day or the month, expected ${forms}`,
    );
  }
  return { kind: 'time', ms };
}

/**
 * Minutes or seconds, then the zone. The output of `date` has the year after it, and that of
 * JavaScript a name in brackets.
 */
const zoned =
  /:\d\d(\.\d+)?\s*([ap]m\s*)?(z|utc?|gmt|[ecmp][sd]t|(utc|gmt)?[+-]\d\d(:?\d\d)?)(\s+\d{4}|\s*\(.*\))?$/i;

/** JavaScript takes these for zones of the USA, but China, Cuba or the Philippines use them too. */
const ambiguousZone = /(?<![a-z])(cst|cdt|pst)(?![a-z])/i;

/** JavaScript accepts February 30 as March 2. */
function isDay(text: string): boolean {
  const match = /^(\d{4})-(\d\d)-(\d\d)/.exec(text);
  if (match === null) return true;
  const [year, month, day] = match.slice(1).map(Number) as [number, number, number];
  return new Date(Date.UTC(year, month - 1, day)).getUTCDate() === day;
}

/**
 * Opens the log of a replica's directory, when it has one. Throws `RaftError` when it is damaged.
 */
export function logOf(
  directory: string,
  identity: ReplicaIdentity,
  files: Files,
): LogView | undefined {
  const path = join(directory, 'log');
  if (files.stat(path) === undefined) return undefined;
  return LogView.open({ directory: path, identity, files });
}

/**
 * Writes the state at `bound` into the files of `target`, as a snapshot has them, using `scratch`;
 * both exist and are empty. Throws `DirectoryError` when the sources do not reach back that far.
 */
export async function writePastState(
  { group = 0, snapshots, log, leftOut = [] }: Source,
  bound: Bound,
  scratch: string,
  target: string,
  steps: StepListener = unheard,
): Promise<PastState> {
  const start = newestWithin(snapshots, bound);
  if (start === undefined && (log === undefined || log.baseIndex > 0)) {
    throw new DirectoryError(tooFarBack(snapshots));
  }
  if (start !== undefined && log !== undefined) checkGap(start, log, bound);
  const rest = start === undefined || joins(start, log) ? log : undefined;
  steps.begin('copying the snapshot');
  const memory = new ReplayMemory();
  const machine = openState(scratch, start?.path, steps, memory);
  machine.leaveOut(leftOut);
  try {
    if (rest !== undefined) {
      steps.begin('applying the log', rest.byteLengthBehind?.(machine.appliedIndex));
      const entries = entriesWithin(rest, machine.appliedIndex + 1, bound, group);
      await applyAll(machine, entries, memory);
    }
    if (machine.appliedIndex === 0 && bound.kind !== 'all') {
      throw new DirectoryError('Cannot go back that far: that is before the first entry');
    }
    if (bound.kind === 'index' && machine.appliedIndex < bound.index) {
      throw new DirectoryError(
        `Cannot go to index ${bound.index}: the data ends at index ${machine.appliedIndex}`,
      );
    }
    steps.begin('writing the state');
    return await writeSnapshot(machine, target);
  } finally {
    machine.close();
  }
}

/**
 * Changes a state that was written before: `commands` are executed as an entry behind its last one.
 * `scratch` and `target` as above.
 */
export async function changePastState(
  files: string,
  { index, term, stamp }: PastState,
  commands: readonly PastCommand[],
  scratch: string,
  target: string,
): Promise<PastState> {
  const payload = Buffer.concat(
    commands.map((command) => {
      const { db, args } = 'db' in command ? command : { db: 0, args: command };
      const record = Buffer.alloc(commandByteLength(args));
      encodeCommand(record, 0, writeKind, db, args);
      return record;
    }),
  );
  const machine = openState(scratch, files, unheard, new ReplayMemory());
  try {
    machine.apply({ index: index + 1, term, stamp, kind: 'command', payload });
    return await writeSnapshot(machine, target);
  } finally {
    machine.close();
  }
}

/** `from`: the files of a snapshot. */
export function openState(
  directory: string,
  from: string | undefined,
  steps: StepListener,
  memory: ReplayMemory,
): SqliteStateMachine {
  return SqliteStateMachine.open({
    directory,
    // This scratch database is never opened again, so it needs neither the real boot id nor syncs.
    bootId: nodeChance.bytes(16).toString('hex'),
    files: { ...machineFiles, makeDurable() {} },
    memory: memory.budget,
    timers: nodeTimers,
    clock: nodeClock,
    random: () => nodeChance.random(),
    onRestoreProgress: (...bytes) => steps.report(...bytes),
    ...(from !== undefined && { restoreFrom: () => from }),
  });
}

function newestWithin(snapshots: readonly Snapshot[], bound: Bound): Snapshot | undefined {
  return snapshots.findLast(({ manifest }) => isWithin(manifest, bound));
}

export function isWithin(
  entry: { readonly index: LogIndex; readonly stamp: number },
  bound: Bound,
): boolean {
  switch (bound.kind) {
    case 'index':
      return entry.index <= bound.index;
    case 'time':
      return entry.stamp <= bound.ms;
    case 'all':
      return true;
  }
}

/**
 * A snapshot that was kept may end before the log begins, because the log has been compacted since.
 * Then only the snapshot itself can be restored.
 */
function checkGap({ manifest }: Snapshot, log: Log, bound: Bound): void {
  const { index } = manifest;
  if (index >= log.baseIndex || (bound.kind === 'index' && bound.index === index)) return;
  throw new DirectoryError(
    `Cannot restore to that point: the entries between the snapshot at index ${index} and ` +
      `the log, which begins after ${log.baseIndex}, are gone. --until ${index} gives the ` +
      'snapshot',
  );
}

/**
 * Whether the log joins the snapshot. A snapshot from a leader replaces the whole log if that ends
 * before it, or has another entry there, which was never committed.
 */
function joins(snapshot: Snapshot, log: Log | undefined): boolean {
  const { index } = snapshot.manifest;
  if (log === undefined || index < log.baseIndex || index >= log.lastIndex) return false;
  return !isOther(snapshot, log);
}

/** Whether the log conflicts with the snapshot: it has another term at the snapshot's index. */
export function isOther({ manifest: { index, term } }: Snapshot, log: Log | undefined): boolean {
  if (log === undefined || index <= log.baseIndex || index > log.lastIndex) return false;
  return log.termAt(index) !== term;
}

function* entriesWithin(
  log: Log,
  firstIndex: LogIndex,
  bound: Bound,
  group: number,
): Generator<MachineEntry> {
  const stop = stopOf(bound, group);
  const end = bound.kind === 'time' ? { ...bound, ms: bound.othersUntilMs ?? bound.ms } : bound;
  for (const entry of log.entries(firstIndex)) {
    const isPastEnd = stop === undefined ? !isWithin(entry, end) : entry.index > stop.index;
    if (isPastEnd) return;
    // Of the entry with the event, only the records before the event are applied.
    if (entry.index !== stop?.index) yield entry;
    else if (stop.position > 0) yield { ...entry, payload: payloadBefore(entry, stop) };
  }
}

export async function applyAll(
  machine: SqliteStateMachine,
  entries: Iterable<MachineEntry>,
  memory: ReplayMemory,
): Promise<void> {
  let pausedMs = nodeClock.monotonicMs();
  for (const { index, term, stamp, kind, payload } of entries) {
    machine.apply({ index, term, stamp, kind, payload });
    if (memory.isReleaseDue) await memory.release(machine);
    if (nodeClock.monotonicMs() - pausedMs < sliceMs) continue;
    // Signals are handled only between two turns of the loop.
    await nextTurn();
    pausedMs = nodeClock.monotonicMs();
  }
}

async function writeSnapshot(machine: SqliteStateMachine, target: string): Promise<PastState> {
  const written = await promisify(machine.writeSnapshot).call(machine, target);
  assert(written !== undefined, 'A snapshot that was written has a last entry');
  // The checksums in `written` are dropped, because the files will be copied and read again.
  const { index, term, stamp } = written;
  const { ownedSlots: slots, incomingMoves: incoming, outgoingMoves: outgoing } = machine;
  const { counter } = machine;
  const moves = machine.hasMovedSlots && { moves: { incoming, outgoing, counter } };
  return { index, term, stamp, slots, ...moves };
}

function tooFarBack(snapshots: readonly Snapshot[]): string {
  const [oldest] = snapshots;
  if (oldest === undefined) return 'Cannot restore: there is no snapshot, and the log begins later';
  const { index, stamp } = oldest.manifest;
  return (
    `Cannot go back that far: the oldest snapshot is at index ${index}, ` +
    `of ${new Date(stamp).toISOString()}`
  );
}
