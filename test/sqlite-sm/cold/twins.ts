// One machine has all entries in memory. The other evicts all the time, has its write-backs and
// fetches at any moment, and is killed now and then.

import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { Budget } from '../../../sqlite-sm/base/budget.js';
import {
  findCommand,
  keySlot,
  type MachineEntry,
  MemoryBudget,
  raiseVersionArgs,
  type SqliteStateMachine,
  takeSlotsArgs,
} from '../../../sqlite-sm/index.js';
import { packRelease, twoPhaseArgs } from '../../../sqlite-sm/internal.js';
import {
  type Argument,
  encodeBatch,
  encodeTransactionRecord,
  makeDirectory,
  openMachine,
  type SeededRandom,
  type ShownReply,
  show,
} from '../machine-fixture.js';
import { SteppedMachine } from '../stepped-machine.js';
import { SteppedFetcher } from './stepped-fetcher.js';
import { readFetching } from './stream-fixture.js';

export const keys = ['{t}a', '{t}b'];

const coldKeys = { fingerprintBits: 4, keptBytes: 0 };

class Twins {
  readonly hot = openMachine(makeDirectory());
  readonly memory = new MemoryBudget(1);
  readonly #random: SeededRandom;
  readonly #entries: MachineEntry[] = [];
  readonly #fetchSteps: (() => void)[] = [];
  #prices: number[] = [];
  stepped: SteppedMachine;

  constructor(random: SeededRandom) {
    this.#random = random;
    this.stepped = this.#open(makeDirectory());
    const { end } = Budget.prototype;
    const note = ({ left }: Budget) => this.#prices.push(left.steps, left.bytes);
    mock.method(Budget.prototype, 'end', function (this: Budget) {
      note(this);
      end.call(this);
    });
  }

  get nowMs(): number {
    return 1_000_000 + this.#entries.length;
  }

  #open(directory: string): SteppedMachine {
    const fetcher = new SteppedFetcher((step) => this.#fetchSteps.push(step));
    const stepped = new SteppedMachine(directory, { memory: this.memory, coldKeys }, fetcher);
    let isLoaded = false;
    stepped.machine.load((error) => {
      assert.ifError(error);
      isLoaded = true;
    });
    stepped.until(this.#random, () => isLoaded);
    for (const entry of this.#entries.slice(stepped.machine.appliedIndex))
      stepped.machine.apply(entry);
    return stepped;
  }

  restart(): void {
    this.#fetchSteps.length = 0;
    this.stepped = this.#open(this.stepped.kill());
  }

  step(): void {
    this.stepped.step(this.#random);
    this.#fetchSteps.splice(this.#random.below(this.#fetchSteps.length), 1)[0]?.();
  }

  /** Both must give the same result, at the same price. */
  compare<Result>(work: (machine: SqliteStateMachine) => Result): Result {
    const [cold, hot] = [this.stepped.machine, this.hot].map((machine) => {
      this.#prices = [];
      return { result: work(machine), price: this.#prices.slice(-2) };
    });
    assert.deepEqual(cold, hot);
    return hot!.result;
  }

  run(args: Argument[], db = 0): ShownReply {
    const payload = encodeBatch([args], { db });
    const index = this.#entries.length + 1;
    const entry = { index, term: 1, stamp: this.nowMs + 1, kind: 'command', payload } as const;
    this.#entries.push(entry);
    // The command does not wait for this fetch, so it changes data that is being read.
    const { cold, coldForecast } = this.stepped.machine;
    const release = cold.fetch(coldForecast.ofRecords(payload), () => release());
    return this.compare((machine) => {
      let shown: ShownReply = null;
      machine.apply(entry, { reply: (_, reply) => (shown = show(reply)) });
      assert.doesNotMatch(String(shown), /internal error/);
      return shown;
    });
  }

  read(args: string[]): void {
    this.compare((machine) => readFetching(machine, args, this.nowMs, () => this.step()).reply);
  }

  /** A slice ends at each fetch and has a budget of its own, so only the replies are the same. */
  readInSlices(args: string[]): void {
    const [cold, hot] = [this.stepped.machine, this.hot].map(
      (machine) => readFetching(machine, args, this.nowMs, () => this.step()).reply,
    );
    assert.deepEqual(cold, hot);
  }

  dryRun(commands: string[][], commits: boolean): void {
    const parts = [encodeTransactionRecord(commands.map((args) => encodeBatch([args])))];
    const slots = [keySlot(Buffer.from('t'))];
    const lock = this.run(
      twoPhaseArgs.hold({ batchId: 'r', coordinator: 1, slots, parts }),
    ) as number;
    const [outcome] = this.compare(
      ({ twoPhase }) => twoPhase.dryRun(twoPhase.locks[0]!, 1).outcomes,
    );
    this.run(
      twoPhaseArgs.release(
        packRelease({ lock, parts: commits && outcome!.kind === 'ran' ? [0] : [] }),
      ),
    );
  }
}

/** Runs so many random commands on both, with reads, dry runs, samples and restarts among them. */
export function compareTwins(
  random: SeededRandom,
  commands: { next(): string[] },
  { applyVersion, count }: { applyVersion: number; count: number },
): void {
  const twins = new Twins(random);
  twins.run(raiseVersionArgs(applyVersion));
  twins.run(takeSlotsArgs([[0, 16383]]));
  for (let i = 0; i < count; i++) {
    const args = commands.next();
    const isRead = args[0] !== 'EVAL' && findCommand(Buffer.from(args[0]!))?.isWrite === false;
    if (args[0] === 'XINFO' || !isRead) twins.run(args);
    else twins.read(args);
    if (random.below(30) === 0)
      twins.dryRun(
        [1, 2, 3, 4].map(() => commands.next()).filter(([name]) => name !== 'EVAL'),
        i % 2 === 0,
      );
    if (random.below(150) === 0) twins.run(['MOVE', keys[1]!, String(i % 2)], 1 - (i % 2));
    if (random.below(700) === 0) twins.run(random.pick([['SWAPDB', '0', '1'], ['FLUSHDB']]));
    if (random.below(10) === 0)
      twins.stepped.machine.audit.scrub(() => assert.fail('a difference'));
    if (random.below(5) === 0) twins.stepped.pass(5);
    for (let steps = random.below(30); steps > 0; steps--) twins.step();
    if (random.below(100) === 0) twins.restart();
    if (i % 50 < 49) continue;
    twins.compare(({ audit }) => [audit.digest(), audit.quickSample()!.hash]);
    twins.read(['memory|usage', '', keys[0]!, 'SAMPLES', '0']);
    twins.readInSlices(['debug|digest-value', '', ...keys]);
  }
  const { cold } = twins.memory;
  const blocking = cold.total('blockingReads');
  assert(blocking > 200 && cold.reads > blocking + 50, `${blocking} of ${cold.reads} reads`);
  twins.stepped.kill();
  twins.hot.close();
}
