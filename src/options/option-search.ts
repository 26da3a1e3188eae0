// Collects the options that match the patterns of CONFIG GET.

import { matchesGlob } from '../../sqlite-sm/index.js';

/** The wildcards of a longer pattern come after more bytes than any name has. */
const patternBytesMax = 1024;

export class OptionSearch {
  /** A name without wildcards is returned in the case in which it was asked for, as in Redis. */
  readonly found = new Map<string, string>();
  /** The options that have not matched yet. */
  readonly #left = new Map<string, { readonly bytes: Buffer; readonly value: string }>();

  constructor(options: ReadonlyMap<string, string>) {
    for (const [name, value] of options) this.#left.set(name, { bytes: Buffer.from(name), value });
  }

  add(given: Buffer): void {
    if (given.length > patternBytesMax) return;
    const asked = given.toString('latin1');
    const text = asked.toLowerCase();
    if (!/[*?[]/.test(text)) return this.#take(text, asked);
    const pattern = Buffer.from(text);
    for (const [name, { bytes }] of this.#left) {
      if (matchesGlob(pattern, bytes)) this.#take(name, name);
    }
  }

  #take(name: string, shownAs: string): void {
    const option = this.#left.get(name);
    if (option === undefined) return;
    this.#left.delete(name);
    this.found.set(shownAs, option.value);
  }
}
