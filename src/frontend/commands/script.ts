// SCRIPT: the scripts that EVALSHA can run. https://redis.io/docs/latest/commands/?group=scripting
//
// The scripts are state of the groups, so what reads or changes them are data commands, such as
// `script|load` (sqlite-sm/scripts/commands/scripts.ts).

import { errorReply } from '../../../resp/internal.js';
import { arg } from '../../../sqlite-sm/internal.js';
import { container, helpRow } from './containers.js';
import type { Subcommands } from './table.js';

/** A script ends by itself before another command can arrive. */
export const notBusy = errorReply('NOTBUSY No scripts in execution right now.');
const noDebugger = errorReply('ERR SCRIPT DEBUG is not supported: scripts run on every replica');

const helpLines = [
  'DEBUG (YES|SYNC|NO)',
  '    Return an error: scripts cannot be debugged.',
  'EXISTS <sha1> [<sha1> ...]',
  '    Tell of several scripts whether EVALSHA knows them.',
  'FLUSH [ASYNC|SYNC]',
  '    Make EVALSHA forget all scripts. ASYNC and SYNC do the same.',
  'KILL',
  '    Return an error: a script ends before another command begins.',
  'LOAD <script>',
  '    Make a script known to EVALSHA, and return its SHA-1.',
  'SHOW <sha1>',
  '    Return the source of a known script.',
];

const subcommands: Subcommands = {
  debug: {
    arity: 3,
    arguments: [arg.oneOfTokens('mode', ['YES', 'SYNC', 'NO'])],
    flags: ['noscript'],
    since: '3.2.0',
    summary: 'Return an error: scripts cannot be debugged.',
    complexity: 'O(1)',
    run: () => noDebugger,
  },
  help: helpRow('script', '5.0.0', helpLines),
  kill: {
    arity: 2,
    flags: ['noscript', 'allow_busy'],
    tips: ['request_policy:all_shards', 'response_policy:one_succeeded'],
    since: '2.6.0',
    summary: 'Return an error: a script ends before another command begins.',
    complexity: 'O(1)',
    run: () => notBusy,
  },
};

export const scriptCommand = container({
  name: 'script',
  group: 'scripting',
  since: '2.6.0',
  summary: 'Manage the scripts that EVALSHA runs.',
  subcommands,
});
