// Merges the effects of all groups into one stream of commands and transactions. It does no I/O.
//
// The records of a group keep their order. Those with several effects are in MULTI … EXEC. Besides:
//
//   commit     the transaction stays open until the other commits of its decision are in it
//   takeOver   waits for the hand-over, so the source's writes to these slots come first
//   barrier    waits until the owners of all slots are at the same command, which is sent once
//
// While a transaction is open, only the groups that it waits for advance. Otherwise it would never
// end under load. It is written when it is complete, so that the writes which a group has before
// its part can go first: Redis discards a whole transaction if it lacks one of its commands.

import {
  type EffectMark,
  type EntryEffects,
  holdersOf,
  type SlotRange,
  type SnapshotSlots,
  slotCount,
} from '../../../../sqlite-sm/internal.js';

/** The Redis replica needs a new snapshot. */
export class MergeError extends Error {}

export interface SnapshotOfGroup {
  readonly group: number;
  readonly index: number;
  readonly at: SnapshotSlots;
}

type Item =
  /** Records without marks. The other kinds are the parts of a record with marks. */
  | { readonly kind: 'writes'; readonly bytes: Buffer; readonly isTransaction: boolean }
  | { readonly kind: 'bytes'; readonly bytes: Buffer }
  | EffectMark
  | typeof recordEnd;
type Commits = Extract<EffectMark, { kind: 'decision' }>['commits'];

const recordEnd = { kind: 'end' } as const;
const multi = Buffer.from('*1\r\n$5\r\nMULTI\r\n');
const exec = Buffer.from('*1\r\n$4\r\nEXEC\r\n');
/** The memory of an item besides its bytes. */
const itemBytes = 100;
/** Longer than an election. */
export const stalledTicksMax = 10;

class Queue {
  readonly snapshot: SnapshotOfGroup;
  /** Items from `takenCount` up to `addedCount`. */
  readonly items = new Map<number, Item>();
  takenCount = 0;
  addedCount = 0;
  isMidRecord = false;
  stalledTicks = 0;

  constructor(snapshot: SnapshotOfGroup) {
    this.snapshot = snapshot;
  }

  peek(ahead = 0): Item | undefined {
    return this.items.get(this.takenCount + ahead);
  }
}

export class Merge {
  /** The memory of the effects that wait. */
  byteLength = 0;
  readonly #write: (bytes: Buffer) => void;
  readonly #queues: ReadonlyMap<number, Queue>;
  readonly #holders: Uint16Array;
  /** Moves by `idOf` their target and number. */
  readonly #handedOver = new Set<string>();
  /** By `idOf` each commit that was not merged yet: all commits of its decision. */
  readonly #decisions = new Map<string, Commits>();
  /** Those of them that the open transaction needs, with their groups. */
  readonly #outstanding = new Map<string, number>();
  /** The commands of the open transaction, and the groups that have a part in it. */
  readonly #transaction: Buffer[] = [];
  readonly #involved = new Set<Queue>();
  #waiters: (() => boolean)[] = [];

  /** The snapshots are of one cut, so no transaction is in only some of them. */
  constructor(snapshots: readonly SnapshotOfGroup[], write: (bytes: Buffer) => void) {
    this.#write = write;
    this.#queues = new Map(snapshots.map((each) => [each.group, new Queue(each)]));
    this.#holders = holdersOf(snapshots);
    for (const { target, number } of snapshots.flatMap(({ at }) => at.moves?.outgoing ?? [])) {
      this.#handedOver.add(idOf(target, number));
    }
  }

  /** Throws `MergeError`. */
  add(group: number, entries: readonly EntryEffects[], bytes: Buffer): void {
    const queue = this.#queueOf(group);
    let offset = 0;
    for (const [index, ...items] of entries) {
      const isNew = index > queue.snapshot.index;
      const isSeparate = typeof items[0] === 'object' && items[0].kind === 'separate';
      const length = items[Number(isSeparate)];
      if (typeof length === 'number' && items.length === 1 + Number(isSeparate)) {
        const own = bytes.subarray(offset, offset + length);
        offset += length;
        if (isNew) this.#push(queue, { kind: 'writes', bytes: own, isTransaction: !isSeparate });
        continue;
      }
      const { addedCount } = queue;
      for (const item of items) {
        const start = offset;
        if (typeof item === 'number') offset += item;
        if (!isNew) continue;
        if (typeof item === 'number') {
          this.#push(queue, { kind: 'bytes', bytes: bytes.subarray(start, offset) });
        } else if (item.kind !== 'decision') this.#push(queue, item);
        else for (const commit of item.commits) this.#decisions.set(idOf(...commit), item.commits);
      }
      if (queue.addedCount > addedCount) this.#push(queue, recordEnd);
    }
    this.#run();
  }

