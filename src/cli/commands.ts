// The commands of the program `holt`, with their options. `--help`, shell completion and
// docs/cli.md are made from them.

import type { Argv } from 'yargs';
import { runHistory, untilOption } from '../backup/restore/history/index.js';
import { runRecover } from '../backup/restore/recover.js';
import { runRestore } from '../backup/restore/restore.js';
import { runVerify } from '../backup/restore/verify.js';
import { runBackup } from '../backup/take/backup.js';
import { undoOptions } from '../backup/undo/options.js';
import { exportOptions, runExport } from '../migration/export-file/export.js';
import { accessOptions } from '../tooling/access.js';
import { flag } from '../tooling/arguments.js';
import { decryptionOptions, encryptionOptions } from '../tooling/buckets.js';
import { UsageError, withExitCode1 } from '../tooling/exit.js';
import {
  connectOptions,
  directoryOption,
  findDirectoriesToStop,
  findDirectory,
  findReplica,
  findServer,
  findTokenDirectory,
  groupOption,
  replicaOptions,
} from '../tooling/find-server.js';
import { secondsOption } from '../tooling/seconds-option.js';
import { runAdopt } from './adopt.js';
import { clusterCommands, printStatus } from './cluster.js';
import { commandsOf } from './command-tree.js';
import { completionScript, shells } from './completion.js';
import { printConsoleAddress } from './console-address.js';
import { runHealth } from './health.js';
import { importCommands } from './import-commands.js';
import { runInit } from './init.js';
import { membersCommands } from './members.js';
import { commandLineOptions, runServer } from './server.js';
import { shellOptions } from './shell/options.js';
import { runSnapshot } from './snapshot.js';
import { runToken } from './start/secrets.js';
import { runStart, startOptions } from './start/start.js';
import { runStop } from './stop.js';

/** For commands that rewrite a directory, and therefore never look for one. */
const requiredDirectory = {
  type: 'string',
  demandOption: true,
  describe: "The server's directory",
} as const;

const newServerOptions = {
  dir: {
    type: 'string',
    demandOption: true,
    describe: 'Where to make the directories server-1, server-2, …',
  },
  server: {
    type: 'string',
    array: true,
    demandOption: true,
    describe: 'host:port of a server (its base port), once per server',
  },
} as const;

const placementOptions = {
  replicas: {
    type: 'number',
    describe: 'Replicas of each group; by default one on each server, and three at most',
  },
  announce: {
    type: 'string',
    array: true,
    describe: 'host:port to announce to clients instead, once per server in the same order',
  },
  zone: {
    type: 'string',
    array: true,
    describe: 'Zone of a server, such as its rack, once per server in the same order',
  },
} as const;

