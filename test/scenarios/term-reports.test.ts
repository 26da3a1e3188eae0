// A base port sends its replica's term with its reads, which can save the leader a round trip.

import assert from 'node:assert/strict';
import type { TermReport } from '../../raft/internal.js';
import { playing, type Scenario } from './scenario.js';

const delayMs = 20;

/** Between replicas, for the second GET at a follower's base port. Links are not delayed. */
function roundTrips(cluster: Scenario, between = () => {}): number {
  cluster.command('SET', 'k', 'v');
  const client = cluster.client(cluster.followers[0]!, 'proxy');
  Object.assign(cluster.network, { delayMsMin: delayMs, delayMsMax: delayMs });
  const get = (): number => {
    const [sentMs, asked] = [cluster.world.nowMs, client.ask('GET', 'k')];
    cluster.until('a reply', () => asked.reply !== undefined);
    assert.equal(asked.reply, 'v');
    return Math.round((cluster.world.nowMs - sentMs) / (2 * delayMs));
  };
  get();
  between();
  return get();
}

describe('A read at the base port of a follower', () => {
  it(
    'needs no round with three voters',
    playing({}, (cluster) => assert.equal(roundTrips(cluster), 0)),
  );

  it(
    'needs one with four voters, of which two are no majority',
    playing({ servers: 4 }, (cluster) => assert.equal(roundTrips(cluster), 1)),
  );

  it(
    'gets no report from a replica that has stopped, whose successor may have voted',
    playing({}, (cluster) => {
      cluster.command('SET', 'k', 'v');
      const { node } = cluster.followers[0]!;
      assert.equal(node.termReport?.term, node.term);
      node.stop(() => {});
      assert.equal(node.termReport, undefined);
      cluster.crash(cluster.followers[0]!);
    }),
  );

  for (const [what, changed] of [
    ['is in a later term', (report: TermReport) => ({ ...report, term: report.term + 1 })],
    ['is no voter', (report: TermReport) => ({ ...report, replicaId: 'f'.repeat(40) })],
    ['has stopped since an earlier read', () => undefined],
  ] as const) {
    it(
      `needs one if its replica ${what}`,
      playing({}, (cluster) => {
        const change = () => {
          const { node } = cluster.followers[0]!;
          Object.defineProperty(node, 'termReport', { value: changed(node.termReport!) });
        };
        assert.equal(roundTrips(cluster, change), 1);
      }),
    );
  }
});
