// What an operator can do about damaged files. Raft's own advice assumes other replicas.

import { RaftError, rejoinAdvice } from '../../../raft/internal.js';
import type { ClusterMap } from '../../cluster/index.js';

/** The advice for a replica without peers; undefined if it has some. `group` 0 is the metadata. */
export function adviceWithoutPeers(
  { servers, groups }: ClusterMap,
  group: number,
  serverDirectory: string,
): string | undefined {
  const members = groups.find((each) => each.group === group)?.replicas ?? servers;
  if (members.length > 1) return undefined;
  const command =
    servers.length === 1
      ? `\`holt recover --dir "${serverDirectory}"\``
      : '`holt restore` with a --from for each server';
  return (
    `No other server has this data, and nothing was deleted. Run ${command} to rebuild it ` +
    'from the intact files, or restore a backup (docs/operations.md, "Damaged files")'
  );
}

/** Corrects the advice in the error for a replica without peers. */
export function withFittingAdvice(
  error: Error,
  map: ClusterMap,
  group: number,
  serverDirectory: string,
): Error {
  const advice = adviceWithoutPeers(map, group, serverDirectory);
  if (!(error instanceof RaftError) || advice === undefined) return error;
  const { code, message } = error;
  if (message.includes(rejoinAdvice)) {
    return new RaftError(
      code,
      message.replace(rejoinAdvice, () => advice),
    );
  }
  return code === 'DAMAGED' ? new RaftError(code, `${message}. ${advice}`) : error;
}
