// Moves slots of this group to others, while this replica leads it.
// docs/decisions/cluster.md#slot-moves has the procedure and what may go wrong.
//
//   tasks ─▶ some slots at a time:  begin ─▶ copy ─▶ changes ─▶ hand over ─▶ last changes ─▶ finish
//   what an earlier leader has handed over: the target is asked first
//
// Whatever interrupts it is followed by a new beginning: nothing here is needed for safety but what
// the two logs have.

import assert from 'node:assert/strict';
import type { Timers } from '../../../raft/internal.js';
import { isErrorReply, type Reply } from '../../../resp/internal.js';
import {
  ColdMiss,
  deferExpiryArgs,
  featuresAt,
  type OutgoingMove,
  ReadAhead,
  type SlotCopy,
  type SlotLock,
  type SlotRange,
  type SqliteStateMachine,
  slotMoveArgs,
  slotsIn,
  takeValuesArgs,
} from '../../../sqlite-sm/internal.js';
import { unknownElsewhereReply } from '../../link/index.js';
import type { SlotTask } from '../../metadata/index.js';
import { type Procedure, runProcedure, wait } from '../procedure.js';
import { InternalCommand, type ProposalLog, propose } from '../proposals.js';
import { Batches, MoveFailed, retryMs, weightUnit } from './move-batches.js';
import { MovePace, type MovePaceOptions } from './move-pace.js';
import type { SlotGate } from './slot-gate.js';

/** Sends commands to another group. */
export interface TargetGroup {
  /** `done` is called once. */
  send(args: readonly Buffer[], done: (reply: Reply) => void): void;
  /** Commands without an answer are answered now: they may have taken effect or not. */
  stop(): void;
}

export type MovedMachine = Pick<
  SqliteStateMachine,
  | 'isMidEntry'
  | 'importState'
  | 'applyVersion'
  | 'ownsSlot'
  | 'outgoingMoves'
  | 'copySlots'
  | 'cold'
  | 'feeds'
  | 'packIndexes'
  | 'packScripts'
  | 'counter'
  | 'timeMs'
  | 'keys'
  | 'twoPhase'
>;

export interface SlotMoverOptions extends Pick<MovePaceOptions, 'clientCommands'> {
  readonly group: number;
  readonly machine: MovedMachine;
  readonly log: ProposalLog & { readonly term: number };
  readonly gate: Pick<SlotGate, 'close' | 'open'>;
  /**
   * Has the group know the commands of moves before one of them is appended. False while a replica
   * of the group may be of a release without them.
   */
  readonly useVersion: () => boolean;
  readonly connect: (group: number) => TargetGroup;
  /** How fast keys may be copied while they are served; 0: as fast as it goes. */
  readonly bytesPerSecondMax: () => number;
  readonly timers: Pick<Timers, 'after' | 'atTurnEnd'>;
  readonly monotonicMs: () => number;
  /** The target has taken so many bytes of keys. */
  readonly onSent: (target: number, byteLength: number) => void;
  /** A move has failed for a reason that an operator may have to remove. */
  readonly onRefused?: (target: number, reason: string) => void;
  /** These slots are another group's from now on. */
  readonly onMoved: (slots: readonly SlotRange[], target: number) => void;
  /** It is decided who serves slots that were handed over: clients go on. */
  readonly onDecided: () => void;
  readonly onEvent: (level: 'info' | 'warn', text: string, fields: object) => void;
}

/** Keys that move together. Their slots are handed over at once. */
const keysMax = 10_000;
/**
 * A batch of the first pass. Beside clients a commit takes long whatever its size, so large
 * batches move more in the same time. But clients of the target wait behind each. With its last
 * value, this size usually fits a buffer of 1 MiB.
 */
