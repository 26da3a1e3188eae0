// `holt server --join`: turns a new directory into that of a server of a running cluster.
//
//   ask a server for its cluster ─▶ be recorded by the metadata group ─▶ identity.json, durable
//
// The server has no replicas until some are placed on it. Later starts read `identity.json`, and
// the option only guards against a wrong directory.
//
// With `join-wait`, containers can all start at once and alike: each tries until there is a cluster
// that takes it, or until `holt cluster init` has given it an identity.

import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type EncryptedNetwork, nodeFiles } from '../../raft/internal.js';
import {
  askIntroduction,
  type Introduction,
  IntroductionError,
  parseServerAddress,
  type ServerAddress,
  type ServerRecord,
} from '../cluster/index.js';
import {
  hasServer,
  type Identity,
  joinedIdentity,
  readIdentity,
  writeIdentity,
} from '../datadir/index.js';
import {
  belongsToVolume,
  DirectoryError,
  readFileIfExists,
  writeFileDurably,
} from '../disk/index.js';
import {
  type Answer,
  type JoinRequest,
  type JoinValue,
  metadataDirectory,
  setUpMetadata,
  writeMap,
} from '../metadata/index.js';
import { parseAddress, type ServerOptions } from '../options/index.js';
import { hasKeptFiles } from './removed-server.js';

const idsName = 'joining.json';
const retryMs = 1000;

/** Unlike a wrong option or directory, this may pass. */
export class NotJoinedError extends DirectoryError {}

/** Takes messages for the server's log. */
interface JoinLog {
  info(fields: object, text: string): void;
  warn(text: string): void;
}

export type JoinOptions = OwnOptions &
  Pick<ServerOptions, 'join' | 'joinWait' | 'replace' | 'autoReplace' | 'requirepass'> &
  Pick<ServerOptions, 'tlsCertFile' | 'tlsKeyFile' | 'tlsKeyFilePass'> & {
    readonly busSecrets: readonly string[];
    readonly network?: EncryptedNetwork;
  };

type OwnOptions = Pick<
  ServerOptions,
  'dir' | 'joinAs' | 'zone' | 'announceHost' | 'announceBasePort'
>;

export type AskToJoin = (request: JoinRequest) => Promise<Answer>;

/**
 * Returns the identity in the directory, and creates it when there is none. The caller holds the
 * lock of the directory. `ask` sends the request to the cluster. Throws `DirectoryError`.
 */
export async function joinCluster(
  options: JoinOptions,
  log: JoinLog,
  ask: AskToJoin,
): Promise<Identity> {
  const isNew = !hasServer(options.dir);
  if (isNew) assertUnused(options.dir);
  if (!isNew || options.joinWait === 'no') return tryToJoin(options, log, ask);
  // A wrong option is not worth waiting for.
  ownAddress(options);
  for (let told = ''; ; await sleep(retryMs)) {
    try {
      return await tryToJoin(options, log, ask);
    } catch (error) {
      if (!(error instanceof NotJoinedError)) throw error;
      if (error.message !== told) log.warn(`waiting: ${error.message}${hintFor(error)}`);
      told = error.message;
    }
  }
}

function hintFor({ cause }: NotJoinedError): string {
  const isAlone = cause instanceof IntroductionError && cause.isUnreachable;
  return isAlone ? ' (a new cluster begins with `holt cluster init` at one of its servers)' : '';
}

