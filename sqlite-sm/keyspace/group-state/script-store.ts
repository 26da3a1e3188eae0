// The scripts that EVALSHA can run. They are state of the group: a script that one replica knows is
// known to all.
//
// SCRIPT LOAD keeps a script until SCRIPT FLUSH. One that came with EVAL may be evicted by later
// ones, as in Redis since 7.4, because some programs write their data into the text. A client that
// sends EVALSHA must be ready to send EVAL.

import type { Undo } from '../../memory/undo.js';
import type { ScriptRow } from '../../storage/disk/disk.js';

const evaluatedMax = 500;
const evaluatedBytesMax = 4 * 1024 * 1024;

/** For statistics. */
export interface ScriptCounts {
  /** Scripts that EVALSHA can run. */
  readonly count: number;
  /** The length of their texts. */
  readonly bytes: number;
  /** Libraries, with the functions that FCALL can call. */
  readonly libraryCount: number;
  readonly functionCount: number;
  readonly libraryBytes: number;
}

export const noScripts: ScriptCounts = {
  count: 0,
  bytes: 0,
  libraryCount: 0,
  functionCount: 0,
  libraryBytes: 0,
};

export class ScriptStore {
  readonly #undo: Undo;
  /** By digest. */
  readonly #scripts = new Map<string, ScriptRow>();
  #byteLength = 0;
  /** Scripts that came with EVAL, by rising number. */
  readonly #evaluated: ScriptRow[] = [];
  #evaluatedBytes = 0;
  #lastNumber = 0;
  /** Rows of the file that are outdated. */
  #changed = new Set<string>();
  #removed: number[] = [];

  constructor(undo: Undo) {
    this.#undo = undo;
  }

  get count(): number {
    return this.#scripts.size;
  }

  /** The length of all texts. */
  get byteLength(): number {
    return this.#byteLength;
  }

  /** By rising number. */
  get rows(): Iterable<ScriptRow> {
    return [...this.#scripts.values()].sort((a, b) => a.number - b.number);
  }

  /** `sha1` in lower case. */
  find(sha1: string): ScriptRow | undefined {
    return this.#scripts.get(sha1);
  }

  /**
   * Returns how many others it has driven out. Nothing happens when the script is known and
   * `isLoaded` changes nothing.
   */
  add(sha1: string, source: string, isLoaded: boolean): number {
    const known = this.#scripts.get(sha1);
    if (known !== undefined && (known.isLoaded || !isLoaded)) return 0;
    if (known === undefined) this.#setLastNumber(this.#lastNumber + 1);
    const script = { number: known?.number ?? this.#lastNumber, sha1, source, isLoaded };
    this.#replace(known, script);
    const before = this.#scripts.size;
    while (!isLoaded && this.#isFull && this.#evaluated[0] !== script) {
      this.#replace(this.#evaluated[0], undefined);
    }
    return before - this.#scripts.size;
  }

  flush(): void {
    if (this.#scripts.size === 0) return;
    for (const script of this.rows) this.#replace(script, undefined);
    this.#setLastNumber(0);
  }

  get #isFull(): boolean {
    return this.#evaluated.length > evaluatedMax || this.#evaluatedBytes > evaluatedBytesMax;
  }

  #setLastNumber(number: number): void {
    const before = this.#lastNumber;
    this.#lastNumber = number;
    this.#undo.pushUndo(() => {
      this.#lastNumber = before;
    });
  }

  /** Adds, removes or replaces one script, at a cost that does not grow with the loaded ones. */
  #replace(before: ScriptRow | undefined, after: ScriptRow | undefined): void {
    const { sha1, number } = (before ?? after) as ScriptRow;
    const wasChanged = this.#changed.delete(sha1);
    if (after === undefined) this.#removed.push(number);
    else this.#changed.add(sha1);
    this.#swap(before, after);
    this.#undo.pushUndo(() => {
      this.#swap(after, before);
      if (after === undefined) this.#removed.pop();
      if (wasChanged) this.#changed.add(sha1);
      else this.#changed.delete(sha1);
    });
  }

  #swap(before: ScriptRow | undefined, after: ScriptRow | undefined): void {
    const evaluated = this.#evaluated;
    if (before !== undefined) {
      this.#scripts.delete(before.sha1);
      this.#countBytes(before, -1);
      if (!before.isLoaded) evaluated.splice(evaluated.indexOf(before), 1);
    }
    if (after === undefined) return;
    this.#scripts.set(after.sha1, after);
    this.#countBytes(after, 1);
    if (after.isLoaded) return;
    evaluated.splice(evaluated.findLastIndex(({ number }) => number < after.number) + 1, 0, after);
  }

  #countBytes({ source, isLoaded }: ScriptRow, sign: 1 | -1): void {
    this.#byteLength += sign * source.length;
    if (!isLoaded) this.#evaluatedBytes += sign * source.length;
  }

  /** The changes since the last call. */
  takeChanged(): { readonly scripts: ScriptRow[]; readonly removedScripts: number[] } {
    const scripts = [...this.#changed].map((sha1) => this.#scripts.get(sha1) as ScriptRow);
    const removedScripts = this.#removed;
    this.#changed = new Set();
    this.#removed = [];
    return { scripts, removedScripts };
  }

  /** As the file has them. */
  load(rows: readonly ScriptRow[]): void {
    for (const row of this.rows) this.#swap(row, undefined);
    for (const row of rows) this.#swap(undefined, row);
    this.#lastNumber = rows.at(-1)?.number ?? 0;
    this.#changed = new Set();
    this.#removed = [];
  }
}