const copyBatchBytes = 960 * 1024;
/** Such batches on their way: the target writes one while it stores another. */
const copyBatchesMax = 2;
/** A batch of changes. They are short, because the hand-over waits for the last ones. */
const batchBytes = 256 * 1024;
const batchesMax = 4;
/** With a limit for the rate, a batch has about what may be sent in this time. */
const pacedBatchSeconds = 0.1;
/** The last changes, which clients wait for. */
const lastBytesMax = 256 * 1024;
/** When so many bytes of changes have not made them fewer, clients wait for more. */
const changedBytesMax = 50 * 1024 * 1024;
const longLastBytesMax = 16 * 1024 * 1024;
/** So many times as much after each try for which that was not enough. */
const longLastGrowth = 4;
/** Groups with a member of release 0.1.0 take no more scripts. */
const scriptBytesMax = 64 * 1024 * 1024;
const noKeys = Buffer.alloc(0);
const noIndexes = Buffer.from('[]');
/**
 * The target must have answered within this time before slots are handed over, and each time that
 * it has not, this grows by as much. Beyond `promptMsMax` it grows by a quarter, so that slots also
 * move in an overloaded cluster.
 */
const promptMs = 25;
const promptMsMax = 250;
/** Enough for the last replicas of new groups to start. */
const versionRetriesMax = 100;
/**
 * `redis-cli --cluster reshard` orders one slot after another, and each move takes some entries.
 */
const gatherMs = 200;
/**
 * Shorter pauses add up until they are worth it. A target aborts a move that is silent for long.
 */
const paceMsMin = 5;
const paceMsMax = 10_000;
/** The pause after the target has refused something. */
const refusedMs = 5000;

/** This replica does not lead any more, or the mover was stopped. */
class Interrupted extends Error {}

export class SlotMover {
  readonly #options: SlotMoverOptions;
  #tasks: readonly SlotTask[] = [];
  /** There are new slots among them since the last part was chosen. */
  #isOrderNew = false;
  /** The term in which there is work under way. */
  #workingTerm: number | undefined;
  #isStopped = false;
  #pace: MovePace;
  /** When the next batch may be sent, on the monotonic clock. */
  #freeMs = 0;
  #target: { readonly group: number; readonly link: TargetGroup } | undefined;
  /** The most that clients wait for. A large value that changes all the time can move as well. */
  #lastBytesMax = longLastBytesMax;
  /** The copy of an earlier term may end after the next has begun. */
  readonly #readAheads = new WeakMap<SlotCopy, ReadAhead>();

  constructor(options: SlotMoverOptions) {
    this.#options = options;
    this.#pace = this.#newPace();
  }

