import assert from 'node:assert/strict';
import { readinessOf, type ServerState } from '../../../src/monitoring/readiness.js';

describe('readinessOf', () => {
  const cases: readonly [Partial<ServerState>, string, boolean][] = [
    [{ phase: 'starting' }, 'starting', false],
    [{ phase: 'stopping', standings: ['ready'] }, 'stopping', false],
    [{}, 'ready', true],
    [{ standings: ['ready', 'ready'] }, 'ready', true],
    [{ standings: ['ready', 'electing'] }, 'leaderless', true],
    [{ standings: ['ready', 'leaderless', 'behind'] }, 'leaderless', false],
    [{ standings: ['electing', 'behind'] }, 'behind', false],
    [{ standings: ['leaderless', 'stuck'] }, 'stuck', false],
    [{ standings: ['ready', 'starting'] }, 'starting', false],
    [{ standings: ['ready', 'starting'], wasReady: true }, 'ready', true],
    [{ standings: ['ready'], knowsGroup: false }, 'ready', true],
    [{ standings: ['ready'], knowsGroup: false, hasFounders: true }, 'starting', false],
    [{ standings: ['ready'], hasFounders: true }, 'ready', true],
    [{ standings: ['ready'], isInReplacement: true }, 'behind', false],
  ];
  for (const [state, word, isReady] of cases) {
    it(`says ${word} for ${JSON.stringify(state)}`, () => {
      const usual = { wasReady: false, standings: [], knowsGroup: true, isInReplacement: false };
      const whole = { phase: 'running', hasFounders: false, ...usual, ...state } as const;
      assert.deepEqual(readinessOf(whole), { word, isReady });
    });
  }
});
