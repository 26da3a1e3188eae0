// Slots move between two groups while plain clients count: whatever happens, each command counts
// once, and in its place.

import assert from 'node:assert/strict';
import { firstSingleShardDatabase, keySlot, type SlotRange } from '../../../../sqlite-sm/index.js';
import type { InternalCommand } from '../../../../src/group/proposals.js';
import { SlotGate } from '../../../../src/group/slots/slot-gate.js';
import { SlotMover } from '../../../../src/group/slots/slot-mover.js';
import { GroupCommands } from '../../../../src/link/group-commands.js';
import type { PendingCommand } from '../../../../src/link/pending-command.js';
import { removeDirectories, SeededRandom } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, type ScriptedGroup, ScriptedProxy } from './scripted-groups.js';

const firstHalf: SlotRange = [0, 8191];

/** The leaders of a group, one after the other, as far as slots are concerned. */
class MovingGroup {
  readonly group: ScriptedGroup;
  readonly gate: SlotGate;
  readonly mover: SlotMover;
  readonly #moved = new Map<number, number>();
  /** What the mover has proposed and is not applied. */
  readonly #proposed = new Set<InternalCommand>();

  constructor(proxy: ScriptedProxy, group: ScriptedGroup) {
    this.group = group;
    const { world, view } = proxy;
    const { harness } = group;
    const { machine } = harness;
    harness.raiseVersion();
    this.gate = new SlotGate(machine);
    group.owns = (slot) => this.gate.owns(slot);
    group.handingOver = () => (this.gate.isHandingOver ? 'briefly' : 'no');
    group.ownerOf = (slot) => this.#moved.get(slot) ?? (this.gate.isHandingOver ? 0 : undefined);
    const timers = world.timersFor(() => true);
    const self = this;
    this.mover = new SlotMover({
      group: group.group,
      machine,
      log: {
        get isServing() {
          return group.leader !== undefined;
        },
        get term() {
          return group.term;
        },
        nowMs: () => harness.nowMs,
        reserve: (byteLength, context) => this.#reserve(byteLength, context),
        get batchBuffer() {
          return self.group.leader!.batchBuffer;
        },
      },
      gate: this.gate,
      useVersion: () => true,
      connect: (target) =>
        new GroupCommands({
          group: target,
          view,
          connect: ({ replicaId }, done) => proxy.connect(replicaId, done),
          incarnation: proxy.world.chance().bytes(16),
          server: Buffer.alloc(16, 100 + group.group),
          timers,
          monotonicMs: () => world.nowMs,
          settings: { electionHoldMs: 3000, slowlogLogSlowerThan: -1 },
          onEvent: () => {},
        }),
      timers,
      monotonicMs: () => world.nowMs,
      clientCommands: () => 0,
      bytesPerSecondMax: () => 0,
      onSent: () => {},
      onMoved: (slots, target) => {
        for (const [first, last] of slots) {
          for (let slot = first; slot <= last; slot += 1) this.#moved.set(slot, target);
        }
      },
      onDecided: () => {},
      onEvent: () => {},
    });
  }

  #reserve(byteLength: number, context: InternalCommand): number {
    this.#proposed.add(context);
    const settle = (): void => {
      if (this.#proposed.delete(context)) context.done();
    };
    const pending = { connection: { settle, flush: () => {} } };
    return this.group.leader!.reserve(byteLength, pending as unknown as PendingCommand);
  }

  lead(at: number, fate: 'kept' | 'lost'): void {
    this.group.lead(at, fate);
    for (const context of this.#proposed) context.done();
    this.#proposed.clear();
    this.mover.look();
  }

  /** As housekeeping does it. */
  cleanUp(): void {
    const { harness } = this.group;
    if (harness.machine.hasKeysToPurge && this.group.leader?.taken.length === 0) {
      harness.run('holt|purge-slots');
    }
    this.mover.look();
  }

  get isBusy(): boolean {
    const { incomingMoves, outgoingMoves } = this.group.harness.machine;
    return incomingMoves.length + outgoingMoves.length > 0;
  }
}

/**
 * Counts in keys of its own, some commands at a time, and checks every answer. In a single-shard
 * database it does so in transactions over keys of any slots.
 */
class Counter {
  readonly #client: PlainClient;
  readonly #isSingleShard: boolean;
  readonly #keys: readonly string[];
  readonly #counts = new Map<string, number>();
  #expected = '';
  #answer = '';
  answered = 0;

  constructor(client: PlainClient, name: string, database: number) {
    this.#client = client;
    this.#isSingleShard = database >= firstSingleShardDatabase;
    client.send(`SELECT ${database}`);
    this.#expected = '+OK';
    this.#keys = Array.from({ length: 40 }, (_, at) => `${name}:${at}`);
  }

