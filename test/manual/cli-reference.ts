// The generated parts of docs/cli.md.

import type { Options } from 'yargs';
import { accessOptions } from '../../src/cli/access.js';
import { type CommandNode, flagOf } from '../../src/cli/command-tree.js';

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

/** Arguments and flags with their meanings. The options for credentials share one row. */
function argumentsOf({ positionals, options }: CommandNode): [name: string, meaning: string][] {
  const rows = [...positionals].map(([name, option]): [string, string] => [
    `\`<${name}>\``,
    meaningOf(option),
  ]);
  for (const [name, option] of options) {
    if (option.hidden || name in accessOptions) continue;
    const required = option.demandOption ? ' (required)' : '';
    rows.push([`\`${flagOf(name, option)}\`${required}`, meaningOf(option)]);
  }
  if (options.has('password-file')) {
    const flags = Object.keys(accessOptions).map((name) => `\`--${name}\``);
    rows.push([flags.join(', '), '[Credentials](security.md#the-holt-program)']);
  }
  return rows;
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return '';
  const line = (cells: readonly string[]): string => `| ${cells.map(cell).join(' | ')} |\n`;
  return `\n${line(head)}|${'---|'.repeat(head.length)}\n${rows.map(line).join('')}`;
}

export function subcommandReference(program: CommandNode): string {
  const sections = program.children.map((command) => {
    const subcommands = command.children.map((child) => [
      `\`${child.usage}\``,
      child.summary,
      argumentsOf(child)
        .map((row) => row.join(': '))
        .join('<br>'),
    ]);
    return (
      `### \`holt ${command.usage}\`\n\n${command.summary}.\n` +
      table(['Argument', 'Meaning'], argumentsOf(command)) +
      table(['Subcommand', 'Effect', 'Arguments'], subcommands)
    );
  });
  return sections.join('\n');
}

/** `help`: the lines of HOLT HELP, in which the explanations are indented. */
export function holtReference(help: readonly string[]): string {
  const entries = help.join('\n').split(/\n(?=\S)/);
  const rows = entries.map((entry) => {
    const [usage, ...explanation] = entry.split(/\n +/);
    return [`\`HOLT ${usage}\``, explanation.join(' ')];
  });
  return table(['Command', 'Effect'], rows).slice(1);
}
