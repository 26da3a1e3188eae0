// `holt start`: prepares a directory from as little as possible, then runs the server in it.
//
//   the directory has a server ── at this address ──▶ start it
//                              └─ at another one ───▶ change its address, if it is the only server
//   the directory is empty ────── --join ───────────▶ store the cluster's secrets, and join
//                              └─ loopback or --new ▶ create a cluster

import { existsSync } from 'node:fs';
import { checkNotCutShort } from '../../backup/restore/recover.js';
import {
  assertFounders,
  givenText,
  optionSources,
  optionsFrom,
  type Source,
  sourceOf,
} from '../../config/index.js';
import { hasServer, readIdentity, serverDirectory, serverOf } from '../../datadir/index.js';
import { DirectoryError, lockForReading, startDiskThread } from '../../disk/index.js';
import {
  type Address,
  addressText,
  exposedHost,
  isLoopback,
  parseAddress,
  parseBind,
  resolveUnlessAddress,
  type ServerOptions,
} from '../../options/index.js';
import { assertUnused, ownAddress, serve, sizeThreadPool } from '../../server/index.js';
import type { ArgumentsOf } from '../../tooling/arguments.js';
import { defaultDirectory, passwordPath } from '../../tooling/data-directory.js';
import { layoutSize } from '../../tooling/layout-arguments.js';
import { chooseAddress, defaultPort } from './address.js';
import { bannerText, reportRedundancy, say } from './banner.js';
import { changeAddress } from './change-address.js';
import { consoleDefault } from './console-default.js';
import { runLocalCluster } from './local-cluster.js';
import {
  checkNobodyDials,
  checkNoNeighbourKnows,
  createCluster,
  hasForeignSecret,
} from './new-cluster.js';
import { checkPorts, dashboardPort } from './ports.js';
import { readRedisConfig } from './redis-config.js';
import {
  generateMissing,
  noSecrets,
  readToken,
  secretsOfNeighbour,
  storedSecrets,
  storeSecrets,
} from './secrets.js';

/** For yargs. The other options of `holt server` are accepted too. */
export const startOptions = {
  port: { type: 'string', requiresArg: true, describe: `Port for clients [${defaultPort}]` },
  dir: { type: 'string', requiresArg: true, describe: `Data directory [${defaultDirectory}]` },
  bind: { type: 'string', requiresArg: true, describe: 'Addresses to listen on [127.0.0.1]' },
  new: { type: 'boolean', describe: 'Create a cluster. Needed once, and only beyond loopback' },
  join: { type: 'string', requiresArg: true, describe: 'Join the cluster of this HOST:PORT' },
  replace: {
    type: 'string',
    requiresArg: true,
    describe: 'With --join: take over from the dead server with this number',
  },
  groups: { type: 'number', requiresArg: true, describe: 'Raft groups of a new cluster [1]' },
  servers: {
    type: 'number',
    requiresArg: true,
    describe: 'Run a cluster of this many servers on this machine, in holt-cluster',
  },
} as const;

type StartArguments = Readonly<Record<string, unknown>> &
  ArgumentsOf<typeof startOptions> & { readonly file?: string | undefined };

/** Throws `DirectoryError`. */
export async function runStart(args: StartArguments): Promise<void> {
  // A server keeps running when its output is lost.
  process.stderr.on('error', () => {});
  const sources = optionSources(args, process.env);
  const config = args.file === undefined ? undefined : readRedisConfig(args.file);
  if (config !== undefined) sources.push(sourceOf(config.values, args.file!));
  for (const line of config?.summary ?? []) say(line);
  const port = args.port ?? config?.values.get('port');
  const { servers, groups } = args;
  if (servers !== undefined) return runLocalCluster({ servers, groups }, port, sources);
  const { options, address } = await prepare(args, port, sources);
  const server = await serve(options);
  say(bannerText(options, address));
  reportRedundancy(server);
}

async function prepare(args: StartArguments, port: string | undefined, given: readonly Source[]) {
  const join = joinAddress(given);
  const dir = chooseDirectory(given, join, port);
  lockForReading(dir)();
  const identity = hasServer(dir) ? readIdentity(dir) : undefined;
  if (identity !== undefined) checkNotCutShort(dir, identity);
  if (args.new && (identity ?? join) !== undefined) {
    const reason = join ? '--join names a cluster' : `"${dir}" already holds a cluster`;
    throw new DirectoryError(`${reason}: start without --new`);
  }
  const { groups } = layoutSize({ dir, server: [''], groups: args.groups });
  const replicas = identity?.replicas.length ?? groups;
  // Before the first name lookup starts the pool.
  sizeThreadPool(replicas);

  const known = identity && serverOf(identity);
  const [bind, joinAs] = [givenText(given, 'bind'), givenText(given, 'join-as')];
  const address = await chooseAddress({ port, bind, joinAs, join, known });
  const isRestart = known?.host === address.host && known.basePort === address.port;
  // After a restart, a replica whose port is taken waits for it while the others serve.
  await checkPorts(bind ?? address.host, address.port, isRestart ? 0 : replicas);
  // It loads on another core while this thread prepares the directory.
  startDiskThread();

  const sources = await withDefaults(given, dir, address);
  const options = optionsOf(sources);
  if (known === undefined && join !== undefined) await prepareToJoin(options, join, given);
  else if (known === undefined) await create(options, groups, args.new === true);
  else if (!isRestart) await move(options, join !== undefined);
  const ofConsole = consoleDefault(dir, known === undefined, sources);
  // Again, with the secrets that are now in the directory.
  return { options: optionsOf([...sources, ofConsole]), address };
}

