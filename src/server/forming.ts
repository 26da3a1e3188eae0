// The start of a server with the option `founders`: an empty one founds a cluster with the others,
// or joins theirs. `metadata/founding.ts` decides which; this file has its disk and network.

import fs from 'node:fs';
import { dirname } from 'node:path';
import {
  type EncryptedNetwork,
  type Listener,
  nodeEffects,
  nodeFiles,
} from '../../raft/internal.js';
import { FoundingData } from '../backup/offline/index.js';
import { busPortOffset, candidateText, type Introduction } from '../cluster/index.js';
import { foundersOf, isFoundingPermitted } from '../config/index.js';
import {
  firstMap,
  foundingIdentity,
  hasServer,
  type Identity,
  readIdentity,
  serverOf,
} from '../datadir/index.js';
import { DirectoryError } from '../disk/index.js';
import type { Logger } from '../group/index.js';
import { makeServer } from '../init/index.js';
import {
  baseAddressText,
  Founder,
  founderStatePath,
  membersIn,
  metadataDirectory,
  readMap,
} from '../metadata/index.js';
import { networkOn, parseBind, type ServerOptions } from '../options/index.js';
import { foundingSource } from './founding-source.js';
import {
  type AskToJoin,
  assertUnused,
  joinIdsPath,
  makeIdentity,
  NotJoinedError,
  otherClusterError,
  ownAddress,
} from './join.js';
import {
  hasKeptFiles,
  isRemovalUnfinished,
  keepServerFiles,
  showsRemoval,
} from './removed-server.js';
import { survey } from './survey.js';

export interface Forming {
  readonly options: ServerOptions;
  readonly network: EncryptedNetwork;
  readonly secrets: { readonly values: readonly string[] };
  readonly ask: AskToJoin;
  readonly log: Logger;
  /** Of this release. */
  readonly version: string;
}

/**
 * Returns the identity in the directory, and waits for one when there is none. The caller holds the
 * lock of the directory. Throws `DirectoryError`.
 */
export async function formCluster(forming: Forming): Promise<Identity> {
  const { options, log } = forming;
  const { dir } = options;
  if (
    isRemovalUnfinished(dir) ||
    (hasServer(dir) && (await isRemoved(readIdentity(dir), forming)))
  ) {
    log.warn(
      { path: keepServerFiles(dir) },
      'the cluster has removed this server, which joins as a new one. Its old files are kept: ' +
        'you can delete them when you have checked that the cluster has its data',
    );
  }
  if (!hasServer(dir)) {
    await awaitIdentity(forming, hasKeptFiles(dir) || fs.existsSync(joinIdsPath(dir)));
  }
  // Its ids must not outlive the identity: with them, a founder would begin a second time.
  removeDurably(founderStatePath(dir));
  withdrawPermit(forming);
  await new FoundingData(dir).remove();
  return readIdentity(dir);
}

function askOthers({ options, network, secrets }: Forming) {
  const founders = foundersOf(options);
  return survey({ founders, join: options.join, network, busSecrets: secrets.values });
}

/** Only with `auto-replace`. Throws `DirectoryError` when only another cluster answers. */
async function isRemoved(identity: Identity, forming: Forming): Promise<boolean> {
  const { options } = forming;
  const { clusterId, serverNumber } = identity;
  const answers = await askOthers(forming);
  const members = membersIn(answers);
  const own = members.filter((member) => member.clusterId === clusterId);
  if (own.length === 0 && members.length > 0)
    throw otherClusterError(options, identity, members[0]!);
  const { revision } = readMap(nodeFiles, options.dir, clusterId) ?? firstMap(identity);
  const address = baseAddressText(serverOf(identity));
  const areOthersUp = answers.founders.every(
    (reply) => reply.kind === 'member' || reply.address === address,
  );
  return (
    options.autoReplace === 'yes' &&
    own.some((member) => showsRemoval(member, serverNumber, revision, areOthersUp))
  );
}

async function awaitIdentity(forming: Forming, hasSeenCluster: boolean): Promise<void> {
  const { options, network, log } = forming;
  const { dir: directory } = options;
  const data = new FoundingData(directory);
  data.undoInstall();
  assertUnused(directory);
  const address = ownAddress(options);
  const founder = new Founder(
    {
      directory,
      address,
      founders: foundersOf(options),
      groups: options.foundingGroups,
      source: foundingSource(options, forming.version, data, log),
      effects: nodeEffects,
      isPermitted: () => isFoundingPermitted(options),
      survey: () => askOthers(forming),
      async begin(plan, { serverId, restored }) {
        // Left by a start that ended before the identity was written. It has not taken part.
        nodeFiles.removeTreeSync(metadataDirectory(directory));
        if (restored !== undefined) await data.install(plan, serverId);
        else makeServer({ directory, identity: foundingIdentity(plan, serverId) }, undefined);
        const { clusterId, serverNumber } = readIdentity(directory);
        log.info({ clusterId, serverNumber }, 'this server is a founder of a new cluster');
      },
      join: (member) => tryToJoin(member, forming),
      onWaiting: (reason) => log.warn(`waiting: ${reason}`),
    },
    hasSeenCluster,
  );
  network.introduceWith(() => candidateText(founder.candidate));
  const listener = await listenForQuestions(address.basePort + busPortOffset, forming);
  try {
    await founder.run();
  } finally {
    listener.close();
  }
}

async function tryToJoin(member: Introduction, forming: Forming): Promise<string | undefined> {
  const { options, secrets, log, ask } = forming;
  try {
    await makeIdentity({ ...options, busSecrets: secrets.values }, member, log, ask);
    return undefined;
  } catch (error) {
    if (!(error instanceof NotJoinedError)) throw error;
    return error.message;
  }
}

/** The network answers introductions by itself. Other connections are meant for a member. */
function listenForQuestions(port: number, { options, network }: Forming): Promise<Listener> {
  // The server warns of skipped addresses when it opens this port again.
  const bound = networkOn(parseBind(options.bind), network, () => {});
  return new Promise((resolve, reject) => {
    bound.listen(
      { host: '', port },
      (connection) => connection.destroy(),
      (error, listener) => {
        if (listener !== undefined) resolve(listener);
        else reject(new DirectoryError(`Cannot listen on port ${port}: ${error!.message}`));
      },
    );
  });
}

/** Before the server takes part, so that no write is acknowledged while the permission stands. */
function withdrawPermit({ options, log }: Forming): void {
  if (!isFoundingPermitted(options)) return;
  const path = options.foundingPermitFile;
  try {
    removeDurably(path);
    log.info({ path }, 'the permission to found a cluster is withdrawn');
  } catch (error) {
    const { message: reason } = error as Error;
    log.warn(
      { path, reason },
      'cannot withdraw the permission to found a cluster: delete the file',
    );
  }
}

/** Earlier changes of the directory become durable first. */
function removeDurably(path: string): void {
  if (!fs.existsSync(path)) return;
  nodeFiles.syncDirectorySync(dirname(path));
  fs.rmSync(path, { force: true });
  nodeFiles.syncDirectorySync(dirname(path));
}
