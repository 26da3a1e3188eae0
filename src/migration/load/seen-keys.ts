// Finds repeated keys in constant memory. The server cannot do it: it does not know whether a key
// came from this file, and a dry run has no server.
//
// The first keys are kept as hashes of 96 bits in a table of 32 MiB. Those that do not fit go to a
// temporary SQLite file.

import { Database } from '../../../sqlite-sm/internal.js';
import { DirectoryError } from '../../disk/index.js';

/** Three for the hash, and one for the line. Line 0 marks a free slot. */
const wordsPerSlot = 4;
const initialSlots = 1024;
const loadFactorMax = 0.75;

export class SeenKeys {
  readonly #slotsMax: number;
  #table = new Int32Array(initialSlots * wordsPerSlot);
  #count = 0;
  #overflow: Overflow | undefined;

  /** `slotsMax`: a power of two. */
  constructor(slotsMax = 2 ** 21) {
    this.#slotsMax = slotsMax;
  }

  /** Returns the line at which the key was added before. Throws `DirectoryError`. */
  add(key: string, line: number): number | undefined {
    let a = 1;
    let b = 2;
    let c = 3;
    for (let at = 0; at < key.length; at++) {
      const code = key.charCodeAt(at);
      a = mix(a + code, 0x9e3779b1);
      b = mix(b + a, 0x85ebca6b);
      c = mix(c + b, 0xc2b2ae35);
    }
    const first = this.#table[this.#find(a, b, c) + 3];
    if (first !== 0) return first;
    if (this.#count === this.#slotsMax * loadFactorMax) {
      this.#overflow ??= new Overflow();
      return this.#overflow.add(key, line);
    }
    if (this.#count++ === initialSlots * loadFactorMax) this.#grow();
    this.#insert(a, b, c, line);
    return undefined;
  }

  /** The position of this hash, or of the free slot for it. */
  #find(a: number, b: number, c: number): number {
    const table = this.#table;
    const mask = table.length - 1;
    for (let at = (c * wordsPerSlot) & mask; ; at = (at + wordsPerSlot) & mask) {
      if (table[at + 3] === 0) return at;
      if (table[at] === a && table[at + 1] === b && table[at + 2] === c) return at;
    }
  }

  #insert(a: number, b: number, c: number, line: number): void {
    const at = this.#find(a, b, c);
    this.#table[at] = a;
    this.#table[at + 1] = b;
    this.#table[at + 2] = c;
    this.#table[at + 3] = line;
  }

  /** In one step, so that two large tables never exist together. */
  #grow(): void {
    const old = this.#table;
    this.#table = new Int32Array(this.#slotsMax * wordsPerSlot);
    for (let at = 0; at < old.length; at += wordsPerSlot) {
      if (old[at + 3] !== 0) this.#insert(old[at]!, old[at + 1]!, old[at + 2]!, old[at + 3]!);
    }
  }

  close(): void {
    this.#overflow?.database.close();
  }
}

function mix(value: number, factor: number): number {
  const product = Math.imul(value, factor);
  return product ^ (product >>> 15);
}

class Overflow {
  readonly database = Database.openTemporary();
  readonly #insert;
  readonly #select;

  constructor() {
    this.database.execute(
      'CREATE TABLE seen (key TEXT PRIMARY KEY, line INT) WITHOUT ROWID; BEGIN',
    );
    this.#insert = this.database.prepareWrite('INSERT OR IGNORE INTO seen VALUES (?, ?)');
    this.#select = this.database.prepareColumn<number>('SELECT line FROM seen WHERE key = ?');
  }

  add(key: string, line: number): number | undefined {
    try {
      return this.#insert.run(key, line).changes === 1 ? undefined : this.#select.get(key);
    } catch (cause) {
      throw new DirectoryError(
        `Cannot write a temporary file: ${(cause as Error).message}. Set TMPDIR to a directory ` +
          'with free space',
        { cause },
      );
    }
  }
}
