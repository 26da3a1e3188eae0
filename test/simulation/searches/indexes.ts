// Creates, alters and drops indexes. All of them cover all documents.

import assert from 'node:assert/strict';
import type { Index } from './checker.js';
import { type Action, isRefused, isUncertain, type Words } from './client.js';
import { keyPrefix, type SearchContext } from './context.js';

const fields = [
  ['version', 'AS', 'version', 'NUMERIC', 'SORTABLE'],
  ['color', 'AS', 'color', 'TAG'],
  ['color', 'AS', 'word', 'TEXT'],
  'vector AS vector VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2'.split(' '),
] as const;

export function certainlyExists({ timeline }: Index): boolean {
  return timeline.isDecided && timeline.latest > 0;
}

export function* changeIndex(context: SearchContext): Action {
  const { name, timeline } = chooseIndex(context);
  const [command, fieldCount] = drawChange(context, name, timeline.latest);
  timeline.begin(fieldCount);
  const reply = yield { port: context.anyPort(), commands: [command] };
  if (reply === 'OK') timeline.acknowledge();
  else if (isRefused(reply)) timeline.refuse();
  else assert(isUncertain(reply), `${command[0]} has failed: ${String(reply)}`);
  return reply === 'OK';
}

/** The first index that exists stays as it is, so that its saved segments are used after a start. */
function chooseIndex({ checker }: SearchContext): Index {
  const last = checker.indexes.at(-1);
  const isUsable = last?.timeline.isDecided && last !== checker.indexes.find(certainlyExists);
  return isUsable ? last : checker.addIndex();
}

/** Returns a command, and how many fields the index has afterwards. */
function drawChange(context: SearchContext, name: string, fieldCount: number): [Words, number] {
  const path = context.isJson ? '$.' : '';
  if (fieldCount === 0) {
    const schema = fields.flatMap(([source, ...rest]) => [path + source, ...rest]);
    const keys = ['ON', context.plan.keyType, 'PREFIX', '1', keyPrefix];
    return [['FT.CREATE', name, ...keys, 'SCHEMA', ...schema], fields.length];
  }
  if (context.chance(0.5)) return [['FT.DROPINDEX', name], 0];
  const field = `field${fieldCount}`;
  return [['FT.ALTER', name, 'SCHEMA', 'ADD', path + field, 'AS', field, 'TAG'], fieldCount + 1];
}
