// What the commands of vector sets have in common.

import type { KeyEvents } from '../../../keyspace/command-api/event-rules.js';
import { type DataCommand, firstKey } from '../../../keyspace/command-api/table.js';

/** Redis has no events for these commands, not even `del` when the last element goes. */
const onlyNew: KeyEvents = ({ keys }, tell) => {
  for (const key of keys) if (key.isNew) tell('new', key);
};

type OwnColumns = 'name' | 'arity' | 'arguments' | 'summary' | 'complexity' | 'run' | 'begin';
type OptionalColumns = 'since' | 'isLocal' | 'isAlwaysSliced' | 'categories';

export function row(
  flags: DataCommand['flags'],
  columns: Pick<DataCommand, OwnColumns> & Partial<Pick<DataCommand, OptionalColumns>>,
): DataCommand {
  const isWrite = flags.includes('write');
  return {
    since: '8.0.0',
    categories: [isWrite ? '@write' : '@read', flags.includes('fast') ? '@fast' : '@slow'],
    ...columns,
    ...(isWrite && { keyEvents: onlyNew }),
    flags,
    keySpecs: [isWrite ? firstKey('RW', 'access', 'update') : firstKey('RO', 'access')],
    tips: [],
    group: 'generic',
    module: 'vectorset',
    applyVersion: 15,
  };
}
