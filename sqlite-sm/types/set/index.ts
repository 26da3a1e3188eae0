// The set type. https://redis.io/docs/latest/commands/?group=set

import { featureVersions } from '../../base/versions.js';
import type { CollectionDefinition } from '../definition.js';
import { coldMembers, memberReads } from '../shared/cold-members.js';
import { unorderedParts } from '../shared/compared-parts.js';
import { elementsOf, restore, rewrite } from '../shared/effects.js';
import { rebuildByAdding } from '../shared/rebuild.js';
import { setCombinations } from './commands/combinations.js';
import { setMemberCommands } from './commands/members.js';
import { dumpSet, exportSets, loadSet, setRdbTypes } from './rdb.js';
import { type PlainSet, setType } from './set.js';

export const setDefinition: CollectionDefinition<PlainSet> = {
  type: setType,
  module: undefined,
  commands: [...setMemberCommands, ...setCombinations],
  applyVersionOf: () => featureVersions.collections,
  patchVersion: featureVersions.coldMembers,
  rdbTypes: setRdbTypes,
  load: loadSet,
  dump: dumpSet,
  exporter: exportSets,
  comparedParts: unorderedParts,
  rebuild: (load) => rebuildByAdding(load(), ['SADD', 'SCARD'], ({ name }) => [name]),
  digestNumber: 2,
  addToDigest(digest, { name }) {
    digest.xor(name);
    return true;
  },
  coldData: coldMembers,
  coldReads: memberReads,
  verbatimWrites: 'sadd smove srem',
  effectRules: { spop: rewrite(({ reply }, key) => ['SREM', key, ...elementsOf(reply)]) },
  replicate: (log, key, set) => restore(log, key, (writer) => dumpSet(writer, set)),
};
