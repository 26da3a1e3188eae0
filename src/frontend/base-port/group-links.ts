// The routing policy of a base port: it picks the link to the group that owns a command's slot.

import type { Reply } from '../../../resp/internal.js';
import {
  addPermissions,
  type Command,
  commandByteLength,
  encodeCommand,
  keySlot,
  readKind,
  shortages,
  singleShardSlot,
  slotCount,
  slotOf,
  writeKind,
} from '../../../sqlite-sm/internal.js';
import type { ClusterView, Route, Router } from '../../cluster/index.js';
import {
  type Caller,
  type CommandLog,
  encodedCommand,
  frameKind,
  GroupLink,
  type GroupLinkOptions,
  isFlush,
  type OutgoingRecord,
  type PendingCommand,
  type PendingRead,
  savingDetail,
  soleOwnerDetail,
  statisticsRequest,
  WriteLimits,
} from '../../link/index.js';
import type { Session } from '../connection/session.js';
import type { CrossGroupRouting, SpreadOf } from '../routing-policy.js';
import { GroupReads, type GroupReadsOptions } from './all-keys/group-reads.js';
import { countKeys, listKeys, randomKey } from './all-keys/keys.js';
import { scan } from './all-keys/scan.js';
import {
  CrossGroupCommands,
  type CrossGroupOptions,
  crossGroupSlot,
} from './cross-group/cross-group-commands.js';
import { EventBarrier, type EventBarrierOptions } from './event-barrier.js';
import { KeyWaits } from './key-waits.js';
import { Redirects } from './redirects.js';

const noLeader: Route = Object.freeze({ kind: 'noLeader' });
const busy: Route = Object.freeze({ kind: 'busy' });
const spread: Route = Object.freeze({ kind: 'spread' });
const crosses: Route = Object.freeze({ kind: 'here', slot: crossGroupSlot });

export interface GroupLinksOptions
  extends Omit<
    GroupLinkOptions,
    'group' | 'nextLinkNumber' | 'onCall' | 'onNotOwner' | 'isBehindRedirected'
  > {
  readonly view: ClusterView;
  readonly timers: CrossGroupOptions['timers'] & GroupReadsOptions['timers'];
  readonly random: () => number;
  /** Splits commands whose keys belong to several groups. */
  readonly spreadOf: SpreadOf;
  readonly onUntold: EventBarrierOptions['onUntold'];
}

