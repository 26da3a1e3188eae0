// How a command finds its server: by --connect or --dir, else by HOLT_DIR, else in the current
// directory. docs/cli.md has the rules for users.

import fs from 'node:fs';
import { basename, dirname } from 'node:path';
import { hasServer, ownMember, readIdentity, serverOf, serversIn } from '../datadir/index.js';
import { DirectoryError } from '../disk/index.js';
import { addressText } from '../options/index.js';
import { accessOptions } from './access.js';
import type { ArgumentsOf } from './arguments.js';
import {
  checkoutClusterDirectory,
  defaultDirectory,
  localClusterDirectory,
  passwordPath,
} from './data-directory.js';
import { UsageError } from './exit.js';
import { runningProcess } from './running-process.js';
import { shellWord } from './shell-word.js';

const clusterDirectories = [localClusterDirectory, checkoutClusterDirectory];

/** For yargs. */
export const directoryOption = {
  type: 'string',
  describe: "The server's directory. Default: HOLT_DIR, or the server in the current directory",
} as const;

export const connectOptions = {
  connect: { type: 'string', describe: 'host:port of a server, instead of its directory' },
  dir: directoryOption,
  ...accessOptions,
} as const;

export const replicaOptions = {
  ...connectOptions,
  connect: { type: 'string', describe: 'host:port of a replica port, instead of a directory' },
} as const;

export const groupOption = {
  type: 'number',
  describe: "Which of the server's replicas, if it has several",
} as const;

export type ServerArguments = ArgumentsOf<typeof connectOptions>;

export interface Search {
  /**
   * What the command does to its server. One that changes it accepts no choice between clusters,
   * and one that overwrites data accepts only a flag, or the directory of `prefersDefault`.
   */
  readonly effect: 'reads' | 'changes' | 'overwrites';
  /**
   * Scripts rely on the command taking `defaultDirectory` in spite of HOLT_DIR, and also when no
   * server is seen to run.
   */
  readonly prefersDefault?: boolean;
  /** Does not print which server it has chosen. */
  readonly isQuiet?: boolean;
}

export type Connected<Arguments> = Arguments & ServerArguments & { readonly connect: string };

/** Adds the base port, and the password that is stored with the server. Throws `DirectoryError`. */
export function findServer<Arguments extends ServerArguments>(
  args: Arguments,
  search: Search,
): Connected<Arguments> {
  if (args.connect !== undefined) {
    if (args.dir !== undefined) throw new UsageError('Give either an address or --dir, not both');
    return { ...args, connect: args.connect };
  }
  const found = candidates(args.dir, search, '--connect HOST:PORT or --dir');
  const dir = chooseRunning(found, args.dir, search);
  const { host, basePort } = serverOf(readIdentity(dir));
  const { HOLT_REQUIREPASS, HOLT_REQUIREPASS_FILE } = process.env;
  const isGiven = args.passwordFile !== undefined || HOLT_REQUIREPASS || HOLT_REQUIREPASS_FILE;
  const isStored = !isGiven && fs.existsSync(passwordPath(dir));
  return {
    ...args,
    dir,
    connect: addressText({ host, port: basePort }),
    ...(isStored && { passwordFile: passwordPath(dir) }),
  };
}

/** As `findServer`, with the port of a replica. With `first`, any group will do. */
export function findReplica<Arguments extends ServerArguments>(
  args: Arguments,
  search: Search,
  group: number | 'first' | undefined,
): Connected<Arguments> {
  const found = findServer(args, search);
  if (found.dir === undefined) {
    if (typeof group !== 'number') return found;
    throw new UsageError('The port in --connect already names a group: leave out --group');
  }
  const identity = readIdentity(found.dir);
  const groups = identity.replicas.map((replica) => replica.group);
  if (groups.length === 0) throw new DirectoryError(`The server in "${found.dir}" has no replicas`);
  const chosen =
    group === 'first' || (group === undefined && groups.length === 1) ? groups[0] : group;
  if (chosen === undefined || !groups.includes(chosen)) {
    throw new UsageError(
      `Choose one of the groups of the server in "${found.dir}" with --group: ${groups.join(', ')}`,
    );
  }
  const { host, clientPort } = ownMember(identity, chosen);
  return { ...found, connect: addressText({ host, port: clientPort }) };
}

/** For a command that works on the files of one server, running or not. Throws `DirectoryError`. */
export function findDirectory(given: string | undefined, search: Search): string {
  return given ?? onlyDirectory(candidates(undefined, search, '--dir'));
}

function onlyDirectory(found: readonly string[]): string {
  if (found.includes(defaultDirectory)) return defaultDirectory;
  if (found.length > 1) throw choiceError('servers', found);
  return found[0]!;
}

/** For `holt token`, which also works while no server runs. Throws `DirectoryError`. */
export function findTokenDirectory(given: string | undefined): string {
  if (given !== undefined) return given;
  const search = { effect: 'reads', prefersDefault: true } as const;
  const found = candidates(undefined, search, '--dir');
  return found.some(isRunning) ? chooseRunning(found, undefined, search) : onlyDirectory(found);
}

