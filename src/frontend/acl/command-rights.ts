// All commands that the rules of users may name.

import { dataCommands } from '../../../sqlite-sm/internal.js';
import { CommandRights } from '../../users/index.js';
import { namedCommands } from '../access.js';
import { serverCommands } from '../commands/index.js';
import { namesOfRefused } from '../commands/refused.js';

export const commandRights = new CommandRights([
  ...dataCommands.flatMap((command) => [command, ...(command.subcommands ?? [])]),
  ...namedCommands(serverCommands).map((each) => {
    // In Redis these are no subcommands, but first arguments.
    return each.name === 'debug' ? ({ ...each, hasOthers: true } as const) : each;
  }),
  // The users of a Redis may have rules on them.
  ...namesOfRefused.map((name) => ({
    name,
    categories:
      name === 'migrate'
        ? ['@keyspace', '@write', '@slow', '@dangerous']
        : ['@admin', '@slow', '@dangerous'],
  })),
]);
