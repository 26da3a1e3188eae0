// Sums up the occurrences of each term in the document that is being indexed.

import { grown } from '../base/arrays.js';
import type { IndexDefinition } from '../schema/definition.js';
import { legacyFrequencyMax, type Postings } from './postings.js';

const termsPerYield = 1024;

export class DocumentTerms {
  /** The distinct terms, the bits of their fields and their frequencies, up to `#count`. */
  #terms: Uint32Array = new Uint32Array(0);
  #fields: Uint16Array = new Uint16Array(0);
  #frequencies: Float32Array = new Float32Array(0);
  #count = 0;
  /** By term: its position in these arrays, or any number if the document lacks it. */
  #positions: Uint32Array = new Uint32Array(0);
  readonly #countsRepeats: boolean;
  readonly #limit: number;
  /** Of the terms that were moved to the postings. The caller resets it. */
  frequencyMax = 0;

  constructor({ options, isLegacy }: IndexDefinition) {
    this.#countsRepeats = !options.includes('NOFREQS');
    this.#limit = isLegacy ? legacyFrequencyMax : Number.POSITIVE_INFINITY;
  }

  /** Returns whether it is the first occurrence. */
  add(term: number, fields: number, frequency: number): boolean {
    if (term >= this.#positions.length) this.#positions = grown(this.#positions, term + 1);
    const known = this.#positions[term]!;
    if (known < this.#count && this.#terms[known] === term) {
      this.#fields[known]! |= fields;
      if (this.#countsRepeats) this.#frequencies[known]! += frequency;
      return false;
    }
    const at = this.#count++;
    if (at === this.#terms.length) {
      this.#terms = grown(this.#terms, 0);
      this.#fields = grown(this.#fields, 0);
      this.#frequencies = grown(this.#frequencies, 0);
    }
    this.#positions[term] = at;
    this.#terms[at] = term;
    this.#fields[at] = fields;
    this.#frequencies[at] = frequency;
    return true;
  }

  /** Moves some of the terms to the postings. Returns whether more are left. */
  moveTo(postings: Postings, document: number): boolean {
    for (const end = Math.max(0, this.#count - termsPerYield); this.#count > end;) {
      const at = --this.#count;
      const frequency = Math.min(this.#frequencies[at]!, this.#limit);
      postings.add(this.#terms[at]!, document, this.#fields[at]!, frequency);
      this.frequencyMax = Math.max(this.frequencyMax, frequency);
    }
    return this.#count > 0;
  }
}