async function tryToJoin(options: JoinOptions, log: JoinLog, ask: AskToJoin): Promise<Identity> {
  const { dir } = options;
  // Read after the answer, because `holt cluster init` may write it meanwhile.
  const readKnown = (): Identity | undefined => (hasServer(dir) ? readIdentity(dir) : undefined);
  let member: Introduction;
  try {
    // A server that has joined can start without an answer, which is not worth the password. One
    // that waits would say it again and again, to whoever has an outdated address of the name.
    const mayTellPassword = readKnown() === undefined && options.joinWait === 'no';
    member = await askMember(mayTellPassword ? options : { ...options, requirepass: '' });
  } catch (error) {
    if (!(error instanceof IntroductionError)) throw error;
    const known = readKnown();
    // The server has its identity, and must be able to start when the server it once asked is gone.
    if (known === undefined || !error.isUnreachable) {
      throw new NotJoinedError(`Cannot join: ${error.message}`, { cause: error });
    }
    log.warn(`starting without asking a server of the cluster: ${error.message}`);
    return known;
  }
  const known = readKnown();
  if (known === undefined) return makeIdentity(options, member, log, ask);
  if (known.clusterId === member.clusterId) return known;
  throw otherClusterError(options, known, member);
}

export function otherClusterError(
  options: Pick<JoinOptions, 'dir' | 'join'>,
  known: Identity,
  member: Introduction,
): DirectoryError {
  return new DirectoryError(
    `Cannot join the cluster of ${options.join} with "${options.dir}": ` +
      `it holds server ${known.serverNumber} of cluster ${known.clusterId}, ` +
      `and the other one is ${member.clusterId}. ` +
      'Keep this one, which may have data, and check who answers at the address of the option ' +
      'join. To join that cluster, give another directory, which is empty',
  );
}

/** Asks the cluster of a member to record this server. Throws `NotJoinedError`. */
export async function makeIdentity(
  options: JoinOptions,
  { clusterId, directory }: Introduction,
  log: JoinLog,
  ask: AskToJoin,
): Promise<Identity> {
  const { dir, busSecrets } = options;
  const wanted = numberOf(dir) ?? 0;
  const newcomer: ServerRecord = {
    ...ownAddress(options),
    serverNumber: wanted,
    ...ownIds(dir),
  };
  const request = {
    clusterId,
    directory,
    busSecret: busSecrets[0]!,
    newcomer,
    ...(options.replace > 0 && { replaces: options.replace }),
    ...(options.autoReplace === 'yes' && { mayReplace: true }),
  };
  let answer = await ask(request);
  // A number is given out once, and a directory that replaces a lost server often has the same
  // name.
  if (answer.kind === 'refused' && answer.code === 'serverTaken' && wanted !== 0) {
    answer = await ask({ ...request, newcomer: { ...newcomer, serverNumber: 0 } });
  }
  if (answer.kind === 'refused') {
    throw new NotJoinedError(`Cannot join the cluster of ${options.join}: ${answer.text}`);
  }
  const { server, map } = answer.value as JoinValue;
  writeMap(nodeFiles, dir, map);
  // These files are from a start that ended before the identity was written. The replica has not
  // taken part.
  fs.rmSync(metadataDirectory(dir), { recursive: true, force: true });
  setUpMetadata(dir, clusterId, server, []);
  const identity = joinedIdentity(clusterId, server);
  writeIdentity(dir, identity);
  fs.rmSync(joinIdsPath(dir), { force: true });
  const { serverNumber } = server;
  if (wanted !== 0 && wanted !== serverNumber) {
    log.warn(
      `the name of the directory says server ${wanted}, a number that has been used before: ` +
        `this one is server ${serverNumber}`,
    );
  }
  log.info({ clusterId, serverNumber }, 'joined: replicas may be placed on this server');
  return identity;
}

/**
 * The ids are random and kept until the identity is written. If this start ends before that, the
 * next one uses the same ids and gets the same answer.
 */
function ownIds(dir: string): Pick<ServerRecord, 'serverId' | 'directoryReplicaId'> {
  const path = joinIdsPath(dir);
  const known = readFileIfExists(path);
  if (known !== undefined) return JSON.parse(known.toString());
  const ids = {
    serverId: randomBytes(16).toString('hex'),
    directoryReplicaId: randomBytes(20).toString('hex'),
  };
  writeFileDurably(path, Buffer.from(JSON.stringify(ids)));
  return ids;
}

/** The file exists once the server has asked a cluster to take it. */
export function joinIdsPath(directory: string): string {
  return join(directory, idsName);
}

