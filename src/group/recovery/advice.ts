// What an operator can do about damaged files. Raft's own advice assumes other replicas.

import { RaftError, rejoinAdvice } from '../../../raft/internal.js';
import type { ClusterMap } from '../../cluster/index.js';

/** Corrects the advice in the error for a replica without peers. `group` 0 is the metadata. */
export function withFittingAdvice(
  error: Error,
  { servers, groups }: ClusterMap,
  group: number,
  serverDirectory: string,
): Error {
  const members = groups.find((each) => each.group === group)?.replicas ?? servers;
  if (!(error instanceof RaftError) || members.length > 1) return error;
  const command =
    servers.length === 1
      ? `\`holt recover --dir "${serverDirectory}"\``
      : '`holt restore` with a --from for each server';
  const advice =
    `No other server has this data, and nothing was deleted. Run ${command} to rebuild it ` +
    'from the intact files, or restore a backup (docs/operations.md, "Damaged files")';
  const { code, message } = error;
  if (message.includes(rejoinAdvice)) {
    return new RaftError(
      code,
      message.replace(rejoinAdvice, () => advice),
    );
  }
  return code === 'DAMAGED' ? new RaftError(code, `${message}. ${advice}`) : error;
}
