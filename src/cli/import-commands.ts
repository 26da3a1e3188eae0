// The commands that move data between Redis and Holt, with their options.

import type { Argv } from 'yargs';
import { runCompare } from '../migration/import/compare.js';
import { runCutover, runEndImport } from '../migration/import/cutover.js';
import { excludeOption } from '../migration/import/exclusion.js';
import { runFailback } from '../migration/import/failback/failback.js';
import { defaultSpool } from '../migration/import/follow/follow.js';
import { runImport } from '../migration/import/import.js';
import { skipOption } from '../migration/import/replicas.js';
import { sourceAccessOptions, sourceOptions } from '../migration/import/source.js';
import { isForLoader, loadOptions } from '../migration/load/options.js';
import { flag } from '../tooling/arguments.js';
import { UsageError } from '../tooling/exit.js';
import {
  connectOptions,
  findServer,
  type Search,
  type ServerArguments,
} from '../tooling/find-server.js';
import { secondsOption } from '../tooling/seconds-option.js';

const sourceUrl = 'redis[s]://[USER@]HOST[:PORT][/DB]';

const holtOptions = {
  ...connectOptions,
  dir: { type: 'string', describe: "The directory of one of Holt's servers" },
} as const;

const toOption = {
  type: 'string',
  describe: 'The same as --connect: a base port of Holt',
} as const;

const importOptions = {
  to: toOption,
  database: { type: 'number', describe: "Holt's database for a file or URL that has only one" },
  ...holtOptions,
  ...sourceOptions,
} as const;

/** `address`: of --to or --from, which these commands have besides --connect. */
function findHolt<Arguments extends ServerArguments>(
  args: Arguments,
  address: string | undefined,
  effect: Search['effect'] = 'overwrites',
) {
  if (address !== undefined && args.connect !== undefined) {
    throw new UsageError("Give Holt's address only once: leave out --connect");
  }
  const found = findServer({ ...args, connect: address ?? args.connect }, { effect });
  return { ...found, to: found.connect, from: found.connect };
}

export function importCommands(program: Argv): Argv {
  return program
    .command(
      'import <file>',
      'Import a CSV, JSON or RDB file, or a running Redis or Valkey, into a running cluster',
      (command) =>
        command
          .positional('file', {
            type: 'string',
            demandOption: true,
            describe: `A file, - for CSV or JSON on standard input, or ${sourceUrl}`,
          })
          // Without this, yargs drops a lone dash.
          .nargs('file', 1)
          .options(loadOptions)
          .option('replace', flag('Replace existing keys instead of leaving them as they are'))
          .options({
            check: { type: 'boolean', describe: 'Only list what would not come from a server' },
            follow: { type: 'boolean', describe: 'Also copy later writes, until `holt cutover`' },
            spool: {
              type: 'string',
              implies: 'follow',
              describe: 'A directory for the writes that Holt has not applied yet',
              defaultDescription: defaultSpool,
            },
            'skip-replica': { ...skipOption['skip-replica'], implies: 'check' },
            exclude: excludeOption,
            ...importOptions,
          }),
      async (args) => {
        if (!isForLoader(args)) {
          return runImport(findHolt(args, args.to, args.check ? 'reads' : 'overwrites'));
        }
        const effect = args.replace ? 'overwrites' : 'changes';
        const found = args.dryRun ? args : findHolt(args, args.to, effect);
        const { runLoad } = await import('../migration/load/load.js');
        return runLoad(found);
      },
    )
    .command(
      'cutover <source>',
      'Complete `import --follow`: make the source refuse writes, and open Holt for them',
      (command) =>
        command
          .positional('source', { type: 'string', demandOption: true, describe: sourceUrl })
          .option(
            'timeout',
            secondsOption(10, 'How long to wait for a small lag, and again for the last writes'),
          )
          .option('yes', flag('Go on even if some databases or indexes are not imported'))
          .options({ ...skipOption, ...importOptions }),
      (args) => runCutover(findHolt(args, args.to)),
    )
    .command(
      'failback <source>',
      "Go back to a Redis or Valkey: replace its data with Holt's, and move the writes there",
      (command) =>
        command
          .positional('source', {
            type: 'string',
            demandOption: true,
            describe: 'redis[s]://[USER@]HOST[:PORT]',
          })
          .options({
            from: {
              type: 'string',
              describe: 'The same as --connect: a base port of Holt, as the Redis reaches it',
            },
            timeout: secondsOption(30, 'How long to wait without progress'),
            yes: flag('Also erase data of the Redis that may never have been imported'),
            ...skipOption,
            ...holtOptions,
            ...sourceAccessOptions,
          }),
      (args) => runFailback(findHolt(args, args.from)),
    )
    .command(
      'end-import',
      'Abandon `import --follow` or end a failback: open Holt for writes with the data that it has',
      (command) => command.options({ to: toOption, ...holtOptions }),
      (args) => runEndImport(findHolt(args, args.to)),
    )
    .command(
      'compare <source>',
      'Compare all data with a running Redis or Valkey. Exit codes: 0 equal, 1 otherwise',
      (command) =>
        command
          .positional('source', { type: 'string', demandOption: true, describe: sourceUrl })
          .option(
            'repair',
            flag('Make Holt equal to the source. This overwrites and deletes keys in Holt'),
          )
          .options({ exclude: excludeOption, ...importOptions }),
      (args) => runCompare(findHolt(args, args.to, args.repair ? 'overwrites' : 'reads')),
    );
}
