// The clients of a run with a change feed, its partitions between groups, and its final checks.

import assert from 'node:assert/strict';
import type { SqliteStateMachine } from '../../../sqlite-sm/index.js';
import { slotOfKey } from '../../checkers/databases.js';
import { shuffled } from '../../faults/seeded-random.js';
import type { SimWorld } from '../../faults/sim-world.js';
import type { Cluster } from '../cluster.js';
import type { Plan } from '../plan.js';
import { type Action, ActionClient } from '../searches/client.js';
import type { SlotMoves } from '../slot-moves.js';
import type { Transcript } from '../transcript.js';
import type { Watchers } from '../watchers.js';
import { checkKey, follows } from './checker.js';
import { FeedObserver, readEvents, readState } from './observer.js';
import { streamKey, tagCount, Writers } from './writers.js';

export interface FeedsOptions {
  readonly world: SimWorld;
  readonly transcript: Transcript;
  readonly plan: Plan;
  readonly groups: readonly { readonly cluster: Cluster; readonly watchers: Watchers }[];
}

const pauseMsMax = 100;
const creationMsMax = 300;
const partitionMsMax = 600;
const flushShare = 0.15;

export class Feeds {
  readonly clients: readonly ActionClient[];
  readonly #options: FeedsOptions;
  readonly #writers: Writers;
  readonly #observer = new FeedObserver();
  #isFilled = false;
  #groupPartitions = 0;

  constructor(options: FeedsOptions) {
    const { world, plan, groups } = options;
    this.#options = options;
    this.#writers = new Writers(world, () => groups.flatMap(({ cluster }) => cluster.servers));
    for (const { cluster, watchers } of groups) {
      watchers.onEntry = (_, machine) => this.#observer.onApplied(cluster.group.group, machine);
    }
    const common = { ...options, database: '0', pauseMsMax, delayMsMax: plan.clientDelayMsMax };
    this.clients = Array.from({ length: plan.feeds!.writers }, (_, at) => {
      const keys: string[] = [];
      const nextAction = () => (at === 0 ? this.#administer(keys) : this.#writers.change(keys));
      return new ActionClient({ ...common, number: at + 1, nextAction });
    });
  }

  /** The first writer also creates the feed, and flushes. */
  *#administer(keys: string[]): Action {
    const { world, plan } = this.#options;
    const writers = this.#writers;
    if (!this.#isFilled) {
      this.#isFilled = yield* writers.fill();
      if (!this.#isFilled) return false;
      yield creationMsMax * world.random();
    }
    if (!writers.hasFeed) return yield* writers.createFeed();
    const isFlush = plan.feeds!.hasFlushes && world.random() < flushShare;
    return yield* isFlush ? writers.flush() : writers.change(keys);
  }

  /** Returns when there are keys. The faults begin then, so they also meet the feed's creation. */
  start(msMax: number, moves: SlotMoves | undefined): void {
    const { world, plan, groups } = this.#options;
    const isFilled = world.run(msMax, () => this.#isFilled);
    assert(isFilled, 'The first keys could not be written');
    // Many random plans change nothing, or are replaced before they are carried out.
    for (const key of [streamKey, ...[1, 2].map(() => `{${world.integer(2, tagCount)}}`)]) {
      world.after(0.5 * plan.safetyMs * world.random() ** 2, () => {
        const slot = slotOfKey(key);
        const owner = groups.find(({ cluster }) => cluster.leader?.process.machine.ownsSlot(slot));
        if (owner !== undefined) moves?.moveAway(slot, owner.cluster.group.group);
      });
    }
    if (plan.groups === 1 || plan.rates.partition === 0) return;
    world.after(plan.safetyMs * (0.2 + 0.3 * world.random()), () => this.#partitionGroups());
  }

  /** `Faults` divides a group. This lets one commit and hand slots over while it cannot deliver. */
  #partitionGroups(): void {
    const { world, groups, transcript } = this.#options;
    const [one, other] = shuffled(groups, world.random).map(({ cluster }) => cluster);
    transcript.tell(`partition: group ${one!.group.group} from group ${other!.group.group}`);
    this.#groupPartitions += 1;
    const change = (verb: 'cut' | 'mend'): void => {
      for (const { id, network } of one!.servers) {
        for (const peer of other!.servers) {
          network[verb](id, peer.id);
          network[verb](peer.id, id);
        }
      }
    };
    change('cut');
    world.after(partitionMsMax * world.random(), () => change('mend'));
  }

  /** Of the leaders. */
  get #machines(): readonly SqliteStateMachine[] {
    return this.#options.groups.flatMap(({ cluster }) => cluster.leader?.process.machine ?? []);
  }

  /** No slot is between two groups, and no event is still to come, not even of a key that is due. */
  get isDrained(): boolean {
    return this.#machines.every(
      (machine) =>
        machine.outgoingMoves.length === 0 &&
        !machine.hasDueKeys(machine.timeMs) &&
        machine.feeds.all.every(
          ({ outbox, progress }) => outbox.count + progress.scans.length === 0,
        ),
    );
  }