export function holtCommands(program: Argv): Argv {
  program
    .command(
      'start [file]',
      'Start a server, and create or join a cluster if its directory is new',
      (command) =>
        command
          .positional('file', { type: 'string', describe: 'A redis.conf' })
          .options({ ...commandLineOptions({ hidden: true }), ...startOptions })
          .epilog('All options of `holt server --help` work here too.'),
      (args) => runStart(args),
    )
    .command(
      'cli [command..]',
      'Send a command to a server, or open an interactive shell',
      (command) =>
        command
          .positional('command', {
            type: 'string',
            describe:
              'A command and its arguments, after all options. Default: read standard input',
          })
          .options(shellOptions),
      // `holt.cts` starts the shell if `cli` is the first word.
      () => {
        throw new UsageError('Put the options after "cli": holt cli [options] [command]');
      },
    )
    .command(
      'console',
      'Print the address of the web console',
      (command) => command.options(connectOptions),
      (args) => printConsoleAddress(findServer(args, { effect: 'reads' })),
    )
    .command(
      'token',
      'Print the secret token with which servers on other machines join',
      (command) => command.option('dir', directoryOption),
      (args) => runToken({ dir: findTokenDirectory(args.dir) }),
    )
    .command(
      'server',
      'Run a server without the defaults of `start`, as in a service or container',
      // yargs formats a help text at every start, which takes long when all options are in it.
      (command: Argv, isHelpWanted = false) =>
        command.options(commandLineOptions({ hidden: !isHelpWanted })),
      runServer,
    )
    .command(
      'stop',
      'Stop the server or local cluster in a directory, and wait until it has exited',
      (command) => command.option('dir', directoryOption),
      async (args) => {
        await Promise.all(findDirectoriesToStop(args.dir).map((dir) => runStop({ dir })));
      },
    )
    .command(
      'status',
      'Show servers, groups, replicas, and problems with their remedies',
      (command) => command.options(connectOptions).option('json', flag('Print JSON')),
      (args) => printStatus(findServer(args, { effect: 'reads' })),
    )
    .command(
      'health',
      'Check whether a server is ready. Exit codes: 0 ready, 1 not ready or unreachable',
      (command) =>
        command
          .options(connectOptions)
          .option('connect', {
            type: 'string',
            describe: 'host:port of its HTTP port. Default: HOLT_HTTP_PORT on this machine',
          })
          .option('live', flag('Only ask whether its process answers'))
          .option('wait', secondsOption(0, 'How long to wait until it is ready')),
      (args) => runHealth(args),
    )
    .command(
      'init',
      'Create the directories of a new cluster, one per server',
      (command) =>
        command
          .options(newServerOptions)
          .option('groups', {
            type: 'number',
            default: 1,
            describe: 'How many Raft groups share the hash slots',
          })
          .options(placementOptions),
      (args) => runInit(args),
    )
    .command(
      'adopt',
      'Confirm that a directory was moved to another disk, and that no other copy of it has run',
      (command) => command.option('dir', requiredDirectory),
      (args) => runAdopt(args),
    )
    .command(
      'verify [dir]',
      'Check a backup, an archive or the directory of a stopped server. Exit codes: 0 intact, ' +
        '1 damaged, 2 not checked',
      (command) =>
        command
          .option('dir', {
            type: 'string',
            describe: "The backup or archive, also at s3://bucket/path, or the server's directory",
          })
          .options(decryptionOptions),
      (args) => runVerify({ ...args, dir: findDirectory(args.dir, { effect: 'reads' }) }),
    )
    .command(
      'cluster',
      'Show and change the servers, groups and replicas of a cluster',
      clusterCommands,
    )
    .command(
      'members',
      'Show the members of a group, and make another one the leader',
      membersCommands,
    )
    .command(
      'snapshot',
      'Take a snapshot of a replica now',
      (command) =>
        command
          .options({ ...replicaOptions, group: groupOption })
          .option('hold', flag('Keep it until the file "held" in its directory is removed')),
      (args) => runSnapshot(findReplica(args, { effect: 'changes' }, args.group)),
    )
    .command(
      'backup',
      'Copy all data of a running cluster into a new directory, or to a bucket',
      (command) =>
        command
          .options(replicaOptions)
          .option('to', {
            type: 'string',
            demandOption: true,
            describe: 'The directory to make, or s3://bucket/path',
          })
          .options(encryptionOptions),
      (args) => runBackup(findReplica(args, { effect: 'reads' }, 'first')),
    )
    .command(
      'history',
      'Show how far back a cluster can go, and the flushes, swaps and dropped indexes since then',
      (command) =>
        command
          .options(connectOptions)
          .option('json', flag('Print JSON'))
          .option('from', { type: 'string', describe: 'Read this archive instead of a cluster' }),
      (args) => runHistory(args),
    )
    .command(
      'undo',
      'Bring back keys, indexes and functions of an earlier time into the running cluster',
      (command) => command.options(undoOptions),
      async (args) => (await import('../backup/undo/run.js')).runUndo(args),
    )
    .command(
      'restore',
      'Create the directories of a new cluster from a backup, an archive or a running cluster',
      (command) =>
        command
          .option('from', {
            type: 'string',
            array: true,
            describe:
              'An archive, a backup, or the directory of a stopped server. ' +
              'Several, if each has a part',
          })
          .option('until', untilOption)
          .option('salvage', {
            type: 'boolean',
            describe: 'If the archive has a gap, take each group as far as it goes',
          })
          .option('connect', {
            type: 'string',
            describe:
              'host:port of a running server. Default without --from: the server in ' +
              'HOLT_DIR or in the current directory',
          })
          .options(accessOptions)
          .options(newServerOptions)
          .options(decryptionOptions)
          .options(placementOptions),
      (args) => runRestore(args),
    )
    .command(
      'export',
      'Write all data into an RDB file, which Redis and Valkey load, or as JSON Lines',
      (command) => command.options(exportOptions).options(connectOptions),
      (args) =>
        runExport(
          args.from?.length && args.dir === undefined
            ? args
            : withExitCode1(() => findServer(args, { effect: 'reads' })),
        ),
    )
    .command(
      'recover',
      'Turn the only surviving server into a new cluster',
      (command) =>
        command.option('dir', requiredDirectory).option('yes', flag('Do not ask for confirmation')),
      (args) => runRecover(args),
    );
  return importCommands(program).command(
    'completion <shell>',
    'Print a script that completes commands and options in a shell',
    (command) =>
      command.positional('shell', { choices: shells, demandOption: true, describe: 'The shell' }),
    (args) => {
      process.stdout.write(completionScript(args.shell, commandsOf(holtCommands)));
    },
  );
}
