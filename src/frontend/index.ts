// Everything that knows a client: connections, the dispatcher and routing. See README.md.

export { commandRights } from './acl/command-rights.js';
export { readUserFile } from './acl/user-file.js';
export { ClusterProxy } from './base-port/cluster-proxy.js';
export { type ConsoleClient, checkPort, listenAt, type PortThreads } from './client-port.js';
export { clientBytes, overheadBytes } from './commands/memory.js';
export { lastSaveSeconds } from './commands/persistence.js';
export { Frontend } from './frontend.js';
export { MemberAdministration } from './member-administration.js';
export { ReplicaPort } from './replica-port.js';
export type {
  ClusterAccess,
  ClusterCounts,
  ProcessFacts,
  ReplicaContext,
  ServerContext,
  ThreadLoad,
} from './server-context.js';
export { SnapshotPins } from './snapshot-pins.js';
export { KeyWatch } from './subscriptions/key-watch.js';
export {
  type CertificateFiles,
  type Certificates,
  makeCertificates,
  type Validity,
} from './tls/certificates.js';
export { handshakeByte } from './tls/client-hello.js';
export { certificateProblem, shakeHands } from './tls/handshakes.js';
export { ServerCertificates } from './tls/server-certificates.js';
