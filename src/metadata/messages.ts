// The messages between a server and the metadata group.
//
//   server                                   leader of the metadata group
//     hello, report ──────────────────────▶
//                   ◀───────────────────── welcome, map, leaderships, troubles   on a change
//     ask ────────────────────────────────▶
//                   ◀───────────────────── answer
//                   ◀───────────────────── step               for a group that the server leads
//     stepDone ───────────────────────────▶
//     ping ───────────────────────────────▶
//                   ◀───────────────────── pong
//                   ◀───────────────────── elsewhere          this replica does not lead (any more)

import type { Ailment, PeerAddress } from '../../raft/internal.js';
import type { ClusterProblems, GroupLeadership } from '../cluster/index.js';
import type { GroupReport, GroupStep, SlotStep } from './group-report.js';
import type { HeldReplica } from './held-replicas.js';
import type { MapUpdate } from './map-update.js';
import type { Answer, ClusterRequest } from './requests.js';
import type { ReplicaSample } from './state-comparison.js';
import type { ThreadGroups } from './thread-leaders.js';

/** Rises when older servers could not understand the messages. */
export const messageFormat = 1;

/** Decides whether a server gets leaderships. Each report repeats what applies. */
export interface ServerCondition {
  /** It is below `min-free-disk`. */
  readonly isDiskLow?: true;
  /** Releases before 0.24.0 send neither this nor the next. */
  readonly ailment?: Ailment;
  /** It is in the zone that its option `leader-zone` names. */
  readonly isPreferred?: true;
}

export type ServerMessage =
  | {
      readonly kind: 'hello';
      readonly format: number;
      /** 0 for a server that is about to join. */
      readonly serverNumber: number;
      /** The revision of the server's map. */
      readonly revision: number;
      /** The newest apply version that the server knows. Those of release 0.1.0 do not tell. */
      readonly applyVersion?: number;
      /** The version of the program, for people. */
      readonly version?: string;
    }
  /** About groups that the server leads or has stopped leading, as far as something has changed. */
  | (ServerCondition & {
      readonly kind: 'report';
      readonly reports: readonly GroupReport[];
      readonly ended: readonly number[];
      /** When it has changed. Releases before 0.9.6 neither send nor use it. */
      readonly threadGroups?: ThreadGroups;
      /**
       * All held replicas of this server, when one of them has changed. Servers of earlier releases
       * send none.
       */
      readonly held?: readonly HeldReplica[];
      /** The last one of each replica of this server, if it is new. */
      readonly samples?: readonly ReplicaSample[];
      /** Those with a `period`. Releases before 0.7.0 would compare them by their index alone. */
      readonly idleSamples?: readonly ReplicaSample[];
    })
  | { readonly kind: 'ask'; readonly id: number; readonly request: ClusterRequest }
  | { readonly kind: 'stepDone'; readonly id: number; readonly trouble?: string | undefined }
  | { readonly kind: 'ping' };

export type MetadataMessage =
  /** `isLeading`: the replica accepts requests for changes. */
  | {
      readonly kind: 'welcome';
      readonly isLeading: boolean;
      readonly voters: readonly PeerAddress[];
      /** The newest apply version that this replica knows. Earlier releases do not tell. */
      readonly applyVersion?: number;
    }
  | {
      readonly kind: 'elsewhere';
      readonly leader?: PeerAddress | undefined;
      readonly voters: readonly PeerAddress[];
    }
  /** The map does not have this server (any more). */
  | { readonly kind: 'removed' }
  | { readonly kind: 'map'; readonly update: MapUpdate }
  | { readonly kind: 'leaderships'; readonly leaderships: readonly GroupLeadership[] }
  /** Replaces the previous message of this kind. Servers of release 0.1.0 ignore it. */
  | { readonly kind: 'troubles'; readonly troubles: ClusterProblems }
  | { readonly kind: 'answer'; readonly id: number; readonly answer: Answer }
  | { readonly kind: 'step'; readonly id: number; readonly step: GroupStep | SlotStep }
  | { readonly kind: 'pong' };

/**
 * A server sends a message at least this often. After three times as long without one it counts as
 * lost.
 */
export const pingMs = 2000;
export const silenceMsMax = 3 * pingMs;
