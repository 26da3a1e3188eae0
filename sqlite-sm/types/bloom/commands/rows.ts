// What the commands of Bloom filters have in common.

import { errorReply } from '../../../../resp/internal.js';
import {
  type AclCategory,
  type DataCommand,
  firstKey,
} from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import type { BloomFilter } from '../bloom-filter.js';
import { problemTexts } from '../shape.js';

export const notFound = errorReply('ERR not found');
export const tooLarge = errorReply(`ERR ${problemTexts.tooLarge}`);

export function save(keyspace: Keyspace, filter: BloomFilter): void {
  filter.bytes.endChanges();
  keyspace.save(filter);
}

type OwnColumns = 'name' | 'arity' | 'arguments' | 'summary' | 'complexity' | 'run';

export function row(
  access: 'read' | 'write',
  speed: 'fast' | 'slow',
  columns: Pick<DataCommand, OwnColumns> & { readonly since?: string },
): DataCommand {
  const flags = access === 'write' ? (['write', 'denyoom'] as const) : (['readonly'] as const);
  return {
    since: '1.0.0',
    ...columns,
    flags: speed === 'fast' ? [...flags, 'fast'] : flags,
    // The released union has only the categories that Redis has without modules.
    categories: ['@bloom' as AclCategory, `@${access}`, `@${speed}`],
    keySpecs: [access === 'write' ? firstKey('RW', 'access', 'update') : firstKey('RO', 'access')],
    tips: [],
    group: 'generic',
    module: 'bf',
    applyVersion: 14,
  };
}