export class GroupLinks implements CommandLog, CrossGroupRouting, Router {
  readonly spreadOf: SpreadOf;
  readonly #options: Omit<GroupLinkOptions, 'group' | 'view'> & { readonly view: ClusterView };
  readonly #links = new Map<number, GroupLink>();
  readonly #redirects: Redirects;
  readonly #groupReads: GroupReadsOptions & Pick<GroupLinksOptions, 'random'>;
  /** Commands whose keys are in several groups. */
  readonly crossGroup: CrossGroupCommands;
  /** Clients that wait for keys. */
  readonly keys = new KeyWaits((slot) => this.#linkTo(slot));
  readonly writeLimits = new WriteLimits(
    (db, key) => this.#options.view.ownerOf(slotOf(db, key))?.group ?? 0,
  );
  readonly #endViewChanges: () => void;
  #isGoingOnSoon = false;
  /** The value that the groups were last told. */
  #isPaused = false;

  constructor(options: GroupLinksOptions) {
    this.spreadOf = options.spreadOf;
    let linkNumber = 0;
    const nextLinkNumber = (): number => {
      linkNumber += 1;
      return linkNumber;
    };
    const settle = (pending: PendingCommand, reply: Reply): void => {
      options.settle(pending, reply);
      // Commands may wait behind one that was sent back.
      if (this.#redirects.isActive) this.#goOnSoon();
    };
    const barrier = new EventBarrier({ ...options, settle, linkTo: (slot) => this.#linkTo(slot) });
    this.crossGroup = new CrossGroupCommands({
      ...options,
      linkOf: (group) => this.#linkOf(group),
      settle,
      settleJob: (job, reply) => barrier.settle(job, reply),
    });
    this.#groupReads = { ...options, linkOf: (group) => this.#linkOf(group) };
    this.#redirects = new Redirects({
      ...options,
      crossGroup: this.crossGroup,
      linkOf: (group) => this.#links.get(group),
      route: (slots) => this.#routeOf(slots),
    });
    this.#options = {
      ...options,
      nextLinkNumber,
      writeLimits: this.writeLimits,
      onOpen: () => {
        this.crossGroup.tick();
        options.onOpen();
      },
      onCall: (number) => this.keys.onCall(number),
      crossGroupClientOf: (number) => {
        const session = this.crossGroup.sessionOf(number);
        if (session === undefined) return undefined;
        return this.crossGroup.isBusyWith(session) || barrier.isHolding(session)
          ? session
          : undefined;
      },
      onNotOwner: (link, command, owners) => {
        this.#redirects.add(link, command, owners);
        const isOwnerKnown = [...owners.values()].some((group) => group > 0);
        if (isOwnerKnown) this.#goOnSoon();
      },
      isBehindRedirected: (command) => this.#redirects.isBehind(command),
    };
    let { map } = options.view;
    this.#endViewChanges = options.view.onChange(() => {
      this.#redirects.onViewChange();
      for (const link of this.#links.values()) link.onViewChange();
      if (options.view.map === map) return;
      map = options.view.map;
      // A slot without an owner may have one now.
      options.timers.atTurnEnd(() => options.onOpen());
    });
  }

