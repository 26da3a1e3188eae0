// What the loader prints. Any message may quote the file, so control characters are always escaped.

import { once } from 'node:events';
import { DirectoryError } from '../../disk/index.js';
import { Progress } from '../../tooling/progress.js';

const shownCharactersMax = 60;
/** More would push the summary off a terminal. A file or pipe gets all. */
const terminalRowsMax = 20;

/** The row is left out, and the load goes on. Not an `Error`, whose stack trace takes long. */
export class BadRow {
  readonly reason: string;

  constructor(reason: string) {
    this.reason = reason;
  }
}

/** The file cannot be read beyond this line. */
export function lineError(line: number, reason: string): DirectoryError {
  return new DirectoryError(`line ${line}: ${reason}`);
}

export class Report {
  readonly progress: Progress;
  badRowCount = 0;
  readonly #output: NodeJS.WriteStream;
  readonly #errors: NodeJS.WriteStream;
  readonly #repeated = new Map<string, { readonly first: string; count: number }>();

  constructor(output: NodeJS.WriteStream, errors: NodeJS.WriteStream) {
    this.#output = output;
    this.#errors = errors;
    this.progress = new Progress(errors);
  }

  print(text: string): void {
    this.#write(this.#output, text);
  }

  warn(text: string): void {
    this.#write(this.#errors, `warning: ${text}`);
  }

  /** For what may hold for many rows. `end` prints the first of each kind, with their number. */
  warnOfRow(kind: string, line: number, describe: () => string): void {
    const known = this.#repeated.get(kind);
    if (known !== undefined) known.count++;
    else this.#repeated.set(kind, { first: `line ${line}: ${describe()}`, count: 1 });
  }

  badRow(line: number, reason: string): void {
    this.leftOut(`line ${line}: ${reason}`);
  }

  leftOut(text: string): void {
    this.badRowCount++;
    if (!this.#errors.isTTY || this.badRowCount <= terminalRowsMax) this.#write(this.#errors, text);
    else if (this.badRowCount === terminalRowsMax + 1) {
      this.#write(this.#errors, 'more rows are left out. To list all, add: 2> errors.txt');
    }
  }

  /** Messages for a slow reader must not pile up in memory. */
  async drained(): Promise<void> {
    if (this.#errors.writableNeedDrain) await once(this.#errors, 'drain');
  }

  end(): void {
    this.progress.end();
    for (const { first, count } of this.#repeated.values()) {
      this.warn(count === 1 ? first : `${first} (${count} such rows)`);
    }
    this.#repeated.clear();
  }

  #write(stream: NodeJS.WriteStream, text: string): void {
    this.progress.end();
    stream.write(`${printable(text)}\n`);
  }
}

export function printable(text: string): string {
  return text.replace(
    /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

export function shortened(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax)}…` : text;
}

export function quoted(text: string): string {
  return JSON.stringify(shortened(text, shownCharactersMax));
}

export function listed(names: Iterable<string>): string {
  return shortened([...names].map(quoted).join(', '), 1000);
}
