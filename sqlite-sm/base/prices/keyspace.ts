// The prices of work that belongs to no particular data type, in the steps of a record (budget.ts).
//
// A released price never changes. To charge more, add a price with an apply version to versions.ts.

/** What the methods of `Budget` charge. */
export const elementPrices = {
  visit: 10,
  /** For an index in memory and a row for live.db. */
  change: 130,
  lateChange: 2000,
  /** A call finds its key and logs it for the undo, besides what it does to elements. */
  changesPerScriptWrite: 2,
  bytesPerStep: 64,
  comparisonsPerStep: 8,
  /** A hash takes much longer than a copy. The price of a search covers a short name. */
  hashedBytesPerStep: 2,
  removedNameByte: 2,
} as const;

/** For each element of a collection that may be packed. */
export const packedPrices = {
  measure: 4,
  /** A change that was undone may have built an index. */
  index: 100,
} as const;

/** For the commands that an import replays. */
export const importPrices = {
  command: 300,
  argument: 30,
} as const;

/** For a change of synonyms or of a dictionary. */
export const wordListPrices = {
  givenWord: 100,
} as const;
