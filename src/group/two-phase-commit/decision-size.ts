// Checks the size of a decision on its finished bytes, right before it enters the log. The earlier
// limits are estimates that keep large changes from being built. Nothing can be refused later: the
// participants get their commits out of this record.

import { errorReply } from '../../../resp/internal.js';
import { commandByteLength } from '../../../sqlite-sm/internal.js';

/** Only tests change it. */
export const decisionLimits = { bytes: 256 * 1024 * 1024 };

export const decisionTooLong = errorReply(
  'ERR The changes of this command are too large for a commit over several groups. Nothing was ' +
    'done. Give its keys one hash tag, or use a single-shard database (16 to 31)',
);

/** `args`: of `twoPhaseArgs.decide`. */
export function fitsLog(args: readonly Buffer[]): boolean {
  return commandByteLength(args) <= decisionLimits.bytes;
}
