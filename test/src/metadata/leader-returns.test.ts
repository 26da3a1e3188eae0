import assert from 'node:assert/strict';
import { LeaderReturns } from '../../../src/metadata/leader-returns.js';

describe('A server that is given leaderships', () => {
  let returns: LeaderReturns;

  beforeEach(() => {
    returns = new LeaderReturns();
  });

  /** Server 1 gets the groups at `second`, and leads them for `seconds`. */
  function lead(second: number, seconds: number, { groups = [1], isUp = true } = {}): void {
    const reports = (leaderId: string) => new Map(groups.map((group) => [group, { leaderId }]));
    for (const group of groups) returns.onGiven(group, 1, 'own', 1000 * second);
    for (let at = 0; at < seconds; at += 1) {
      returns.look(reports('own'), () => true, 1000 * (second + at));
    }
    returns.look(reports('other'), () => isUp, 1000 * (second + Math.max(seconds, 3)));
  }

  const isPaused = (second: number): boolean => returns.isPaused(1, 1000 * second);

  it('waits longer each time that it loses them again soon', () => {
    lead(0, 5, { groups: [1, 2, 3] });
    assert(!isPaused(5));
    lead(10, 5);
    assert(isPaused(29) && !isPaused(30));
    lead(30, 5);
    assert(isPaused(94) && !isPaused(95));
  });

  it('waits if it has to be given the metadata group again and again', () => {
    for (const second of [0, 5]) returns.onMetadataGiven(1, 1000 * second);
    assert(!isPaused(5));
    returns.onMetadataGiven(1, 10_000);
    assert(isPaused(24) && !isPaused(25));
  });

  it('waits if it never takes them', () => {
    lead(0, 0);
    lead(4, 0);
    assert(isPaused(10));
  });

  it('does not wait after long leaderships, or after restarts', () => {
    for (const second of [0, 50]) lead(second, 40);
    for (const second of [100, 110]) lead(second, 5, { isUp: false });
    assert(!isPaused(91) && !isPaused(116));
  });
});
