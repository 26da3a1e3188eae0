// The command line of `holt cli`. Options end at the first other word, so that the arguments of a
// command, such as `-1` or `007`, reach the server unchanged.

import { parseArgs } from 'node:util';
import { UsageError } from '../../tooling/exit.js';
import { connectOptions } from '../../tooling/find-server.js';

const ownOptions = {
  'no-tls': { type: 'boolean', describe: 'Connect without TLS, in spite of HOLT_TLS' },
  raw: { type: 'boolean', describe: 'Print values without quotes or types. Default in a pipe' },
  'no-raw': { type: 'boolean', describe: 'Print values with quotes and types, also in a pipe' },
  json: { type: 'boolean', describe: 'Print each reply as a line of JSON. Implies --resp3' },
  resp3: { type: 'boolean', short: '3', describe: 'Use RESP3. Short form: -3' },
  db: { type: 'string', short: 'n', describe: 'Number of the database. Short form: -n' },
  stdin: {
    type: 'boolean',
    short: 'x',
    describe: 'Read the last argument from standard input. Short form: -x',
  },
} as const;

/** For `parseArgs`, and for yargs, which prints the help. */
export const shellOptions = { ...connectOptions, ...ownOptions };

/** What to use instead of options of redis-cli. */
const replacements: Readonly<Record<string, string>> = {
  '-h': '--connect HOST:PORT, or --help',
  '-p': '--connect HOST:PORT',
  '-u': '--connect HOST:PORT',
  '-a': '--password-file or HOLT_REQUIREPASS',
};

function divide(args: string[]) {
  const { tokens } = parseArgs({ args, options: shellOptions, strict: false, tokens: true });
  const end = tokens.find(({ kind }) => kind === 'positional')?.index ?? args.length;
  const flags = tokens
    .filter((token) => token.kind === 'option')
    .filter(({ index }) => index < end);
  return { flags, end };
}

export function wantsHelp(args: string[]): boolean {
  return divide(args).flags.some(({ name }) => name === 'help' || name === 'version');
}

/** Throws `UsageError`. */
export function parseShellArguments(args: string[]) {
  const { flags, end } = divide(args);
  const unknown = flags.find(({ name }) => !Object.hasOwn(shellOptions, name))?.rawName;
  if (unknown !== undefined) {
    throw new UsageError(`Unknown option ${unknown}. Use ${replacements[unknown] ?? '--help'}`);
  }
  const options = optionsOf(args.slice(0, end));
  const command = args.slice(end);
  if ([options.raw, options['no-raw'], options.json].filter(Boolean).length > 1) {
    throw new UsageError('Give only one of --raw, --no-raw and --json');
  }
  if (!/^\d+$/.test(options.db ?? '0')) throw new UsageError('--db takes a number');
  if (options.stdin && command.length === 0) throw new UsageError('--stdin needs a command');
  // Node.js has replaced the bytes, so the command would store something else.
  if (command.some((word) => word.includes('\ufffd'))) {
    throw new UsageError('An argument is not UTF-8. Pass it with --stdin, or pipe the command');
  }
  const tls = options['no-tls'] ? false : options.tls;
  return { ...options, tls, passwordFile: options['password-file'], command };
}

function optionsOf(args: string[]) {
  try {
    return parseArgs({ args, options: shellOptions }).values;
  } catch (cause) {
    throw new UsageError((cause as Error).message, { cause });
  }
}
