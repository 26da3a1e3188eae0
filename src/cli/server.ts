// `holt server`: runs a server until it is told to stop.

import { isIP } from 'node:net';
import type { Options as YargsOption } from 'yargs';
import { givenText, optionSources, optionsFrom } from '../config/index.js';
import { serverIn } from '../datadir/index.js';
import { defaultText, isLoopback, type OptionRow, optionRows, topicOf } from '../options/index.js';
import { serve } from '../server/index.js';

/** `args`: the command line as yargs returns it. */
export async function runServer(args: Readonly<Record<string, unknown>>): Promise<void> {
  const sources = optionSources(args, process.env);
  const options = optionsFrom(sources);
  const bind = givenText(sources, 'bind') ?? ownLoopback(options.dir) ?? options.bind;
  await serve({ ...options, bind });
}

/** A server that was made for an address such as 127.0.0.2 listens there. */
function ownLoopback(directory: string): string | undefined {
  try {
    const host = serverIn(directory)?.host ?? '';
    return isIP(host) !== 0 && isLoopback(host) ? host : undefined;
  } catch {
    // The start logs what is wrong with the directory.
    return undefined;
  }
}

/**
 * The options for yargs. All are texts without defaults, because options that were given must be
 * distinguished from others, and the values of all sources are parsed in the same way.
 */
export function commandLineOptions({ hidden = false } = {}): Record<string, YargsOption> {
  const rows = [...optionRows].filter(([, { isSecret }]) => isSecret !== true);
  const common = { type: 'string', requiresArg: true, hidden } as const;
  return {
    config: { ...common, describe: 'File with a line `name value` for each option' },
    ...Object.fromEntries(
      rows.map(([name, row]) => [
        name,
        { ...common, describe: help(row), group: `${topicOf(name)}:` },
      ]),
    ),
  };
}

function help(row: OptionRow): string {
  const preset = row.default === '' ? '' : ` [${defaultText(row)}]`;
  return `${row.meaning}${preset}`;
}
