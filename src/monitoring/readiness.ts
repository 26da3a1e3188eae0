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
  /** It has the option `founders`, so its cluster gets groups without a command. */
  readonly hasFounders: boolean;
  /** A replica votes here, or a leader of some group has been heard of. */
  readonly knowsGroup: boolean;
  /** Another server has its address. That one cannot run, but still counts in its groups. */
  readonly isInReplacement: boolean;
}

export function readinessOf(state: ServerState): Readiness {
  const { phase, wasReady, standings } = state;
  if (phase !== 'running') return { word: phase, isReady: false };
  for (const word of ['stuck', 'leaderless', 'behind'] as const) {
    if (standings.includes(word)) return { word, isReady: false };
  }
  // Restarting another server now would leave their groups without a majority.
  if (state.isInReplacement) return { word: 'behind', isReady: false };
  // Without founders, scripts wait for readiness before they run `holt cluster create`.
  if (state.hasFounders && !state.knowsGroup && !wasReady) {
    return { word: 'starting', isReady: false };
  }
  // A group that is added begins on several servers at once, and has no clients yet.
  if (standings.includes('starting') && !wasReady) return { word: 'starting', isReady: false };
  return { word: standings.includes('electing') ? 'leaderless' : 'ready', isReady: true };
}