async function askMember(options: JoinOptions): Promise<Introduction> {
  const { requirepass: password, busSecrets, network } = options;
  const address = parseAddress(options.join);
  if (address === undefined) {
    throw new DirectoryError(
      `Option join is "${options.join}", expected host:port where clients reach a server`,
    );
  }
  const certificate = certificateOf(options);
  return askIntroduction(address, { password, busSecrets, network, certificate });
}

/** As it shows it to clients. */
function certificateOf({ tlsCertFile, tlsKeyFile, tlsKeyFilePass: passphrase }: JoinOptions) {
  if (tlsCertFile === '') return undefined;
  const [cert, key] = [tlsCertFile, tlsKeyFile].map((path) => {
    const contents = readFileIfExists(path);
    if (contents === undefined) throw new DirectoryError(`Cannot read "${path}": it is not there`);
    return contents;
  });
  return { cert, key, ...(passphrase !== '' && { passphrase }) };
}

/** The address at which other servers reach this one, and clients by default; its zone. */
export function ownAddress(options: OwnOptions): ServerAddress {
  const { joinAs, zone, announceHost, announceBasePort } = options;
  if (joinAs === '') {
    throw new DirectoryError(
      'Option join-as is missing: ' +
        'host:port of this server, its base port, where the others reach it',
    );
  }
  const address = { ...parseServerAddress(joinAs), ...(zone !== '' && { zone }) };
  if (announceHost === '' && announceBasePort === 0) return address;
  return {
    ...address,
    announced: {
      host: announceHost === '' ? address.host : announceHost,
      basePort: announceBasePort === 0 ? address.basePort : announceBasePort,
    },
  };
}

/**
 * The address of a server that is to begin a new cluster instead of joining one. It may be waiting
 * meanwhile. Throws `DirectoryError` when its directory shows that there is a cluster already.
 */
export function founderAddress(options: OwnOptions): ServerAddress {
  const { dir } = options;
  const names = fs.existsSync(dir) ? fs.readdirSync(dir) : [];
  const refusal = (reason: string): DirectoryError =>
    new DirectoryError(`Cannot make a new cluster: "${dir}" ${reason}`);
  if (hasServer(dir)) throw refusal('has a server already');
  if (names.includes(idsName)) {
    throw refusal(
      "belongs to a server that has found a cluster. The server's log says why it waits",
    );
  }
  const found = names.filter((name) => !isNeutral(name));
  if (found.length > 0) throw refusal(`has ${found.slice(0, 3).join(', ')}. Give an empty one`);
  return ownAddress(options);
}

/** A directory called `server-4` is meant to be that of server 4. */
function numberOf(directory: string): number | undefined {
  const match = /^server-([1-9]\d{0,4})$/.exec(basename(resolve(directory)));
  return match === null ? undefined : Number(match[1]);
}

/** Files that say nothing of a cluster: of the tool that starts a server, or of a new volume. */
function isNeutral(name: string): boolean {
  return (
    /^(bus-secret|password|console-enabled|console-token|log|pid|lock.*)$/.test(name) ||
    belongsToVolume(name)
  );
}

/** Files of an attempt to join that did not come to its end. */
const attemptName =
  /^((founding|joining|map)\.json|directory|founding-data|(founding|identity|joining|map)\.json(\..*)?\.tmp)$/;

/** Throws `DirectoryError` unless a server can join with the directory. */
export function assertUnused(directory: string): void {
  // The directory of a removed server is not a wrong one, whatever else its user keeps there.
  const isObstacle = hasKeptFiles(directory)
    ? (name: string) => /^group-\d+$/.test(name)
    : (name: string) => !isNeutral(name) && !attemptName.test(name);
  const found = fs.readdirSync(directory).filter(isObstacle);
  if (found.length === 0) return;
  throw new DirectoryError(
    `Cannot join with "${directory}": ` +
      `it has no identity.json, but ${found.slice(0, 3).join(', ')}. Give an empty directory: ` +
      'a replica that lost its identity comes back under a new one',
  );
}
