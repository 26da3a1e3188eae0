// Runs one command on a shape, measures it, and undoes it.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { isErrorReply, type Reply } from '../../resp/index.js';
import { dataCommands } from '../../sqlite-sm/apply/commands.js';
import { decodePermissions } from '../../sqlite-sm/apply/permissions-codec.js';
import { BeyondBudgetError, beyondBudget } from '../../sqlite-sm/base/budget.js';
import { applyVersionMax } from '../../sqlite-sm/base/versions.js';
import { changeFeeds } from '../../sqlite-sm/feeds/definitions.js';
import { attachFeeds } from '../../sqlite-sm/feeds/machine-feeds.js';
import { CommandTable } from '../../sqlite-sm/keyspace/command-api/table.js';
import { PackedElements } from '../../sqlite-sm/keyspace/containers/packed-elements.js';
import type { Keyspace } from '../../sqlite-sm/keyspace/keyspace.js';
import { ScriptRunner } from '../../sqlite-sm/scripts/script-runner.js';
import type { Disk } from '../../sqlite-sm/storage/disk/disk.js';
import { creation } from '../sqlite-sm/feeds/feed-group.js';
import { makeWrittenKeyspace } from '../sqlite-sm/keyspace-fixture.js';
import { type Argument, toBuffer } from '../sqlite-sm/machine-fixture.js';
import type { Shape } from '../sqlite-sm/types/samples.js';
import type { Meter } from './meters.js';

export const modes = ['alone', 'in a transaction', 'in a failing script'] as const;
export type Mode = (typeof modes)[number];

export interface Measurement {
  readonly error: string | undefined;
  /** What the budget was charged. */
  readonly steps: number;
  readonly bytes: number;
  /** What the meter has shown, and what the next write-back would store. */
  readonly usedSteps: number;
  readonly storedBytes: number;
}

const commands = new CommandTable(dataCommands);
const script = ['eval', "for _ = 1, 3 do redis.pcall(unpack(ARGV)) end error('undone')", '0'];
const madeAtMs = 1_000_000;
/** Elements that a shape gives a short time have expired by then. */
const nowMs = 2_000_000;
const rowBytes = 16;

export class Subject {
  readonly #keyspace: Keyspace;
  readonly #meter: Meter;
  readonly #warmUp: Buffer[] | undefined;
  #rowBytes = 0;
  readonly #sizeBefore: number;

  /** The keys `k` and `other` have the shape. `isIndexed`: also if it would be packed. */
  constructor(shape: Shape, meter: Meter, isIndexed = false) {
    const { keyspace, changes } = makeWrittenKeyspace({} as Disk, () => undefined as never);
    this.#keyspace = keyspace;
    this.#meter = meter;
    this.#warmUp = shape.warmUp?.map(toBuffer);
    keyspace.applyVersion = applyVersionMax;
    const ignore = () => {};
    keyspace.scriptRunner = new ScriptRunner(commands, decodePermissions, {
      publish: ignore,
      onRefusal: ignore,
    });
    const isFull = Object.getOwnPropertyDescriptor(PackedElements.prototype, 'isFull')!;
    if (isIndexed) Object.defineProperty(PackedElements.prototype, 'isFull', { get: () => true });
    for (const args of [...shape.make('k'), ...shape.make('other')]) {
      const reply = this.#execute(args.map(toBuffer), madeAtMs);
      if (isErrorReply(reply)) throw new Error(`${shape.title}: ${args[0]}: ${reply.text}`);
      keyspace.settle();
    }
    Object.defineProperty(PackedElements.prototype, 'isFull', isFull);
    const { elements } = changes;
    const { put, defer } = elements;
    elements.put = (code, collection, element) => {
      this.#rowBytes += rowBytes + element.name.length + (element.value?.length ?? 0);
      put.call(elements, code, collection, element);
    };
    elements.defer = (code, collection, source, addedBytes) => {
      this.#rowBytes += addedBytes;
      defer.call(elements, code, collection, source, addedBytes);
    };
    this.#sizeBefore = this.#size();
  }

  /** From now on a change feed with all values covers all keys. */
  addFeed(): void {
    const keyspace = this.#keyspace;
    attachFeeds(keyspace, assert.ifError);
    for (const db of [0, 1]) changeFeeds(keyspace, creation('feed VALUES BOTH', db));
    keyspace.settle();
    assert(keyspace.feeds.capture !== undefined);
  }

  get isPacked(): boolean {
    this.#keyspace.enter(0, nowMs, nowMs);
    const collection = this.#keyspace.peekCollection(Buffer.from('k'));
    return collection !== undefined && collection.data.large === undefined;
  }

  dump(): Buffer {
    return this.#execute(['dump', 'k'].map(toBuffer), nowMs) as Buffer;
  }

  measure(given: readonly Argument[], mode: Mode): Measurement {
    const keyspace = this.#keyspace;
    const { budget } = keyspace;
    const isScript = mode === 'in a failing script';
    const args = [...(isScript ? script : []), ...given].map(toBuffer);
    const { isWrite } = commands.find(args[0]!)!;
    const counter = keyspace.numbers.last;
    if (this.#warmUp !== undefined && !isScript) this.#execute(this.#warmUp, nowMs);
    budget.begin();
    budget.limitCheapChanges();
    if (mode === 'alone') budget.beginLone();
    else budget.weighChanges(1);
    // A record pays once for compiling a script, and that would hide the price of its calls.
    if (isScript) this.#execute([...script, 'dbsize'].map(toBuffer), nowMs);
    const before = { ...budget.left };
    this.#rowBytes = 0;
    const start = this.#meter.now();
    const reply = this.#execute(args, nowMs);
    keyspace.feeds.capture?.endRecord(nowMs);
    const usedSteps = this.#meter.now() - start;
    // What a script earns by deleting keys is no part of a price.
    const steps = before.steps + budget.left.earnedSteps! - budget.left.steps;
    const bytes = before.bytes - budget.left.bytes;
    budget.end();
    const growth = isWrite && !isScript ? this.#size() - this.#sizeBefore : 0;
    // A command alone may write again what there is. Only a transaction can repeat that.
    const rewritten = mode === 'in a transaction' ? this.#rowBytes + Math.min(0, growth) : 0;
    const storedBytes = Math.max(growth, rewritten);
    keyspace.rollBack(counter);
    for (const { outbox } of keyspace.feeds.all) outbox.removeThrough(outbox.last);
    const error = isErrorReply(reply) ? reply.text : undefined;
    return { error, steps, bytes, usedSteps, storedBytes };
  }

  #execute(args: readonly Buffer[], atMs: number): Reply {
    const keyspace = this.#keyspace;
    keyspace.enter(0, atMs, atMs);
    keyspace.budget.beginCommand();
    try {
      return keyspace.execute(commands.find(args[0]!)!, args);
    } catch (error) {
      if (error instanceof BeyondBudgetError) return beyondBudget;
      throw error;
    }
  }

  /** Of the keys that forms name. It includes copies, which are no rows until the write-back. */
  #size(): number {
    const keyspace = this.#keyspace;
    let size = 0;
    for (const db of [0, 1]) {
      keyspace.enter(db, nowMs, nowMs);
      for (const name of ['k', 'other', 'new'].map((each) => Buffer.from(each))) {
        const { count = 0, byteLength } = keyspace.peekCollection(name)?.measure() ?? {};
        size += rowBytes * count + (byteLength ?? keyspace.strings.peekLength(name));
      }
    }
    return size;
  }
}
