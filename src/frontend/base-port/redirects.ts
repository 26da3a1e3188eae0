// Commands that a group has sent back because another group owns their slots.
//
//   group 1 ──notOwner──▶ wait here ──the map names group 2──▶ group 2
//
// The proxy's map may be older than what the groups have agreed on, and newer than what a group has
// applied. So a command that was sent back is tried again: where a newer map says or, after a
// while, at the same group. It was not taken, so it cannot take effect twice. After a time limit
// the client gets an error.
//
// The commands of a client for one slot take effect in order. So no command for a slot is sent to a
// group while another group that was asked before owes replies (`#leaving`), or while earlier
// commands for the slot wait here.

import type { Reply } from '../../../resp/internal.js';
import { transactionKind } from '../../../sqlite-sm/internal.js';
import type { ClusterMap, ClusterView, Route } from '../../cluster/index.js';
import {
  commandOf,
  crossSlotReply,
  decodeOwn,
  encodedCommand,
  frameKind,
  type GroupLink,
  PendingCommand,
  PendingRead,
  type SentCommand,
  type SlotOwners,
  slotNotServedReply,
  slotsOf,
  TransactionRead,
  unansweredBytesMax,
} from '../../link/index.js';
import { dividedReply, PopOfKeys } from '../blocked/blocked-pops.js';
import type { SpreadOf } from '../routing-policy.js';
import { type CrossGroupCommands, crossGroupSlot } from './cross-group/cross-group-commands.js';

export interface RedirectsOptions {
  readonly view: ClusterView;
  /** Undefined while no command was for the group. */
  readonly linkOf: (group: number) => GroupLink | undefined;
  /** The route by the map, without regard to commands that wait. */
  readonly route: (slots: readonly number[]) => Route;
  readonly spreadOf: SpreadOf;
  readonly crossGroup: Pick<CrossGroupCommands, 'buffer' | 'requestRead' | 'reserve'>;
  readonly settle: (pending: PendingCommand, reply: Reply) => void;
  readonly settings: { readonly electionHoldMs: number };
  readonly monotonicMs: () => number;
}

interface Redirected {
  readonly pending: PendingCommand;
  readonly kind: number;
  readonly detail?: number;
  readonly record: Buffer;
  readonly slots: readonly number[];
  /** The link that sent the command back; undefined when it was not sent yet. */
  readonly from: GroupLink | undefined;
  /**
   * Milliseconds on the monotonic clock: when the same group is asked again, and when the command
   * is given up.
   */
  readonly againMs: number;
  readonly untilMs: number;
  /** Rises in the order in which commands were first sent back. */
  readonly place: number;
  /** It is in a two-phase commit, and only keeps later commands for its slots behind it. */
  readonly isCrossGroup?: true;
}

/** The group may be about to receive the slot. */
const againAfterMs = 500;

export class Redirects {
  readonly #options: RedirectsOptions;
  #map: ClusterMap;
  /**
   * For each slot, the link that was used before, and the last command that may be for the slot.
   */
  readonly #leaving = new Map<number, { readonly link: GroupLink; readonly number: number }>();
  /** For each slot, the last command that was sent on. It may come back. */
  readonly #sentOn = new Map<number, { readonly link: GroupLink; readonly number: number }>();
  #waiting: Redirected[] = [];
  /** The slots of the commands that wait. */
  #slots = new Set<number>();
  #byteLength = 0;
  /** What a command keeps when it is sent back again. */
  readonly #kept = new WeakMap<PendingCommand, Pick<Redirected, 'untilMs' | 'place'>>();
  #places = 0;

  constructor(options: RedirectsOptions) {
    this.#options = options;
    this.#map = options.view.map;
  }

  /** Some slots are moving from one group to another. */
  get isActive(): boolean {
    return this.#waiting.length > 0 || this.#leaving.size > 0;
  }

  /** Whether commands for the slot have to wait. */
  isHeld(slot: number): boolean {
    return this.#slots.has(slot) || this.#isLeaving(slot);
  }