/** For `holt stop`: one server, or those of a local cluster. Throws `DirectoryError`. */
export function findDirectoriesToStop(given: string | undefined): string[] {
  if (given !== undefined) {
    const servers = basename(given) === localClusterDirectory ? serversIn(given) : [];
    return servers.length > 0 ? servers : [given];
  }
  const found = candidates(undefined, { effect: 'changes', prefersDefault: true }, '--dir');
  const running = found.filter(isRunning);
  if (running.includes(defaultDirectory)) return [defaultDirectory];
  if (running.length === 0) return found.includes(defaultDirectory) ? [defaultDirectory] : found;
  if (running.every((each) => clusterDirectories.includes(dirname(each)))) return running;
  if (!found.includes(defaultDirectory)) return [onlyDirectory(running)];
  // Repeating `holt stop` must not stop the servers that have joined the default one.
  process.stderr.write(`holt: other servers are running. To stop one: ${flagsOf(running)}\n`);
  return [defaultDirectory];
}

function isRunning(directory: string): boolean {
  return runningProcess(directory) !== undefined;
}

function chooseRunning(
  found: readonly string[],
  given: string | undefined,
  search: Search,
): string {
  // The port of a stopped server may now belong to another cluster.
  const running = found.filter(isRunning);
  if (running.includes(defaultDirectory)) return defaultDirectory;
  const [first] = running;
  if (given === undefined && search.prefersDefault && found.includes(defaultDirectory)) {
    // Its process may be in another container.
    if (first === undefined) return defaultDirectory;
    if (search.effect === 'overwrites') throw choiceError('servers', found);
  }
  if (first === undefined) {
    throw new DirectoryError(
      `No server is running in ${found.map((each) => `"${each}"`).join(', ')}. Start it, or give ` +
        '--connect HOST:PORT',
    );
  }
  const rivals = search.effect === 'reads' ? running : withoutSuperseded(found, first);
  if (new Set(rivals.map((each) => readIdentity(each).clusterId)).size > 1) {
    throw choiceError('clusters', rivals);
  }
  if (given === undefined && search.effect === 'changes' && !search.isQuiet) {
    process.stderr.write(`holt: using the server in "${first}"\n`);
  }
  return first;
}

/** Leaves out stopped servers whose address belongs to the cluster of the running one. */
function withoutSuperseded(found: readonly string[], running: string): string[] {
  const { servers } = readIdentity(running);
  return found.filter((directory) => {
    const { host, basePort } = serverOf(readIdentity(directory));
    const isTaken = servers.some((each) => each.host === host && each.basePort === basePort);
    return !isTaken || isRunning(directory);
  });
}

/** The directories of the servers that may be meant. Never empty. */
function candidates(given: string | undefined, search: Search, flags: string): string[] {
  if (given !== undefined) return namedServers(given, '--dir');
  const takesDefault = search.prefersDefault && hasServer(defaultDirectory);
  if (search.effect === 'overwrites' && !takesDefault) {
    throw new UsageError(`This command can overwrite data, so name its server: give ${flags}`);
  }
  // Variables from a file with CRLF line ends contain the CR.
  const variable = process.env.HOLT_DIR?.replace(/\r$/, '');
  if (!variable) return localServers(flags);
  if (!hasServer(defaultDirectory)) return namedServers(variable, 'HOLT_DIR');
  if (!isSamePath(variable, defaultDirectory)) {
    // Some commands cannot follow the variable here, and no two may pick different servers.
    const conflict = `HOLT_DIR is "${variable}", but "${defaultDirectory}" also has a server`;
    if (!search.prefersDefault) throw new UsageError(`${conflict}. Choose one with --dir`);
    process.stderr.write(`holt: warning: ${conflict}. Using "${defaultDirectory}"\n`);
  }
  return [defaultDirectory];
}

function namedServers(directory: string, origin: string): string[] {
  const found = serversIn(directory);
  if (found.length === 0) throw new UsageError(`There is no server in "${directory}" (${origin})`);
  return found;
}

/** In the directories that `holt start` creates, or else in that of `npm start`. */
function localServers(flags: string): string[] {
  const numbered = new RegExp(`^${defaultDirectory}-\\d+$`);
  const others = fs.readdirSync('.').filter((name) => numbered.test(name));
  const found = [defaultDirectory, ...others.sort(), localClusterDirectory].flatMap(serversIn);
  // `data` is a common name, so a server that `holt start` has made always comes first.
  if (found.length === 0) found.push(...serversIn(checkoutClusterDirectory));
  if (found.length > 0) return found;
  throw new UsageError(`There is no server in the current directory. Give ${flags}`);
}

function isSamePath(one: string, other: string): boolean {
  return fs.existsSync(one) && fs.realpathSync(one) === fs.realpathSync(other);
}

function choiceError(what: string, directories: readonly string[]): UsageError {
  return new UsageError(`Found several ${what}. Choose one: ${flagsOf(directories)}`);
}

function flagsOf(directories: readonly string[]): string {
  return directories.map((directory) => `--dir ${shellWord(directory)}`).join(', ');
}
