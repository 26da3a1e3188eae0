// Limits the cost of a record: a command, a script, or all commands of a transaction together.
//
// Nothing else happens while a replica runs a record, so a record is ended that would take minutes,
// or make gigabytes from a few bytes. The limits allow what Redis does in some seconds. All
// replicas have to end it at the same point, so the cost depends on the state and the record alone:
// on elements and bytes, never on a clock, nor on how the elements lie in memory.
//
// The price audit (test/price-audit/) checks that no command costs ten times its price.
//
// A new command need not do anything for it. Keys, strings and the containers of elements count
// what a command reads and writes through them. Only work that grows faster than that has to be
// counted by the command, before it is done:
//
//   keyspace.budget.spend(rows * columns);
//
// Scripts draw on the same budget: see script-compiler/script-budget.ts.

import { errorReply } from '../../resp/internal.js';
import { elementPrices } from './prices/keyspace.js';
import { applyVersionMax, type Features, featuresAt, type Prices, pricesAt } from './versions.js';

/**
 * The same on all replicas, so these are no options; only tests change them. A step is worth about
 * ten nanoseconds, and the group's work budget multiplies the steps (group-state/work-budget.ts).
 * `bytes`: what may be written or copied, and what one command may replace, which is kept for the
 * undo until it is complete. `cheapChanges`: see `Allowance`.
 */
export const recordLimits = {
  steps: 1_000_000_000,
  bytes: 256 * 1024 * 1024,
  cheapChanges: 2_100_000,
};
/**
 * A command that is alone in its record may use this many times the bytes. It cannot write and
 * answer much more than the data that exists, and its client has asked for a large answer.
 */
export const loneCommandFactor = 4;

/**
 * Job queues empty a queue with one script. So a script earns these steps for each key that it
 * deletes, up to a share of the record's own. That is enough for half a million jobs of BullMQ,
 * while an endless loop that deletes nothing is ended as soon as without it.
 */
const stepsPerDeletedKey = 4000;
const earnedShareMax = 1.5;

/** How often the steps of the scripts in one entry are halved at most: see `beginScript`. */
const halvingsMax = 10;

/** The price of a search or a change covers a name or an element of this length. */
const shortNameBytes = 64;
/** The work between two calls of `onProgress`, in steps, and the least that a charge counts as. */
const progressSteps = 20_000;
const chargeSteps = 20;
/** The memory of a small JavaScript object, besides the bytes that are in it. */
const objectBytes = 100;

export interface Allowance {
  steps: number;
  bytes: number;
  /**
   * How often a change of an element is paid for: once in a transaction, and twice in a script,
   * which may have to undo it. 0 for a command alone, whose changes are bounded by its arguments
   * and the data, and in apply versions below 8.
   */
  changeWeight: number;
  /**
   * Changes left before each costs `elementPrices.lateChange` more. A record that has made so
   * many has outgrown the processor's caches and has much to undo. Infinite in apply versions
   * below 9.
   */
  cheapChanges: number;
  /** Scripts whose compilation it has paid for, by `keyOfSource`. */
  compiled: Map<string, object> | undefined;
  /** @internal See types/stream/disk-price.ts. */
  streamAccesses?: number;
  /** @internal See `Budget.earn`. */
  earnedSteps?: number;
  /** @internal */
  trimmedBytes?: number;
  /** @internal */
  paidBlocks?: Set<string> | undefined;
}

/** Thrown to end the running command, which is then undone. */
export class BeyondBudgetError extends Error {}

export const beyondBudget = errorReply(
  'ERR This takes more time or memory than a command, script or transaction may. It was undone',
);

/** Ends the errors of scripts that an administrator can let through. */
export const workBudgetHint = 'HOLT SET-WORK-BUDGET can allow more time';
export const scriptBeyondBudget = errorReply(`${beyondBudget.text}. ${workBudgetHint}`);

const unlimited: Allowance = {
  steps: Number.POSITIVE_INFINITY,
  bytes: Number.POSITIVE_INFINITY,
  changeWeight: 0,
  cheapChanges: Number.POSITIVE_INFINITY,
  compiled: undefined,
  streamAccesses: 0,
  earnedSteps: 0,
  trimmedBytes: 0,
  paidBlocks: undefined,
};