  goOn(random: SeededRandom): void {
    this.#answer = `${this.#answer} ${this.#client.take()}`.trim();
    assert(this.#expected.startsWith(this.#answer), `${this.#answer} instead of ${this.#expected}`);
    if (this.#answer !== this.#expected) return;
    this.answered += 1;
    this.#answer = '';
    if (this.#isSingleShard) return this.#countTwice(random);
    const key = random.pick(this.#keys);
    const lines: string[] = [];
    const answers: string[] = [];
    for (let i = 1 + random.below(5); i > 0; i -= 1) {
      const count = this.#counts.get(key) ?? 0;
      if (random.below(3) === 0 && count > 0) {
        lines.push(`GET ${key}`);
        answers.push(`$${String(count).length} ${count}`);
      } else {
        lines.push(`INCR ${key}`);
        answers.push(`:${count + 1}`);
        this.#counts.set(key, count + 1);
      }
    }
    this.#expected = answers.join(' ');
    this.#client.send(...lines);
  }

  #countTwice(random: SeededRandom): void {
    const answers = [random.pick(this.#keys), random.pick(this.#keys)].map((key) => {
      const count = (this.#counts.get(key) ?? 0) + 1;
      this.#counts.set(key, count);
      return { line: `INCR ${key}`, answer: `:${count}` };
    });
    this.#client.send('MULTI', ...answers.map(({ line }) => line), 'EXEC');
    const counts = answers.map(({ answer }) => answer).join(' ');
    this.#expected = `+OK +QUEUED +QUEUED *2 ${counts}`;
  }

  get isAnswered(): boolean {
    return this.#answer === this.#expected;
  }
}

describe('A proxy while slots move', () => {
  let proxy: ScriptedProxy;
  let groups: readonly [MovingGroup, MovingGroup];

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 12000], [12001, 16383]);
    const [first, second] = proxy.groups.map((group) => new MovingGroup(proxy, group));
    groups = [first!, second!];
  });
  afterEach(() => {
    for (const { mover } of groups) mover.stop();
    proxy.close();
    removeDirectories();
  });

  const isWith = ({ group }: MovingGroup): boolean => {
    const { machine } = group.harness;
    return machine.ownsSlot(0) && machine.ownsSlot(4000) && machine.ownsSlot(8191);
  };

  for (const seed of [1, 2, 3, 4, 5, 6]) {
    const hasElections = seed > 2;
    it(`answers as if they did not${hasElections ? ', with changes of leaders' : ''} (seed ${seed})`, async () => {
      const random = new SeededRandom(seed);
      // The slots of databases 18 and 20 are among those that move.
      const clients = [0, 0, 0, 3, 18, 20].map((database, at) => {
        return new Counter(proxy.client(), `c${at}`, database);
      });
      for (const [from, to] of [
        [0, 1],
        [1, 0],
        [0, 1],
      ] as const) {
        const [source, target] = [groups[from]!, groups[to]!];
        target.mover.setTasks([]);
        source.mover.setTasks([{ target: target.group.group, slots: [firstHalf] }]);
        let rounds = 0;
        while (!isWith(target) || groups.some(({ isBusy }) => isBusy)) {
          rounds += 1;
          assert(rounds < 5000, `the slots do not arrive: ${proxy.events.slice(-3)}`);
          for (const client of clients) client.goOn(random);
          if (hasElections && random.below(60) === 0) {
            random.pick(groups).lead(random.below(3), random.pick(['kept', 'lost']));
          }
          for (const group of groups) group.cleanUp();
          await proxy.world.runWithPromises(random.below(10));
        }
      }
      for (let i = 0; i < 500 && !clients.every(({ isAnswered }) => isAnswered); i += 1) {
        await proxy.world.runWithPromises(20);
        for (const client of clients) if (!client.isAnswered) client.goOn(random);
      }
      assert(clients.every(({ answered }) => answered > 20));
      assert.equal(proxy.groups[0]!.harness.machine.ownsSlot(keySlot(Buffer.from('b'))), false);
    });
  }

  it('counts every key once [slow]', async () => {
    const client = proxy.client();
    const names = Array.from({ length: 200 }, (_, at) => `key${at}`);
    client.ask(...names.map((name) => `SET ${name} 1`));
    const sizes = new Set<string>();
    for (let moves = 0; moves < 10; moves += 1) {
      const [source, target] = moves % 2 === 0 ? groups : groups.toReversed();
      target!.mover.setTasks([]);
      source!.mover.setTasks([{ target: target!.group.group, slots: [firstHalf] }]);
      while (!isWith(target!) || groups.some(({ isBusy }) => isBusy)) {
        client.send('DBSIZE');
        let answer = '';
        while (answer === '') {
          for (const group of groups) group.cleanUp();
          await proxy.world.runWithPromises(1);
          answer = client.take();
        }
        sizes.add(answer);
      }
    }
    assert.deepEqual([...sizes], [':200']);
  });

  it('deletes all keys, also those of slots that are just being handed over', async () => {
    const client = proxy.client();
    const names = Array.from({ length: 200 }, (_, at) => `key${at}`);
    client.ask(...names.map((name) => `SET ${name} 1`));
    const [source, target] = groups;
    source.mover.setTasks([{ target: 2, slots: [firstHalf] }]);
    while (!source.gate.isHandingOver) await proxy.world.runWithPromises(1);
    client.send('FLUSHALL', 'SET later 1');
    while (!isWith(target) || groups.some(({ isBusy }) => isBusy)) {
      for (const group of groups) group.cleanUp();
      await proxy.world.runWithPromises(10);
    }
    await proxy.world.runWithPromises(1000);
    assert.equal(client.take(), '+OK +OK');
    assert.equal(client.ask('KEYS *'), '*1 $5 later');
  });
});
