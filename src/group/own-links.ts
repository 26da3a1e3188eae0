// The links that a replica opens to the leader of a group for its own background work.

import type { Chance, Clock, Timers } from '../../raft/internal.js';
import type { ClusterView } from '../cluster/index.js';
import { GroupCommands, type GroupCommandsOptions, otherIdOf } from '../link/index.js';

export interface OwnLinkOptions
  extends Pick<GroupCommandsOptions, 'connect' | 'settings' | 'onEvent'> {
  readonly replicaId: string;
  readonly cluster: ClusterView;
  readonly timers: Timers;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly chance: Pick<Chance, 'bytes'>;
}

type Purpose = 'slotMoves' | 'twoPhase' | 'feeds' | 'keyComparison';

const idBytes = 16;

export function openOwnLink(
  options: OwnLinkOptions,
  group: number,
  purpose: Purpose,
): GroupCommands {
  const { cluster, connect, settings, timers, clock, chance, onEvent } = options;
  return new GroupCommands({
    group,
    view: cluster,
    connect,
    timers,
    settings,
    onEvent,
    incarnation: chance.bytes(idBytes),
    server: idFor(purpose, options),
    monotonicMs: () => clock.monotonicMs(),
  });
}

/** A group keeps one link for each id, so each purpose has its own. */
function idFor(purpose: Purpose, { replicaId, chance }: OwnLinkOptions): Buffer {
  if (purpose === 'keyComparison') return chance.bytes(idBytes);
  const id = Buffer.from(replicaId, 'hex').subarray(0, idBytes);
  // The replica's other links differ in the first two bytes.
  if (purpose === 'feeds') id[2] = ~id[2]!;
  return purpose === 'twoPhase' ? otherIdOf(id) : id;
}
