// What a user may not do, as clients are told, and the checked columns of server commands.

import { type ErrorReply, errorReply } from '../../resp/internal.js';
import type { CheckedCommand, Refusal } from '../../sqlite-sm/internal.js';
import type { NamedCommand } from '../users/index.js';
import type { CommandFacts } from './command-facts.js';

const rows = new WeakMap<CommandFacts, CheckedCommand>();

/** The row by which a server command is checked, with its subcommands. */
export function checkedRow(command: CommandFacts): CheckedCommand {
  const known = rows.get(command);
  if (known !== undefined) return known;
  const { name, keys, channels, subcommands, concernsDatabase } = command;
  const row = {
    name,
    keySpecs: keys?.keySpecs ?? [],
    ...(channels && { channels }),
    ...(concernsDatabase && { concernsDatabase }),
    ...(subcommands && {
      subcommands: Object.keys(subcommands).map((each) => ({
        name: `${name}|${each}`,
        keySpecs: [],
      })),
    }),
  };
  rows.set(command, row);
  return row;
}

/**
 * Subcommands without facts are those of Redis that change a cluster. Some do it here as well, such
 * as CLUSTER SETSLOT.
 */
const administrative = ['@admin', '@slow', '@dangerous'] as const;

/** All that rules may name, for `CommandRights`. */
export function namedCommands(commands: readonly CommandFacts[]): NamedCommand[] {
  return commands.flatMap((command) => {
    const subcommands = Object.entries(command.subcommands ?? {});
    return [
      command,
      ...subcommands.map(([name, { categories = administrative }]) => ({
        name: `${command.name}|${name}`,
        categories,
      })),
    ];
  });
}

export function refusalReply(refusal: Refusal, userName: string): ErrorReply {
  const { lacks, name } = refusal;
  switch (lacks) {
    case 'command':
      return errorReply(`NOPERM ${sentenceOf(refusal, userName)}`);
    case 'option':
      return errorReply(`ERR ${name} option of SORT denied due to insufficient ACL permissions.`);
    case 'database':
      return errorReply('NOPERM No permissions to access database');
    default:
      return errorReply(`NOPERM No permissions to access a ${lacks}`);
  }
}

/** In Redis' words, with the name of what is missing. */
export function sentenceOf({ lacks, name }: Refusal, userName: string): string {
  const user = `User ${textOf(userName)} has no permissions to`;
  switch (lacks) {
    case 'command':
      return `${user} run the '${name}' command`;
    case 'option':
      return `${user} access the keys of the option ${name}`;
    case 'database':
      return `${user} access ${name === 'all' ? 'all databases' : `database ${name}`}`;
    default:
      return `${user} access the '${textOf(name)}' ${lacks}`;
  }
}

/** From a character a byte. */
export function textOf(name: string): string {
  return Buffer.from(name, 'latin1').toString();
}
