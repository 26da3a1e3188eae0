// Collects the options that match the patterns of CONFIG GET.

import { matchesGlob } from '../../sqlite-sm/internal.js';

/** The wildcards of a longer pattern come after more bytes than any name has. */
const patternBytesMax = 1024;

interface Option {
  readonly bytes: Buffer;
  readonly characters: number;
  readonly value: string;
}

/** A bit for each letter that the text has, and one for all digits. */
function charactersOf(text: string): number {
  let bits = 0;
  for (const character of text) {
    if (character >= 'a' && character <= 'z') bits |= 1 << (character.charCodeAt(0) - 0x60);
    else if (character >= '0' && character <= '9') bits |= 1;
  }
  return bits;
}

export class OptionSearch {
  /** A name without wildcards is returned in the case in which it was asked for, as in Redis. */
  readonly found = new Map<string, string>();
  /** The options that have not matched yet. */
  readonly #left = new Map<string, Option>();

  constructor(options: ReadonlyMap<string, string>) {
    for (const [name, value] of options) {
      this.#left.set(name, { bytes: Buffer.from(name), characters: charactersOf(name), value });
    }
  }

  add(given: Buffer): void {
    if (given.length > patternBytesMax) return;
    const asked = given.toString('latin1');
    const text = asked.toLowerCase();
    if (!/[*?[]/.test(text)) return this.#take(text, asked);
    const pattern = Buffer.from(text);
    // A transaction may have millions of patterns, so most names are ruled out without matching.
    const needed = text.includes('[') ? 0 : charactersOf(text);
    this.#left.forEach(({ bytes, characters }, name) => {
      if ((needed & ~characters) === 0 && matchesGlob(pattern, bytes)) this.#take(name, name);
    });
  }

  #take(name: string, shownAs: string): void {
    const option = this.#left.get(name);
    if (option === undefined) return;
    this.#left.delete(name);
    this.found.set(shownAs, option.value);
  }
}
