// One replica: Raft, the state machine and their clients. See README.md.

export { ApplyingNote } from './applying-note.js';
export { confirmState, settleConfirmations } from './confirmation.js';
export { GroupVersion } from './group-version.js';
export { Housekeeping } from './housekeeping.js';
export { KeyChanges } from './key-changes.js';
export { LeftOut, readLeftOut } from './left-out.js';
export { MovingSlots } from './moving-slots.js';
export { OwnRoom } from './own-room.js';
export { RecordGuard } from './record-guard.js';
export { summaryOf } from './record-summary.js';
export { ReplicaGate } from './replica-gate.js';
export { type Logger, openReplicaState, type ReplicaState } from './replica-state.js';
export { type CommandContext, ReplicatedMachine } from './replicated-machine.js';
export { RoomWatch } from './room-watch.js';
export { Rounds } from './rounds/rounds.js';
export { passesDryRun } from './script-screen.js';
export { ServedSlots } from './served-slots.js';
export { SlowEntries } from './slow-entries.js';
export { postponesSnapshot } from './snapshot-postponement.js';
export { StateChecks, stateCheckMs } from './state-checks.js';
export { type FailureEvents, StateRepair } from './state-repair.js';
export { bufferPool, memoryBudget } from './thread-memory.js';
