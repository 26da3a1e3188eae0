// COMMAND and its subcommands, for clients: made from the two command tables.
// https://redis.io/docs/latest/commands/command/

import {
  type ProtocolVersion,
  packedReplyLength,
  type Reply,
  ReplyBuffer,
} from '../../../resp/internal.js';
import {
  arg,
  commandQuestions,
  type DescribedCommand,
  dataCommands,
  describeAll,
  findCommand,
  KnownCommands,
  type Work,
} from '../../../sqlite-sm/internal.js';
import type { CommandFacts } from '../command-facts.js';
import type { ServerContext } from '../server-context.js';
import { container, helpRow } from './containers.js';
import { refusalOfPattern } from './patterns.js';
import type { CommandRow, Subcommand, Subcommands } from './table.js';

const described = dataCommands.map(({ name }) => findCommand(Buffer.from(name))!);

function describe(command: CommandFacts): DescribedCommand {
  const subcommands: DescribedCommand[] = [];
  for (const [name, row] of Object.entries(command.subcommands ?? {})) {
    if (row.summary === undefined) continue;
    subcommands.push({ tips: [], ...row, name: `${command.name}|${name}`, group: command.group });
  }
  // Data commands that are subcommands of a server command, such as MEMORY USAGE.
  subcommands.push(...described.filter(({ name }) => name.startsWith(`${command.name}|`)));
  return { tips: [], ...command, subcommands };
}

/** By the table of server commands: a proxy has another one than a replica. */
const known = new WeakMap<readonly CommandFacts[], KnownCommands>();

function knownAt({ serverCommands }: ServerContext): KnownCommands {
  const before = known.get(serverCommands);
  if (before !== undefined) return before;
  const data = described.filter(({ name }) => !name.includes('|'));
  const all = new KnownCommands([...data, ...serverCommands.map(describe)]);
  known.set(serverCommands, all);
  return all;
}

const helpLines = [
  '(no subcommand)',
  '    Describe all commands, as INFO does.',
  'COUNT',
  '    Count the commands.',
  'LIST [FILTERBY (MODULE <name>|ACLCAT <category>|PATTERN <pattern>)]',
  '    Return the names of commands.',
  'INFO [<command> ...]',
  '    Describe commands as programs need it: all if none are given.',
  'DOCS [<command> ...]',
  '    Explain commands and their arguments: all if none are given.',
  'GETKEYS <command> [<argument> ...]',
  '    Return the keys among the arguments of a command.',
  'GETKEYSANDFLAGS <command> [<argument> ...]',
  '    Return the keys among the arguments of a command, and how it uses them.',
];

/** A subcommand that the library of data commands answers. */
function answered(name: keyof typeof commandQuestions): Pick<Subcommand, 'arity' | 'run'> {
  const { arity, answer } = commandQuestions[name]!;
  return { arity, run: (context, _session, args) => answer(knownAt(context), args) };
}

/** The docs of a command are built, measured and encoded once. All together take some 50 ms. */
function* allDocs(
  context: ServerContext,
  args: readonly Buffer[],
  protocol: ProtocolVersion,
): Work<Reply> {
  const commands = knownAt(context);
  const { answer } = commandQuestions.docs!;
  const discarded = new ReplyBuffer();
  for (const { name } of commands.all) {
    yield;
    const reply = answer(commands, [...args, Buffer.from(name)]);
    packedReplyLength(reply);
    discarded.append(reply, protocol);
  }
  return answer(commands, args);
}

/** The columns that most subcommands have in common. */
const usual = {
  flags: ['loading', 'stale'],
  categories: ['@slow', '@connection'],
} as const;

const subcommands: Subcommands = {
  count: {
    ...usual,
    ...answered('count'),
    since: '2.8.13',
    summary: 'Count the commands.',
    complexity: 'O(1)',
  },
  docs: {
    ...usual,
    ...answered('docs'),
    steps: (context, { protocol }, args) =>
      args.length === 2 ? allDocs(context, args, protocol) : undefined,
    arguments: [arg.string('command-name', arg.optionalMultiple)],
    tips: ['nondeterministic_output_order'],
    since: '7.0.0',
    summary: 'Explain commands and their arguments.',
    complexity: 'O(N) for N commands',
  },
  getkeys: {
    ...usual,
    ...answered('getkeys'),
    arguments: [arg.string('command'), arg.string('arg', arg.optionalMultiple)],
    since: '2.8.13',
    summary: 'Return the keys among the arguments of a command.',
    complexity: 'O(N) for N arguments',
  },
  getkeysandflags: {
    ...usual,
    ...answered('getkeysandflags'),
    arguments: [arg.string('command'), arg.string('arg', arg.optionalMultiple)],
    since: '7.0.0',
    summary: 'Return the keys among the arguments of a command, and how it uses them.',
    complexity: 'O(N) for N arguments',
  },
  info: {
    ...usual,
    ...answered('info'),
    arguments: [arg.string('command-name', arg.optionalMultiple)],
    tips: ['nondeterministic_output_order'],
    since: '2.8.13',
    summary: 'Describe commands as programs need it.',
    complexity: 'O(N) for N commands',
  },
  list: {
    ...usual,
    ...answered('list'),
    run: (context, session, args) =>
      (args[4] && refusalOfPattern(args[4])) ?? answered('list').run(context, session, args),
    arguments: [
      arg.oneOf(
        'filterby',
        [
          arg.string('module-name', { token: 'MODULE' }),
          arg.string('category', { token: 'ACLCAT' }),
          arg.pattern('pattern', { token: 'PATTERN' }),
        ],
        { token: 'FILTERBY', ...arg.optional },
      ),
    ],
    tips: ['nondeterministic_output_order'],
    since: '7.0.0',
    summary: 'Return the names of commands.',
    complexity: 'O(N) for N commands',
  },
  help: helpRow('command', '5.0.0', helpLines, usual.categories),
};

const questions = container({
  name: 'command',
  since: '2.8.13',
  summary: 'Describe all commands.',
  subcommands,
});

export const introspectionCommand: CommandRow = {
  ...questions,
  ...usual,
  arity: -1,
  tips: ['nondeterministic_output_order'],
  complexity: 'O(N) for N commands',
  run: (context, session, args) =>
    args.length === 1 ? describeAll(knownAt(context)) : questions.run(context, session, args),
  steps: (context, session, args) =>
    args.length === 1 ? undefined : questions.steps?.(context, session, args),
};
