// The leaders of two groups, with logs that apply what they are given a little later, and clients
// that write.

import assert from 'node:assert/strict';
import type { Reply } from '../../../../resp/index.js';
import { keySlot, type SlotRange, takeSlotsArgs, writeKind } from '../../../../sqlite-sm/index.js';
import { packRelease, twoPhaseArgs } from '../../../../sqlite-sm/internal.js';
import type { InternalCommand, ProposalLog } from '../../../../src/group/proposals.js';
import { SlotGate } from '../../../../src/group/slots/slot-gate.js';
import { SlotMover, type TargetGroup } from '../../../../src/group/slots/slot-mover.js';
import { ColdMachine } from '../../../sqlite-sm/cold/fetch-fixture.js';
import {
  encodeBatch,
  encodeTransactionRecord,
  MachineHarness,
  removeDirectories,
  SeededRandom,
  toBuffer,
} from '../../../sqlite-sm/machine-fixture.js';

type Done = (reply: Reply) => void;

class Group implements ProposalLog {
  readonly harness = new MachineHarness();
  readonly gate: SlotGate;
  isServing = true;
  term = 1;
  batchBuffer: Buffer = Buffer.alloc(0);
  #underWay = 0;
  #open: { readonly record: Buffer; readonly done: Done }[] = [];

  constructor(cold?: ColdMachine) {
    if (cold !== undefined) {
      this.harness.machine.close();
      this.harness.machine = cold.machine;
    }
    this.gate = new SlotGate(this.harness.machine);
    this.harness.raiseVersion();
  }

  get isIdle(): boolean {
    return this.#open.length + this.#underWay === 0;
  }

  nowMs(): number {
    return this.harness.nowMs;
  }

  reserve(byteLength: number, context: InternalCommand): number {
    this.#append(Buffer.alloc(byteLength), () => context.done());
    return 0;
  }

  #append(record: Buffer, done: Done): void {
    this.batchBuffer = record;
    if (this.#open.length === 0) setImmediate(() => this.#commit());
    this.#open.push({ record, done });
  }

  /** Entries are applied some turns later, and others follow them meanwhile. */
  #commit(): void {
    const entry = this.#open;
    this.#open = [];
    this.#underWay += 1;
    let turnsLeft = 4;
    const pass = (): void => {
      turnsLeft -= 1;
      if (turnsLeft > 0) setImmediate(pass);
      else {
        this.#underWay -= 1;
        this.#apply(entry);
      }
    };
    pass();
  }

  run(args: readonly Buffer[], done: Done): void {
    this.#append(encodeBatch([[...args]], { kind: writeKind }), done);
  }

  #apply(entry: readonly { readonly record: Buffer; readonly done: Done }[]): void {
    const { harness } = this;
    const payload = Buffer.concat(entry.map(({ record }) => record));
    const replies: Reply[] = [];
    harness.machine.apply(harness.entry(payload), {
      reply: (position, reply) => {
        replies[position] = reply;
      },
    });
    for (const [at, { done }] of entry.entries()) done(replies[at]!);
  }
}

const firstHalf: SlotRange = [0, 8191];

class World {
  readonly groups: readonly [Group, Group];
  readonly events: string[] = [];
  readonly pausesMs: number[] = [];
  /** The last value of each key that was acknowledged. */
  readonly written = new Map<string, string>();
  /** Whether all replicas of the source do. */
  knowsMoves = true;
  bytesPerSecondMax = 0;
  /** How long the target takes for an answer. */
  answerMs = 0;
  /** When it is true of a command for the target, the command is lost, and its answer, too. */
  isLost = (_args: readonly Buffer[]): boolean => false;
  onPause = (): void => {};

  constructor(source?: ColdMachine) {
    this.groups = [new Group(source), new Group()];
    this.groups[0].harness.run(...takeSlotsArgs([[0, 16383]]));
  }

