// The table of apply versions: which features and prices each of them introduces.
//
// All replicas of a group must get the same results from an entry, also those of an older release.
// So the group raises its apply version through its log, once all members know the new one. Every
// change of a result, a price or a stored form is a feature here, and the old behaviour stays for
// lower versions. Code asks `featuresAt` for a feature, and never compares the numbers.
//
// A new command needs no feature: its row has an `applyVersion`. A released number never changes.

/** The newest version that this program can apply. A newer program wrote any higher one. */
export const applyVersionMax = 22;

/** The first apply version of each feature. */
export const featureVersions = {
  /** Values with elements, their tables, and the present indexes of the table of keys. */
  collections: 2,
  /** HELP ends with "Print this help.". */
  shortHelpEnding: 2,

  streams: 3,
  /** Databases 16 to 31. */
  singleShardDatabases: 3,
  /** The size of collections does not limit how many keys expire at once. */
  expiryCountsOnlyStrings: 3,

  /** Each command of the log has a budget. */
  commandBudget: 4,
  /** The replies of a transaction are limited by their packed size. */
  packedReplyLimit: 4,
  /** Records and moved strings may exceed the limits of earlier releases. */
  longRecords: 4,
  /** Scripts and libraries have the corrected globals, conversions and limits. */
  correctedLua: 4,
  /** Scripts can call INFO, WAIT and a few more server commands. */
  serverCommandsInScripts: 4,
  /** RESTORE reads a type by the RDB version of the payload, and not always as Valkey does. */
  restoreByRdbVersion: 4,
  /** A write that leaves a collection as it is keeps the version of its key. */
  unchangedKeepsVersion: 4,
  /** Random elements with a negative count have Redis' range, and a lower limit of bytes. */
  randomElementLimits: 4,
  /** HELP lists the present subcommands. */
  presentHelp: 4,
  hscanNoValues: 4,
  /** XREAD with `+`. */
  xreadLastEntry: 4,

  /** Records say what the users of their scripts may do. */
  scriptUsers: 5,
  /** Scripts take the subcommands of HOLT for unknown commands. */
  hiddenInternalCommands: 5,
  /** A hash reports `listpack` up to 512 fields instead of 128. */
  largerHashListpacks: 5,
  /** SINTERCARD with LIMIT first looks at members from everywhere in a set. */
  sampledIntersections: 5,

  twoPhaseCommit: 6,

  /** The scripts and commands of a record share one budget. */
  recordBudget: 7,
  /** A two-phase commit can split element moves, and correct what it has assumed about them. */
  twoPhaseCorrections: 7,
  /** A two-phase commit can have commands without keys, and keep its scripts. */
  twoPhaseKeyless: 7,
  /** A two-phase commit keeps the versions of copied keys that it has not changed. */
  twoPhaseKeepsVersions: 7,
  /** The state of two-phase commits continues in further rows from a smaller size on. */
  shortTwoPhaseRow: 7,
  /** A script that sees only a part of the cluster cannot use commands about all keys. */
  partialViewErrors: 7,
  /** RESTORE reads what Redis 8.6 to 8.10 and Valkey 9.1 write. */
  redis8Payloads: 7,
  /** SORT takes patterns that stay in the slot of its key. */
  sortPatternsInSlot: 7,
  /** SORT sorts a set for a script, even with `BY nosort`. */
  sortOrdersSetsForScripts: 7,
  /** Approximate trimming counts the deleted entries of a stream's first node. */
  streamNodeGaps: 7,
  /** GETEX PERSIST does not change a key without an expiry. */
  getexKeepsPersistentKeys: 7,

  /** The budget also pays for searches in sorted sets, and for rollbacks. */
  fullCost: 8,
  /** A command of this or a later version runs over several groups only if all of them know it. */
  versionCheckOverGroups: 8,

  /** The changes of a record cost more after the first two million. */
  cheapChangeLimit: 9,
  /** The price of storing a script does not depend on the number of stored scripts. */
  scriptStoreWithoutCopy: 9,

  /** Memory layout does not affect lexicographical ranges over different scores. */
  layoutFreeLexRanges: 10,
  /** Memory layout affects neither the price of a partial string write nor the budget of reads. */
  layoutFreePrices: 10,
  /** A scan of a collection in a script returns all of it. */
  wholeScansInScripts: 10,
  /** COMMAND in a script is priced by the commands of its version, but at least of this one. */
  commandInfoPrice: 10,

  /** The data commands and options of Redis 8.8 and Valkey 9.1, and the version that says so. */
  redis88Commands: 11,
  /** Streams store producers, released entries and the queues of XREADGROUP CLAIM. */
  redis88Streams: 11,
  chargedPendingRemovals: 11,

  chargedFlushes: 12,

  /** COPY of a collection, and the undo of a script that has copied one. */
  chargedCopies: 13,
  /** Searches by a name that comes from another collection, as in SINTER. */
  chargedNameLookups: 13,
  chargedRankRemovals: 13,
  chargedSamples: 13,
  /** Streams pay for lookups and skipped pending entries, and not for a copy of their first. */
  streamLookupPrices: 13,
  /** XNACK stores an id once, however often it is named. */
  mergedReleases: 13,
  /** Consumer groups count read entries and their lag as Redis 8.8 does. */
  redis88StreamProgress: 13,
  /** DUMP of a stream includes its producers and released entries. */
  wholeStreamDumps: 13,
  /** Writes take their options in every order that Redis 8.8 or Valkey 9.1 accepts. */
  anyOptionOrder: 13,
  /** BITCOUNT and BITPOS refuse an invalid range, also for a missing key. */
  earlyBitRangeErrors: 13,
  /** A HyperLogLog with appended bytes is read as Redis 8.8 does. */
  hyperLogLogAppendedBytes: 13,
  /** A second BY of SORT does not turn sorting on again. */
  sortStaysUnsorted: 13,
  /** A range of ranks ignores `LIMIT offset -1`. */
  rankRangeIgnoresLimit: 13,
  /** Scripts have `os`, XREAD with BLOCK, and Redis 8.8's INFO, key flags and ACL check. */
  redis88Scripts: 13,
  /** An import copies the key if a lexicographical range has no defined result. */
  importCopiesLexRanges: 13,
  failback: 13,
  /** The leader logs blocked commands for their clients. */
  delegatedWaits: 13,

  /** Types with codes from 7 on, which are modules in Redis, and the table of their elements. */
  moduleTypes: 14,
  bloomFilters: 14,
  jsonDocuments: 14,
  /** The catalog of indexes. */
  search: 14,

  vectorSets: 15,

  /** A replica that has skipped a command can have its keys compared. */
  keyComparison: 16,
  /** A sample of the state limits the bytes of collections, and not only their elements. */
  boundedSamples: 16,

  /** Corrections of what search indexes and finds. See `isLegacy` of `IndexDefinition`. */
  correctedSearch: 16,

  /** A regular expression in a JSON path is priced by its text, once for each command. */
  pricedPatterns: 16,
  /** Its classes and word boundaries are those of Unicode. */
  unicodePatterns: 16,
  /** In the filter of a JSON path, `!=` negates `==`, and any of several values may match. */
  anyValueFilters: 16,
  /** Names in JSON paths may have `+` and `~`, and a search reads `$name` as `$.name`. */
  correctedPaths: 16,
  /** Documents keep numbers that a short float holds exactly, and calculate with all integers. */
  exactJsonNumbers: 16,
  /** JSON.GET with FORMAT STRING. */
  jsonGetFormat: 16,

  /** The database has checksums and summaries of the data that can leave memory. */
  coldStorage: 17,

  /** Leaders run transactions of plain reads outside the log. No result depends on it. */
  unloggedTransactions: 18,
  /** The database keeps most bytes of long elements in separate tables. */
  elementTails: 18,
  /** Leaders invalidate caches after a flush in a two-phase commit of a tracking client. */
  attributedFlushes: 18,
  /** Base ports scan in slot order once slots have moved. A script restarts at such a cursor. */
  slotCursors: 18,

  /** HOLT FEED. The names of keyspace events are part of the state while there is a feed. */
  changeFeeds: 19,

  /** Synonyms, dictionaries, PHONETIC, SVS-VAMANA, more languages, and tags that add to scores. */
  extendedSearch: 20,
  /** FT.SUGADD and its type. */
  suggestions: 20,

  /** Indexes with GEOSHAPE or PAYLOAD_FIELD. */
  shapesAndPayloads: 21,

  /** Indexes whose words are cut by the Unicode rules. */
  unicodeWords: 22,
  /** Long lists have summaries in the database, move as changes, and are sampled in excerpts. */
  coldLists: 22,
  /**
   * Large hashes, sets and sorted sets have checksums in the database, move as changes, and are
   * sampled in excerpts.
   */
  coldMembers: 22,
  /** A script may declare a key that is too long, if it does not use it. */
  longDeclaredKeys: 22,
  /** RESTORE reads what Valkey 9.2 and 10 write. */
  valkey92Payloads: 22,
  /** Approximate trimming removes fewer than 100 entries at a time if they are long. */
  streamNodeBytes: 22,
  /** HOLT SET-WORK-BUDGET, and more steps for a script that deletes keys. */
  workBudget: 22,
  /** Transactions have conditions, as in `EXEC IFEQ key value`. */
  execConditions: 22,
  /** MAXCOUNT and MAXSIZE of XREAD and XREADGROUP. */
  streamReplyCaps: 22,
  /** LMPOP and BLMPOP pay for the object of each element that they return. */
  chargedPoppedElements: 22,
  /** Members of sets can expire, and their table has a column for the time. */
  memberExpiry: 22,
} satisfies Record<string, number>;

