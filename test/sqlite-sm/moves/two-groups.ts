// Two groups whose slots move to and fro, and a third that has all of them all the time: whatever
// is asked must be answered alike.

import assert from 'node:assert/strict';
import {
  expireDueCommand,
  findCommand,
  type MachineOptions,
  type SlotCopy,
  type SlotRange,
  slotMoveArgs,
  slotOf,
  takeSlotsArgs,
} from '../../../sqlite-sm/index.js';
import {
  type Argument,
  MachineHarness,
  type SeededRandom,
  type ShownReply,
} from '../machine-fixture.js';

/** Keys with the same tag are in the same slot. */
export const tags = ['a', 'b', 'c', 'd', 'e', 'f'];
/** The last one is a single-shard database. */
export const databases = [0, 1, 18];
/** Of all keys that the tests use. */
export const usedSlots = [
  ...new Set(databases.flatMap((db) => tags.map((tag) => slotOf(db, Buffer.from(tag))))),
];

export class TwoGroups {
  readonly groups: readonly [MachineHarness, MachineHarness];
  /** Has every key. */
  readonly whole = new MachineHarness();

  constructor(options: Partial<MachineOptions> = {}) {
    this.groups = [new MachineHarness(options), new MachineHarness(options)];
    for (const harness of [...this.groups, this.whole]) harness.raiseVersion();
    for (const harness of [this.groups[0], this.whole]) {
      harness.run(...takeSlotsArgs([[0, 16383]]));
    }
  }

  close(): void {
    for (const { machine } of [...this.groups, this.whole]) machine.close();
  }

  wait(milliseconds: number): void {
    for (const harness of [...this.groups, this.whole]) harness.nowMs += milliseconds;
  }

  /** Undefined while the slot changes hands: its clients wait. */
  ownerOf(slot: number): MachineHarness | undefined {
    const owners = this.groups.filter(({ machine }) => machine.ownsSlot(slot));
    assert(owners.length < 2, `Two groups own slot ${slot}`);
    return owners[0];
  }

  /** Runs a command on keys with this tag, wherever they are. */
  run(tag: string, command: readonly Argument[], db = 0): void {
    const owner = this.ownerOf(slotOf(db, Buffer.from(tag)));
    if (owner === undefined) return;
    const expected = this.whole.runIn(db, ...command);
    assert.deepEqual(owner.runIn(db, ...command), expected, JSON.stringify(command));
  }

  /** In both groups, as a proxy does, unless one of them has to wait. */
  flush(name: string, db: number): void {
    if (this.groups.some(({ machine }) => machine.outgoingMoves.length > 0)) return;
    for (const harness of [...this.groups, this.whole]) {
      assert.equal(harness.runIn(db, name), '+OK');
    }
  }

  /** Deletes what has expired, and what now belongs to the other group. */
  cleanUp(): void {
    for (const harness of [...this.groups, this.whole]) {
      while (harness.machine.hasDueKeys(harness.nowMs)) harness.run(expireDueCommand.name);
      while (harness.machine.hasKeysToPurge) harness.run(...slotMoveArgs.purge());
    }
  }

  /** What the two groups have together, asked for key by key. */
  compare(): void {
    this.cleanUp();
    for (const db of databases) {
      const names = this.whole.runIn(db, 'KEYS', '*') as string[];
      const own = this.groups.flatMap((harness) => harness.runIn(db, 'KEYS', '*') as string[]);
      assert.deepEqual(own.toSorted(), names.toSorted());
      const sizes = this.groups.map((harness) => harness.runIn(db, 'DBSIZE') as number);
      assert.equal((sizes[0] as number) + (sizes[1] as number), names.length);
      for (const name of names) {
        const tag = /^{(.*?)}/.exec(name)?.[1] as string;
        for (const command of contentsOf(this.whole.runIn(db, 'TYPE', name))) {
          this.run(tag, [command[0] as string, name, ...command.slice(1)], db);
        }
        this.run(tag, ['PEXPIRETIME', name], db);
        this.run(tag, ['OBJECT', 'ENCODING', name], db);
      }
    }
  }
}

function contentsOf(type: ShownReply): readonly string[][] {
  switch (type) {
    case '+hash':
      return [['HGETALL']];
    case '+list':
      return [['LRANGE', '0', '-1']];
    case '+set':
      return [['SMEMBERS']];
    case '+zset':
      return [['ZRANGE', '0', '-1', 'WITHSCORES']];
    case '+stream':
      return [
        ['XRANGE', '-', '+'],
        ['XPENDING', 'g1'],
      ];
    default:
      return [['GET']];
  }
}

