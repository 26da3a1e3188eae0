// Connections of clients, the checks that every command passes, and server commands. See README.md.

export type { BackupFacts } from './backup-facts.js';
export { BlockedClients } from './blocked/blocked-clients.js';
export { BlockedPops, dividedReply, PopOfKeys } from './blocked/blocked-pops.js';
export { withFewerKeys } from './blocked/fewer-keys.js';
export type { KeyQueue, PopWait } from './blocked/key-queue.js';
export type { KeyWaiter } from './blocked/key-wait.js';
export { KeyWaiters } from './blocked/key-waiters.js';
export { ClientPort, checkPort } from './client-port.js';
export {
  allVersions,
  type CommandLog,
  type CommandVersions,
  type Gathering,
  type SpreadOf,
} from './command-log.js';
export { commandRights } from './command-rights.js';
export { answerStranger } from './commands/client.js';
export { serverCommands } from './commands/index.js';
export { ConnectedClients } from './connected-clients.js';
export { mayBeKept } from './connection/client-tracking.js';
export type { Connection } from './connection/connection.js';
export { ParkedReads } from './connection/parked-reads.js';
export {
  PendingCommand,
  PendingRead,
  type ReplyTarget,
  type ScriptActions,
  TransactionRead,
  WatchRead,
} from './connection/pending-command.js';
export {
  anyRoom,
  concernsAllKeys,
  type HandingOver,
  isKeyless,
  isOfKeyspace,
  type Room,
  roomOf,
} from './connection/room.js';
export { Session } from './connection/session.js';
export { WatchedKey } from './connection/watched-keys.js';
export { type DispatchedScripts, Dispatcher } from './dispatcher.js';
export {
  clusterDownReply,
  crossSlotReply,
  heldReply,
  leadersLostReply,
  limitedUserReply,
  linksLostReply,
  movedReply,
  refusedUnheardReply,
  saveInProgressReply,
  slotNotServedReply,
  slotsHeldReply,
  uncertainReply,
  unknownElsewhereReply,
} from './error-replies.js';
export { ExecutionTimes } from './execution-times.js';
export type { LoanAdministration, LoanList } from './loan-administration.js';
export { Measurements } from './measurements.js';
export { MemberAdministration } from './member-administration.js';
export {
  type Buckets,
  type Family,
  type MeasuredPort,
  metricFamilies,
  type PortDetails,
  type PortReadings,
  readPort,
  type SlowCommand,
} from './metrics/index.js';
export { ScriptPermissions } from './script-permissions.js';
export { type SentinelServer, type SentinelView, switchMasterChannel } from './sentinel-view.js';
export type {
  ClusterAccess,
  ClusterCounts,
  KeyCounts,
  ProcessFacts,
  ReplicaContext,
  ServerContext,
  Standing,
} from './server-context.js';
export { SnapshotLeases } from './snapshot-leases.js';
export { durationBoundsMs } from './statistics/durations.js';
export { type HotKey, hottestOf } from './statistics/hot-keys.js';
export { SlowLog } from './statistics/slow-log.js';
export { CommandStatistics, type Executed, Statistics } from './statistics/statistics.js';
export {
  type Author,
  type KeyNews,
  KeyWatch,
  newsOf,
  newsOfMiss,
} from './subscriptions/key-watch.js';
export type {
  ExchangeMember,
  ExchangePort,
  Message,
  MessageExchange,
} from './subscriptions/message-exchange.js';
export { quoted } from './subscriptions/monitors.js';
export { Subscriptions } from './subscriptions/subscriptions.js';
export { handshakeByte } from './tls/client-hello.js';
export { certificateTrouble, shakeHands } from './tls/handshakes.js';
export { ServerCertificates } from './tls/server-certificates.js';
export { patienceOf, WaitingConnections } from './waiting-connections.js';
