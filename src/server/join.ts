// `holt server --join`: turns a new directory into that of a server of a running cluster.
//
//   ask a server for its cluster ─▶ be recorded by the metadata group ─▶ identity.json, durable
//
// The server has no replicas until some are placed on it. Later starts read `identity.json`, and
// the option only guards against a wrong directory.

import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { type EncryptedNetwork, nodeFiles } from '../../raft/index.js';
import type { ServerAddress, ServerRecord } from '../cluster/index.js';
import { askIntroduction, type Introduction, IntroductionError } from '../cluster/index.js';
import { DirectoryError, readFileIfExists, writeFileDurably } from '../disk/index.js';
import {
  type Answer,
  type JoinRequest,
  type JoinValue,
  metadataDirectory,
  setUpMetadata,
  writeMap,
} from '../metadata/index.js';
import type { ServerOptions } from '../options/index.js';
import { parseAddress, parseServerAddress } from '../options/index.js';
import {
  type Identity,
  identityPath,
  joinedIdentity,
  readIdentity,
  writeIdentity,
} from './identity.js';

const idsName = 'joining.json';

/** Takes messages for the server's log. */
interface JoinLog {
  info(fields: object, text: string): void;
  warn(text: string): void;
}

export type JoinOptions = Pick<
  ServerOptions,
  | 'dir'
  | 'join'
  | 'joinAs'
  | 'zone'
  | 'announceHost'
  | 'announceBasePort'
  | 'requirepass'
  | 'tlsCertFile'
  | 'tlsKeyFile'
  | 'tlsKeyFilePass'
> & { readonly busSecrets: readonly string[]; readonly network?: EncryptedNetwork };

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
  const { dir } = options;
  const known = fs.existsSync(identityPath(dir)) ? readIdentity(dir) : undefined;
  if (known === undefined) assertUnused(dir);
  let member: Introduction;
  try {
    // A server that has joined can start without an answer, which is not worth the password.
    member = await askMember(known === undefined ? options : { ...options, requirepass: '' });
  } catch (error) {
    if (!(error instanceof IntroductionError)) throw error;
    // The server has its identity, and must be able to start when the server it once asked is gone.
    if (known === undefined || !error.isUnreachable) {
      throw new DirectoryError(`Cannot join: ${error.message}`, { cause: error });
    }
    log.warn(`starting without asking a server of the cluster: ${error.message}`);
    return known;
  }
  if (known === undefined) return makeIdentity(options, member, log, ask);
  if (known.clusterId === member.clusterId) return known;
  throw new DirectoryError(
    `Cannot join the cluster of ${options.join} with "${dir}": ` +
      `it holds server ${known.serverNumber} of cluster ${known.clusterId}, ` +
      `and the other one is ${member.clusterId}. Give an empty directory`,
  );
}

async function makeIdentity(
  options: JoinOptions,
  { clusterId, directory }: Introduction,
  log: JoinLog,
  ask: AskToJoin,
): Promise<Identity> {
  const { dir, busSecrets } = options;
  const wanted = numberOf(dir) ?? 0;
  const newcomer: ServerRecord = {
    ...ownAddress(options),
    ...(options.zone !== '' && { zone: options.zone }),
    serverNumber: wanted,
    ...ownIds(dir),
  };
  const request = { clusterId, directory, busSecret: busSecrets[0]!, newcomer };
  let answer = await ask(request);
  // A number is given out once, and a directory that replaces a lost server often has the same
  // name.
  if (answer.kind === 'refused' && answer.code === 'serverTaken' && wanted !== 0) {
    answer = await ask({ ...request, newcomer: { ...newcomer, serverNumber: 0 } });
  }
  if (answer.kind === 'refused') {
    throw new DirectoryError(`Cannot join the cluster of ${options.join}: ${answer.text}`);
  }
  const { server, map } = answer.value as JoinValue;
  writeMap(nodeFiles, dir, map);
  // These files are from a start that ended before the identity was written. The replica has not
  // taken part.
  fs.rmSync(metadataDirectory(dir), { recursive: true, force: true });
  setUpMetadata(dir, clusterId, server, []);
  const identity = joinedIdentity(clusterId, server);
  writeIdentity(dir, identity);
  fs.rmSync(join(dir, idsName), { force: true });
  const { serverNumber } = server;
  if (wanted !== 0 && wanted !== serverNumber) {
    log.warn(
      `the name of the directory says server ${wanted}, a number that was given before: ` +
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
  const path = join(dir, idsName);
  const known = readFileIfExists(path);
  if (known !== undefined) return JSON.parse(known.toString());
  const ids = {
    serverId: randomBytes(16).toString('hex'),
    directoryReplicaId: randomBytes(20).toString('hex'),
  };
  writeFileDurably(path, Buffer.from(JSON.stringify(ids)));
  return ids;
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

/** The address at which other servers reach this one, and clients by default. */
function ownAddress({ joinAs, announceHost, announceBasePort }: JoinOptions): ServerAddress {
  if (joinAs === '') {
    throw new DirectoryError(
      'Option join-as is missing: ' +
        'host:port of this server, its base port, where the others reach it',
    );
  }
  const address = parseServerAddress(joinAs);
  if (announceHost === '' && announceBasePort === 0) return address;
  return {
    ...address,
    announced: {
      host: announceHost === '' ? address.host : announceHost,
      basePort: announceBasePort === 0 ? address.basePort : announceBasePort,
    },
  };
}

/** A directory called `server-4` is meant to be that of server 4. */
function numberOf(directory: string): number | undefined {
  const match = /^server-([1-9]\d{0,4})$/.exec(basename(resolve(directory)));
  return match === null ? undefined : Number(match[1]);
}

/**
 * Files that may be in the directory of a new server: from the tool that starts it, or from a start
 * that failed.
 */
const harmlessName =
  /^(bus-secret|log|pid|lock.*|joining\.json|map\.json|directory|(identity|joining|map)\.json(\..*)?\.tmp)$/;

function assertUnused(directory: string): void {
  const found = fs.readdirSync(directory).filter((name) => !harmlessName.test(name));
  if (found.length === 0) return;
  throw new DirectoryError(
    `Cannot join with "${directory}": ` +
      `it has no identity.json, but ${found.slice(0, 3).join(', ')}. Give an empty directory: ` +
      'a replica that lost its identity comes back under a new one',
  );
}
