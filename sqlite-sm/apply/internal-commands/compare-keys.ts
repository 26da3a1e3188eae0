// Makes every replica take a sample of some keys at the end of this entry. It changes no state.

import { Buffer } from 'node:buffer';
import { okReply, type Reply } from '../../../resp/internal.js';
import type { NamedKey } from '../../base/named-key.js';
import { featureVersions } from '../../base/versions.js';
import { internalCommand } from '../../keyspace/command-api/rows.js';
import type { Keyspace } from '../../keyspace/keyspace.js';

function compareKeys({ comparedKeys }: Keyspace, args: readonly Buffer[]): Reply {
  // Without keys, the sample still has the counters.
  comparedKeys.add(0, []);
  for (let at = 1; at + 1 < args.length; at += 2)
    comparedKeys.add(Number(String(args[at])), [args[at + 1]!]);
  return okReply;
}

export function compareKeysArgs(keys: readonly NamedKey[]): Buffer[] {
  const pairs = keys.flatMap(({ db, name }) => [Buffer.from(String(db)), name]);
  return [Buffer.from(compareKeysCommand.name), ...pairs];
}

export const compareKeysCommand = internalCommand({
  name: 'holt|compare-keys',
  arity: -1,
  applyVersion: featureVersions.keyComparison,
  since: '-',
  summary: 'Compare some keys between the replicas.',
  complexity: 'O(N) for N keys',
  run: compareKeys,
});