export class Budget {
  /** Used again for each record. */
  readonly #ofRecord: Allowance = { ...unlimited };
  /** The steps and bytes that the running command may still use. */
  left: Allowance = unlimited;
  /** Steps of a record, where it has fewer than `recordLimits` says. */
  stepsMax: number | undefined;
  /** @internal The work budget of the group. */
  factor = 1;
  /** @internal The same, as it was when the running record began. */
  recordFactor = 1;
  /** What the last record has cost. */
  lastSteps = 0;
  /** Scripts of the running entry that were aborted at a limit. Only writes count. */
  abortedScripts = 0;
  /** Called now and then while a command works, because no timer runs meanwhile. */
  onProgress: (() => void) | undefined;
  #replacedBytes = 0;
  #stepsUntilProgress = progressSteps;
  readonly #applyVersion: () => number;

  constructor(applyVersion = () => applyVersionMax) {
    this.#applyVersion = applyVersion;
  }

  /** The prices that depend on the apply version. */
  get prices(): Prices {
    return pricesAt(this.#applyVersion());
  }

  /** Those of the same version, for code that has no keyspace. */
  get features(): Features {
    return featuresAt(this.#applyVersion());
  }

  /** A record follows. There is no limit between two records. */
  begin(bytes = recordLimits.bytes): void {
    const allowance = this.#ofRecord;
    this.recordFactor = this.factor;
    allowance.steps = this.stepsMax ?? this.factor * recordLimits.steps;
    allowance.bytes = bytes;
    allowance.changeWeight = 0;
    allowance.cheapChanges = Number.POSITIVE_INFINITY;
    allowance.compiled = undefined;
    allowance.streamAccesses = 0;
    allowance.earnedSteps = 0;
    allowance.trimmedBytes = 0;
    allowance.paidBlocks = undefined;
    this.left = allowance;
  }

  /** To be called after `begin`. */
  limitCheapChanges(): void {
    this.#ofRecord.cheapChanges = recordLimits.cheapChanges;
  }

  /** The record is this command alone. */
  beginLone(): void {
    if (this.left !== unlimited) this.left.bytes *= loneCommandFactor;
  }

  /** @internal A script has deleted so many keys. Returns the steps that the record gains. */
  earn(keyCount: number): number {
    const { left } = this;
    if (left === unlimited) return 0;
    const { earnedSteps = 0 } = left;
    const earnedMax = earnedShareMax * this.recordFactor * recordLimits.steps;
    const steps = Math.min(keyCount * stepsPerDeletedKey, earnedMax - earnedSteps);
    left.earnedSteps = earnedSteps + steps;
    left.steps += steps;
    return steps;
  }

  /**
   * A script is about to run. Each aborted script halves the steps of the later ones in its entry,
   * so a pipeline of a thousand endless loops costs about as much as three of them.
   */
  beginScript(): void {
    const { left, abortedScripts } = this;
    if (abortedScripts === 0 || left === unlimited) return;
    const steps = (this.factor * recordLimits.steps) / 2 ** Math.min(abortedScripts, halvingsMax);
    left.steps = Math.min(left.steps, steps);
  }

  /** Returns the weight that it had. */
  weighChanges(weight: number): number {
    const before = this.left.changeWeight;
    if (this.left !== unlimited) this.left.changeWeight = weight;
    return before;
  }

  /** The record can run the script again without paying for its compilation. */
  keepCompiled(key: string, script: object): void {
    const { left } = this;
    if (left === unlimited) return;
    left.compiled ??= new Map();
    left.compiled.set(key, script);
  }

  end(): void {
    const { steps, earnedSteps = 0 } = this.left;
    this.lastSteps = this.recordFactor * recordLimits.steps + earnedSteps - steps;
    this.left = unlimited;
  }

  /** Originals that an earlier command of the record had to keep no longer count. */
  beginCommand(): void {
    this.#replacedBytes = 0;
  }

  /** A command of the record has used it up. */
  get isSpent(): boolean {
    return this.left.steps < 0 || this.left.bytes < 0;
  }

  spend(steps: number): void {
    const { left } = this;
    left.steps -= steps;
    if (left.steps < 0) throw new BeyondBudgetError();
    this.noteWork(steps);
  }

  /** @internal Does nothing in apply versions without the price, even if the budget is used up. */
  spendFor(price: keyof Prices, count: number): void {
    const steps = this.prices[price];
    if (steps > 0) this.spend(steps * count);
  }

  /** Counts work for `onProgress` only: the apply version has no price for it. */
  noteWork(steps: number): void {
    this.#stepsUntilProgress -= chargeSteps + steps;
    if (this.#stepsUntilProgress > 0) return;
    this.#stepsUntilProgress = progressSteps;
    this.onProgress?.();
  }

  /** An element is looked up by a name of so many bytes. */
  findName(byteLength: number): void {
    if (byteLength > shortNameBytes) this.spend(byteLength / elementPrices.hashedBytesPerStep);
  }

  /** An element of so many bytes is hashed or gets new memory. Its price covers a short one. */
  handle(byteLength: number): void {
    if (byteLength > shortNameBytes) this.spend(this.prices.longElementByte * byteLength);
  }

  /** Elements with names of so many bytes leave an index, and an undo may put them back. */
  removeNames(byteLength: number): void {
    this.spend(this.left.changeWeight * elementPrices.removedNameByte * byteLength);
  }

  /** So many elements are looked at. */
  visit(count: number): void {
    this.spend(count * elementPrices.visit);
  }

  /** So many elements are added, changed or removed. */
  change(count: number): void {
    const weight = this.left.changeWeight;
    if (weight === 0) return;
    this.spend(weight * count * elementPrices.change);
    this.#countChanges(count);
  }

  /** A script has called a write command. */
  scriptWrite(): void {
    if (this.left.changeWeight !== 0) this.#countChanges(elementPrices.changesPerScriptWrite);
  }

  /** A script has failed. `cheapChanges`: as it began. Undoing its changes counts them again. */
  undoScript(cheapChanges: number): void {
    const { left } = this;
    if (left.cheapChanges === cheapChanges) return;
    left.cheapChanges = Math.max(0, 2 * left.cheapChanges - cheapChanges);
  }

  #countChanges(count: number): void {
    const { left } = this;
    const cheap = Math.min(count, left.cheapChanges);
    left.cheapChanges -= cheap;
    if (cheap < count) this.spend((count - cheap) * elementPrices.lateChange);
  }

  /** So many bytes are looked at. */
  read(byteLength: number): void {
    if (byteLength >= elementPrices.bytesPerStep)
      this.spend(byteLength / elementPrices.bytesPerStep);
  }

  /** A pattern is compared with a text: at worst all of it from every byte on. */
  match(pattern: Uint8Array, text: Uint8Array): void {
    this.spend((pattern.length * text.length) / elementPrices.comparisonsPerStep);
  }

  /** So many bytes are about to be written, or to be kept in another form. */
  write(byteLength: number): void {
    const { left } = this;
    left.bytes -= byteLength;
    if (left.bytes < 0) throw new BeyondBudgetError();
    this.read(byteLength);
  }

  /** So many bytes are about to get objects of their own: for a reply, or to be sorted. */
  copy(byteLength: number, objectCount = 1): void {
    this.write(byteLength + objectCount * objectBytes);
  }

  /** A copy of so many bytes is changed, and the original kept. */
  replace(byteLength: number): void {
    this.#replacedBytes += byteLength;
    if (this.#replacedBytes > recordLimits.bytes && this.left !== unlimited) {
      throw new BeyondBudgetError();
    }
    this.read(byteLength);
  }

  /** `work` costs nothing: not all replicas do it, or not in the same way. */
  free(work: () => void): void {
    const { left } = this;
    this.left = unlimited;
    try {
      work();
    } finally {
      this.left = left;
    }
  }
}
