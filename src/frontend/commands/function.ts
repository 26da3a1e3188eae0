// FUNCTION: the functions that FCALL can call.
// https://redis.io/docs/latest/commands/?group=scripting
//
// The functions are state of the groups, so what reads or changes them are data commands, such as
// `function|load` (sqlite-sm/scripts/commands/functions.ts).

import { container, helpRow } from './containers.js';
import { notBusy } from './script.js';
import type { Subcommands } from './table.js';

const helpLines = [
  'LOAD [REPLACE] <code>',
  '    Add a library. REPLACE: in the place of the one that has its name.',
  'DELETE <library>',
  '    Delete a library with its functions.',
  'LIST [LIBRARYNAME <pattern>] [WITHCODE]',
  '    List the libraries with their functions, or those whose names match. ' +
    'WITHCODE: with their code.',
  'STATS',
  '    Count the libraries and their functions.',
  'KILL',
  '    Return an error: a function ends before another command begins.',
  'FLUSH [ASYNC|SYNC]',
  '    Delete all libraries. ASYNC and SYNC do the same.',
  'DUMP',
  '    Return all libraries as bytes that RESTORE takes.',
  'RESTORE <bytes> [FLUSH|APPEND|REPLACE]',
  '    Add the libraries that DUMP has returned. When there is one of the same name:',
  '    * APPEND, as by default: change nothing, and return an error.',
  '    * REPLACE: replace it.',
  '    * FLUSH: delete all that there are first.',
];

const subcommands: Subcommands = {
  help: helpRow('function', '7.0.0', helpLines),
  kill: {
    arity: 2,
    flags: ['noscript', 'allow_busy'],
    tips: ['request_policy:all_shards', 'response_policy:one_succeeded'],
    since: '7.0.0',
    summary: 'Return an error: a function ends before another command begins.',
    complexity: 'O(1)',
    run: () => notBusy,
  },
};

export const functionCommand = container({
  name: 'function',
  group: 'scripting',
  since: '7.0.0',
  summary: 'Manage the libraries whose functions FCALL calls.',
  subcommands,
});
