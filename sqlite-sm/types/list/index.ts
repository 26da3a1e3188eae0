// The list type. https://redis.io/docs/latest/commands/?group=list

import { featureVersions } from '../../base/versions.js';
import type { CollectionDefinition } from '../definition.js';
import { dumpedParts } from '../shared/compared-parts.js';
import { popMany, restore, rewrite, withoutBlocking } from '../shared/effects.js';
import { rebuildByAdding } from '../shared/rebuild.js';
import { batchMoveCommands, batchMoveEffects } from './commands/batch-moves.js';
import { blockingListCommands } from './commands/blocking.js';
import { coldElements } from './commands/cold-elements.js';
import { searchedBytes } from './commands/cold-search.js';
import { listElementCommands } from './commands/elements.js';
import { type List, listType } from './list.js';
import { dumpList, exportLists, listRdbTypes, loadList } from './rdb.js';

export const listDefinition: CollectionDefinition<List> = {
  type: listType,
  module: undefined,
  commands: [...listElementCommands, ...blockingListCommands, ...batchMoveCommands],
  applyVersionOf: () => featureVersions.collections,
  patchVersion: featureVersions.coldLists,
  rdbTypes: listRdbTypes,
  load: loadList,
  dump: dumpList,
  exporter: exportLists,
  comparedParts: (list) => dumpedParts((writer) => dumpList(writer, list)),
  rebuild: (load) => rebuildByAdding(load(), ['RPUSH', 'LLEN'], ({ name }) => [name]),
  digestNumber: 1,
  addToDigest(digest, { name }) {
    digest.mix(name);
    return true;
  },
  coldData: coldElements,
  searchedBytes,
  verbatimWrites: 'linsert lmove lpop lpush lpushx lrem lset ltrim rpop rpoplpush rpush rpushx',
  effectRules: {
    'blpop brpop': withoutBlocking,
    'blmove brpoplpush': rewrite(({ name, args }) => [name.slice(1), ...args.slice(1, -1)]),
    'blmovem lmovem': batchMoveEffects,
    'blmpop lmpop': popMany({ left: 'LPOP', right: 'RPOP' }),
  },
  replicate: (log, key, list) => restore(log, key, (writer) => dumpList(writer, list)),
};
