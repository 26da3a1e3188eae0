// The commands and options of the program as data, for shell completion and docs/cli.md. yargs has
// no public way to list them, so its builders are run on an object that records their calls.

import type { Argv, Options } from 'yargs';

export interface CommandNode {
  /** The words after `holt`, as in `cluster drain`. Empty for the program itself. */
  readonly path: string;
  /** As in `drain <server>`. */
  readonly usage: string;
  readonly summary: string;
  readonly positionals: Map<string, Options>;
  /** Without those of the parent, which apply too. */
  readonly options: Map<string, Options>;
  readonly parent: CommandNode | undefined;
  readonly children: CommandNode[];
}

type Builder = (command: Argv) => unknown;

/** The program and all its commands, each before its subcommands. */
export function commandsOf(build: Builder): CommandNode[] {
  const withChildren = (node: CommandNode): CommandNode[] => [
    node,
    ...node.children.flatMap(withChildren),
  ];
  return withChildren(record(undefined, '', '', build));
}

/** The flags that a command accepts, with those of its parents. */
export function flagsOf({ parent, options, positionals }: CommandNode): Map<string, Options> {
  const flags = parent === undefined ? new Map<string, Options>() : flagsOf(parent);
  for (const [name, option] of options) {
    if (!positionals.has(name)) flags.set(flagOf(name, option), option);
  }
  return flags;
}

/** An option that is on by default is useful only in its negated form. */
export function flagOf(name: string, option: Options): string {
  return option.default === true ? `--no-${name}` : `--${name}`;
}

function record(
  parent: CommandNode | undefined,
  usage: string,
  summary: string,
  build: Builder,
): CommandNode {
  const node: CommandNode = {
    path: `${parent?.path ?? ''} ${usage.split(' ')[0]}`.trim(),
    usage,
    summary,
    positionals: new Map(),
    options: new Map(),
    parent,
    children: [],
  };
  const recorder = {
    command(childUsage: string, childSummary: string, buildChild: Builder) {
      node.children.push(record(node, childUsage, childSummary, buildChild));
      return recorder;
    },
    positional(name: string, option: Options) {
      node.positionals.set(name, option);
      return recorder;
    },
    options(options: Record<string, Options>) {
      for (const [name, option] of Object.entries(options)) node.options.set(name, option);
      return recorder;
    },
    option: (name: string, option: Options) => recorder.options({ [name]: option }),
    demandCommand: () => recorder,
    nargs: () => recorder,
    epilog: () => recorder,
  };
  build(recorder as unknown as Argv);
  return node;
}
