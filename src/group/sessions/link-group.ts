// What the leader's end of a link knows of its replica.

import type { RaftNode } from '../../../raft/internal.js';
import type { KeyEvents, PendingRead, ReplyTarget } from '../../link/index.js';
import type { Statistics } from '../../statistics/index.js';
import type { Admission } from '../admission.js';
import type { KeyWaiters } from '../blocking/key-waiters.js';
import type { CrossGroupHandler } from './cross-group-requests.js';
import type { StatisticsSource } from './state-statistics.js';

export interface LinkGroup extends StatisticsSource {
  readonly log: Pick<RaftNode, 'isServing' | 'term' | 'appliedIndex'>;
  readonly admission: Admission;
  readonly owns: (slot: number) => boolean;
  /**
   * The group that a slot has moved to; 0 while that is being decided. Undefined when it is not
   * known.
   */
  readonly ownerOf?: (slot: number) => number | undefined;
  readonly keys: Pick<KeyWaiters, 'join'>;
  readonly statistics: Pick<Statistics, 'of' | 'keyspace'>;
  /** Runs reads that had waited until the proxy took earlier replies. */
  readonly runReads: (reads: readonly PendingRead[]) => void;
  /** Omitted: the group takes part in no two-phase commit. */
  readonly twoPhase?: CrossGroupHandler;
  readonly markDirty: (link: ReplyTarget) => void;
  readonly monotonicMs: () => number;
  /** A proxy has begun or ceased to want key events. Omitted: there are none. */
  readonly onWantsEvents?: () => void;
  /** Events that a proxy may have missed because it came late to this leader. */
  readonly keptEvents?: () => readonly KeyEvents[];
  /** A proxy has begun or ceased to want to know what scripts do. */
  readonly onWantsScripts?: () => void;
  readonly onEvent: (level: 'info' | 'warn', text: string, fields: object) => void;
}
