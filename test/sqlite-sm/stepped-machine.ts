// A state machine whose live.db is another thread's, with each step of that in a turn of its own: a
// test says whether a message arrives, a file is synced or a timer fires next.

import assert from 'node:assert/strict';
import {
  type MachineOptions,
  type OpenedDisk,
  SqliteStateMachine,
  serveDisk,
  ThreadDisk,
} from '../../sqlite-sm/index.js';
import type { RowFetcher } from '../../sqlite-sm/internal.js';
import { ManualTimers } from './disk/disk-fixture.js';
import { PortPair } from './disk/port-pair.js';
import { GatedFiles } from './gated-files.js';
import { bootId, copyTrustedAsAfterKill, type SeededRandom } from './machine-fixture.js';

export class SteppedMachine {
  readonly machine: SqliteStateMachine;
  readonly #directory: string;
  readonly #ports = new PortPair();
  readonly #timers = new ManualTimers();
  readonly files = new GatedFiles();
  readonly #disk: ThreadDisk;

  /** Opened, and its keys are yet to be loaded. */
  constructor(directory: string, options: Partial<MachineOptions>, fetcher?: RowFetcher) {
    this.#directory = directory;
    const effects = { files: this.files.files, timers: this.#timers, clock: this.#timers };
    serveDisk(this.#ports.thread, effects);
    let opened: OpenedDisk<ThreadDisk> | undefined;
    const common = { directory, bootId, ...effects, cacheBytes: 256 * 1024 };
    const onFatal = (error: Error): never => {
      throw error;
    };
    ThreadDisk.open({ ...common, port: this.#ports.owner, fetcher, onFatal }, (error, disk) => {
      assert.equal(error, undefined);
      opened = disk;
    });
    this.#ports.deliverAll();
    this.#disk = opened!.disk;
    this.machine = new SqliteStateMachine({ ...common, random: () => 0.5, ...options }, opened!);
  }

  /** One thing that may happen next, if there is any. */
  step(random: SeededRandom): void {
    const choice = random.below(4);
    if (choice === 0) this.#ports.deliver('thread');
    else if (choice === 1) this.#ports.deliver('owner');
    else if (choice === 2 && this.#timers.pending > 0) this.#timers.fire();
    else if (this.files.pending > 0) this.files.step();
  }

  /** Messages and files wait. */
  fireTimers(count: number): void {
    for (let left = count; left > 0 && this.#timers.pending > 0; left--) this.#timers.fire();
  }

  /** Delivers all messages. Files and timers wait. */
  deliverAll(): void {
    this.#ports.deliverAll();
  }

  /** Delivers messages, and fires the timers that are due within this time. */
  pass(ms: number): void {
    let isOver = false;
    this.#timers.after(ms, () => {
      isOver = true;
    });
    while (!isOver) {
      this.deliverAll();
      if (this.files.pending > 0) this.files.step();
      else this.#timers.fire();
    }
  }

  until(random: SeededRandom, isDone: () => boolean): void {
    for (let i = 0; !isDone(); i++) {
      assert(i < 1_000_000, 'It never happens');
      this.step(random);
    }
  }

  /** The directory as a start would find it if the process died now. */
  copy(): string {
    return copyTrustedAsAfterKill(this.#directory);
  }

  /** The process dies. Returns the directory as the next one finds it. */
  kill(): string {
    const copy = this.copy();
    this.#disk.close();
    this.#ports.thread.end(new Error('its owner is gone'));
    return copy;
  }
}
