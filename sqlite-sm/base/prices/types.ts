// What the data types charge besides their containers, in the steps of a record (budget.ts).
//
// A released price never changes. To charge more, add a price with an apply version to versions.ts.

export const stringPrices = {
  digest: 500,
  digestBytesPerStep: 4,
  lcsCellsPerStep: 4,
} as const;

export const geoPrices = {
  polygonVertex: 1000,
} as const;

export const streamPrices = {
  /** Each field and value from which an idempotent id is computed. */
  hashedPair: 500,
  hashedBytesPerStep: 4,
  producerChange: 2000,
  referenceLookup: 200,
  /** The cost of finding a pending entry and updating the claim queue. */
  claimQueue: 1000,
} as const;

/** With the feature `streamLookupPrices`. */
export const streamLookupPrices = {
  lookup: 100,
  /** An entry is found by going through its page. */
  entry: 400,
  rank: 300,
  visit: 400,
  copy: 200,
  trim: 10,
  /** For each element of a stream that may be packed: a search passes them all. */
  pass: 4,
  /** The same for a search by rank, which compares them all. */
  rankPass: 14,
  /** For each element that a visit of such a stream may have to sort. */
  sort: 100,
  /** The price of all searches by rank of a command, in earlier versions. */
  releasedSearch: 10_000,
} as const;

export const bloomPrices = {
  /** The price of computing the size of a sub-filter, and of reading its shape. */
  sizing: 2000,
  shape: 50,
} as const;

export const jsonPrices = {
  // Parsing and formatting
  parsedValue: 30,
  parsedByte: 0.5,
  rewrittenToken: 40,
  roundedNumber: 150,
  mappedMember: 40,
  formattedToken: 12,
  cborItem: 40,
  roundedCborNumber: 150,

  // Paths and reads
  pathByte: 15,
  match: 10,
  search: 5,
  scannedByte: 0.2,
  skippedPiece: 1,
  readFloat: 20,
  view: 8,
  sortedMember: 100,
  /** Entering a container costs as much as this many comparisons. */
  containerComparisons: 7,
  /** An exception takes much longer than a reply. */
  error: 500,

  // Changes
  edit: 25,
  piece: 200,
  cutByte: 0.5,
  storedFloat: 15,
  mergedMember: 40,
  integerPower: 200,
  /** For each step that Lua counts for a power. */
  floatPower: 14,
} as const;

/** For the regular expressions of JSON paths. */
export const regexPrices = {
  // Compiling
  pattern: 3000,
  patternByte: 300,
  instruction: 250,
  unicodeClass: 20_000,
  foldedRange: 500_000,
  /** One that ends with an escape of at most nine bits. */
  shortFoldedRange: 10_000,
  /** `\W` within brackets becomes a list of its ranges. */
  listedClass: 200_000,
  /** Closing a group copies its instructions, and may sort its classes again. */
  nestedInstruction: 4,
  nestedClass: 5000,

  // Matching
  test: 100,
  character: 2,
  executedInstruction: 3,
  /** An assertion, a large class or a letter of either case needs a lookup in a table. */
  lookup: 12,
} as const;

export const vectorPrices = {
  // Arguments
  parsedValue: 15,
  /** For normalizing and quantizing. */
  dimensionsPerStep: 4,

  // Searches
  distance: 30,
  comparison: 3,
  comparedBytesPerStep: 32,
  hit: 100,

  // DUMP and RESTORE
  rdbNumber: 2,
  rdbElement: 100,
  chainedElement: 200,
} as const;

/** For the FILTER of VSIM. */
export const filterPrices = {
  parsedByte: 20,
  call: 30,
  term: 2,
  attributeBytesPerStep: 4,
  member: 15,
  escape: 8,
  conversion: 30,
} as const;

export const suggestionPrices = {
  /** For validating and folding a string. */
  textByte: 4,
  lookup: 100,
  /** A change compares names, with a cache miss for each doubling of the dictionary. */
  doubling: 20,
  query: 300,
  probe: 25,
  dumpedElement: 40,
} as const;
