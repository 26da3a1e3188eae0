import type { ClusterStatus } from '../metadata/index.js';

/** Whether no change is under way any more, or none that can go on by itself. */
export function isSettled(status: ClusterStatus): boolean {
  const { isCurrent, servers, groups, moves, areMovesPaused } = status;
  if (areMovesPaused && moves !== undefined) return true;
  const settled: readonly string[] = ['leader', 'voter', 'learner', 'behind'];
  return (
    isCurrent &&
    moves === undefined &&
    servers.every(({ state }) => state !== 'leaving') &&
    groups.every(
      ({ leader, replicas }) =>
        leader !== null &&
        replicas.every(
          ({ state, trouble: problem }) => settled.includes(state) || problem !== undefined,
        ),
    )
  );
}
