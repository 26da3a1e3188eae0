// Random commands that a server answers itself, for transactions. None changes the server, or how
// the connection goes on.

import type { Words } from './commands.js';
import { pickOne, type Random } from './random.js';
import { count, pattern, text } from './values.js';

const plain = [
  'ACL CAT',
  'ACL GENPASS 4096',
  'ACL LIST',
  'ACL LOG',
  'CLIENT GETNAME',
  'CLIENT INFO',
  'CLIENT LIST',
  'CLUSTER NODES',
  'CLUSTER SHARDS',
  'COMMAND',
  'COMMAND DOCS',
  'COMMAND LIST',
  'INFO',
  'INFO everything',
  'LATENCY HISTOGRAM',
  'LATENCY LATEST',
  'MEMORY STATS',
  'ROLE',
  'SLOWLOG GET -1',
  'TIME',
].map((line) => line.split(' '));

export function serverCommand(random: Random): Words {
  if (random() < 0.6) return pickOne(random, plain);
  const some = (make: () => string): string[] => Array.from({ length: count(random) }, make);
  const commandName = (): string => pickOne(random, ['set', 'client', 'xinfo', 'nosuch']);
  return pickOne<() => Words>(random, [
    () => ['CLIENT', 'SETNAME', 'n'.repeat(pickOne(random, [0, 10, 100_000]))],
    () => ['COMMAND', pickOne(random, ['INFO', 'DOCS']), ...some(commandName)],
    () => ['CONFIG', 'GET', ...some(() => pattern(random))],
    () => [pickOne(random, ['ECHO', 'PING']), text(random)],
    () => ['PUBLISH', text(random), text(random)],
    () => ['PUBSUB', 'NUMSUB', ...some(() => text(random))],
  ])();
}
