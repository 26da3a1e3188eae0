// `holt completion`: prints a script that completes commands, flags and their fixed values.
//
// The script contains all words, so that a Tab does not wait for Node.js to start. In each shell it
// finds the longest command that the typed words begin with, and then looks that up in tables.

import { type CommandNode, flagsOf } from './command-tree.js';

export const shells = ['bash', 'zsh', 'fish'] as const;

/** Words by the text that selects them. No word needs quoting. */
type Table = readonly (readonly [key: string, words: string])[];

interface Tables {
  /** All commands, as in `holt cluster drain`. */
  readonly commands: readonly string[];
  /** By command. */
  readonly flags: Table;
  /** By command: its subcommands, or the values of its argument. */
  readonly operands: Table;
  /** By command and flag. */
  readonly values: Table;
}

export function completionScript(
  shell: (typeof shells)[number],
  commands: readonly CommandNode[],
): string {
  return { bash, zsh, fish }[shell](tablesOf(commands));
}

function tablesOf(commands: readonly CommandNode[]): Tables {
  const keyOf = ({ path }: CommandNode): string => `holt ${path}`.trim();
  const table = (rows: (readonly [string, readonly unknown[]])[]): Table =>
    rows.filter(([, words]) => words.length > 0).map(([key, words]) => [key, words.join(' ')]);
  const operandsOf = ({ children, positionals }: CommandNode) => [
    ...children.map(({ path }) => path.split(' ').at(-1)),
    ...[...positionals.values()].flatMap(({ choices = [] }) => choices),
  ];
  return {
    commands: commands.map(keyOf),
    flags: table(commands.map((each) => [keyOf(each), [...flagsOf(each).keys(), '--help']])),
    operands: table(commands.map((each) => [keyOf(each), operandsOf(each)])),
    values: table(
      commands.flatMap((each) =>
        [...flagsOf(each)].map(
          ([flag, { choices = [] }]) => [`${keyOf(each)} ${flag}`, choices] as const,
        ),
      ),
    ),
  };
}

/** The part that bash and zsh share. It sets `offered` from `typed`, `current` and `previous`. */
function lookUp({ commands, flags, operands, values }: Tables): string {
  const cases = (table: Table): string =>
    table.map(([key, words]) => `      '${key}') offered='${words}' ;;`).join('\n');
  return `  local command=holt offered= word
  for word in "\${typed[@]}"; do
    case "$command $word" in
      ${commands.map((command) => `'${command}'`).join('|')}) command="$command $word" ;;
    esac
  done
  if [[ $current == -* ]]; then
    case $command in
${cases(flags)}
    esac
  elif [[ $previous == -* ]]; then
    case "$command $previous" in
${cases(values)}
    esac
  else
    case $command in
${cases(operands)}
    esac
  fi`;
}

function bash(tables: Tables): string {
  return `_holt() {
  local current=\${COMP_WORDS[COMP_CWORD]} previous=\${COMP_WORDS[COMP_CWORD-1]}
  local typed=("\${COMP_WORDS[@]:1:COMP_CWORD-1}")
${lookUp(tables)}
  COMPREPLY=($(compgen -W "$offered" -- "$current"))
}
complete -o default -F _holt holt
`;
}

function zsh(tables: Tables): string {
  return `_holt() {
  local current=\${words[CURRENT]} previous=\${words[CURRENT-1]}
  local -a typed=("\${(@)words[2,CURRENT-1]}")
${lookUp(tables)}
  if [[ -n $offered ]]; then compadd -- \${=offered}; else _files; fi
}
compdef _holt holt
`;
}

function fish({ commands, flags, operands, values }: Tables): string {
  const cases = (table: Table): string =>
    table.map(([key, words]) => `      case '${key}'; set offered ${words}`).join('\n');
  return `function __holt_words
  set -l typed (commandline -opc)
  set -l current (commandline -ct)
  set -l command holt
  set -l offered
  for word in $typed[2..]
    if contains -- "$command $word" ${commands.map((command) => `'${command}'`).join(' ')}
      set command "$command $word"
    end
  end
  if string match -q -- '-*' "$current"
    switch $command
${cases(flags)}
    end
  else if string match -q -- '-*' $typed[-1]
    switch "$command $typed[-1]"
${cases(values)}
    end
  else
    switch $command
${cases(operands)}
    end
  end
  set -q offered[1]; and printf '%s\\n' $offered
end
complete -c holt -n '__holt_words >/dev/null' -f -a '(__holt_words)'
`;
}