  /** Calls back between two transactions, once all that was added or decided is written. */
  whenWritten(done: () => void): void {
    const ends = [...this.#queues.values()].map((queue) => [queue, queue.addedCount] as const);
    const commits = [...this.#decisions.keys()];
    this.#waiters.push(() => {
      if (ends.some(([queue, end]) => queue.takenCount < end)) return false;
      if (commits.some((id) => this.#decisions.has(id))) return false;
      done();
      return true;
    });
    this.#run();
  }

  /** Every second. Throws `MergeError`, as when only one group was flushed. */
  tick(): void {
    const awaited = this.#awaited();
    for (const [group, queue] of this.#queues) {
      const isWaiting = queue.items.size > 0 || awaited.has(queue);
      queue.stalledTicks = isWaiting ? queue.stalledTicks + 1 : 0;
      if (queue.stalledTicks <= stalledTicksMax) continue;
      throw new MergeError(`the writes of group ${group} cannot be ordered with those of others`);
    }
  }

  #run(): void {
    for (;;) {
      const awaited = this.#awaited();
      if (awaited.size === 0) this.#endTransaction();
      const queues = awaited.size > 0 ? awaited : this.#queues.values();
      if (![...queues].some((queue) => this.#advance(queue))) return;
    }
  }

  #endTransaction(): void {
    const commands = this.#transaction.splice(0);
    for (const { length } of commands) this.byteLength -= length;
    if (commands.length > 0) this.#writeTransaction(commands);
    this.#involved.clear();
    if (this.#waiters.length > 0) this.#waiters = this.#waiters.filter((isDone) => !isDone());
  }

  #writeTransaction(commands: readonly Buffer[]): void {
    this.#write(multi);
    for (const bytes of commands) this.#write(bytes);
    this.#write(exec);
  }

  #addToTransaction(bytes: Buffer): void {
    this.#transaction.push(bytes);
    this.byteLength += bytes.length;
  }

  /** The groups that have to advance before the transaction can end. */
  #awaited(): Set<Queue> {
    const awaited = new Set<Queue>();
    for (const queue of this.#queues.values()) if (queue.isMidRecord) awaited.add(queue);
    for (const group of this.#outstanding.values()) awaited.add(this.#queueOf(group));
    for (const queue of awaited) {
      const item = queue.peek();
      if (item?.kind === 'takeOver') awaited.add(this.#queueOf(item.group));
      if (item?.kind === 'barrier') for (const each of this.#queues.values()) awaited.add(each);
    }
    return awaited;
  }

  /** At most to the end of a record. Returns whether it has taken anything. */
  #advance(queue: Queue): boolean {
    const { takenCount } = queue;
    for (let item = queue.peek(); item && this.#pass(queue, item); item = queue.peek()) {
      this.#shift(queue);
      if (!queue.isMidRecord) break;
    }
    return queue.takenCount > takenCount;
  }

  /** Returns false if the item has to wait. */
  #pass(queue: Queue, item: Item): boolean {
    const { group } = queue.snapshot;
    switch (item.kind) {
      case 'writes':
        if (this.#involved.has(queue)) this.#addToTransaction(item.bytes);
        else if (item.isTransaction) this.#writeTransaction([item.bytes]);
        else this.#write(item.bytes);
        return true;
      case 'bytes':
        this.#addToTransaction(item.bytes);
        return true;
      case 'commit':
        return this.#passCommit(idOf(group, item.loan));
      case 'handOver':
        this.#queueOf(item.group);
        this.#moveSlots(item.slots, group, group);
        this.#handedOver.add(idOf(item.group, item.number));
        return true;
      case 'takeOver':
        if (!this.#handedOver.delete(idOf(group, item.number))) return false;
        this.#moveSlots(item.slots, item.group, group);
        return true;
      case 'barrier':
        return this.#passBarrier(queue);
      default:
        return true;
    }
  }

  #passCommit(id: string): boolean {
    const commits = this.#decisions.get(id);
    if (commits === undefined) return false;
    if (!this.#outstanding.has(id)) {
      for (const [group, lock] of commits) this.#outstanding.set(idOf(group, lock), group);
    }
    this.#outstanding.delete(id);
    this.#decisions.delete(id);
    return true;
  }

  /** Drops the command at the other groups. */
  #passBarrier(queue: Queue): boolean {
    const commandAt = (each: Queue): Buffer => (each.peek(1) as { bytes: Buffer }).bytes;
    const others: Queue[] = [];
    let count = 0;
    for (const each of this.#queues.values()) {
      const item = each.peek();
      if (item?.kind !== 'barrier' || !commandAt(each).equals(commandAt(queue))) continue;
      count += item.slotCount;
      if (each !== queue) others.push(each);
    }
    if (count !== slotCount) return false;
    for (const other of others) for (const _ of ['mark', 'command']) this.#shift(other);
    return true;
  }

  /** A slot that moved twice between two snapshots of the cut has a gap in its history. */
  #moveSlots(slots: readonly SlotRange[], from: number, to: number): void {
    for (const [first, last] of slots) {
      const holders = this.#holders.subarray(first, last + 1);
      if (holders.some((holder) => holder !== from)) {
        throw new MergeError('hash slots moved during the snapshot');
      }
      holders.fill(to);
    }
  }

  #push(queue: Queue, item: Item): void {
    queue.items.set(queue.addedCount++, item);
    this.byteLength += sizeOf(item);
  }

  #shift(queue: Queue): void {
    const item = queue.peek()!;
    queue.items.delete(queue.takenCount++);
    if (item.kind !== 'writes') this.#involved.add(queue);
    queue.isMidRecord = item !== recordEnd && item.kind !== 'writes';
    queue.stalledTicks = 0;
    this.byteLength -= sizeOf(item);
  }

  #queueOf(group: number): Queue {
    const queue = this.#queues.get(group);
    if (queue === undefined) throw new MergeError(`group ${group} is new`);
    return queue;
  }
}

function idOf(group: number, number: number): string {
  return `${group} ${number}`;
}

function sizeOf(item: Item): number {
  return itemBytes + ('bytes' in item ? item.bytes.length : 0);
}
