// Commands such as CONFIG, whose second argument names a subcommand.

import {
  type ErrorReply,
  errorReply,
  type Reply,
  simpleString,
  wrongArity,
} from '../../../resp/internal.js';
import { arityFits, type Command, dataCommands, findCommand } from '../../../sqlite-sm/internal.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import {
  type CommandRow,
  lowerCase,
  type RunEverywhere,
  type Subcommand,
  type Subcommands,
} from './table.js';

/**
 * The columns in which a container differs from most others, and which do not follow from its
 * subcommands.
 */
type ContainerRow = Partial<CommandRow> &
  Required<Pick<CommandRow, 'name' | 'since' | 'summary' | 'subcommands'>>;

export function container(row: ContainerRow): CommandRow {
  const { name, subcommands } = row;
  const everywhere = namesWith('runEverywhere', subcommands);
  return {
    arity: -2,
    flags: [],
    categories: ['@slow'],
    complexity: 'That of the subcommand',
    asksGroups: namesWith('asksGroups', subcommands),
    followsWrites: everywhere,
    run: (context, session, args) => runSubcommand(name, subcommands, context, session, args),
    runEverywhere: everywhere && runEverywhere(name, subcommands),
    block:
      namesWith('block', subcommands) &&
      ((...call) => rowOf(subcommands, call[2])?.block?.(...call)),
    steps:
      namesWith('steps', subcommands) &&
      ((...call) => rowOf(subcommands, call[2])?.steps?.(...call)),
    findData: findDataOf(name),
    ...row,
  };
}

/** Undefined: none has the column. */
function namesWith(
  column: 'asksGroups' | 'block' | 'runEverywhere' | 'steps',
  subcommands: Subcommands,
): readonly string[] | undefined {
  const names = Object.keys(subcommands).filter((each) => subcommands[each]![column] !== undefined);
  return names.length === 0 ? undefined : names;
}

export function findSubcommand(subcommands: Subcommands, word: Buffer): Subcommand | undefined {
  const name = lowerCase(word);
  return Object.hasOwn(subcommands, name) ? subcommands[name] : undefined;
}

/** Redis' texts for an unknown subcommand and for a wrong number of arguments. */
export function checkSubcommand(
  commandName: string,
  subcommands: Subcommands,
  args: readonly Buffer[],
): ErrorReply | undefined {
  const subcommand = findSubcommand(subcommands, args[1]!);
  if (subcommand === undefined) {
    return unknownSubcommand(commandName, args[1]!.toString('utf8', 0, 128));
  }
  return arityFits(subcommand, args.length)
    ? undefined
    : wrongArity(`${commandName}|${lowerCase(args[1]!)}`);
}

export function unknownSubcommand(commandName: string, given: string): ErrorReply {
  return errorReply(`ERR unknown subcommand '${given}'. Try ${commandName.toUpperCase()} HELP.`);
}

/** Redis' text for a mistake that the arity of a subcommand does not catch. */
export function subcommandSyntaxError(commandName: string, given: string): ErrorReply {
  const help = `Try ${commandName.toUpperCase()} HELP.`;
  return errorReply(`ERR unknown subcommand or wrong number of arguments for '${given}'. ${help}`);
}

/** `run` of a subcommand that `block` always answers: only a transaction would call it. */
export const neverInTransaction = (): Reply => null;

export function runSubcommand(
  commandName: string,
  subcommands: Subcommands,
  context: ServerContext,
  session: Session,
  args: readonly Buffer[],
): Reply {
  const refusal = checkSubcommand(commandName, subcommands, args);
  return refusal ?? findSubcommand(subcommands, args[1]!)!.run(context, session, args);
}

function runEverywhere(commandName: string, subcommands: Subcommands): RunEverywhere {
  return (context, session, args, done) => {
    const refusal = checkSubcommand(commandName, subcommands, args);
    if (refusal !== undefined) return done(refusal);
    findSubcommand(subcommands, args[1]!)!.runEverywhere!(context, session, args, done);
  };
}

/** Undefined for a command that is refused: `run` answers it. */
function rowOf(subcommands: Subcommands, args: readonly Buffer[]): Subcommand | undefined {
  const subcommand = findSubcommand(subcommands, args[1]!);
  return subcommand && arityFits(subcommand, args.length) ? subcommand : undefined;
}

/**
 * For the subcommands that are data commands, such as `memory|usage`. Undefined: there are none.
 */
function findDataOf(commandName: string): CommandRow['findData'] {
  if (!dataCommands.some(({ name }) => name.startsWith(`${commandName}|`))) return undefined;
  return ([, name]: readonly Buffer[]): Command | undefined =>
    name!.length > 16 ? undefined : findCommand(Buffer.from(`${commandName}|${lowerCase(name!)}`));
}

/** The row of HELP. `lines` describe the other subcommands. */
export function helpRow(
  commandName: string,
  since: string,
  lines: readonly string[],
  categories?: CommandRow['categories'],
): Subcommand {
  return {
    arity: 2,
    flags: ['loading', 'stale'],
    ...(categories && { categories }),
    since,
    summary: 'Explain the subcommands.',
    complexity: 'O(1)',
    run: () => helpReply(commandName, lines),
  };
}

/** In Redis' format. */
export function helpReply(commandName: string, lines: readonly string[]): Reply {
  return [
    `${commandName.toUpperCase()} <subcommand> [<argument> ...], with one of these subcommands:`,
    ...lines,
    'HELP',
    '    Show this text.',
  ].map(simpleString);
}
