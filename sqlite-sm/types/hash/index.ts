// The hash type. https://redis.io/docs/latest/commands/?group=hash

import { Buffer } from 'node:buffer';
import { featureVersions } from '../../base/versions.js';
import type { CollectionDefinition } from '../definition.js';
import { coldMembers, memberReads } from '../shared/cold-members.js';
import { unorderedParts } from '../shared/compared-parts.js';
import { Digest, sha1 } from '../shared/digest.js';
import { type Rebuild, rebuildByAdding, timesByExpiring } from '../shared/rebuild.js';
import { hashExpiryCommands } from './commands/expiry.js';
import { hashFieldCommands } from './commands/fields.js';
import { hashImportCommands } from './commands/import.js';
import { hashVariantCommands } from './commands/variants.js';
import { hashWalkCommands } from './commands/walks.js';
import { hashEffectRules, replicateHash } from './effects.js';
import { exportHashes } from './export.js';
import { type Hash, hashType } from './hash.js';
import { dumpHash, hashRdbTypes, loadHash } from './rdb.js';

const fieldExpiryHash = sha1(Buffer.from('!!hexpire!!'));

export const hashDefinition: CollectionDefinition<Hash> = {
  type: hashType,
  module: undefined,
  commands: [
    ...hashFieldCommands,
    ...hashWalkCommands,
    ...hashExpiryCommands,
    ...hashVariantCommands,
    ...hashImportCommands,
  ],
  applyVersionOf: () => featureVersions.collections,
  patchVersion: featureVersions.coldMembers,
  rdbTypes: hashRdbTypes,
  load: loadHash,
  dump: dumpHash,
  exporter: exportHashes,
  comparedParts: unorderedParts,
  rebuild: (load) => rebuildHash(load()),
  digestNumber: 4,
  addToDigest(digest, { name, value, detail: expiresMs }, stampMs) {
    if (expiresMs !== undefined && expiresMs <= stampMs) return false;
    const field = new Digest();
    field.mix(name);
    field.mix(value!);
    if (expiresMs !== undefined) field.xorHash(fieldExpiryHash);
    digest.xor(field.bytes);
    return true;
  },
  coldData: coldMembers,
  coldReads: memberReads,
  verbatimWrites: 'hmset hset',
  effectRules: hashEffectRules,
  replicate: replicateHash,
};

function rebuildHash(hash: Hash): Rebuild {
  return {
    ...rebuildByAdding(hash, ['HSET', 'HLEN'], ({ name, value }) => [name, value!]),
    fieldTimes: timesByExpiring(hash, 'HPEXPIREAT', 'FIELDS'),
  };
}
