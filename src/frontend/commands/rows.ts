// Derives the columns that the row of a server command leaves out.

import type { CommandRow, ServerCommand } from './table.js';

type Categories = ServerCommand['categories'];

const categoriesOfGroup: Partial<Record<ServerCommand['group'], Categories>> = {
  connection: ['@connection'],
  scripting: ['@scripting'],
  transactions: ['@transaction'],
};

/** By default the group is `server`, and the categories are `usualCategories`. */
export function completeRow({ group = 'server', subcommands, ...row }: CommandRow): ServerCommand {
  const command = { group, categories: usualCategories(group, row.flags), ...row };
  if (subcommands === undefined) return command;
  const entries = Object.entries(subcommands).map(([name, each]) => [
    name,
    each.flags === undefined ? each : { categories: usualCategories(group, each.flags), ...each },
  ]);
  return { ...command, subcommands: Object.fromEntries(entries) };
}

/** The ACL categories that follow from the group and the flags, in the order of Redis' reply. */
function usualCategories(group: ServerCommand['group'], flags: ServerCommand['flags']): Categories {
  const speed = flags.includes('fast') ? '@fast' : '@slow';
  const ofGroup = categoriesOfGroup[group] ?? [];
  if (flags.includes('admin')) return ['@admin', speed, '@dangerous', ...ofGroup];
  return flags.includes('pubsub') ? ['@pubsub', speed, ...ofGroup] : [speed, ...ofGroup];
}
