// The set type. https://redis.io/docs/latest/commands/?group=set

import { Buffer } from 'node:buffer';
import { featureVersions } from '../../base/versions.js';
import type { CollectionDefinition } from '../definition.js';
import { coldMembers, memberReads } from '../shared/cold-members.js';
import { unorderedParts } from '../shared/compared-parts.js';
import { Digest, sha1 } from '../shared/digest.js';
import { type Rebuild, rebuildByAdding, timesByExpiring } from '../shared/rebuild.js';
import { setCombinations } from './commands/combinations.js';
import { setExpiryCommands } from './commands/expiry.js';
import { setMemberCommands } from './commands/members.js';
import { replicateSet, setEffectRules } from './effects.js';
import { exportSets } from './export.js';
import { dumpSet, loadSet, setRdbTypes } from './rdb.js';
import { type PlainSet, setType, timedForm } from './set.js';

const memberExpiryHash = sha1(Buffer.from('!!sexpire!!'));

export const setDefinition: CollectionDefinition<PlainSet> = {
  type: setType,
  module: undefined,
  commands: [...setMemberCommands, ...setCombinations, ...setExpiryCommands],
  applyVersionOf: (_elements, form) =>
    form === timedForm ? featureVersions.memberExpiry : featureVersions.collections,
  patchVersion: featureVersions.coldMembers,
  rdbTypes: setRdbTypes,
  load: loadSet,
  dump: dumpSet,
  exporter: exportSets,
  comparedParts: unorderedParts,
  rebuild: (load) => rebuildSet(load()),
  digestNumber: 2,
  addToDigest(digest, { name, detail: expiresMs }, stampMs) {
    if (expiresMs === undefined) {
      digest.xor(name);
      return true;
    }
    if (expiresMs <= stampMs) return false;
    const member = new Digest();
    member.mix(name);
    member.xorHash(memberExpiryHash);
    digest.xor(member.bytes);
    return true;
  },
  coldData: coldMembers,
  coldReads: memberReads,
  verbatimWrites: 'sadd',
  effectRules: setEffectRules,
  replicate: replicateSet,
};

function rebuildSet(set: PlainSet): Rebuild {
  return {
    ...rebuildByAdding(set, ['SADD', 'SCARD'], ({ name }) => [name]),
    fieldTimes: timesByExpiring(set, 'SPEXPIREAT', 'MEMBERS'),
  };
}
