// Keeps a damaged live.db out of snapshots, and has it rebuilt
// (docs/decisions/snapshots.md#checking-snapshots).
//
//   damage found ─▶ marker removed ─▶ this replica restarts ─▶ live.db from a snapshot and the log
//
// The process and its other replicas keep running. `replica-state.ts` chooses the snapshot. A
// replica that has run out of disk space restarts in the same way, but keeps its live.db.

import type { RaftNode } from '../../../raft/internal.js';
import {
  distrustDatabase,
  FatalMachineError,
  isDamage,
  type SqliteStateMachine,
} from '../../../sqlite-sm/internal.js';
import { checkInThread, machineFiles } from '../../disk/index.js';
import { isOutOfSpace, noRoomForSnapshot } from '../disk/no-space.js';
import type { Logger } from './replica-state.js';
import type { UsableSnapshots } from './usable-snapshots.js';

export interface FailureEvents {
  /** The process must end, because what this replica would say next could be wrong. */
  onFatal(error: Error): void;
  /**
   * The replica could not apply an entry of its log, or its database is damaged. It has to be
   * stopped and started again, and the others of the process go on.
   */
  onFailed(error: Error): void;
}

interface RepairedParts {
  readonly node: Pick<RaftNode, 'fail' | 'isLeader' | 'transferLeadership'>;
  readonly machine: Pick<SqliteStateMachine, 'fail' | 'isClosed'>;
  readonly usable: UsableSnapshots;
}

/** Stands between the replica and its server, and passes on all failures other than these. */
export class StateRepair implements FailureEvents {
  readonly #directory: string;
  readonly #log: Logger;
  readonly #server: FailureEvents;
  readonly #waitsForSpace: boolean;
  #parts: RepairedParts | undefined;
  #isRestarting = false;

  /** `waitsForSpace`: false if a full disk is to end the process. */
  constructor(directory: string, log: Logger, server: FailureEvents, waitsForSpace = false) {
    this.#waitsForSpace = waitsForSpace;
    this.#directory = directory;
    this.#log = log;
    this.#server = server;
  }

  attach(parts: RepairedParts): void {
    this.#parts = parts;
  }

  onFatal(error: Error): void {
    if (!this.#takes(error)) this.#server.onFatal(error);
  }

  onFailed(error: Error): void {
    if (!this.#takes(error)) this.#server.onFailed(error);
  }

  /** Only a start can turn live.db into a snapshot (`promotion.ts`). */
  restartForSnapshot(): void {
    if (this.#isRestarting) return;
    this.#isRestarting = true;
    this.#server.onFailed(new Error(noRoomForSnapshot));
  }

  /** Checks a snapshot that was just written. With an error it must not be published. */
  async checkSnapshot(directory: string, mayBeSlow = false): Promise<Error | undefined> {
    const { damage, failure } = await checkInThread(directory, mayBeSlow);
    if (failure !== undefined) return new Error(`Cannot check the snapshot: ${failure}`);
    if (damage === undefined) return undefined;
    const error = new Error(`Cannot take a snapshot: the database is damaged: ${damage}`);
    this.#onDamagedCopy(error).catch((cause: Error) => this.#server.onFatal(cause));
    return error;
  }

  /** The state in memory still works, and is given up only if there is another source for it. */
  async #onDamagedCopy(error: Error): Promise<void> {
    const { node, machine, usable } = this.#parts!;
    const canRebuild = await usable.canRebuild();
    if (machine.isClosed) return;
    if (canRebuild || (!node.isLeader && usable.indexFromLeader !== undefined)) {
      return this.#restart(error);
    }
    this.#log.error(
      'live.db is damaged, and no intact snapshot can replace it. The replica keeps serving, ' +
        'but cannot restart: copy its data before you stop it (docs/operations.md)',
    );
    // As a follower it can use the new leader's snapshot, after the next attempt.
    if (node.isLeader) node.transferLeadership();
  }

  #takes(error: Error): boolean {
    const isLater = this.#isRestarting && error instanceof FatalMachineError;
    const isOurs =
      isDamage(error) || isLater || (this.#waitsForSpace && isOutOfSpace(error, this.#directory));
    if (!isOurs || this.#parts === undefined) return false;
    this.#restart(error);
    this.#parts.machine.fail(error);
    this.#parts.node.fail(error);
    return true;
  }

  #restart(error: Error): void {
    if (this.#isRestarting) return;
    this.#isRestarting = true;
    if (isOutOfSpace(error, this.#directory)) return this.#server.onFailed(error);
    this.#log.error({ reason: error.message }, 'live.db is damaged: the replica rebuilds it');
    distrustDatabase({ directory: this.#directory, files: machineFiles });
    this.#parts!.usable.onDatabaseDamaged(error);
    this.#server.onFailed(error);
  }
}
