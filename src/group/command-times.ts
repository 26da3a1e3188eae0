// Reports the execution time of a request to the replica's statistics and to its sender.

import type { PendingCommand } from '../link/index.js';
import type { ExecutionTimes } from '../statistics/index.js';

/** Returns whether either of them finds it slow, so that `reportSlow` has to follow. */
export function reportTime(
  times: ExecutionTimes,
  pending: PendingCommand,
  microseconds: number,
): boolean {
  if (pending.command === undefined || pending.statistics === undefined) return false;
  const isSlow = times.add(pending.statistics, microseconds);
  return pending.connection.onExecuted?.(pending, microseconds) === true || isSlow;
}

export function reportSlow(
  times: ExecutionTimes,
  pending: PendingCommand,
  microseconds: number,
  args: readonly Buffer[],
): void {
  const { command, connection } = pending;
  const at = times.addSlow(command!, microseconds, connection.session, args);
  connection.onSlow?.(pending, microseconds, args, at);
}
