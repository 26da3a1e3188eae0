// Builds rows of the command table (table.ts) from the fields that cannot be derived.

import {
  type AclCategory,
  type CommandFlag,
  type CommandGroup,
  containerRefusal,
  type DataCommand,
  findSubcommand,
  register,
} from './table.js';

interface Fields extends Omit<DataCommand, 'categories' | 'tips' | 'subcommands'> {
  /** Default: `usualCategories`. */
  readonly categories?: readonly AclCategory[];
  /** Default: none. */
  readonly tips?: readonly string[];
}

/** A row may leave out the shared fields, or override them. */
type Row<Shared> = Omit<Fields, keyof Shared> & Partial<Fields>;

/** `shared` has the fields that the rows have in common. */
export function commandRows<const Shared extends Partial<Fields>>(
  shared: Shared,
  rows: readonly NoInfer<Row<Shared>>[],
): readonly DataCommand[] {
  return rows.map((own) => {
    const fields = { ...shared, ...own } as Fields;
    return { categories: usualCategories(fields.group, fields.flags), tips: [], ...fields };
  });
}

/** The row of a command such as XGROUP, which runs the subcommand that its arguments name. */
export function containerRow(
  own: Pick<DataCommand, 'name' | 'group' | 'since' | 'summary'> & Partial<DataCommand>,
  subcommands: readonly DataCommand[],
): DataCommand {
  const row: DataCommand = {
    arity: -2,
    flags: [],
    categories: ['@slow'],
    keySpecs: [],
    tips: [],
    complexity: 'That of the subcommand',
    run: (keyspace, args) =>
      containerRefusal(container, args) ?? findSubcommand(container, args)!.run(keyspace, args),
    subcommands,
    ...own,
  };
  const container = register(row);
  return row;
}

/** The ACL categories that follow from the group and the flags, in the order of Redis' reply. */
function usualCategories(group: CommandGroup, flags: readonly CommandFlag[]): AclCategory[] {
  const access: AclCategory[] = [];
  if (flags.includes('write')) access.push('@write');
  if (flags.includes('readonly')) access.push('@read');
  const speed: AclCategory[] = [flags.includes('fast') ? '@fast' : '@slow'];
  if (flags.includes('blocking')) speed.push('@blocking');
  switch (group) {
    case 'generic':
    case 'server':
      return ['@keyspace', ...access, ...speed];
    case 'scripting':
      return [...access.filter((each) => each === '@write'), ...speed, '@scripting'];
    case 'sorted-set':
      return [...access, '@sortedset', ...speed];
    default:
      return [...access, `@${group}`, ...speed];
  }
}

type InternalRow = Row<Record<'flags' | 'keySpecs' | 'group', unknown>>;

/** A command that only leaders propose. By default it is a write that names no keys. */
export function internalCommand(row: InternalRow): DataCommand {
  return { flags: ['write'], categories: [], keySpecs: [], tips: [], group: 'server', ...row };
}
