// Commands that only the group's own entries may contain. Clients cannot find, send or see them.

import { feedCommands, feedLinkCommands } from '../../feeds/commands.js';
import { type Command, CommandTable, type DataCommand } from '../../keyspace/command-api/table.js';
import { deleteDocumentsCommand, searchLinkCommands } from '../../search/log-commands.js';
import { keepScriptCommand } from '../../sharding/keep-script.js';
import { slotMoveCommands } from '../../sharding/moves/commands.js';
import { takeSlotsCommand } from '../../sharding/take-slots.js';
import { twoPhaseCommands } from '../../sharding/two-phase-commit/commands.js';
import { compareKeysCommand } from './compare-keys.js';
import { evictCommand } from './evict.js';
import { expireDueCommand } from './expire-due.js';
import { closeSessionCommand, openSessionCommand } from './proxy-sessions.js';
import { raiseVersionCommand } from './raise-version.js';

export const internalCommands: readonly DataCommand[] = [
  expireDueCommand,
  evictCommand,
  takeSlotsCommand,
  raiseVersionCommand,
  openSessionCommand,
  closeSessionCommand,
  keepScriptCommand,
  ...slotMoveCommands,
  ...twoPhaseCommands,
  ...searchLinkCommands,
  deleteDocumentsCommand,
  compareKeysCommand,
  ...feedCommands,
];

const linkTable = new CommandTable([
  ...slotMoveCommands,
  keepScriptCommand,
  ...searchLinkCommands,
  compareKeysCommand,
  ...feedLinkCommands,
]);

/** These commands come from other groups or from proxies, and never from clients. */
export function findSlotMoveCommand(name: Uint8Array): Command | undefined {
  return linkTable.find(name);
}
