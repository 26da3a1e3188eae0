// All server commands by name.

import { aclCommand } from './acl.js';
import { clientCommand } from './client.js';
import { clusterCommands } from './cluster.js';
import { connectionCommands } from './connection.js';
import { debugCommand } from './debug.js';
import { functionCommand } from './function.js';
import { himportCommand } from './himport.js';
import { holtCommand } from './holt.js';
import { hotkeysCommand } from './hotkeys.js';
import { introspectionCommand } from './introspection.js';
import { latencyCommand } from './latency.js';
import { memoryCommand } from './memory.js';
import { persistenceCommands } from './persistence.js';
import { psyncCommand } from './psync.js';
import { pubsubCommands } from './pubsub.js';
import { completeRow } from './rows.js';
import { scriptCommand } from './script.js';
import { searchCommands } from './search.js';
import { sentinelCommand } from './sentinel.js';
import { adminCommands } from './server.js';
import { shutdownCommand } from './shutdown.js';
import { slowlogCommand } from './slowlog.js';
import { syncCommands } from './sync.js';
import { lowerCase, type ServerCommand } from './table.js';
import { transactionCommands } from './transaction.js';
import { waitCommands } from './wait.js';

export const serverCommands: readonly ServerCommand[] = [
  ...connectionCommands,
  ...clusterCommands,
  introspectionCommand,
  ...adminCommands,
  ...transactionCommands,
  aclCommand,
  clientCommand,
  debugCommand,
  functionCommand,
  himportCommand,
  holtCommand,
  hotkeysCommand,
  latencyCommand,
  memoryCommand,
  ...persistenceCommands,
  ...pubsubCommands,
  scriptCommand,
  ...searchCommands,
  sentinelCommand,
  shutdownCommand,
  slowlogCommand,
  ...syncCommands,
  psyncCommand,
  ...waitCommands,
].map(completeRow);

const byName = new Map(serverCommands.map((command) => [command.name, command]));

export function findServerCommand(name: Buffer): ServerCommand | undefined {
  // No server command has a longer name, so a longer one need not be converted to a string.
  return name.length > 16 ? undefined : byName.get(lowerCase(name));
}