  #isLeaving(slot: number): boolean {
    const last = this.#leaving.get(slot);
    return last !== undefined && !last.link.hasAnswered(last.number);
  }

  /** So many commands wait that all clients have to. */
  get isFull(): boolean {
    return this.#byteLength > unansweredBytesMax;
  }

  /** The known state of the cluster has changed. */
  onViewChange(): void {
    const { view, linkOf } = this.#options;
    if (view.map === this.#map) return;
    for (const { group, slots } of this.#map.groups) {
      const link = linkOf(group);
      if (link === undefined || link.unansweredCount === 0) continue;
      for (const [first, last] of slots) {
        for (let slot = first; slot <= last; slot += 1) {
          if (view.ownerOf(slot)?.group !== group) this.#leave(slot, link);
        }
      }
    }
    this.#map = view.map;
  }

  /** While an earlier link for the slot owes replies, no command for it was sent on this one. */
  #leave(slot: number, link: GroupLink): void {
    if (this.#isLeaving(slot) && this.#leaving.get(slot)!.link !== link) return;
    this.#leaving.set(slot, { link, number: link.lastNumber });
  }

  /** Whether an earlier command for one of its slots waits. */
  isBehind(command: SentCommand): boolean {
    if (this.#waiting.length === 0) return false;
    return slotsOf(decodeOwn(command.body)).some((slot) => this.#slots.has(slot));
  }

  /** The group has sent the command back, and says who owns its slots, as far as it knows. */
  add(from: GroupLink, command: SentCommand, owners: SlotOwners): void {
    const { pending, kind, detail } = command;
    const nowMs = this.#options.monotonicMs();
    // The record is copied, so that its piece of memory can be released when the other commands in
    // it are answered.
    const record = Buffer.from(command.body);
    const kept = this.#kept.get(pending) ?? {
      untilMs: nowMs + this.#options.settings.electionHoldMs,
      place: ++this.#places,
    };
    this.#kept.set(pending, kept);
    const slots = slotsOf(decodeOwn(record));
    for (const slot of slots) this.#leave(slot, from);
    const groups = new Set(owners.values());
    for (const group of groups) {
      const ofGroup = [...owners.keys()].filter((slot) => owners.get(slot) === group);
      const ranges = ofGroup.map((slot) => [slot, slot] as const);
      if (group > 0) this.#options.view.hearOwner(ranges, group);
    }
    // Its read is divided anew.
    if (kind === frameKind.moment && !(pending instanceof TransactionRead))
      return this.#options.settle(pending, null);
    const isDecidedSoon = groups.size === 1 && groups.has(0);
    const againMs = nowMs + (isDecidedSoon ? 0 : againAfterMs);
    this.#wait({ pending, kind, detail, record, slots, from, againMs, ...kept });
  }

  #wait(command: Redirected): void {
    this.#waiting.push(command);
    this.#byteLength += command.record.length;
    for (const slot of command.slots) this.#slots.add(slot);
  }

  /** Sends on the commands that can be sent. Called regularly while `isActive`. */
  tick(): void {
    // Only here, because commands that these slots held back are tried again after this.
    for (const slot of this.#leaving.keys()) if (!this.#isLeaving(slot)) this.#leaving.delete(slot);
    for (const [slot, { link, number }] of this.#sentOn) {
      if (link.hasAnswered(number)) this.#sentOn.delete(slot);
    }
    // One that was sent on and has come back is still before those that have waited meanwhile.
    const waiting = this.#waiting.sort((a, b) => a.place - b.place);
    this.#waiting = [];
    this.#byteLength = 0;
    this.#slots = new Set();
    for (const command of waiting) this.#goOn(command);
  }

  #goOn(command: Redirected): void {
    const { route, settle, monotonicMs } = this.#options;
    const { pending, slots, untilMs } = command;
    if (command.isCrossGroup) return pending.isSettled ? undefined : this.#wait(command);
    if (untilMs <= monotonicMs()) return settle(pending, slotNotServedReply);
    const isHeld = slots.some((slot) => this.isHeld(slot));
    if (isHeld || !this.#isWorthTrying(command)) return this.#wait(command);
    const to = route(this.#haveOneOwner(slots) ? slots.slice(0, 1) : slots);
    const isDivided = to.kind === 'spread' || (to.kind === 'here' && to.slot === crossGroupSlot);
    if (isDivided && pending instanceof PopOfKeys) return settle(pending, dividedReply);
    if (to.kind === 'spread') return this.#split(command);
    if (to.kind !== 'here') return this.#wait(command);
    if (to.slot === crossGroupSlot) {
      // A two-phase commit would overtake what is on its way to a group.
      const isBehind = slots.some((slot) => this.#sentOn.has(slot));
      return isBehind ? this.#wait(command) : this.#cross(command);
    }
    const owner = this.#owner(to.slot)!;
    // The group may have a leader of an older release, and end the link over what it does not know.
    const refusal = owner.refusalOf(command.record);
    if (refusal !== undefined) return settle(pending, refusal);
    owner.send(command.kind, command.record, pending, command.detail);
    for (const slot of slots) this.#sentOn.set(slot, { link: owner, number: owner.lastNumber });
  }

  #isWorthTrying({ slots, from, againMs }: Redirected): boolean {
    return (
      this.#options.monotonicMs() >= againMs || slots.some((slot) => this.#owner(slot) !== from)
    );
  }

  /** Then there is nothing to split, whatever the number of slots. */
  #haveOneOwner([first, ...others]: readonly number[]): boolean {
    const { view } = this.#options;
    if (first === undefined) return false;
    const group = view.ownerOf(first)?.group;
    return others.every((slot) => view.ownerOf(slot)?.group === group);
  }

  #owner(slot: number): GroupLink | undefined {
    const { view, linkOf } = this.#options;
    const owner = view.ownerOf(slot);
    return owner === undefined ? undefined : linkOf(owner.group);
  }

  /** The keys of the command belonged to one group, and now belong to several. */
  #cross(command: Redirected): void {
    const { crossGroup } = this.#options;
    const { pending, record } = command;
    if (pending instanceof PendingRead) crossGroup.requestRead(pending, record);
    else {
      crossGroup.reserve(record.length, pending);
      crossGroup.buffer.set(record);
    }
    this.#wait({ ...command, isCrossGroup: true });
  }

  /** The same, while a group does not support two-phase commit. */
  #split({ pending, kind, record, untilMs, place }: Redirected): void {
    const { spreadOf, settle } = this.#options;
    const decoded = decodeOwn(record);
    const isWhole = decoded.kind === transactionKind || kind === frameKind.versions;
    if (isWhole) return settle(pending, crossSlotReply);
    const spread = spreadOf(commandOf(decoded), decoded.args);
    if ('kind' in spread) return settle(pending, spread);
    const gathering = spread.gather(pending);
    for (const { slot, args } of spread.parts) {
      const part = new PendingCommand(gathering, pending.database, slot);
      part.isWrite = pending.isWrite;
      // Its keys may change before the other parts are answered.
      part.tracked = pending.tracked;
      gathering.add(part);
      const own = encodedCommand(decoded.kind, decoded.db, args);
      const slots = slotsOf(decodeOwn(own));
      // It may be sent back again, and has no more time than the whole.
      const kept = { untilMs, place };
      this.#kept.set(part, kept);
      this.#goOn({ pending: part, kind, record: own, slots, from: undefined, againMs: 0, ...kept });
    }
  }
}
