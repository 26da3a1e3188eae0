// The decisions of Raft, without effects. Other folders import this file only.

export type { ConfigurationRefusal } from './configuration-change.js';
export { type ConfigurationAt, Configurations, membersOf } from './configurations.js';
export { RaftCore, type Ready, type RoleKind } from './core.js';
export type { ReadIndexAnswer } from './follower-reads.js';
export type { AppendedEntries } from './local-log.js';
export { LogTerms } from './log-terms.js';
export { Progress } from './progress.js';
export { majority } from './quorum.js';
export type { ConfirmedRound, TermReport } from './read-index.js';
export type * from './types.js';
