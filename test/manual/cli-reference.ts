// The generated parts of docs/cli.md.

import assert from 'node:assert/strict';
import type { Options } from 'yargs';
import { type CommandNode, flagOf } from '../../src/cli/command-tree.js';
import { accessOptions } from '../../src/tooling/access.js';

type Argument = readonly [name: string, meaning: string];

const cell = (text: string): string => text.replaceAll('|', '\\|');

function meaningOf(option: Options): string {
  const preset = option.defaultDescription ?? option.default;
  return [
    option.describe,
    option.choices && `One of ${option.choices.join(', ')}`,
    preset !== undefined && typeof preset !== 'boolean' && `Default: \`${preset}\``,
  ]
    .filter(Boolean)
    .join('. ');
}

/** Without the credentials, of which the page says that they come with `--connect`. */
function argumentsOf({ path, positionals, options }: CommandNode): Argument[] {
  assert.equal(options.has('password-file'), options.has('connect'), `holt ${path}`);
  const rows = [...positionals].map(
    ([name, option]): Argument => [`\`<${name}>\``, meaningOf(option)],
  );
  for (const [name, option] of options) {
    if (option.hidden || name in accessOptions) continue;
    const required = option.demandOption ? ' (required)' : '';
    rows.push([`\`${flagOf(name, option)}\`${required}`, meaningOf(option)]);
  }
  return rows;
}

/** By name: the most frequent meaning of an argument, if several commands have it. */
function sharedArguments(commands: readonly CommandNode[]): Map<string, string> {
  // A required flag is explained with its command.
  const all = commands.flatMap(argumentsOf).filter(([name]) => !name.endsWith('(required)'));
  const uses = ([name, meaning]: Argument): number =>
    all.filter((other) => other[0] === name && other[1] === meaning).length;
  return new Map(all.filter((each) => uses(each) > 1).sort((a, b) => uses(a) - uses(b)));
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return '';
  const line = (cells: readonly string[]): string => `| ${cells.map(cell).join(' | ')} |\n`;
  return `\n${line(head)}|${'---|'.repeat(head.length)}\n${rows.map(line).join('')}`;
}

/** `commands`: the result of `commandsOf`, which begins with the program itself. */
export function subcommandReference(commands: readonly CommandNode[]): string {
  const shared = sharedArguments(commands);
  const isShared = ([name, meaning]: Argument): boolean => shared.get(name) === meaning;
  const ownArguments = (command: CommandNode): string[] =>
    argumentsOf(command)
      .filter((each) => !isShared(each))
      .map((each) => each.join(': '));
  const summaryOf = (command: CommandNode): string => {
    const flags = argumentsOf(command)
      .filter(isShared)
      .map(([name]) => name)
      .filter((name) => name.startsWith('`--'));
    const note = flags.length === 0 ? '' : ` [Shared](#shared-arguments): ${flags.join(', ')}.`;
    return `${command.summary}.${note}`;
  };

  const sections = commands[0]!.children.map((command) => {
    const list = ownArguments(command).map((text) => `- ${text}\n`);
    const subcommands = command.children.map((child) => [
      `\`${child.usage}\``,
      [summaryOf(child), ...ownArguments(child)].join('<br>'),
    ]);
    return (
      `### \`holt ${command.usage}\`\n\n${summaryOf(command)}\n` +
      (list.length === 0 ? '' : `\n${list.join('')}`) +
      table(['Subcommand', 'Effect and arguments'], subcommands)
    );
  });
  const sharedList = [...shared].map((each) => `- ${each.join(': ')}\n`).sort();
  return [`### Shared arguments\n\n${sharedList.join('')}`, ...sections].join('\n');
}

/** Under HOLT CLUSTER, these have other arguments or results than in the program. */
const unlikeProgram = ['cluster status', 'cluster scale', 'cluster check-sharding'];

/** The protocols of the program and the servers. Only HOLT HELP explains them. */
const internal =
  /^(?:IDENTITY|IMPORT-APPLY.*|BACKUP|LOANS (?:DECISION|RELEASE)|CLUSTER (?:CAPACITY|SCALE))\b/;

/** `help`: the lines of HOLT HELP, in which the explanations are indented. */
export function holtReference(help: readonly string[], commands: readonly CommandNode[]): string {
  const explained = commands
    .map(({ path }) => path)
    .filter((path) => path.startsWith('cluster ') && !unlikeProgram.includes(path));
  const rows: string[][] = [];
  const alike: string[] = [];
  const internals = new Set<string>();
  for (const entry of help.join('\n').split(/\n(?=\S)/)) {
    const [usage, ...explanation] = entry.split(/\n +/);
    const path = usage!.split(' ', 2).join(' ').toLowerCase();
    const [names] = internal.exec(usage!) ?? [];
    if (names) for (const name of names.split(' | ')) internals.add(`\`HOLT ${name}\``);
    else if (explained.includes(path)) alike.push(`\`${usage!.replace('CLUSTER ', '')}\``);
    else rows.push([`\`HOLT ${usage}\``, explanation.join(' ')]);
  }
  return (
    `${table(['Command', 'Effect'], rows).slice(1)}\n` +
    'These subcommands of `HOLT CLUSTER` have the same effect as in ' +
    `[\`holt cluster\`](#holt-cluster): ${alike.join(', ')}.\n\n` +
    `These are for the program and the servers themselves: ${[...internals].join(', ')}.\n`
  );
}
