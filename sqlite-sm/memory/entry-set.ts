// A set of entries as bits, which are read in order. It takes as much memory as it has to, however
// often an entry is added, and needs no sorting: live.db is written much faster by rising ids, and
// keys that were added one after another have neighbouring entries.

/** Entries of a piece: few enough to be looked through at once. */
const pieceLength = 16 * 1024;
const bitsOfWord = 32;

/** Filled and copied from between two yields: most sets are small, and many are empty. */
const entriesOfPiece = new Uint32Array(pieceLength);

/** The number of the piece in which `inPieces` yields this entry. */
export function pieceOf(entry: number): number {
  return Math.floor(entry / pieceLength);
}

export class EntrySet {
  readonly #pieces: (Uint32Array | undefined)[] = [];

  add(entry: number): void {
    const at = pieceOf(entry);
    let words = this.#pieces[at];
    if (words === undefined) {
      words = new Uint32Array(pieceLength / bitsOfWord);
      this.#pieces[at] = words;
    }
    const word = (entry % pieceLength) >>> 5;
    words[word] = (words[word] as number) | (1 << (entry & 31));
  }

  /** @internal */
  has(entry: number): boolean {
    const word = this.#pieces[pieceOf(entry)]?.[(entry % pieceLength) >>> 5] ?? 0;
    return (word & (1 << (entry & 31))) !== 0;
  }

  /** The entries by rising number, some thousand at a time. None is added meanwhile. */
  *inPieces(): Generator<Uint32Array, undefined> {
    for (const [at, words] of this.#pieces.entries()) {
      if (words === undefined) continue;
      let count = 0;
      for (let index = 0; index < words.length; index++) {
        for (let rest = words[index] as number; rest !== 0; rest &= rest - 1) {
          const bit = bitsOfWord - 1 - Math.clz32(rest & -rest);
          entriesOfPiece[count] = at * pieceLength + index * bitsOfWord + bit;
          count++;
        }
      }
      yield entriesOfPiece.slice(0, count);
    }
  }
}
