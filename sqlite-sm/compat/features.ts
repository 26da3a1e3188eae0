// `Features` as `holt/sqlite-sm` exports it. Programs may build such an object, so the features
// that came after release 0.14.3 are optional in it. Programs of later releases read them as
// `boolean`, and only `any` is both optional and accepted as that. The result of `featuresAt` has
// all of them, with their exact type.

import type { Features as AllFeatures } from '../base/versions.js';

type Later =
  | 'keyComparison'
  | 'boundedSamples'
  | 'correctedSearch'
  | 'pricedPatterns'
  | 'unicodePatterns'
  | 'anyValueFilters'
  | 'correctedPaths'
  | 'exactJsonNumbers'
  | 'jsonGetFormat'
  | 'coldStorage'
  | 'unloggedTransactions'
  | 'elementTails'
  | 'attributedFlushes'
  | 'slotCursors'
  | 'changeFeeds'
  | 'extendedSearch'
  | 'suggestions'
  | 'shapesAndPayloads'
  | 'longDeclaredKeys'
  | 'streamNodeBytes'
  | 'workBudget'
  | 'execConditions'
  | 'streamReplyCaps'
  | 'chargedPoppedElements'
  | 'memberExpiry'
  | 'valkey92Payloads'
  | 'unicodeWords'
  | 'coldLists'
  | 'coldMembers';

// biome-ignore lint/suspicious/noExplicitAny: see above.
export interface Features extends Omit<AllFeatures, Later>, Partial<Record<Later, any>> {}
