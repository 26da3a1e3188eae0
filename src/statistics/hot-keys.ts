// The keys that the clients of a port use most, from a sample of their commands.

import { FrequentItems } from './frequent-items.js';
import { Sampler } from './sampler.js';

export interface HotKey {
  readonly database: number;
  /** As UTF-8, and cut. */
  readonly name: string;
  readonly perSecond: number;
  /** From 0 to 1, of all commands with keys. */
  readonly share: number;
}

/** The uses of keys in the last seconds. */
export interface KeyUses {
  /** Commands with keys. */
  readonly perSecond: number;
  readonly keys: readonly Omit<HotKey, 'share'>[];
}

const countedMax = 100;
const reportedMax = 10;
const nameBytesMax = 200;
/** What is reported covers between one and two of these. */
const windowMs = 5000;

/** Its items are `database name`. */
class Window extends FrequentItems {
  readonly beganMs: number;

  constructor(beganMs: number) {
    super(countedMax);
    this.beganMs = beganMs;
  }
}

export class HotKeys {
  readonly #sampler = new Sampler();
  #earlier: Window;
  #present: Window;
  #turn = 0;

  /** All times are those of a monotonic clock. */
  constructor(nowMs: number) {
    this.#earlier = new Window(nowMs);
    this.#present = new Window(nowMs);
  }

  /** Called for each command that is accepted. */
  see(database: number, keys: readonly Buffer[]): void {
    if (keys.length === 0) return;
    const weight = this.#sampler.pick();
    if (weight === 0) return;
    // One key stands for the command, which may have a million.
    this.#turn += 1;
    const key = keys[this.#turn % keys.length]!;
    const cut = key.length > nameBytesMax ? '…' : '';
    this.#present.add(`${database} ${key.toString('utf8', 0, nameBytesMax)}${cut}`, weight);
  }

  /** Called about once a second. */
  endPeriod(nowMs: number): void {
    this.#sampler.endPeriod();
    if (nowMs - this.#present.beganMs < windowMs) return;
    this.#earlier = this.#present;
    this.#present = new Window(nowMs);
  }

  uses(nowMs: number): KeyUses {
    const seconds = Math.max(1, (nowMs - this.#earlier.beganMs) / 1000);
    const counts = new Map<string, number>();
    for (const [id, { count }] of [...this.#earlier.counts, ...this.#present.counts]) {
      counts.set(id, (counts.get(id) ?? 0) + count);
    }
    const keys = [...counts]
      .sort(([, a], [, b]) => b - a)
      .slice(0, reportedMax)
      .map(([id, count]) => ({
        database: Number.parseInt(id, 10),
        name: id.slice(id.indexOf(' ') + 1),
        perSecond: count / seconds,
      }));
    return { perSecond: (this.#earlier.total + this.#present.total) / seconds, keys };
  }
}

/** The most used keys of several ports together, the most used first. */
export function hottestOf(ports: readonly KeyUses[]): readonly HotKey[] {
  const total = ports.reduce((sum, { perSecond }) => sum + perSecond, 0);
  const merged = new Map<string, HotKey>();
  for (const key of ports.flatMap(({ keys }) => keys)) {
    const id = `${key.database} ${key.name}`;
    const perSecond = key.perSecond + (merged.get(id)?.perSecond ?? 0);
    merged.set(id, { ...key, perSecond, share: perSecond / total });
  }
  return [...merged.values()].sort((a, b) => b.perSecond - a.perSecond).slice(0, reportedMax);
}
