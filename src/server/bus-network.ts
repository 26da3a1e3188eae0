// How a thread connects to other servers, and proves that it belongs to the cluster.

import { EncryptedNetwork } from '../../raft/internal.js';
import { type ClusterMap, introductionText, isProofOfAsking } from '../cluster/index.js';
import { foundingPlanOf, type Identity, serverOf } from '../datadir/index.js';
import type { ClusterAccess } from '../frontend/index.js';
import type { Logger } from '../group/index.js';
import { metadataMember, replacedServers } from '../metadata/index.js';

export function busNetwork(secrets: readonly string[], log: Logger): EncryptedNetwork {
  return new EncryptedNetwork({
    secrets,
    acceptsPlain: true,
    onRefused: (from, reason) => log.warn({ from }, `refused a connection: ${reason}`),
  });
}

/**
 * `mapOf` is given with the option `founders`. The introduction then also lists the present and the
 * replaced servers, so that a founder with an empty directory can tell whether it was a member.
 */
export function introductions(
  identity: Identity,
  network: EncryptedNetwork,
  secrets: () => readonly string[],
  mapOf?: () => ClusterMap,
): Pick<ClusterAccess, 'introduce' | 'isServer'> {
  const { clusterId } = identity;
  const { replicaId, host, port } = metadataMember(serverOf(identity));
  const directory = { replicaId, host, port };
  const plan = foundingPlanOf(identity);
  return {
    introduce(nonce) {
      const format = network.isEncrypted ? 2 : 1;
      const more = { ...(plan && { plan }), ...(mapOf && { map: summaryOf(mapOf()) }) };
      return introductionText({ format, clusterId, directory, ...more }, secrets()[0]!, nonce);
    },
    isServer: (nonce, proof) => secrets().some((secret) => isProofOfAsking(secret, nonce, proof)),
  };
}

function summaryOf(map: ClusterMap) {
  const servers = map.servers.map(({ serverNumber }) => serverNumber);
  return { revision: map.revision, servers, replaced: replacedServers(map) };
}
