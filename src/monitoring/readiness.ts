// Whether a server should get clients, and whether the next one may be restarted: `/readyz`.
//
// Only the replicas that vote here count. A group that lives elsewhere does not: if it did, the
// loss of one group would take every server out of service.

import type { Standing } from '../cluster/index.js';

export interface Readiness {
  readonly word: 'ready' | 'starting' | 'stopping' | 'behind' | 'stuck' | 'leaderless';
  readonly isReady: boolean;
}

export interface ServerState {
  readonly phase: 'starting' | 'running' | 'stopping';
  /** It was ready before. */
  readonly wasReady: boolean;
  readonly standings: readonly Standing[];
}

export function readinessOf({ phase, wasReady, standings }: ServerState): Readiness {
  if (phase !== 'running') return { word: phase, isReady: false };
  for (const word of ['stuck', 'leaderless', 'behind'] as const) {
    if (standings.includes(word)) return { word, isReady: false };
  }
  // A group that is added begins on several servers at once, and has no clients yet.
  if (standings.includes('starting') && !wasReady) return { word: 'starting', isReady: false };
  return { word: standings.includes('electing') ? 'leaderless' : 'ready', isReady: true };
}