  #newPace(): MovePace {
    return new MovePace({ ...this.#options, wallMs: () => this.#options.log.nowMs() });
  }

  /** Replaces all tasks. Those that are done need not be left out. */
  setTasks(tasks: readonly SlotTask[]): void {
    const before = slotsIn(this.#tasks.flatMap(({ slots }) => slots));
    const wanted = slotsIn(tasks.flatMap(({ slots }) => slots));
    if (wanted.some((isWanted, slot) => isWanted > (before[slot] as number))) {
      this.#isOrderNew = true;
    }
    this.#tasks = tasks;
    this.look();
  }

  /** To be called every so often, and when a leadership has begun or ended. */
  look(): void {
    const { log, machine } = this.#options;
    const isOver = !log.isServing || log.term !== this.#workingTerm;
    // Answers that are waited for will not come, and the work ends there.
    if (this.#workingTerm !== undefined && isOver) this.#disconnect();
    if (this.#isStopped || !log.isServing || this.#workingTerm === log.term) return;
    if (machine.isMidEntry || !this.#hasWork) return;
    const { term } = log;
    this.#workingTerm = term;
    this.#pace = this.#newPace();
    const atTurnEnd = (callback: () => void): void => this.#betweenEntries(callback);
    runProcedure(this.#work(term), { atTurnEnd }, (error) => {
      this.#onIdle(term);
      if (error !== undefined && !(error instanceof Interrupted)) throw error;
    });
  }

  /** Only the state between two entries may be moved. */
  #betweenEntries(callback: () => void): void {
    this.#options.timers.atTurnEnd(() => {
      if (this.#options.machine.isMidEntry) this.#betweenEntries(callback);
      else callback();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#disconnect();
  }

  /** The groups that may still be asked about slots on their way. */
  get openMoves(): readonly number[] {
    const targets = new Set(this.#options.machine.outgoingMoves.map(({ target }) => target));
    if (this.#target !== undefined) targets.add(this.#target.group);
    return [...targets].sort((a, b) => a - b);
  }

  #onIdle(term: number): void {
    if (this.#workingTerm !== term) return;
    this.#workingTerm = undefined;
    this.#disconnect();
  }

  get #hasWork(): boolean {
    return this.#options.machine.outgoingMoves.length > 0 || this.#nextPart() !== undefined;
  }

  // ---------------------------------------------------------------------------- work

  *#work(term: number): Procedure {
    for (;;) {
      this.#check(term);
      const [undecided] = this.#options.machine.outgoingMoves;
      if (undecided !== undefined) {
        yield* this.#resolve(term, undecided);
        continue;
      }
      if (this.#isOrderNew) {
        const resume = this.#pace.suspend();
        yield* this.#pause(gatherMs);
        this.#check(term);
        this.#isOrderNew = false;
        if (this.#tasks.length > 1) yield* this.#prepareTargets(term);
        resume();
      }
      const part = this.#nextPart();
      if (part === undefined) return;
      yield* this.#tryToMove(term, part);
    }
  }

  /** Some slots of the first task, with not too many keys. */
  #nextPart(): SlotTask | undefined {
    const { machine } = this.#options;
    for (const { target, slots } of this.#tasks) {
      const part: SlotRange[] = [];
      let keys = 0;
      for (const [first, last] of slots) {
        for (let slot = first; slot <= last; slot += 1) {
          if (!machine.ownsSlot(slot)) continue;
          keys += machine.keys.countInSlot(slot);
          if (keys > keysMax && part.length > 0) return { target, slots: part };
          const before = part.at(-1);
          if (before?.[1] === slot - 1) part[part.length - 1] = [before[0], slot];
          else part.push([slot, slot]);
        }
      }
      if (part.length > 0) return { target, slots: part };
    }
    return undefined;
  }

  *#tryToMove(term: number, part: SlotTask): Procedure {
    const { onEvent } = this.#options;
    const { target } = part;
    if (this.#options.machine.importState !== undefined) return yield* this.#pause(refusedMs);
    if (!this.#options.useVersion()) {
      onEvent(
        'warn',
        'slots do not move yet: a replica is missing, or its release cannot move them',
        { target },
      );
      return yield* this.#pause(refusedMs);
    }
    const begun = yield* this.#ask(
      term,
      target,
      slotMoveArgs.begin(this.#options.group, part.slots),
    );
    if (typeof begun !== 'number') {
      // Keys of these slots are still being deleted there, or it has just lost its leader.
      const isPassing = isErrorReply(begun) && /^(?:TRYAGAIN|UNCERTAIN) /.test(begun.text);
      if (!isPassing) {
        onEvent('warn', 'the other group refuses the slots', { target, reply: shown(begun) });
        this.#options.onRefused?.(target, shown(begun));
      }
      return yield* this.#pause(isPassing ? retryMs : refusedMs);
    }
    yield* this.#passOnVersion(term, target, begun);
    const copy = this.#options.machine.copySlots(part.slots);
    try {
      yield* this.#move(term, part, begun, copy);
    } catch (error) {
      if (!(error instanceof MoveFailed)) throw error;
      this.#check(term);
      const fields = { target, reason: error.message };
      onEvent('warn', 'slots have not moved, and will be tried again', fields);
      if (error.pauseMs === refusedMs) this.#options.onRefused?.(target, error.message);
      // After the hand-over, the target is asked what has become of it.
      if (this.#options.machine.outgoingMoves.length > 0) return;
      yield* this.#ask(term, target, slotMoveArgs.abort(begun));
      yield* this.#pause(error.pauseMs);
    } finally {
      copy.end();
      this.#readAheads.get(copy)?.release();
    }
  }

  *#move(term: number, { target, slots }: SlotTask, number: number, copy: SlotCopy): Procedure {
    const { machine, onEvent, onSent } = this.#options;
    const batches = new Batches((batch, keys, done) => {
      const args = slotMoveArgs.takeBatch(copy, number, batch, keys);
      this.#linkTo(target).send(args, (reply) => {
        if (reply === batch) onSent(target, keys.length);
        done(reply === batch ? undefined : notTaken(reply));
      });
    });
    if (machine.feeds.all.length > 0)
      yield* this.#askForNothing(term, target, deferExpiryArgs(number));
    yield* this.#sendAllOnce(term, copy, batches);
    yield* this.#sendChanges(term, { target, number, slots }, copy, batches);
    this.#check(term);
    assert(batches.areAcknowledged, 'slots are handed over with unacknowledged batches');
    if (!copy.isNearlyDone(this.#lastBytesMax)) {
      this.#lastBytesMax *= longLastGrowth;
      throw new MoveFailed('keys change faster than they can be sent');
    }
    if (copy.isLost) throw new MoveFailed('keys were flushed');
    if (!this.#isWanted({ target, slots }))
      throw new MoveFailed('the move was paused or cancelled');
    if (machine.packScripts().length > scriptBytesMax) {
      // Otherwise the target would only refuse them when clients wait.
      yield* this.#askForNothing(term, target, slotMoveArgs.takeParts(number, 0, noKeys));
    }
    const handedOverMs = this.#options.monotonicMs();
    yield* this.#handOver(term, { target, number, slots });
    // Their answers are not waited for: `finish-move` follows them, and fails if one is missing.
    yield* this.#sendWhile(term, copy, batches, () => true);
    const { timeMs, counter } = machine;
    const indexes = machine.packIndexes();
    const state = [machine.packScripts(), ...(indexes === undefined ? [] : [indexes])];
    if (machine.feeds.all.length > 0)
      state.splice(1, 1, indexes ?? noIndexes, machine.feeds.pack(slots));
    // The target's counter is higher by one. So the later of two states with the same slots can be
    // told (backup/offline/past/moves.ts).
    const args = slotMoveArgs.finish(number, batches.count, timeMs, counter + 1, ...state);
    const isDone = (yield* this.#ask(term, target, args)) === 1;
    if (!isDone) throw new MoveFailed('the target has not taken the slots');
    this.#lastBytesMax = longLastBytesMax;
    const pauseMs = Math.round(this.#options.monotonicMs() - handedOverMs);
    yield* this.#decide(term, { target, number, slots }, true);
    onEvent('info', 'slots have moved', { target, slots: slots.length, pauseMs });
  }

  /**
   * Otherwise a new group would give the moved keys the results and limits of an early release, for
   * an hour. A target with an older or absent member refuses, and still takes the slots.
   */
  *#passOnVersion(term: number, target: number, number: number): Procedure<Reply> {
    const { applyVersion } = this.#options.machine;
    if (!featuresAt(applyVersion).moduleTypes) return null;
    return yield* this.#ask(term, target, takeValuesArgs(number, 0, noKeys, applyVersion));
  }

  /**
   * A new group can enable a version only while all its members are connected. If that waited for
   * the group's turn, a server that has failed by then would stop the remaining moves.
   */
  *#prepareTargets(term: number): Procedure {
    let retriesLeft = versionRetriesMax;
    for (const { target } of this.#tasks) {
      for (; ; retriesLeft -= 1) {
        // The target enables the version even though it has no move of this number.
        const reply = yield* this.#passOnVersion(term, target, 0);
        if (shown(reply) !== unknownElsewhereReply.text || retriesLeft === 0) break;
        yield* this.#pause(retryMs);
      }
    }
    this.#check(term);
  }

  /** False when a later command has replaced the one that began the move. */
  #isWanted({ target, slots }: SlotTask): boolean {
    const tasks = this.#tasks.filter((task) => task.target === target);
    const wanted = slotsIn(tasks.flatMap((task) => task.slots));
    return slots.every(([first, last]) => !wanted.subarray(first, last + 1).includes(0));
  }

  /** The first pass, which leaves time to clients and keeps to `bytesPerSecondMax`. */
  *#sendAllOnce(term: number, copy: SlotCopy, batches: Batches): Procedure {
    const pace = this.#pace;
    while (!copy.isRoundDone) {
      if (pace.needsRest()) {
        yield* batches.done();
        yield* this.#pause(pace.beginRest());
        pace.endRest();
      }
      const bytesMax = this.#copyBatchBytes;
      const keys = yield* this.#nextKeys(term, copy, bytesMax);
      if (keys === undefined) return;
      const window = pace.isYielding ? 1 : copyBatchesMax;
      yield* batches.send(keys, weightOf(copy, keys, bytesMax), window);
      yield* this.#keepRate(keys.length);
    }
  }

  /** An operator who limits the rate wants a move that clients do not notice. */
  get #copyBatchBytes(): number {
    const rate = this.#options.bytesPerSecondMax();
    if (rate === 0) return copyBatchBytes;
    return Math.min(Math.max(Math.floor(rate * pacedBatchSeconds), batchBytes), copyBatchBytes);
  }

  /** At most until there is nothing to send. */
  *#sendWhile(term: number, copy: SlotCopy, batches: Batches, isWanted: () => boolean): Procedure {
    while (isWanted()) {
      const keys = yield* this.#nextKeys(term, copy);
      if (keys === undefined) return;
      yield* batches.send(keys, weightOf(copy, keys, batchBytes), batchesMax);
    }
  }

