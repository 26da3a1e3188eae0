// How a thread connects to other servers, and proves that it belongs to the cluster.

import { EncryptedNetwork } from '../../raft/index.js';
import { introductionText, isProofOfAsking } from '../cluster/index.js';
import { type Identity, serverOf } from '../datadir/index.js';
import type { ClusterAccess } from '../frontend/index.js';
import type { Logger } from '../group/index.js';
import { metadataMember } from '../metadata/index.js';

export function busNetwork(secrets: readonly string[], log: Logger): EncryptedNetwork {
  return new EncryptedNetwork({
    secrets,
    acceptsPlain: true,
    onRefused: (from, reason) => log.warn({ from }, `refused a connection: ${reason}`),
  });
}

export function introductions(
  identity: Identity,
  network: EncryptedNetwork,
  secrets: () => readonly string[],
): Pick<ClusterAccess, 'introduce' | 'isServer'> {
  const { clusterId } = identity;
  const { replicaId, host, port } = metadataMember(serverOf(identity));
  const directory = { replicaId, host, port };
  return {
    introduce(nonce) {
      const format = network.isEncrypted ? 2 : 1;
      return introductionText({ format, clusterId, directory }, secrets()[0]!, nonce);
    },
    isServer: (nonce, proof) => secrets().some((secret) => isProofOfAsking(secret, nonce, proof)),
  };
}
