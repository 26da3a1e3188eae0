// Connections of clients, the checks that every command passes, and server commands. See README.md.

export type { BackupFacts } from './backup-facts.js';
export { BlockedClients } from './blocked/blocked-clients.js';
export { dividedReply, PopOfKeys } from './blocked/blocked-pops.js';
export type { KeyQueue, PopWait } from './blocked/key-queue.js';
export { saveInProgressReply } from './client-errors.js';
export { checkPort } from './client-port.js';
export { commandRights } from './command-rights.js';
export { answerStranger } from './commands/client.js';
export { clientBytes, overheadBytes } from './commands/memory.js';
export { lastSaveSeconds } from './commands/persistence.js';
export { ConnectedClients } from './connected-clients.js';
export { mayBeKept } from './connection/client-tracking.js';
export { Connection } from './connection/connection.js';
export { Session, sessionOf } from './connection/session.js';
export type { DispatchedScripts } from './dispatch-parts.js';
export { Dispatcher } from './dispatcher.js';
export { Frontend } from './frontend.js';
export { MemberAdministration } from './member-administration.js';
export { ReplicaPort } from './replica-port.js';
export type { CrossGroupRouting, Gathering, SpreadOf } from './routing-policy.js';
export { type SentinelServer, type SentinelView, switchMasterChannel } from './sentinel-view.js';
export type {
  ClusterAccess,
  ClusterCounts,
  ProcessFacts,
  ReplicaContext,
  ServerContext,
} from './server-context.js';
export { SnapshotLeases } from './snapshot-leases.js';
export { KeyWatch } from './subscriptions/key-watch.js';
export { Subscriptions } from './subscriptions/subscriptions.js';
export type { Validity } from './tls/certificates.js';
export { handshakeByte } from './tls/client-hello.js';
export { certificateTrouble, shakeHands } from './tls/handshakes.js';
export { ServerCertificates } from './tls/server-certificates.js';
export { WaitingConnections } from './waiting-connections.js';
