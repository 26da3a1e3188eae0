// The `holt` command. Start reading at `cli/commands.ts`.

import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import {
  checkPathArguments,
  commandLineOptions,
  endWithReader,
  exitWith,
  holtCommands,
} from './cli/index.js';
import { suggestion } from './config/index.js';
import { fieldOf } from './options/index.js';
import { holtVersion } from './server/index.js';

const isServer = process.argv[2] === 'server' || process.argv[2] === 'start';
// A server keeps running when its output is lost.
if (!isServer) endWithReader();

const program = holtCommands(yargs(hideBin(process.argv)))
  .scriptName('holt')
  .usage('$0 <command>: a replicated, durable store for Redis clients')
  .demandCommand(1, 'Give a command')
  .strict()
  .middleware(checkPathArguments)
  .version(holtVersion())
  .help()
  .recommendCommands()
  .fail((message, error) => {
    if (error !== undefined) exitWith(error);
    process.stderr.write(`holt: ${usageText(message)}\n`);
    process.exit(2);
  });

// Without `await`, with which `holt.cts` could not `require` this module.
try {
  program.parseAsync().catch(exitWith);
} catch (error) {
  // yargs passes on what a command throws before it returns a promise.
  exitWith(error as Error);
}

/** yargs names an unknown option twice, the second time as `electionTimeout`. */
function usageText(message: string): string {
  if (message.startsWith('Did you mean')) return `Unknown command. ${message}`;
  const unknown = /^Unknown arguments?: (.*)$/.exec(message)?.[1]?.split(', ');
  if (unknown === undefined) return message;
  const names = unknown.filter((name) => {
    const isSameAs = (other: string): boolean => other !== name && fieldOf(other) === name;
    return !unknown.some(isSameAs);
  });
  const known = isServer ? Object.keys(commandLineOptions()) : [];
  const hints = names.map((name) => `${name}${suggestion(name, known)}`);
  return `Unknown argument${names.length === 1 ? '' : 's'}: ${hints.join(', ')}`;
}
