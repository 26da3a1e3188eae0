// How often each command succeeded, with what the others were refused, and what else there was.

import type { Words } from './commands.js';
import type { Refusal } from './skimming-connection.js';

interface Count {
  succeeded: number;
  refused: number;
  lastRefusal: string;
}

const containers = /^(?:xgroup|xinfo|object|script|function|memory|debug)$/;

export class Tally {
  readonly #counts = new Map<string, Count>();
  /** By the first word of the error. */
  readonly #refusals = new Map<string, number>();
  /** Inputs that were taken, and operations that succeeded; how often. */
  readonly #inputs = new Map<string, number>();
  readonly #operations = new Map<string, number>();
  #commands = 0;
  /** The longest that another client has waited. */
  longestWaitMs = 0;
  /** Those that commands have not caused. */
  excusedElections = 0;

  addInput(name: string): void {
    this.#inputs.set(name, (this.#inputs.get(name) ?? 0) + 1);
  }

  addOperation(name: string): void {
    this.#operations.set(name, (this.#operations.get(name) ?? 0) + 1);
  }

  took(inputName: string): number {
    return this.#inputs.get(inputName) ?? 0;
  }

  operated(name: string): number {
    return this.#operations.get(name) ?? 0;
  }

  add(words: Words, refusal: Refusal): void {
    this.#commands += 1;
    const [name, subcommand] = words.slice(0, 2).map((word) => String(word).toLowerCase());
    const fullName = containers.test(name!) ? `${name}|${subcommand}` : name!;
    let count = this.#counts.get(fullName);
    if (count === undefined) {
      count = { succeeded: 0, refused: 0, lastRefusal: '' };
      this.#counts.set(fullName, count);
    }
    if (refusal === undefined) {
      count.succeeded += 1;
      return;
    }
    count.refused += 1;
    count.lastRefusal = refusal.slice(0, 100);
    const code = refusal.split(' ', 1)[0]!;
    this.#refusals.set(code, (this.#refusals.get(code) ?? 0) + 1);
  }

  succeeded(name: string): number {
    return this.#counts.get(name)?.succeeded ?? 0;
  }

  get lines(): readonly string[] {
    const counts = [...this.#counts].sort(([a], [b]) => (a < b ? -1 : 1));
    const cells = counts.map(([name, { succeeded, refused }]) => {
      return `${name} ${succeeded}/${succeeded + refused}`;
    });
    const lines: string[] = [];
    for (let at = 0; at < cells.length; at += 6) lines.push(cells.slice(at, at + 6).join('   '));
    const refusals = [...this.#refusals].map(([code, count]) => `${code} ${count}`);
    const never = counts
      .filter(([, { succeeded }]) => succeeded === 0)
      .map(([name, { lastRefusal }]) => `${name} never succeeded: ${lastRefusal}`);
    const times = [...this.#operations].map(([name, count]) => `${name} ${count}`);
    return [
      ...lines,
      `${this.#commands} commands, ${this.#inputs.size} inputs; ${times.join(', ')}`,
      `others waited up to ${Math.round(this.longestWaitMs)} ms; ` +
        `${this.excusedElections} elections with another cause`,
      `refusals: ${refusals.join(', ')}`,
      ...never,
    ];
  }
}
