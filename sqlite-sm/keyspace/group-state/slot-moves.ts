// The state of two groups about slots that move from one to the other.
// docs/decisions/cluster.md#slot-moves has the procedure.
//
//   source   owned ──hand over──▶ outgoing ──the target has them──▶ purged
//              ▲                     └────── the target has refused ──┐
//              └──────────────────────────────────────────────────────┘
//   target   ──begin──▶ incoming ──finish──▶ owned, and remembered until the source knows
//                           └──────abort───▶ purged
//
// The target's log alone decides: a move that is not incoming there any more, and not done, can
// never be finished.
//
// Keys of slots on the way are in the same tables as all others, so that a slot changes hands at
// once, however much is in it. Until it is owned, or its keys are deleted, they are hidden.

import { slotCount } from '../../base/slot.js';
import { rangesOf, type SlotRange, slotsIn } from '../../base/slot-ranges.js';
import type { Undo } from '../../memory/undo.js';
import type { OwnedSlots } from './owned-slots.js';

/** At the group that gets the slots. */
export interface IncomingMove {
  /** Drawn by this group, and never used again. */
  readonly number: number;
  /** The group that has the slots. */
  readonly source: number;
  readonly slots: readonly SlotRange[];
  /** So many batches of keys have come. */
  readonly batches: number;
  /** This group owns the slots, and the source has not confirmed that it knows. */
  readonly isDone: boolean;
  /** @internal The source has change feeds, so keys must not expire here while they are hidden. */
  readonly defersExpiry?: true;
}

/** At the group that had the slots. Only the target knows who owns them now. */
export interface OutgoingMove {
  readonly target: number;
  /** The number of the target's `IncomingMove`. */
  readonly number: number;
  readonly slots: readonly SlotRange[];
}

/** A walk through all keys by id that deletes those of some slots. */
export interface Purge {
  readonly slots: readonly SlotRange[];
  /** Slots for the walk after this one. */
  readonly later: readonly SlotRange[];
  /** Where it goes on. */
  readonly db: number;
  readonly afterId: number;
}

/** Never changed in place. Its JSON is in live.db, so the names of its fields stay. */
interface MoveState {
  readonly incoming: readonly IncomingMove[];
  readonly outgoing: readonly OutgoingMove[];
  readonly purge: Purge | null;
  /**
   * Time here is never before this: what has expired at the source must not come back because the
   * clock of the target is behind. 0: no slot of this group has ever moved.
   */
  readonly clockMs: number;
}

const nothing: MoveState = { incoming: [], outgoing: [], purge: null, clockMs: 0 };
const noSlots = new Uint8Array(slotCount);

/** Reads the text of `SlotMoves.text`. */
export function readMoves(text: string): Pick<MoveState, 'incoming' | 'outgoing'> {
  return text === '' ? nothing : (JSON.parse(text) as MoveState);
}

export class SlotMoves {
  readonly #undo: Undo;
  readonly #ownedSlots: OwnedSlots;
  #state = nothing;
  /** The text of the state, once it was asked for. */
  #text: string | undefined = '';
  #isHidden: Uint8Array = noSlots;
  #clockMs = 0;

  constructor(undo: Undo, ownedSlots: OwnedSlots) {
    this.#undo = undo;
    this.#ownedSlots = ownedSlots;
  }

  get incoming(): readonly IncomingMove[] {
    return this.#state.incoming;
  }

  get outgoing(): readonly OutgoingMove[] {
    return this.#state.outgoing;
  }

  get purge(): Purge | undefined {
    return this.#state.purge ?? undefined;
  }

  /** As in `MoveState`. */
  get clockMs(): number {
    return this.#clockMs;
  }

  /** There may be keys that no client sees. */
  get hasHidden(): boolean {
    return this.#isHidden !== noSlots;
  }

  isHidden(slot: number): boolean {
    return this.#isHidden[slot] === 1;
  }

  /** As `isHidden`, and later changes do not affect it. */
  get hiddenNow(): (slot: number) => boolean {
    const hidden = this.#isHidden;
    return (slot) => hidden[slot] === 1;
  }

  /** All of this as text, for live.db and the digest; empty when no slot has ever moved. */
  get text(): string {
    this.#text ??= JSON.stringify(this.#state);
    return this.#text;
  }

  load(text: string): void {
    this.#use(text === '' ? nothing : (JSON.parse(text) as MoveState));
  }

  // ---------------------------------------------------------------------------- at the target

