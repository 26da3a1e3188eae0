// Where the log of a group ends for a state of the past.

import type { LogIndex } from '../../../../raft/internal.js';
import type { RecordPlace } from '../../../../sqlite-sm/internal.js';
import type { HistoryEvent } from '../../../cluster/index.js';

/** The last entry to include. */
export type Bound =
  | { readonly kind: 'index'; readonly index: LogIndex }
  /** Entries with a stamp up to here. Milliseconds since the epoch. */
  | {
      readonly kind: 'time';
      readonly ms: number;
      /**
       * By group: its part of an event, whose stamp is after `ms`. The log of such a group is
       * included up to just before that record (event.ts).
       */
      readonly stops?: ReadonlyMap<number, Stop>;
      /** With `stops`: the logs of the other groups are included up to this stamp instead. */
      readonly othersUntilMs?: number;
    }
  | { readonly kind: 'all' };

/** The part of an event in one group. */
export type Stop = RecordPlace &
  Partial<Pick<HistoryEvent, 'placeInBatch' | 'command' | 'databases' | 'keyCount'>>;

export function stopOf(bound: Bound, group: number): Stop | undefined {
  return bound.kind === 'time' ? bound.stops?.get(group) : undefined;
}