  describeBacklog(): string {
    const all = this.#machines.map((machine) => ({
      outgoingMoves: machine.outgoingMoves,
      hasDueKeys: machine.hasDueKeys(machine.timeMs),
      feeds: machine.feeds.statuses.map(({ definition: _, ...status }) => status),
    }));
    return `The feed never catches up: ${JSON.stringify(all)}`;
  }

  /** When all groups are at rest. */
  check(): void {
    const { events, outboxBytesMax } = this.#observer;
    const { writes, flushCount } = this.#writers;
    const hasFlushes = flushCount > 0;
    const ownerOf = (key: string) => this.#machines.find((each) => each.ownsSlot(slotOfKey(key)))!;
    const hasCause: Record<string, boolean> = {
      overflow: outboxBytesMax >= this.#options.plan.feeds!.outboxBytes,
      'stream-deleted': hasFlushes,
      flush: hasFlushes,
      'initial-done': true,
    };
    for (const [at, event] of events.entries()) {
      const { key, reason, seq } = event;
      const isExpected = key === undefined ? hasCause[reason ?? event.event!] : writes.has(key);
      assert(isExpected, `An event has no cause: ${JSON.stringify(event)}`);
      // One log entry may append events and flush them.
      assert(follows(event, events[at - 1]) || reason === 'stream-deleted', `seq jumps to ${seq}`);
    }
    const lastDeletion = events.findLastIndex(({ reason }) => reason === 'stream-deleted');
    const kept = events.slice(Math.max(0, lastDeletion));
    assert.deepEqual(readEvents(ownerOf(streamKey), 0), kept, 'Entries of the stream have changed');
    const doneCount = this.#count('initial-done');
    const hasJumps = Number(events.at(-1)?.seq) > events.length;
    assert(doneCount === 1 || (doneCount === 0 && hasJumps), `INITIAL ends ${doneCount} times`);
    for (const [key, ofKey] of writes) {
      checkKey({ key, writes: ofKey, final: readState(ownerOf(key), key), hasFlushes }, events);
    }
  }

  get coverage(): Readonly<Record<string, number>> {
    return {
      feedEvents: this.#observer.events.length,
      initialEvents: this.#count('initial'),
      expiryEvents: this.#count('expired') + this.#count('hexpired'),
      flushEvents: this.#count('flush'),
      overflowGaps: this.#count('overflow'),
      deletedStreams: this.#count('stream-deleted'),
      groupPartitions: this.#groupPartitions,
      ...this.#observer.counts,
    };
  }

  /** Gaps are counted by their reasons. */
  #count(name: string): number {
    return this.#observer.events.filter(({ event, reason }) => (reason ?? event) === name).length;
  }
}