/**
 * The first apply version of each price that some groups do not have, and its steps. It is 0 in
 * lower versions. The other prices are in prices/.
 */
const priceVersions = {
  flush: [featureVersions.chargedFlushes, 50_000],
  /** An element that MEMORY USAGE samples. */
  sample: [featureVersions.chargedSamples, 60],

  /** Each element of a collection that may be packed, for each search after a command's first. */
  packedSearch: [14, 1],
  /** Each member of a sorted set that may be packed, for sorting it. */
  packedSort: [14, 40],
  /** A lookup of a key with expired elements, which looks for the last one to expire. */
  expiringKey: [14, 300],
  /** Each byte of a long element that is stored, visited or copied for a reply. */
  longElementByte: [14, 0.25],
  /** Each byte of a string that a failed script has written to, which may have copied it. */
  undoneStringByte: [14, 0.0625],
  /** An element that SORT, ZUNION or a similar command compares with others. */
  sortedElement: [14, 30],
  /** A key that a pattern of SORT names. */
  patternLookup: [14, 300],
  /** A block of a list that is made anew for a change in its middle. */
  listBlock: [14, 500],
  /** A pending entry that is removed with its consumer or group. */
  removedPending: [14, 3],
  /** Each byte of a payload of DUMP. */
  checksumByte: [14, 0.125],
  /** An element of a payload that is loaded. */
  loadedElement: [14, 40],
  /** A visit of all hash slots, as KEYS makes it. */
  allSlots: [14, 3000],
  /** A place that a search has found, for its distance and its order. */
  foundPlace: [14, 40],
  /** An element that is chosen at random. */
  randomElement: [14, 30],
  /** An element that LREM passes before it has removed enough. */
  passedListElement: [14, 2],
  /** In bytes: each byte of the rows that a change in the middle of a list writes again. */
  shiftedListByte: [14, 1],
  /** Each byte of a HyperLogLog that is read whole, or searched for a register. */
  hyperLogLogByte: [14, 0.5],
  /** Each digit of a `long double`. */
  longDoubleDigit: [14, 2],

  /** Each byte of a long argument that a script passes to a command, which may parse it. */
  scriptArgumentByte: [16, 0.5],
  /** A command that a script calls and that fails, often by an exception. */
  failedScriptCall: [16, 1000],
  /** In Lua steps: each nested call or level of a pattern that an error passes through. */
  unwoundLevel: [16, 30],
  /** Each byte that FUNCTION RESTORE decompresses. */
  expandedLibraryByte: [16, 1],
  /** Each argument of the operations of BITFIELD, which computes with `BigInt`. */
  bitfieldArgument: [16, 70],
  /** The fixed work of ZUNION, ZINTER and ZDIFF, and of their variants. */
  sortedSetCombination: [16, 3000],
  /** The fixed work of a geographic search, which computes the cells of its area. */
  searchedArea: [16, 5000],
  /** In passes over a hash that may be packed: reading the times at which its fields expire. */
  timedFieldPasses: [16, 8],
  /** Each byte of both strings of LCS, whose table has rows even if one string is empty. */
  subsequenceByte: [16, 1],
  /** Each key after the first of a command that a script calls. */
  furtherScriptKey: [16, 60],
  /** An element that DUMP writes. */
  dumpedElement: [16, 15],
  /** Each byte that a command scans in a JSON document, in addition to the fifth of a step. */
  scannedJsonByte: [16, 0.6],
  /** Each comparison in a JSON filter of a command, and each value in a compared container. */
  jsonComparison: [16, 30],
  /** A JSON filter that tests a value with an invalid regular expression. */
  invalidPatternTest: [16, 100],
  /** Each further sub-filter of a Bloom filter in which an item is looked up. */
  furtherSubFilter: [16, 180],
  /** Each entry of the matrix of REDUCE, in addition to the half step of all versions. */
  projectedEntry: [16, 2],
  /** Each element of a vector set that is searched in a script or a transaction. */
  scannedVector: [16, 200],
  /** A FILTER of VSIM that exceeds its limit for one element. */
  abortedFilter: [16, 1_000_000],
  /** Each sub-filter of a Bloom filter that DUMP writes, and each further 64 KiB of it. */
  dumpedSubFilter: [16, 250],
  /** Each byte of attributes that a FILTER of VSIM reads in a script or a transaction. */
  filteredAttributeByte: [16, 1.5],
  /** Each member or array element that a command looks up in a JSON document. */
  jsonLookup: [16, 25],
  /** Each element of a vector set that DUMP links, in addition to the price of all versions. */
  linkedVector: [16, 8000],
  /** Each step by which the regular expression of a command exceeds the cost of a usual one. */
  largePatternStep: [16, 2],
  /** Each register of a union of HyperLogLogs, which is read once more for the result. */
  mergedRegister: [16, 0.5],
  /** Each byte of the names of libraries and functions that are indexed or listed. */
  functionNameByte: [16, 1],
  /** Each dimension of an element that VSIM decodes and encodes again as its query. */
  restoredDimension: [16, 3],
  /** Each path of JSON.GET after the first. */
  furtherJsonPath: [16, 200],
  /** Each argument after the eighth of a command that a script calls. */
  furtherScriptArgument: [16, 30],
  /** In Lua steps: each swap of `table.sort`. Equal values are swapped all the time. */
  sortSwap: [16, 1],
  /** In passes over a vector set that may be packed: counting it, and finding a random element. */
  randomVectorPasses: [16, 7],

  /** Each 64 KiB of a stream that a record reads, which may be on disk (stream/disk-price.ts). */
  streamBlock: [18, 40_000],

  /** Each change of a key that a change feed reports. */
  feedMatch: [19, 200],
  /** Each byte that is noted or read for the events of such changes. */
  feedByte: [19, 1],

  /** Each byte of a long list that a search passes, which may be on disk (list/search-price.ts). */
  searchedListByte: [22, 1],
  /** Each expired member that SPOP deletes before it chooses. */
  expiredMember: [22, 60],
  /** Each suggestion of a dictionary that outgrows its packed form, for indexing it. */
  indexedSuggestion: [22, 60],
} as const satisfies Record<string, readonly [number, number]>;

export type Prices = { readonly [Price in keyof typeof priceVersions]: number };

const pricesByVersion = Array.from({ length: applyVersionMax + 1 }, (_, version) => {
  const entries = Object.entries(priceVersions);
  const prices = entries.map(([name, [first, steps]]) => [name, version >= first ? steps : 0]);
  return Object.fromEntries(prices) as Prices;
});

export function pricesAt(applyVersion: number): Prices {
  return pricesByVersion[Math.min(applyVersion, applyVersionMax)]!;
}

export type Features = { readonly [Feature in keyof typeof featureVersions]: boolean };

const featuresByVersion = Array.from({ length: applyVersionMax + 1 }, (_, version) => {
  const entries = Object.entries(featureVersions).map(([name, first]) => [name, version >= first]);
  return Object.fromEntries(entries) as Features;
});

/** The version may come from a file or a peer, and be newer than this program. */
export function featuresAt(applyVersion: number): Features {
  return featuresByVersion[Math.min(applyVersion, applyVersionMax)] ?? featuresByVersion[0]!;
}

/** For `applyVersionFor`. A key or value that only looks like an option must not count. */
export function versionIf(isUsed: boolean, feature: keyof Features): number {
  return isUsed ? featureVersions[feature] : 1;
}