  *#nextKeys(term: number, copy: SlotCopy, bytesMax = batchBytes): Procedure<Buffer | undefined> {
    const { cold } = this.#options.machine;
    const readAhead = this.#readAheads.get(copy) ?? new ReadAhead(cold);
    this.#readAheads.set(copy, readAhead);
    for (let hasFetched = false; ; hasFetched = true) {
      this.#check(term);
      if (copy.isLost) throw new MoveFailed('keys were flushed');
      const keys = cold.attempt(() => copy.next(bytesMax));
      if (!(keys instanceof ColdMiss)) return keys;
      if (hasFetched && cold.isStalled) throw new MoveFailed('the disk does not answer', refusedMs);
      yield* wait((goOn) => {
        // One piece of a stream may need several fetches.
        if (hasFetched) readAhead.fetchMore(keys.needed, goOn);
        else readAhead.fetch(keys.needed, copy.following(bytesMax), goOn);
      });
    }
  }

  /** So many bytes were sent just now. */
  *#keepRate(byteLength: number): Procedure {
    const { bytesPerSecondMax, monotonicMs } = this.#options;
    const rate = bytesPerSecondMax();
    if (rate === 0) return;
    const nowMs = monotonicMs();
    this.#freeMs = Math.max(this.#freeMs, nowMs) + (byteLength / rate) * 1000;
    const earlyMs = Math.min(this.#freeMs - nowMs, paceMsMax);
    if (earlyMs >= paceMsMin) yield* this.#pause(earlyMs);
  }

  /**
   * Sends changes until few are left and the target answers promptly. Clients wait for a hand-over,
   * and should not also wait for a disk that is busy just then.
   */
  *#sendChanges(
    term: number,
    { target, number }: OutgoingMove,
    copy: SlotCopy,
    batches: Batches,
  ): Procedure {
    const { monotonicMs } = this.#options;
    for (let limitMs = promptMs; ; limitMs += limitMs < promptMsMax ? promptMs : limitMs / 4) {
      const before = batches.byteLength;
      yield* this.#sendWhile(term, copy, batches, () => {
        return batches.byteLength < before + changedBytesMax && !copy.isNearlyDone(lastBytesMax);
      });
      yield* batches.done();
      const keys = yield* this.#nextKeys(term, copy);
      const sentMs = monotonicMs();
      const resume = this.#pace.suspend();
      if (keys !== undefined) {
        yield* batches.send(keys, 1, batchesMax);
        yield* batches.done();
      } else {
        yield* this.#askForNothing(term, target, slotMoveArgs.takeKeys(number, 0, noKeys));
      }
      const isPrompt = monotonicMs() - sentMs <= limitMs;
      if (!isPrompt) yield* this.#pause(retryMs);
      resume();
      if (isPrompt) return;
    }
  }

  /** A step without keys, which the log of the target answers. So it does a repeated batch. */
  *#askForNothing(term: number, target: number, args: readonly Buffer[]): Procedure {
    const reply = yield* this.#ask(term, target, args);
    if (typeof reply !== 'number') throw notTaken(reply);
  }

  // ---------------------------------------------------------------------------- handing over

  *#handOver(term: number, move: OutgoingMove): Procedure {
    const { gate, machine } = this.#options;
    const { target, number, slots } = move;
    const isApplied = (): boolean => machine.outgoingMoves.some((each) => isSame(each, move));
    // Closed slots cannot be locked again, but a prepare entry may be in the log already.
    gate.close(slots);
    try {
      for (let tries = 0; tries < 2 && !isApplied(); tries += 1) {
        yield* this.#untilReleased(slots);
        this.#check(term);
        yield* wait((applied) => {
          this.#propose(slotMoveArgs.handOver(target, number, slots), applied);
        });
      }
    } finally {
      gate.open(slots);
    }
    this.#check(term);
    if (isApplied()) return;
    this.#options.onDecided();
    throw new MoveFailed(
      'the slots are locked by a two-phase commit, or the group does not own them any more',
    );
  }

  /** Or until clients have waited for too long. */
  *#untilReleased(slots: readonly SlotRange[]): Procedure {
    const { machine, monotonicMs } = this.#options;
    const moving = slotsIn(slots);
    const locksMovingSlot = ({ slots: locked }: SlotLock): boolean =>
      locked.some((slot) => moving[slot] === 1);
    const untilMs = monotonicMs() + promptMsMax;
    while (machine.twoPhase.locks.some(locksMovingSlot) && monotonicMs() < untilMs)
      yield* this.#pause(1);
  }

  /** The target alone knows what has become of slots that were handed over. */
  *#resolve(term: number, move: OutgoingMove): Procedure {
    const reply = yield* this.#ask(term, move.target, slotMoveArgs.abort(move.number));
    if (reply === 0 || reply === 1) return yield* this.#decide(term, move, reply === 1);
    const text = 'no group serves the slots until the target says whether it has them';
    this.#options.onEvent('warn', text, { target: move.target, reply });
    yield* this.#pause(retryMs);
  }

  *#decide(term: number, move: OutgoingMove, isDone: boolean): Procedure {
    const { machine, onMoved, onDecided } = this.#options;
    const { target, number, slots } = move;
    if (isDone) {
      onMoved(slots, target);
      onDecided();
    }
    this.#check(term);
    yield* wait((applied) => {
      this.#propose(slotMoveArgs.endHandOver(target, number, isDone), applied);
    });
    this.#check(term);
    if (machine.outgoingMoves.some((each) => isSame(each, move))) throw new Interrupted();
    // Commands that concern all keys have waited for this.
    onDecided();
    if (isDone) yield* this.#ask(term, target, slotMoveArgs.forget(number));
  }

  // ---------------------------------------------------------------------------- logs

  /** `done`: it is applied, or certain never to be here. Only while this replica serves. */
  #propose(args: readonly Buffer[], done: () => void): void {
    const { log } = this.#options;
    assert(log.isServing, 'a step of a slot move is proposed by a replica that does not lead');
    propose(log, args, new InternalCommand(done));
  }

  *#ask(term: number, group: number, args: readonly Buffer[]): Procedure<Reply> {
    this.#check(term);
    const reply = yield* wait<Reply>((answer) => this.#linkTo(group).send(args, answer));
    this.#check(term);
    return reply;
  }

  #linkTo(group: number): TargetGroup {
    if (this.#target?.group !== group) {
      this.#disconnect();
      this.#target = { group, link: this.#options.connect(group) };
    }
    return (this.#target as { link: TargetGroup }).link;
  }

  #disconnect(): void {
    this.#target?.link.stop();
    this.#target = undefined;
  }

  #pause(milliseconds: number): Procedure {
    return wait((goOn) => this.#options.timers.after(milliseconds, goOn));
  }

  #check(term: number): void {
    const { log } = this.#options;
    if (this.#isStopped || !log.isServing || log.term !== term) throw new Interrupted();
  }
}

/**
 * A batch of short values ends at its number of keys, long before it has its size. It takes only a
 * part of the window then, because the move would otherwise wait for a commit after every few keys.
 */
function weightOf(copy: SlotCopy, keys: Buffer, bytesMax: number): number {
  if (!copy.isCutByCount) return 1;
  return Math.min(Math.ceil(keys.length / bytesMax / weightUnit) * weightUnit, 1);
}

function notTaken(reply: Reply): MoveFailed {
  // It has no free space, or members of an earlier release. Others pass soon.
  const isRefused = isErrorReply(reply) && /^(?:ERR|OOM|MISCONF) /.test(reply.text);
  const reason = `the target has not taken keys: ${shown(reply)}`;
  return new MoveFailed(reason, isRefused ? refusedMs : retryMs);
}

function isSame(one: OutgoingMove, other: OutgoingMove): boolean {
  return one.target === other.target && one.number === other.number;
}

function shown(reply: Reply): string {
  return isErrorReply(reply) ? reply.text : String(reply);
}
