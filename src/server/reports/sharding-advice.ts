// What each sharding risk means, and what to do about it.

import type { ShardingReason } from '../../../sqlite-sm/internal.js';

const orSingleShard = 'or move the application to a single-shard database (16 to 31).';
const oneHashTag = `Give all its keys one hash tag, ${orSingleShard}`;

const advice: Readonly<Record<ShardingReason, readonly [problem: string, remedy: string]>> = {
  'undeclared-key': [
    'A script uses keys that it does not declare, and that may be in another group.',
    'Pass all keys in KEYS, or pass at least one and give all the same hash tag (in BullMQ: ' +
      `prefix "{bull}"), ${orSingleShard}`,
  ],
  'whole-database': [
    'A script calls a command that needs all keys, such as KEYS, SCAN or FLUSHDB.',
    'Send that command outside the script. Except for FLUSHALL and SWAPDB, it also works in a ' +
      'single-shard database (16 to 31).',
  ],
  'no-cluster-flag': ['A script has the flag no-cluster.', `Remove the flag, ${orSingleShard}`],
  'sort-pattern': [
    'SORT has a BY or GET pattern whose keys may be in another group.',
    `Give all keys and patterns one hash tag, placed before the *, ${orSingleShard}`,
  ],
  'mixed-transaction': [
    'A transaction combines a cluster-wide command with a script or a command such as RENAME.',
    'Send the cluster-wide command outside the transaction.',
  ],
  'large-values': ['A request would copy more than 8 MiB between groups.', oneHashTag],
  'many-keys': [
    'A request has more than 100,000 keys or 1,048,576 arguments, in several hash slots.',
    `Split it into smaller ones, or give all its keys one hash tag, ${orSingleShard}`,
  ],
  'long-script': [
    'A script with keys in several hash slots takes more than 5 million steps.',
    oneHashTag,
  ],
  'replica-port': [
    'A command that needs several groups is sent to a replica port.',
    'Send it to a base port.',
  ],
};

export function adviceFor(reason: ShardingReason): { problem: string; remedy: string } {
  const [problem, remedy] = Object.hasOwn(advice, reason)
    ? advice[reason]
    : [`A server of a later release reports "${reason}".`, 'Ask that server for the remedy.'];
  return { problem, remedy };
}
