// What a server that exports and a replica say to each other. The replica passes most of it on, to
// and from the thread that reads the snapshot.
//
//   open    ▶   the replica takes a snapshot with all that was acknowledged, as part of the cut
//               if there is one. Servers of 0.4.0 ignore that
//           ◀   survey
//   select  ▶
//   next    ▶   once for each chunk, and a few ahead
//           ◀   a chunk of records, as bytes; after the last one: end
//               If the selection asks for them, `commands` and their chunks come before that
//           ◀   failed, at any time
//
// A connection that begins with `follow` carries effects instead (follow/README.md).
//
//   follow  ▶
//           ◀   chunks of bytes, then `effects` with the entries that they belong to; repeatedly
//   confirm ▶
//           ◀   confirmed, after the effects of all acknowledged writes; also for `follow`

import type {
  EntryEffects,
  FollowerAbilities,
  RecordCounts,
  RecordOptions,
  RecordSelection,
  SnapshotSurvey,
} from '../../../sqlite-sm/internal.js';

/** Tells these connections from those of proxies, at the bus port of a replica. */
export const exportTopic = 1;

export type Question =
  | { readonly kind: 'open'; readonly options: RecordOptions; readonly cut?: string }
  | { readonly kind: 'select'; readonly selection: RecordSelection }
  | { readonly kind: 'next' };

export type FeedQuestion =
  { readonly kind: 'follow'; readonly abilities: FollowerAbilities } | { readonly kind: 'confirm' };

export type FeedAnswer =
  | { readonly kind: 'effects'; readonly entries: readonly EntryEffects[] }
  | { readonly kind: 'confirmed' }
  | { readonly kind: 'loss' | 'failed'; readonly reason: string };

export type Answer =
  | { readonly kind: 'survey'; readonly survey: SnapshotSurvey; readonly isOfCut?: true }
  | { readonly kind: 'commands' }
  | { readonly kind: 'end'; readonly counts: RecordCounts }
  | { readonly kind: 'failed'; readonly reason: string };