  /**
   * Prepares to receive the keys of slots that another group owns. A move from there that was not
   * finished is aborted: its source has begun anew. Returns false while slots are in use here.
   */
  begin(number: number, source: number, slots: readonly SlotRange[]): boolean {
    for (const move of this.incoming) {
      if (move.source === source && !move.isDone) this.abort(move.number);
    }
    const wanted = slotsIn(slots);
    const isFree = wanted.every((isWanted, slot) => {
      return isWanted === 0 || !(this.isHidden(slot) || this.#ownedSlots.has(slot));
    });
    if (!isFree) return false;
    const move = { number, source, slots: rangesOf(wanted), batches: 0, isDone: false };
    this.#replace({ incoming: [...this.incoming, move] });
    return true;
  }

  /** Undefined when it is not there: it was aborted, or is done and confirmed. */
  find(number: number): IncomingMove | undefined {
    return this.incoming.find((move) => move.number === number);
  }

  /** @internal */
  deferExpiry(number: number): void {
    this.#update(number, (move) => ({ ...move, defersExpiry: true }));
  }

  countBatch(number: number): void {
    this.#update(number, ({ batches, ...move }) => ({ ...move, batches: batches + 1 }));
  }

  /** All keys are here, as of `clockMs` at the source. */
  finish(number: number, clockMs: number): void {
    const { slots } = this.find(number) as IncomingMove;
    this.#ownedSlots.replace([...this.#ownedSlots.ranges, ...slots]);
    this.#update(number, (move) => ({ ...move, isDone: true }));
    this.#moveClock(clockMs);
  }

  /** Returns whether it is too late, because the move is done. */
  abort(number: number): boolean {
    const move = this.find(number);
    if (move === undefined || move.isDone) return move !== undefined;
    this.#replace({ incoming: this.incoming.filter((each) => each !== move) });
    this.#purge(move.slots);
    return false;
  }

  /** The source knows that it is done. */
  forget(number: number): void {
    this.#replace({
      incoming: this.incoming.filter((move) => move.number !== number || !move.isDone),
    });
  }

  /** Keys are flushed, also those that have come: their sources begin anew. */
  abortAll(): void {
    for (const { number } of this.incoming) this.abort(number);
  }

  // ---------------------------------------------------------------------------- at the source

  /** From here on the slots are not served here. Returns false when the group does not own all. */
  handOver(move: OutgoingMove, stampMs: number): boolean {
    const given = slotsIn(move.slots);
    if (given.some((isGiven, slot) => isGiven === 1 && !this.#ownedSlots.has(slot))) return false;
    const kept = slotsIn(this.#ownedSlots.ranges).map((isOwned, slot) =>
      given[slot] === 1 ? 0 : isOwned,
    );
    this.#ownedSlots.replace(rangesOf(kept));
    this.#replace({ outgoing: [...this.outgoing, { ...move, slots: rangesOf(given) }] });
    this.#moveClock(stampMs);
    return true;
  }

  /** The target has decided. Returns false when that was known. */
  endHandOver(target: number, number: number, isDone: boolean): boolean {
    const move = this.outgoing.find((each) => each.target === target && each.number === number);
    if (move === undefined) return false;
    this.#replace({ outgoing: this.outgoing.filter((each) => each !== move) });
    if (isDone) this.#purge(move.slots);
    else this.#ownedSlots.replace([...this.#ownedSlots.ranges, ...move.slots]);
    return true;
  }

  // ---------------------------------------------------------------------------- deleted keys

  #purge(slots: readonly SlotRange[]): void {
    const { purge } = this;
    if (purge === undefined) this.#replace({ purge: { slots, later: [], db: 0, afterId: 0 } });
    else this.#replace({ purge: { ...purge, later: [...purge.later, ...slots] } });
  }

  /** The walk has come to here. */
  goOnPurging(db: number, afterId: number): void {
    this.#replace({ purge: { ...(this.purge as Purge), db, afterId } });
  }

  /** The walk has visited all keys. */
  endPurge(): void {
    const { later } = this.purge as Purge;
    const next = { slots: later, later: [], db: 0, afterId: 0 };
    this.#replace({ purge: later.length === 0 ? null : next });
  }

  // ---------------------------------------------------------------------------- inside

  #update(number: number, change: (move: IncomingMove) => IncomingMove): void {
    this.#replace({
      incoming: this.incoming.map((move) => (move.number === number ? change(move) : move)),
    });
  }

  #moveClock(ms: number): void {
    this.#replace({ clockMs: Math.max(ms, this.#clockMs) });
  }

  #replace(changes: Partial<MoveState>): void {
    const before = this.#state;
    this.#undo.pushUndo(() => this.#use(before));
    this.#use({ ...before, ...changes });
  }

  #use(state: MoveState): void {
    this.#state = state;
    this.#text = state === nothing ? '' : undefined;
    this.#clockMs = state.clockMs;
    const { incoming, outgoing, purge } = state;
    const hidden = [
      ...incoming.filter(({ isDone }) => !isDone),
      ...outgoing,
      ...(purge === null ? [] : [purge, { slots: purge.later }]),
    ].flatMap(({ slots }) => slots);
    this.#isHidden = hidden.length === 0 ? noSlots : slotsIn(hidden);
  }
}
