// Commands that the leader proposes itself. They bypass admission: the proposer checks them.

import { commandByteLength, encodeCommand, writeKind } from '../../sqlite-sm/internal.js';

/** The part of the Raft side of a replica that proposals need. */
export interface ProposalLog {
  readonly isServing: boolean;
  /** The leader's clock, in milliseconds since the epoch. */
  nowMs(): number;
  reserve(byteLength: number, context: InternalCommand): number;
  readonly batchBuffer: Buffer;
}

/** Takes the place of a client's command when no client waits. */
export class InternalCommand {
  /** Called when the command was applied, or when it is certain that it never will be here. */
  readonly done: () => void;

  constructor(done: () => void) {
    this.done = done;
  }
}

export function propose<Context>(
  log: { reserve(byteLength: number, context: Context): number; readonly batchBuffer: Buffer },
  args: readonly Buffer[],
  context: Context,
  database = 0,
): void {
  const offset = log.reserve(commandByteLength(args), context);
  encodeCommand(log.batchBuffer, offset, writeKind, database, args);
}
