// The sorted set type, which also stores points on Earth.
// https://redis.io/docs/latest/commands/?group=sorted-set
// https://redis.io/docs/latest/commands/?group=geo

import { doubleText } from '../../../resp/internal.js';
import { featureVersions } from '../../base/versions.js';
import type { CollectionDefinition } from '../definition.js';
import { dumpedParts } from '../shared/compared-parts.js';
import { Digest } from '../shared/digest.js';
import { restore } from '../shared/effects.js';
import { rebuildByAdding } from '../shared/rebuild.js';
import { sortedSetChanges } from './commands/changes.js';
import { coldRanks, rankReads } from './commands/cold-ranks.js';
import { sortedSetCombinations } from './commands/combinations.js';
import { geoPoints } from './commands/geo/points.js';
import { geoSearches } from './commands/geo/searches.js';
import { sortedSetMoves } from './commands/moves.js';
import { sortedSetPops } from './commands/pops.js';
import { sortedSetRanges } from './commands/ranges.js';
import { sortedSetReads } from './commands/reads.js';
import { sortedSetWalks } from './commands/walks.js';
import { sortedSetEffectRules } from './effects.js';
import { dumpSortedSet, exportSortedSets, loadSortedSet, sortedSetRdbTypes } from './rdb.js';
import { type SortedSet, sortedSetType } from './sorted-set.js';

export const sortedSetDefinition: CollectionDefinition<SortedSet> = {
  type: sortedSetType,
  module: undefined,
  commands: [
    ...sortedSetChanges,
    ...sortedSetReads,
    ...sortedSetRanges,
    ...sortedSetPops,
    ...sortedSetMoves,
    ...sortedSetCombinations,
    ...sortedSetWalks,
    ...geoPoints,
    ...geoSearches,
  ],
  applyVersionOf: () => featureVersions.collections,
  patchVersion: featureVersions.coldMembers,
  rdbTypes: sortedSetRdbTypes,
  load: loadSortedSet,
  dump: dumpSortedSet,
  exporter: exportSortedSets,
  comparedParts: (set) => dumpedParts((writer) => dumpSortedSet(writer, set)),
  rebuild: (load) =>
    rebuildByAdding(load(), ['ZADD', 'ZCARD'], ({ name, detail }) => [doubleText(detail!), name]),
  digestNumber: 3,
  addToDigest(digest, { name, detail: score }) {
    const member = new Digest();
    member.mix(name);
    member.mixText(doubleText(score!));
    digest.xor(member.bytes);
    return true;
  },
  coldData: coldRanks,
  coldReads: rankReads,
  verbatimWrites: 'zpopmax zpopmin zrem zremrangebyrank',
  effectRules: sortedSetEffectRules,
  replicate: (log, key, set) => restore(log, key, (writer) => dumpSortedSet(writer, set)),
};
