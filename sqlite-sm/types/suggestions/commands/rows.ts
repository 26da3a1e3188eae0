// What the commands of suggestion dictionaries have in common.

import {
  type AclCategory,
  type DataCommand,
  firstKey,
} from '../../../keyspace/command-api/table.js';

type OwnColumns = 'name' | 'arity' | 'arguments' | 'summary' | 'complexity' | 'run';

export function row(
  flags: DataCommand['flags'],
  columns: Pick<DataCommand, OwnColumns>,
): DataCommand {
  const isWrite = flags.includes('write');
  return {
    ...columns,
    flags,
    // The released union has only the categories that Redis has without modules.
    categories: ['@search' as AclCategory, isWrite ? '@write' : '@read', '@slow'],
    keySpecs: [isWrite ? firstKey('RW', 'access', 'update') : firstKey('RO', 'access')],
    tips: [],
    group: 'generic',
    module: 'search',
    since: '1.0.0',
    applyVersion: 20,
  };
}