function joinAddress(given: readonly Source[]): Address | undefined {
  const text = givenText(given, 'join');
  if (!text) return undefined;
  const address = parseAddress(text);
  if (address !== undefined) return address;
  throw new DirectoryError(`Option join is "${text}", expected HOST:PORT of a running server`);
}

/** Servers that join on the same machine get a directory each. */
function chooseDirectory(
  given: readonly Source[],
  join: Address | undefined,
  port = `${defaultPort}`,
): string {
  const numbered = `${defaultDirectory}-${port}`;
  const isNumbered = hasServer(numbered) || (join !== undefined && isLoopback(join.host));
  const dir = givenText(given, 'dir') ?? (isNumbered ? numbered : defaultDirectory);
  return resolveUnlessAddress('.', serverDirectory(dir));
}

async function withDefaults(given: readonly Source[], dir: string, address: Address) {
  const chosen = new Map(Object.entries({ dir, 'join-as': addressText(address) }));
  const defaults = new Map([
    ['bind', address.host],
    ['http-port', `${await dashboardPort(address.port)}`],
  ]);
  // Routine messages would scroll the banner away.
  if (process.stdout.isTTY) defaults.set('log-level', 'warn');
  return [sourceOf(chosen, 'holt start'), ...given, sourceOf(defaults, 'holt start')];
}

function optionsOf(sources: readonly Source[]): ServerOptions {
  const options = optionsFrom(sources);
  const { requirepass } = storedSecrets(options.dir);
  if (requirepass === '' || requirepass === options.requirepass) return options;
  if (options.requirepass === '') return { ...options, requirepass };
  // Otherwise the old password would return at the next start without the option.
  throw new DirectoryError(
    `The given password differs from "${passwordPath(options.dir)}". Update or delete that file`,
  );
}

function isExposed({ bind }: ServerOptions): boolean {
  return exposedHost(parseBind(bind)) !== undefined;
}

async function create(options: ServerOptions, groups: number, isAsked: boolean): Promise<void> {
  assertFounders(options);
  if (options.replace !== 0) throw new DirectoryError('--replace needs --join HOST:PORT');
  const wasMeantToJoin = Boolean(process.env.HOLT_TOKEN) || hasForeignSecret(options.dir);
  if ((isExposed(options) || wasMeantToJoin) && !isAsked) {
    throw new DirectoryError(
      `"${options.dir}" holds no server. Add --new to create a cluster, or --join HOST:PORT to ` +
        'join one. If this server had data, check that its disk is mounted',
    );
  }
  checkNoNeighbourKnows(options.dir, ownAddress(options));
  if (isAsked) await checkNobodyDials(ownAddress(options));
  createCluster(options, groups, () => generateSecrets(options));
}

async function move(options: ServerOptions, isJoining: boolean): Promise<void> {
  if (isJoining) {
    throw new DirectoryError(
      `"${options.dir}" holds a server with another address than ${options.joinAs}. ` +
        'To add a server, give an empty directory with --dir',
    );
  }
  if (isExposed(options)) await checkNobodyDials(ownAddress(options));
  await changeAddress(options.dir, ownAddress(options), () => {
    say(`Moving the server to ${options.joinAs}. It keeps its data.`);
    generateSecrets(options);
  });
}

function generateSecrets(options: ServerOptions): void {
  const secrets = generateMissing(options, isExposed(options));
  storeSecrets(options.dir, secrets);
  if (secrets.requirepass === '') return;
  say('Other machines can reach this server, so Holt has generated a password for clients.');
  if (options.aclfile !== '')
    say('If the aclfile defines the user `default`, that applies instead.');
}

/** Replaces the secrets of an earlier attempt, which may have had a wrong token. */
async function prepareToJoin(options: ServerOptions, join: Address, given: readonly Source[]) {
  if (existsSync(options.dir)) assertUnused(options.dir);
  const token = process.env.HOLT_TOKEN;
  const isGiven = givenText(given, 'bus-secret') || givenText(given, 'bus-secret-file');
  const secrets = token
    ? readToken(token)
    : isGiven || !isLoopback(join.host)
      ? noSecrets
      : await secretsOfNeighbour(join, options.requirepass);
  const missing: string[] = [];
  if (!options.busSecret && !secrets.busSecret) missing.push('its bus secret (--bus-secret-file)');
  if (!options.requirepass && !secrets.requirepass && isExposed(options)) {
    missing.push('its password (--requirepass-file)');
  }
  if (missing.length === 0) return storeSecrets(options.dir, secrets);
  const advice = token
    ? 'The token has only secrets that Holt has generated'
    : `Or set HOLT_TOKEN to what \`holt token\` prints on ${join.host}`;
  throw new DirectoryError(`To join the cluster, give ${missing.join(' and ')}. ${advice}`);
}