  get openCount(): number {
    return [...this.#links.values()].filter((link) => link.isOpen).length;
  }

  /** Commands that are sent and not answered. */
  get unansweredCount(): number {
    let count = 0;
    for (const link of this.#links.values()) count += link.unansweredCount + link.batchedCount;
    return count;
  }

  /** No link waits for a leader, an answer or events. */
  get isQuiet(): boolean {
    for (const link of this.#links.values()) if (!link.isQuiet) return false;
    return !this.#options.wantsEvents();
  }

  /** Called regularly for all commands that wait. */
  tick(periodMs: number): void {
    this.#tellPause();
    if (this.#options.wantsEvents()) this.#wakeAll();
    for (const link of this.#links.values()) link.tick(periodMs);
    this.crossGroup.tick();
    this.#goOn();
  }

  /** Commands that were sent back in this turn need not wait for the next tick. */
  #goOnSoon(): void {
    if (this.#isGoingOnSoon) return;
    this.#isGoingOnSoon = true;
    this.#options.timers.atTurnEnd(() => {
      this.#isGoingOnSoon = false;
      this.#goOn();
    });
  }

  /** Sends on what was sent back. */
  #goOn(): void {
    if (!this.#redirects.isActive) return;
    this.#redirects.tick();
    this.#options.onAnswers();
    // Commands may have waited for the slots, or for buffer space.
    this.#options.onOpen();
    this.#options.onSpace();
  }

  /**
   * No key may be deleted because it has expired while clients are paused. Groups without a link
   * get one, to be told.
   */
  #tellPause(): void {
    const isPaused = this.#options.isPaused();
    if (isPaused === this.#isPaused) return;
    this.#isPaused = isPaused;
    for (const { group, slots } of this.#options.view.map.groups) {
      if (slots.length === 0) continue;
      const link = this.#linkOf(group);
      link.wake();
      link.ping();
    }
  }

  /** Key events come from all groups. */
  #wakeAll(): void {
    for (const { group, slots } of this.#options.view.map.groups) {
      if (slots.length > 0) this.#linkOf(group).wake();
    }
  }

  /** The wishes of the proxy (`PingBody`) have changed. */
  ping(): void {
    if (this.#options.wantsEvents()) this.#wakeAll();
    for (const link of this.#links.values()) link.ping();
  }

  /**
   * The session of a command's client, by the command's number in the group; undefined when it was
   * long ago.
   */
  sessionOf(group: number, number: number): Caller | undefined {
    return this.#links.get(group)?.sessionOf(number);
  }

  stop(): void {
    this.#endViewChanges();
    for (const link of this.#links.values()) link.stop();
    this.crossGroup.stop();
  }

  // ---------------------------------------------------------------------------- the way

  route(keys: readonly Uint8Array[], isRead: boolean, session?: object): Route {
    if (this.#redirects.isActive) {
      const isHeld =
        keys.length === 0 ? !isRead : keys.some((key) => this.#redirects.isHeld(keySlot(key)));
      if (isHeld) return noLeader;
      if (this.#redirects.isFull) return busy;
    }
    const [first, second] = keys;
    if (first !== undefined && second === undefined) return this.#routeOfSlot(keySlot(first));
    const route = this.#routeOf(keys.map((key) => keySlot(key)));
    // Its parts would overtake what the client has sent by two-phase commit.
    const isBehind = first !== undefined && this.crossGroup.isBusyWith(session as Session);
    return route === spread && isBehind ? this.#routeOfSlot(crossGroupSlot) : route;
  }

  routeOfSlot(slot: number): Route {
    return this.#redirects.isActive && this.#redirects.isHeld(slot)
      ? noLeader
      : this.#routeOfSlot(slot);
  }

  routeOfFlush(): Route | undefined {
    // A group without slots in the map may have got its first ones.
    const isAtomic = this.#options.view.map.groups.length > 1 && this.crossGroup.isUsable;
    return isAtomic ? this.#routeOfSlot(crossGroupSlot) : undefined;
  }

  #routeOf([slot, ...others]: readonly number[]): Route {
    if (slot === undefined) {
      const owners = this.#options.view.map.groups.filter(({ slots }) => slots.length > 0);
      if (owners.length === 0) return noLeader;
      return owners.length === 1 ? this.#routeOfSlot(owners[0]!.slots[0]![0]) : spread;
    }
    if (others.every((other) => this.#haveOneOwner(slot, other))) return this.#routeOfSlot(slot);
    return this.crossGroup.isUsable ? this.#routeOfSlot(crossGroupSlot) : spread;
  }

  #routeOfSlot(slot: number): Route {
    if (slot === crossGroupSlot) return this.crossGroup.hasSpace ? crosses : busy;
    const link = this.#linkTo(slot);
    if (link === undefined) return noLeader;
    if (!link.isOpen) {
      link.wake();
      // A link to a leader in this process may be open at once.
      if (!link.isOpen) return noLeader;
    }
    return link.hasSpace ? { kind: 'here', slot } : busy;
  }

  /** The log of a group accepts commands with keys of any of its slots. */
  join(slot: number, other: number): number | undefined {
    if (!this.#haveOneOwner(slot, other))
      return this.crossGroup.isUsable ? crossGroupSlot : undefined;
    // Only the result is looked at later, and earlier commands of the client may wait for either.
    return this.#redirects.isActive && this.#redirects.isHeld(other) ? other : slot;
  }

  get slotsOfGroups(): readonly number[] {
    const { view } = this.#options;
    return view.map.groups.flatMap(({ group }) => view.slotsOf(group)[0]?.[0] ?? []);
  }

  #haveOneOwner(slot: number, other: number): boolean {
    const { view } = this.#options;
    const owner = view.ownerOf(slot);
    return slot === other || (owner !== undefined && owner === view.ownerOf(other));
  }

  wouldOvertake(session: Session, slot: number, isWrite: boolean): boolean {
    if (!this.crossGroup.isBusyWith(session)) return slot === crossGroupSlot;
    return slot !== crossGroupSlot || !isWrite || this.#redirects.isActive;
  }

  isLocal(database: number): boolean {
    const { view } = this.#options;
    const slot = singleShardSlot(database);
    const group = view.ownerOf(slot ?? 0)?.group;
    if (group === undefined || this.#links.get(group)?.isLocal !== true) return false;
    return slot !== undefined || view.slotsOf(group)[0]![1] === slotCount - 1;
  }

  admitsRead(session: Session, slot: number, keys: readonly Buffer[]): boolean {
    return this.crossGroup.readOrder.admits(session, keys, slot === crossGroupSlot);
  }

  /** Undefined when no group owns the slot. */
  #linkTo(slot: number): GroupLink | undefined {
    const owner = this.#options.view.ownerOf(slot);
    return owner === undefined ? undefined : this.#linkOf(owner.group);
  }

  #linkOf(group: number): GroupLink {
    const known = this.#links.get(group);
    if (known !== undefined) return known;
    const link = new GroupLink({ ...this.#options, group });
    this.#links.set(group, link);
    return link;
  }

  // ---------------------------------------------------------------------------- the log

  /**
   * Called only after a route `here`. The group may still refuse a command that its leader knows.
   */
  hasVersion(version: number, slot: number): boolean {
    return slot === crossGroupSlot || this.#linkTo(slot)?.knows(version) === true;
  }

  /** The link sends what is reserved at the end of the turn. The leader fills in the shortage. */
  appendCommand(
    pending: PendingCommand,
    command: Command,
    args: readonly Buffer[],
    permissions: Buffer | undefined,
  ): void {
    const link = this.#wayOf(pending);
    const byteLength = commandByteLength(args) + (permissions?.length ?? 0);
    if (link instanceof GroupLink && link.sendSimple(pending, command, args, byteLength)) return;
    const kind = command.isWrite ? writeKind : readKind;
    if (link instanceof GroupLink && isFlush(command) && !pending.connection.takesParts) {
      const record = encodedCommand(kind, pending.database, args);
      return link.send(frameKind.command, record, pending, soleOwnerDetail);
    }
    const offset = link.reserve(byteLength, pending);
    encodeCommand(link.buffer, offset, kind, pending.database, args);
    if (permissions !== undefined) addPermissions(link.buffer, offset, permissions);
  }

  appendRecord(pending: PendingCommand, record: OutgoingRecord): void {
    const { byteLength, permissions } = record;
    const link = this.#wayOf(pending);
    const offset = link.reserve(byteLength + (permissions?.length ?? 0), pending);
    record.write(link.buffer, offset, shortages.none);
    if (permissions !== undefined) addPermissions(link.buffer, offset, permissions);
  }

  requestRead(pending: PendingRead): void {
    this.#wayOf(pending).requestRead(pending);
  }

  readKeyspace(pending: PendingRead, { name }: Command): void {
    const reads = new GroupReads(this.#groupReads, pending);
    // They may be sent again after the client's buffer was reused.
    const args = pending.args.map((arg) => Buffer.from(arg));
    if (name === 'scan') scan(reads, args);
    else if (name === 'keys') listKeys(reads, args);
    else if (name === 'dbsize') countKeys(reads, args);
    else randomKey(reads, args, this.#groupReads.random);
  }

  #wayOf({ slot }: PendingCommand): GroupLink | CrossGroupCommands {
    return slot === crossGroupSlot ? this.crossGroup : this.#linkTo(slot)!;
  }

  /** Sends a write without keys. Returns false when the link is full, or the leader too old. */
  sendTo(group: number, record: Buffer, pending: PendingCommand): boolean {
    const link = this.#linkOf(group);
    link.wake();
    if (!link.hasSpace || (link.isOpen && link.refusalOf(record) !== undefined)) return false;
    link.send(frameKind.command, record, pending);
    return true;
  }

  /**
   * Asks for the number of keys of the group, which may be without a leader. `isSaving`: it takes a
   * snapshot as well.
   */
  requestStatistics(group: number, pending: PendingCommand, isSaving: boolean): void {
    const link = this.#linkOf(group);
    link.wake();
    link.send(frameKind.statistics, statisticsRequest, pending, isSaving ? savingDetail : 0);
  }
}