  moverOf(source: Group, target = this.groups[1]): SlotMover {
    return new SlotMover({
      group: 1,
      machine: source.harness.machine,
      log: source,
      gate: source.gate,
      useVersion: () => this.knowsMoves,
      connect: () => this.#connect(target),
      timers: {
        after: (ms, callback) => {
          this.pausesMs.push(ms);
          this.onPause();
          return stopper(setImmediate(callback));
        },
        atTurnEnd: (callback) => queueMicrotask(callback),
      },
      monotonicMs: () => source.harness.nowMs,
      bytesPerSecondMax: () => this.bytesPerSecondMax,
      clientCommands: () => source.harness.machine.counter,
      onSent: () => {},
      onMoved: () => {},
      onDecided: () => this.events.push('decided'),
      onEvent: (_level, text) => this.events.push(text),
    });
  }

  #connect(target: Group): TargetGroup {
    const waiting = new Set<Done>();
    return {
      send: (args, done) => {
        waiting.add(done);
        const answer: Done = (reply) => {
          this.groups[0].harness.nowMs += this.answerMs;
          if (waiting.delete(done)) done(reply);
        };
        if (!this.isLost(args)) target.run(args, answer);
      },
      stop: () => {
        for (const done of [...waiting]) {
          waiting.delete(done);
          done(null);
        }
      },
    };
  }

  /** Writes if a group serves the slot now. */
  write(key: string, value: string): void {
    const slot = keySlot(Buffer.from(key));
    const owners = this.groups.filter(({ gate }) => gate.owns(slot));
    assert(owners.length <= 1, `Two groups serve slot ${slot}`);
    owners[0]?.run([toBuffer('SET'), toBuffer(key), toBuffer(value)], () => {
      this.written.set(key, value);
    });
  }

  /** Clients write until it is so. */
  async writeUntil(isSo: () => boolean, random = new SeededRandom(1)): Promise<void> {
    for (let i = 0; !isSo(); i += 1) {
      assert(i < 20_000, `It does not come to that: ${this.events.slice(-3)}`);
      for (let j = 0; j < 5; j += 1) {
        this.write(`key${random.below(500)}`, 'x'.repeat(random.below(2000)) + i);
      }
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  check(): void {
    for (const [key, value] of this.written) {
      const slot = keySlot(Buffer.from(key));
      const owners = this.groups.filter(({ harness }) => harness.machine.ownsSlot(slot));
      assert.equal(owners.length, 1, `Slot ${slot} has ${owners.length} owners`);
      assert.equal(owners[0]?.harness.run('GET', key), value, key);
    }
  }

  async close(): Promise<void> {
    while (!this.groups.every(({ isIdle }) => isIdle)) {
      await new Promise((resolve) => setImmediate(resolve));
    }
    for (const { harness } of this.groups) harness.machine.close();
  }
}

function stopper(immediate: NodeJS.Immediate): () => void {
  return () => clearImmediate(immediate);
}

describe('The mover of slots', () => {
  let world: World;
  beforeEach(() => {
    world = new World();
  });
  afterEach(async () => {
    await world.close();
    removeDirectories();
  });

  const isMoved = (): boolean =>
    String(world.groups[1].harness.machine.ownedSlots) === String([firstHalf]);

  it('moves slots while clients write', async () => {
    const [source] = world.groups;
    await world.writeUntil(() => world.written.size === 500);
    const mover = world.moverOf(source);
    mover.setTasks([{ target: 2, slots: [firstHalf] }]);
    await world.writeUntil(() => isMoved() && source.harness.machine.outgoingMoves.length === 0);
    world.check();
    assert.deepEqual(source.harness.machine.ownedSlots, [[8192, 16383]]);
    mover.stop();
  });

  for (const step of ['begin-move', 'take-keys', 'finish-move', 'forget-move']) {
    for (const isTaken of [true, false]) {
      it(`goes on at the next leader, lost at ${step}${isTaken ? ', which was taken' : ''}`, async () => {
        const [source, target] = world.groups;
        await world.writeUntil(() => world.written.size === 500);
        let isStuck = false;
        world.isLost = (args) => {
          if (isStuck || String(args[0]) !== `holt|${step}`) return isStuck;
          isStuck = true;
          if (isTaken) target.run(args, () => {});
          return true;
        };
        const lost = world.moverOf(source);
        lost.setTasks([{ target: 2, slots: [firstHalf] }]);
        await world.writeUntil(() => isStuck);
        source.term = 2;
        lost.look();
        lost.stop();
        world.isLost = () => false;
        const next = world.moverOf(source);
        next.setTasks([{ target: 2, slots: [firstHalf] }]);
        await world.writeUntil(() => {
          // As housekeeping does it.
          const { harness } = target;
          if (harness.machine.hasKeysToPurge) harness.run('holt|purge-slots');
          next.look();
          return isMoved() && source.harness.machine.outgoingMoves.length === 0;
        });
        world.check();
        next.stop();
      });
    }
  }

  it('leaves slots where they are while a replica may not know how they move', async () => {
    const [source] = world.groups;
    world.knowsMoves = false;
    await world.writeUntil(() => world.written.size === 500);
    const mover = world.moverOf(source);
    mover.setTasks([{ target: 2, slots: [firstHalf] }]);
    await world.writeUntil(() => world.events.length > 0);
    assert.deepEqual(source.harness.machine.ownedSlots, [[0, 16383]]);
    world.knowsMoves = true;
    await world.writeUntil(() => isMoved() && source.harness.machine.outgoingMoves.length === 0);
    world.check();
    mover.stop();
  });

  it('moves slots together that are ordered one after another', async () => {
    const [source, target] = world.groups;
    const mover = world.moverOf(source);
    for (let last = 0; last < 50; last += 1) mover.setTasks([{ target: 2, slots: [[0, last]] }]);
    const isMove = (text: string): boolean => text === 'slots have moved';
    await world.writeUntil(() => target.harness.machine.ownsSlot(49) && world.events.some(isMove));
    assert.equal(world.events.filter(isMove).length, 1);
    mover.stop();
  });

  it('copies no faster than it may', async () => {
    const [source] = world.groups;
    for (let i = 0; i < 400; i += 1) source.harness.run('SET', `key${i}`, 'x'.repeat(10_000));
    world.bytesPerSecondMax = 1_000_000;
    const mover = world.moverOf(source);
    mover.setTasks([{ target: 2, slots: [[0, 16383]] }]);
    while (source.harness.machine.hasMovedSlots === false || !source.isIdle) {
      await new Promise((resolve) => setImmediate(resolve));
    }
    // The clock of the test stands still: the last pause is that for all bytes.
    const lastMs = Math.max(...world.pausesMs);
    assert(lastMs > 3900 && lastMs < 4200, String(lastMs));
    mover.stop();
  });

  for (const isWritten of [true, false]) {
    it(`${isWritten ? 'rests' : 'does not rest'} when clients ${isWritten ? '' : 'do not '}write`, async () => {
      const [source] = world.groups;
      for (let i = 0; i < 400; i += 1) source.harness.run('SET', `key${i}`, 'x'.repeat(30_000));
      world.answerMs = 20;
      const mover = world.moverOf(source);
      mover.setTasks([{ target: 2, slots: [[0, 16383]] }]);
      while (source.harness.machine.hasMovedSlots === false || !source.isIdle) {
        if (isWritten && !source.harness.machine.hasMovedSlots) world.write('key1', 'new');
        await new Promise((resolve) => setImmediate(resolve));
      }
      // During the first one, orders are gathered.
      const [, ...rests] = world.pausesMs;
      assert.equal(rests.length > 0, isWritten, String(rests));
      mover.stop();
    });
  }

  for (const [rate, leastBytes, mostBytes] of [
    [0, 900_000, 1024 * 1024],
    [5_000_000, 490_000, 520_000],
    [100_000, 250_000, 280_000],
  ] as const) {
    it(`copies in batches of up to ${mostBytes} bytes when the rate is ${rate}`, async () => {
      const [source] = world.groups;
      for (let i = 0; i < 400; i += 1) source.harness.run('SET', `key${i}`, 'x'.repeat(10_000));
      world.bytesPerSecondMax = rate;
      let longest = 0;
      world.isLost = (args) => {
        longest = Math.max(longest, ...args.map(({ length }) => length));
        return false;
      };
      await moveAll();
      assert(longest >= leastBytes && longest <= mostBytes, String(longest));
    });
  }

  it('sends several batches of short values before it waits for an answer', async () => {
    const [source, target] = world.groups;
    const names = Array.from({ length: 9000 }, (_, i) => `key${i}`);
    source.harness.run('MSET', ...names.flatMap((name) => [name, 'x']));
    let [sentCount, mostUnanswered] = [0, 0];
    world.isLost = (args) => {
      if (args.every(({ length }) => length < 2500)) return false;
      sentCount += 1;
      const takenCount = target.harness.machine.incomingMoves[0]?.batches ?? 0;
      mostUnanswered = Math.max(mostUnanswered, sentCount - takenCount);
      return false;
    };
    await moveAll();
    assert.equal(mostUnanswered, 32);
    assert.equal(target.harness.run('DBSIZE'), 9000);
  });

  it('waits for a better moment when the target is slow, but not for ever', async () => {
    const [source] = world.groups;
    world.answerMs = 100;
    const mover = world.moverOf(source);
    mover.setTasks([{ target: 2, slots: [[0, 16383]] }]);
    while (source.harness.machine.hasMovedSlots === false || !source.isIdle) {
      await new Promise((resolve) => setImmediate(resolve));
    }
    // After the first one, in which orders are gathered.
    assert.deepEqual(world.pausesMs.slice(1), [100, 100, 100]);
    mover.stop();
  });

  it('does not rest for the time that it has only waited', async () => {
    const [source] = world.groups;
    // A pause takes long on a saturated server, and clients write meanwhile.
    world.onPause = () => {
      source.harness.nowMs += 5000;
      for (let i = 0; i < 200; i += 1) source.harness.run('SET', `key${i}`, 'x');
    };
    const mover = world.moverOf(source);
    mover.setTasks([{ target: 2, slots: [[0, 16383]] }]);
    while (source.harness.machine.hasMovedSlots === false || !source.isIdle) {
      await new Promise((resolve) => setImmediate(resolve));
    }
    mover.stop();
    // After the first one, in which orders are gathered.
    assert.deepEqual(world.pausesMs.slice(1), []);
  });

  it('moves slots to a target that always takes a second to answer', async () => {
    const [source] = world.groups;
    world.answerMs = 1000;
    const mover = world.moverOf(source);
    mover.setTasks([{ target: 2, slots: [[0, 16383]] }]);
    while (
      (!source.harness.machine.hasMovedSlots || !source.isIdle) &&
      world.pausesMs.length < 30
    ) {
      await new Promise((resolve) => setImmediate(resolve));
    }
    mover.stop();
    assert.deepEqual(source.harness.machine.ownedSlots, []);
  });

  it('sends what changes while it waits before clients have to wait', async () => {
    const { harness } = world.groups[0];
    world.answerMs = 100;
    world.onPause = () => {
      for (let i = 0; i < 10; i += 1) harness.run('SET', `key${i}`, 'x'.repeat(100_000));
    };
    let lastBytes = 0;
    world.isLost = ([name, , , keys]) => {
      const isLast = String(name) === 'holt|take-keys' && harness.machine.outgoingMoves.length > 0;
      if (isLast) lastBytes += keys!.length;
      return false;
    };
    const mover = world.moverOf(world.groups[0]);
    mover.setTasks([{ target: 2, slots: [[0, 16383]] }]);
    while (harness.machine.hasMovedSlots === false || !world.groups[0].isIdle) {
      await new Promise((resolve) => setImmediate(resolve));
    }
    assert(lastBytes <= 256 * 1024, String(lastBytes));
    mover.stop();
  });

  const large = 65 * 1024 * 1024;
  /** All slots go to the second group, and then everything that was begun is done. */
  async function moveAll(): Promise<void> {
    const [source] = world.groups;
    const mover = world.moverOf(source);
    mover.setTasks([{ target: 2, slots: [[0, 16383]] }]);
    while (
      source.harness.machine.ownedSlots.length > 0 ||
      source.harness.machine.outgoingMoves.length > 0
    ) {
      await new Promise((resolve) => setImmediate(resolve));
    }
    mover.stop();
  }

  it('moves a string that is longer than an entry of release 0.1.0', async () => {
    const [source, target] = world.groups;
    source.harness.run('SETRANGE', 'long', String(large - 1), 'x');
    let longest = 0;
    world.isLost = (args) => {
      longest = Math.max(longest, ...args.map(({ length }) => length));
      return false;
    };
    await moveAll();
    assert.equal(target.harness.run('STRLEN', 'long'), large);
    assert.equal(target.harness.run('GETRANGE', 'long', '-1', '-1'), 'x');
    assert(longest < 1024 * 1024, `An entry has ${longest} bytes`);
  });

  it('waits for a two-phase commit that has some of the slots, and takes its writes along', async () => {
    const [source, target] = world.groups;
    const { harness } = source;
    const parts = [encodeTransactionRecord([encodeBatch([['SET', 'b', 'of the batch']])])];
    const slots = [keySlot(Buffer.from('b'))];
    const hold = twoPhaseArgs.hold({ batchId: 'r', coordinator: 2, slots, parts });
    const lock = harness.run(...hold) as number;
    world.onPause = () => {
      if (!source.gate.isHandingOver) return;
      harness.run(...twoPhaseArgs.release(packRelease({ lock, parts: [0] })));
    };
    await moveAll();
    assert.equal(target.harness.run('GET', 'b'), 'of the batch');
    assert(!world.events.includes('slots have not moved, and will be tried again'));
  });

  it('moves a large value that clients change all the time [slow]', async () => {
    const [source, target] = world.groups;
    source.harness.run('SETRANGE', 'busy', '17000000', 'x');
    let changes = 0;
    world.isLost = ([name]) => {
      const isCopying = source.harness.machine.outgoingMoves.length === 0;
      if (String(name) === 'holt|take-keys' && isCopying && source.gate.owns(0)) {
        source.harness.run('APPEND', 'busy', 'x');
        changes += 1;
      }
      return false;
    };
    world.onPause = () => {
      if (target.harness.machine.hasKeysToPurge) target.harness.run('holt|purge-slots');
    };
    await moveAll();
    assert(changes > 3);
    assert.equal(target.harness.run('STRLEN', 'busy'), 17_000_001 + changes);
  });

  it('takes along the scripts that clients load during the move', async () => {
    const [source, target] = world.groups;
    const library = '#!lua name=late\nredis.register_function("late", function() return 1 end)';
    source.harness.run('SET', 'key', '1');
    let sha1: unknown;
    world.isLost = ([name]) => {
      if (String(name) !== 'holt|take-keys' || sha1 !== undefined) return false;
      // The last moment at which the source answers.
      sha1 = source.harness.run('script|load', 'LOAD', 'return 7');
      source.harness.run('function|load', 'LOAD', library);
      return false;
    };
    await moveAll();
    assert.equal(target.harness.run('EVALSHA', String(sha1), '0'), 7);
    assert.equal(target.harness.run('FCALL', 'late', '0'), 1);
  });

  it('takes the time of the source along, through a group whose clock is behind', async () => {
    const [source, between] = world.groups;
    const { harness } = source;
    const until = harness.nowMs + 600_000;
    harness.run('SET', 'brief', '1', 'PXAT', String(until));
    harness.nowMs = until;
    const last = new Group();
    const movers: SlotMover[] = [];
    for (const [from, to] of [[source, between] as const, [between, last] as const]) {
      const mover = world.moverOf(from, to);
      movers.push(mover);
      mover.setTasks([{ target: 2, slots: [[0, 16383]] }]);
      while (to.harness.machine.ownedSlots.length === 0 || !from.isIdle || !to.isIdle) {
        await new Promise((resolve) => setImmediate(resolve));
      }
    }
    assert.equal(last.harness.run('GET', 'brief'), null);
    for (const mover of movers) mover.stop();
    last.harness.machine.close();
  });

  it('leaves slots where they are when they are not to move any more', async () => {
    const [source] = world.groups;
    await world.writeUntil(() => world.written.size === 500);
    const mover = world.moverOf(source);
    world.isLost = (args) => {
      if (String(args[0]) === 'holt|take-keys') mover.setTasks([]);
      return false;
    };
    mover.setTasks([{ target: 2, slots: [firstHalf] }]);
    await world.writeUntil(() =>
      world.events.includes('slots have not moved, and will be tried again'),
    );
    world.check();
    assert.deepEqual(source.harness.machine.ownedSlots, [[0, 16383]]);
    mover.stop();
  });

  it('never takes slots back by itself', async () => {
    const [source] = world.groups;
    await world.writeUntil(() => world.written.size === 500);
    let isStuck = false;
    world.isLost = (args) => {
      isStuck ||= String(args[0]) === 'holt|finish-move';
      return isStuck;
    };
    const mover = world.moverOf(source);
    mover.setTasks([{ target: 2, slots: [firstHalf] }]);
    await world.writeUntil(() => isStuck);
    for (let i = 0; i < 1000; i += 1) {
      source.harness.nowMs += 1000;
      mover.look();
      await new Promise((resolve) => setImmediate(resolve));
    }
    assert.equal(source.gate.owns(0), false);
    assert.equal(source.gate.isHandingOver, true);
    mover.stop();
  });
});

describe('The mover of cold slots', () => {
  const long = (at: number) => String(at).padEnd(1000, '.');
  let cold: ColdMachine;
  let world: World;
  /** It has the same writes, and keeps its slots. */
  let model: MachineHarness;

  function write(...args: string[]): void {
    assert.deepEqual(cold.runFetched(...args), model.run(...args));
  }

  beforeEach(() => {
    cold = new ColdMachine();
    world = new World(cold);
    model = new MachineHarness();
    model.raiseVersion();
    for (let at = 0; at < 100; at++) {
      write('SET', `string${at}`, long(at));
      write('HSET', `hash${at}`, 'f', long(at));
      write('XADD', 'stream', `${at + 1}`, 'f', long(at).repeat(15));
    }
    // Several batches.
    write('RPUSH', 'list', ...Array.from({ length: 2000 }, (_, at) => long(at)));
    cold.evict();
  });

  afterEach(async () => {
    await world.close();
    cold.stepped.pass(10);
    model.machine.close();
    removeDirectories();
  });

  /** Returns the number of fetches. */
  async function move(duringFetch: (count: number) => void): Promise<number> {
    const [source, { harness: target }] = world.groups;
    const mover = world.moverOf(source);
    mover.setTasks([{ target: 2, slots: [[0, 16383]] }]);
    let count = 0;
    for (let turn = 0; !world.events.includes('slots have moved'); turn++) {
      assert(turn < 5000, String(world.events));
      await new Promise((resolve) => setImmediate(resolve));
      if (target.machine.hasKeysToPurge) target.run('holt|purge-slots');
      if (cold.steps.length === 0) continue;
      duringFetch(++count);
      cold.evict();
      cold.deliver();
    }
    mover.stop();
    assert.equal(target.read('debug|digest', 'digest'), model.read('debug|digest', 'digest'));
    assert.equal(cold.blockingReads, 0);
    assert.equal(cold.machine.cold.readAheadBytes, 0);
    return count;
  }

  it('fetches many values at a time', async () => {
    const count = await move(() => {});
    assert(count > 1 && count < 15, String(count));
  });

  it('sends keys that change or expire during a fetch', async () => {
    await move((count) => {
      for (let at = count; count < 5 && at < 100; at += 5) {
        write('APPEND', `string${at}`, 'more');
        write('PEXPIRE', `hash${at}`, at % 2 === 0 ? '0' : '100000');
      }
    });
  });

  it('begins anew after a flush during a fetch', async () => {
    await move((count) => {
      if (count !== 2) return;
      write('FLUSHALL');
      write('SET', 'string1', long(7));
    });
  });

  it('gives up a try while the disk hangs', async () => {
    await move((count) => {
      if (count !== 1) return;
      cold.stepped.pass(11_000);
    });
    assert(world.events.includes('slots have not moved, and will be tried again'));
  });
});