/** Whether both sides of a comparison can be asked: chance and ids are another's in each group. */
export function isComparable(command: readonly Argument[]): boolean {
  const name = String(command[0]).toUpperCase();
  const isOfChance = /^(SPOP|.*RANDMEMBER|HRANDFIELD|RANDOMKEY|SCAN|KEYS|DBSIZE|FLUSH.*|MOVE)$/;
  return !isOfChance.test(name) && findCommand(Buffer.from(name)) !== undefined;
}

/**
 * Moves slots from one group to the other, a step at a time, and begins again when it is
 * interrupted.
 */
export class SlotMove {
  readonly #source: MachineHarness;
  readonly #target: MachineHarness;
  readonly #numbers: { readonly source: number; readonly target: number };
  readonly #slots: readonly SlotRange[];
  readonly #batchBytes: number;
  #number: number | undefined;
  #batches = 0;
  #copy: SlotCopy | undefined;
  #isHandedOver = false;
  isDone = false;

  constructor(world: TwoGroups, from: 0 | 1, slots: readonly SlotRange[], batchBytes: number) {
    this.#source = world.groups[from];
    this.#target = world.groups[from === 0 ? 1 : 0];
    this.#numbers = { source: from + 1, target: 2 - from };
    this.#slots = slots;
    this.#batchBytes = batchBytes;
  }

  /** As the next leader of the source does it: the copy is lost, the log is not. */
  interrupt(): void {
    this.#copy?.end();
    this.#copy = undefined;
    this.#number = undefined;
    this.#isHandedOver = false;
    for (const { target, number } of this.#source.machine.outgoingMoves) {
      const isDone = this.#target.run(...slotMoveArgs.abort(number)) === 1;
      this.#source.run(...slotMoveArgs.endHandOver(target, number, isDone));
      if (isDone) this.#target.run(...slotMoveArgs.forget(number));
      if (isDone) this.isDone = true;
    }
  }

  step(random: SeededRandom): void {
    if (this.isDone) return;
    if (this.#copy?.isLost === true && !this.#isHandedOver) return this.interrupt();
    if (this.#number === undefined) return this.#begin();
    if (this.#isHandedOver) return this.#finish(random);
    const copy = this.#copy as SlotCopy;
    if (copy.isNearlyDone(2 * this.#batchBytes) && random.below(2) === 0) return this.#handOver();
    this.#send(copy.next(this.#batchBytes), random);
  }

  #begin(): void {
    const { source } = this.#numbers;
    const number = this.#target.run(...slotMoveArgs.begin(source, this.#slots));
    // Keys of an earlier attempt are still there.
    if (typeof number !== 'number') {
      assert.match(String(number), /^-TRYAGAIN/);
      for (const { machine } of [this.#source, this.#target]) assert(!machine.isInstalling);
      this.#target.run(...slotMoveArgs.purge());
      return;
    }
    this.#number = number;
    this.#batches = 0;
    this.#copy = this.#source.machine.copySlots(this.#slots);
  }

  #send(keys: Buffer | undefined, random: SeededRandom): void {
    if (keys === undefined) return;
    const number = this.#number as number;
    const args = slotMoveArgs.takeBatch(this.#copy!, number, this.#batches + 1, keys);
    const reply = this.#target.run(...args);
    // Keys were flushed at the target.
    if (reply === '-NOMOVE there is no such move') return this.interrupt();
    this.#batches += 1;
    assert.equal(reply, this.#batches);
    // It comes twice.
    if (random.below(5) === 0) assert.equal(this.#target.run(...args), this.#batches);
  }

  #handOver(): void {
    const { target } = this.#numbers;
    const args = slotMoveArgs.handOver(target, this.#number as number, this.#slots);
    assert.equal(this.#source.run(...args), 1);
    this.#isHandedOver = true;
  }

  #finish(random: SeededRandom): void {
    const copy = this.#copy as SlotCopy;
    const keys = copy.next(this.#batchBytes);
    if (keys !== undefined) return this.#send(keys, random);
    const { machine, nowMs } = this.#source;
    const number = this.#number as number;
    const args = slotMoveArgs.finish(number, this.#batches, nowMs, machine.counter);
    const isDone = this.#target.run(...args) === 1;
    if (random.below(3) === 0) return this.interrupt();
    this.#source.run(...slotMoveArgs.endHandOver(this.#numbers.target, number, isDone));
    if (isDone) this.#target.run(...slotMoveArgs.forget(number));
    copy.end();
    this.#number = undefined;
    this.#isHandedOver = false;
    this.isDone = isDone;
  }
}
