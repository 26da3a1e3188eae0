// A machine without memory for values, whose fetches the test delivers by hand.

import assert from 'node:assert/strict';
import {
  applyVersionMax,
  type MachineEntry,
  type MachineOptions,
  MemoryBudget,
  raiseVersionArgs,
  takeSlotsArgs,
} from '../../../sqlite-sm/index.js';
import {
  type Argument,
  encodeBatch,
  makeDirectory,
  type ShownReply,
  show,
} from '../machine-fixture.js';
import { SteppedMachine } from '../stepped-machine.js';
import { SteppedFetcher } from './stepped-fetcher.js';

export class ColdMachine {
  readonly directory = makeDirectory();
  readonly memory = new MemoryBudget(1);
  /** One for each read that is under way. */
  readonly steps: (() => void)[] = [];
  readonly fetcher = new SteppedFetcher((step) => this.steps.push(step));
  readonly stepped: SteppedMachine;
  nowMs = 1_000_000;

  constructor(options: Partial<MachineOptions> = {}) {
    this.stepped = new SteppedMachine(
      this.directory,
      { memory: this.memory, ...options },
      this.fetcher,
    );
    this.machine.load(assert.ifError);
    this.stepped.pass(10);
    this.run(...raiseVersionArgs(applyVersionMax));
    this.run(...takeSlotsArgs([[0, 16383]]));
  }

  get machine() {
    return this.stepped.machine;
  }

  get blockingReads(): number {
    return this.memory.cold.total('blockingReads');
  }

  entry(payload: Buffer, index = this.machine.appliedIndex + 1): MachineEntry {
    return { index, term: 1, stamp: this.nowMs, kind: 'command', payload };
  }

  /** Applies a command at once, without fetching ahead. */
  run(...args: Argument[]): ShownReply {
    const replies: ShownReply[] = [];
    this.machine.apply(this.entry(encodeBatch([args])), {
      reply: (_, reply) => replies.push(show(reply)),
    });
    return replies[0]!;
  }

  /** Fetches its keys first, as a replica does. Earlier fetches go on waiting. */
  runFetched(...args: Argument[]): ShownReply {
    const { cold, coldForecast } = this.machine;
    const earlier = this.steps.splice(0);
    const release = cold.fetch(coldForecast.ofRecords(encodeBatch([args])), () => {});
    this.deliver();
    cold.fetches.goOn();
    this.steps.push(...earlier);
    const reply = this.run(...args);
    release();
    return reply;
  }

  /** Writes back, and evicts everything that may leave memory. */
  evict(): void {
    this.machine.save();
    this.stepped.pass(200);
  }

  /** Each read that is under way takes one of its two steps. */
  step(): void {
    for (const step of this.steps.splice(0)) step();
  }

  /** Completes all fetches, and those that follow from them. */
  deliver(): void {
    while (this.steps.length > 0) this.step();
  }

  close(): void {
    this.stepped.kill();
  }
}
