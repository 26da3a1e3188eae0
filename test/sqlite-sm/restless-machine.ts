// What has to hold whatever becomes of a replica.
//
// Two machines apply the same entries. One goes on and on. The other is restarted, killed, given its
// own snapshot, and has its write-backs at any time. Both have to answer alike and come to the same
// state. Only the first one gives long replies as `BulksReply`s.

import assert from 'node:assert/strict';
import { packedReply } from '../../resp/index.js';
import {
  type MachineEntry,
  type MachineOptions,
  MemoryBudget,
  type SqliteStateMachine,
} from '../../sqlite-sm/index.js';
import { findSnapshotDamage } from '../../sqlite-sm/storage/disk/integrity.js';
import {
  copyTrustedAsAfterKill,
  makeDirectory,
  openMachine,
  type SeededRandom,
  viewsInto,
} from './machine-fixture.js';
import { readSnapshot, takeSnapshot } from './snapshot-fixture.js';

export async function compareWithRestless(
  entries: readonly MachineEntry[],
  random: SeededRandom,
  options: Partial<MachineOptions> = {},
): Promise<void> {
  const steady = openMachine(makeDirectory(), { ...options, givesBulks: true });
  const restless = new RestlessMachine(entries, options);
  for (const entry of entries) {
    assert.deepEqual(restless.apply(entry), repliesOf(steady, entry));
    assert.deepEqual(dueSoon(restless.machine, entry), dueSoon(steady, entry));
    if (random.below(20) === 0) await restless.suffer(random);
    if (random.below(20) === 0) assert.equal(restless.machine.digest(), steady.digest());
  }
  assert.equal(restless.machine.digest(), steady.digest());
  for (const machine of [restless.machine, steady]) machine.close();
}

/** The second machine has no memory for values: whatever may leave memory soon does. */
export async function compareWithPagedOut(
  entries: readonly MachineEntry[],
  random: SeededRandom,
  options: Partial<MachineOptions> = {},
  entriesPerFault = 100,
): Promise<void> {
  const steady = openMachine(makeDirectory(), options);
  const coldKeys = { fingerprintBits: 4, keptBytes: 0 };
  const paged = new RestlessMachine(entries, { ...options, ...withMemory(1), coldKeys });
  for (const entry of entries) {
    assert.deepEqual(paged.apply(entry), repliesOf(steady, entry));
    assert.deepEqual(dueSoon(paged.machine, entry), dueSoon(steady, entry));
    if (random.below(entriesPerFault) === 0) await paged.suffer(random);
    if (random.below(3) === 0) await pageOut(paged.machine);
    if (random.below(30) !== 0) continue;
    assert.equal(paged.machine.digest(), steady.digest());
    assert.equal(paged.machine.audit.quickSample()!.hash, steady.audit.quickSample()!.hash);
  }
  assert.equal(paged.machine.digest(), steady.digest());
  for (const machine of [paged.machine, steady]) machine.close();
}

/** Its clock is slow, so that values are dropped in few turns. */
export function withMemory(limitBytes: number) {
  let nowMs = 0;
  const monotonicMs = (): number => {
    nowMs += 0.02;
    return nowMs;
  };
  return { memory: new MemoryBudget(limitBytes), clock: { monotonicMs } };
}

/** Lets a machine `withMemory` drop what it can. */
export async function pageOut(machine: SqliteStateMachine): Promise<void> {
  machine.save();
  for (let turn = 0; turn < 5; turn++) await new Promise((resolve) => setImmediate(resolve));
}

/** A restart finds out again what is due when. */
function dueSoon(machine: SqliteStateMachine, { stamp }: MachineEntry): boolean[] {
  return [0, 1, 40, 5_000, 30_000, 1_000_000].map((ms) => machine.hasDueKeys(stamp + ms));
}

function repliesOf(machine: SqliteStateMachine, entry: MachineEntry): Buffer[] {
  const replies: Buffer[] = [];
  machine.apply(entry, {
    reply: (_, reply) => {
      assert(
        !viewsInto(reply, entry.payload),
        'A reply outlives its entry, whose memory is reused',
      );
      replies.push(packedReply(reply));
    },
  });
  return replies;
}

/** It may have to apply again what its file did not have. */
class RestlessMachine {
  readonly #entries: readonly MachineEntry[];
  readonly #options: Partial<MachineOptions>;
  #directory = makeDirectory();
  machine: SqliteStateMachine;

  constructor(entries: readonly MachineEntry[], options: Partial<MachineOptions>) {
    this.#entries = entries;
    this.#options = options;
    this.machine = openMachine(this.#directory, options);
  }

  apply(entry: MachineEntry): Buffer[] {
    return repliesOf(this.machine, entry);
  }

  async suffer(random: SeededRandom): Promise<void> {
    const { appliedIndex } = this.machine;
    switch (random.below(4)) {
      case 0:
        this.machine.save();
        break;
      case 1:
        this.machine.close();
        this.machine = openMachine(this.#directory, this.#options);
        break;
      case 2: {
        const copy = copyTrustedAsAfterKill(this.#directory);
        this.machine.close();
        this.#directory = copy;
        this.machine = openMachine(copy, this.#options);
        assert.equal(this.machine.startedFrom, 'live');
        break;
      }
      default: {
        const { directory } = await takeSnapshot(this.machine);
        assert.equal(findSnapshotDamage(directory), undefined);
        await readSnapshot(this.machine, directory);
      }
    }
    for (const entry of this.#entries.slice(this.machine.appliedIndex, appliedIndex)) {
      this.machine.apply(entry);
    }
  }
}
