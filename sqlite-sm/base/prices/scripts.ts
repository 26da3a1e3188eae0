// The prices of scripts and functions. Those of Lua's own libraries are in lua/prices.ts.
//
// A released price never changes. To charge more, add a price with an apply version to versions.ts.

/**
 * In the steps of a record. A record pays for one script that reaches its own step limit, or for a
 * loop of a million simple writes.
 */
export const scriptPrices = {
  luaStep: 14,
  call: 400,
  /** A key is hashed several times for each call. `call` covers a short one. */
  keyByte: 1,
  sourceByte: 12,
  token: 600,
  /** For each function that is indexed by name or listed. */
  listedFunction: 100,
  changesPerExpirySearch: 2,
} as const;

/** In Lua steps. */
export const luaPrices = {
  /** Where a call is not charged to the record, it counts as this many Lua steps. */
  call: 60,
  /** Each value of a reply that is converted to or from Lua. */
  convertedValue: 10,
  largeTableNode: 6,
  /** For `redis.acl_check_cmd`, besides the patterns. */
  aclCheck: 60,
  /** For each command that COMMAND tells of. */
  describedCommand: 400,
  /** Comparing a key of so many bytes with a pattern of one, or the reverse, is worth a step. */
  comparedBytesPerStep: 256,
} as const;

/** In Lua steps: what a called command costs by the size of its keys (scripts/call-prices.ts). */
export const callPrices = {
  visit: 10,
  distance: 80,
  sort: 3,
  bytesPerStep: 32,
  registerBytesPerStep: 4,
  newBytesPerStep: 16,
  /** LCS compares two strings in a table. */
  cellsPerStep: 4,
  /** For a visit of all hash slots. */
  allSlots: 1000,
} as const;
