// All data commands in one table.

import { digestCommands } from '../generic-commands/digest.js';
import { dumpCommands } from '../generic-commands/dump.js';
import { expiryCommands } from '../generic-commands/expiry.js';
import { keyCommands } from '../generic-commands/keys.js';
import { objectCommand } from '../generic-commands/object.js';
import { scanCommands } from '../generic-commands/scan.js';
import { serverCommands } from '../generic-commands/server.js';
import { sortCommands } from '../generic-commands/sort.js';
import { workBudgetCommands } from '../generic-commands/work-budget.js';
import { type Command, CommandTable, type DataCommand } from '../keyspace/command-api/table.js';
import { importCommands } from '../redis-interop/import/commands.js';
import { scriptingCommands } from '../scripts/commands/index.js';
import { definitions } from '../types/registry.js';

export { internalCommands } from './internal-commands/index.js';

export const dataCommands: readonly DataCommand[] = [
  ...definitions.flatMap(({ commands }) => commands),
  ...keyCommands,
  ...dumpCommands,
  ...scanCommands,
  ...digestCommands,
  ...sortCommands,
  objectCommand,
  ...expiryCommands,
  ...scriptingCommands,
  ...serverCommands,
  ...workBudgetCommands,
  ...importCommands(findCommand),
];

export const commandTable = new CommandTable(dataCommands);

/** Finds a data command by its name, in any case; `undefined` when there is none. */
export function findCommand(name: Uint8Array): Command | undefined {
  return commandTable.find(name);
}
