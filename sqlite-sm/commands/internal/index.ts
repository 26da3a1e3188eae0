// Commands that only the group's own entries may contain. Clients cannot find, send or see them.

import type { DataCommand } from '../table.js';
import { evictCommand } from './evict.js';
import { expireDueCommand } from './expire-due.js';
import { keepScriptCommand } from './keep-script.js';
import { closeSessionCommand, openSessionCommand } from './proxy-sessions.js';
import { raiseVersionCommand } from './raise-version.js';
import { roundCommands } from './rounds.js';
import { slotMoveCommands } from './slot-moves.js';
import { takeSlotsCommand } from './take-slots.js';

export const internalCommands: readonly DataCommand[] = [
  expireDueCommand,
  evictCommand,
  takeSlotsCommand,
  raiseVersionCommand,
  openSessionCommand,
  closeSessionCommand,
  keepScriptCommand,
  ...slotMoveCommands,
  ...roundCommands,
];
