// `--key-template`: text with placeholders, as in `book:{id}`. `{{` and `}}` are literal braces.

import { UsageError } from '../../tooling/exit.js';
import { BadRow, quoted } from './report.js';

const rowNumber = '#';

export class KeyTemplate {
  /** The columns or members that a row needs. */
  readonly fields: readonly string[];
  readonly #placeholders: string[] = [];
  /** The text before each placeholder, and after the last. */
  readonly #literals = [''];

  /** Throws `UsageError`. */
  constructor(template: string) {
    for (const [token, name] of template.matchAll(/\{\{|\}\}|\{([^{}]+)\}|./gs)) {
      if (token === '{' || token === '}') {
        throw new UsageError(
          `--key-template has a stray "${token}". For a brace in the key, write it twice`,
        );
      }
      if (name === undefined) this.#literals[this.#placeholders.length] += token[0]!;
      else {
        this.#placeholders.push(name);
        this.#literals.push('');
      }
    }
    if (this.#placeholders.length === 0) {
      throw new UsageError("--key-template needs a field in braces, as in 'book:{id}'");
    }
    this.fields = this.#placeholders.filter((name) => name !== rowNumber);
  }

  /** What all keys begin with. */
  get prefix(): string {
    return this.#literals[0]!;
  }

  keyOf(row: number, textOf: (field: string) => string | undefined): string | BadRow {
    let key = this.prefix;
    for (let at = 0; at < this.#placeholders.length; at++) {
      const name = this.#placeholders[at]!;
      const text = name === rowNumber ? String(row) : textOf(name);
      if (!text) return new BadRow(`it has no ${quoted(name)} for the key`);
      key += text + this.#literals[at + 1]!;
    }
    return key;
  }
}
