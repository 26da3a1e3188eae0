// The libraries of functions that FCALL can call. They are state of the group.

import { NameMap } from '../../base/name-collections.js';
import type { Undo } from '../../memory/undo.js';
import { Library } from '../../script-compiler/library.js';
import type { LibraryFunction } from '../../script-compiler/register-function.js';
import type { LibraryRow } from '../../storage/disk/disk.js';

export interface FoundFunction extends LibraryFunction {
  readonly library: Library;
}

export class LibraryStore {
  readonly #undo: Undo;
  /** Another map after each change. */
  #libraries: ReadonlyMap<string, Library> = new NameMap();
  /** By name in lower case. Undefined until a function is looked for. */
  #functions: ReadonlyMap<string, FoundFunction> | undefined;
  #isChanged = false;

  constructor(undo: Undo) {
    this.#undo = undo;
  }

  /** By name, in the order of names. */
  get libraries(): ReadonlyMap<string, Library> {
    return this.#libraries;
  }

  get functionCount(): number {
    return this.#byFunction.size;
  }

  /** The length of all texts. */
  get byteLength(): number {
    let sum = 0;
    for (const { source } of this.#libraries.values()) sum += source.length;
    return sum;
  }

  /** In any case of letters. */
  findFunction(name: string): FoundFunction | undefined {
    return this.#byFunction.get(name.toLowerCase());
  }

  get #byFunction(): ReadonlyMap<string, FoundFunction> {
    this.#functions ??= functionsOf(this.#libraries.values());
    return this.#functions;
  }

  /** No two of them may have the same name, or a function of the same name. */
  replace(libraries: Iterable<Library>): void {
    const before = this.#libraries;
    const wasChanged = this.#isChanged;
    this.#undo.pushUndo(() => {
      this.#use(before);
      this.#isChanged = wasChanged;
    });
    const byName = [...libraries].sort((a, b) => (a.name < b.name ? -1 : 1));
    this.#use(new NameMap(byName.map((library) => [library.name, library])));
    this.#isChanged = true;
  }

  /** All of them, if something has changed since the last call. */
  takeChanged(): { readonly libraries?: readonly LibraryRow[] } {
    if (!this.#isChanged) return {};
    this.#isChanged = false;
    return {
      libraries: [...this.#libraries.values()].map(({ name, source }) => ({ name, source })),
    };
  }

  /**
   * The group now has `correctedLua`, so their own code may see and register something else.
   */
  correct(): void {
    const before = this.#libraries;
    this.#undo.pushUndo(() => this.#use(before));
    this.#read([...before.values()], true);
  }

  /** As the file has them. `isCorrected`: the group has the feature `correctedLua`. */
  load(rows: readonly LibraryRow[], isCorrected: boolean): void {
    this.#read(rows, isCorrected);
    this.#isChanged = false;
  }

  #read(rows: readonly LibraryRow[], isCorrected: boolean): void {
    this.#use(
      new NameMap(rows.map(({ name, source }) => [name, new Library(name, source, isCorrected)])),
    );
  }

  #use(libraries: ReadonlyMap<string, Library>): void {
    this.#libraries = libraries;
    this.#functions = undefined;
  }
}

/** By name in lower case. */
export function functionsOf(libraries: Iterable<Library>): NameMap<FoundFunction> {
  const found = new NameMap<FoundFunction>();
  for (const library of libraries) {
    for (const each of library.functions) found.set(each.name.toLowerCase(), { ...each, library });
  }
  return found;
}
