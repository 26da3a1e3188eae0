import assert from 'node:assert/strict';
import { type FeedReport, noFeedStatistics } from '../../../../sqlite-sm/feeds/statistics.js';
import { MadeUpCluster } from './made-up.js';

/** A cluster with one group for each list of feeds. */
function clusterWith(...groups: Partial<FeedReport>[][]): MadeUpCluster {
  const cluster = new MadeUpCluster(3, groups.length);
  const idle = {
    ...noFeedStatistics,
    id: '1',
    db: 0,
    name: 'orders',
    problem: '',
    hasStream: false,
  };
  for (const { vitals } of cluster.heard.values()) {
    for (const replica of vitals!.replicas) {
      replica.feeds = groups[replica.group - 1]!.map((feed) => ({ ...idle, ...feed }));
    }
  }
  return cluster;
}

describe('Change feeds in the dashboard', () => {
  it('have the backlog of all groups, and the longest lag', () => {
    assert.equal(clusterWith([]).overview().feeds, undefined);
    const cluster = clusterWith(
      [{ backlogCount: 2, lagMs: 70 }],
      [{ backlogCount: 3, lagMs: 20, hasStream: true, eventCount: 1200, gapCount: 1 }],
    );
    const { feeds, troubles } = cluster.overview();
    assert.deepEqual(feeds!.rows, [
      {
        name: 'orders',
        events: '1,200',
        gaps: '1',
        backlog: '5',
        lag: '70 ms',
        state: 'delivering',
      },
    ]);
    assert.deepEqual(troubles, []);
    cluster.heard.delete(2);
    assert.equal(cluster.overview().feeds!.rows[0]!.gaps, '–');
  });

  for (const [feed, level, state] of [
    [{ lagMs: 61_000 }, 'warning', 'behind'],
    [{ stuckCount: 1, lagMs: 61_000 }, 'warning', 'stuck'],
    [{ stuckCount: 1, refusingCount: 1 }, 'failure', 'refusing writes'],
    [{ refusingCount: 1, overflowingCount: 1 }, 'failure', 'losing events'],
  ] as const) {
    it(`are a ${level} when one is ${state}, and come first then`, () => {
      const healthy = Array.from({ length: 9 }, (_, at) => ({ id: `other${at}`, name: 'other' }));
      const cluster = clusterWith([...healthy, {}], [...healthy, feed]);
      const { troubles, feeds } = cluster.overview();
      assert.deepEqual(
        troubles.map((each) => [each.level, each.title, each.quote]),
        [[level, `A change feed is ${state}`, 'orders']],
      );
      assert.deepEqual([feeds!.rows[0]!.state, feeds!.rows.length, feeds!.count], [state, 6, 10]);
      assert.doesNotMatch(JSON.stringify(cluster.overview(false)), /orders/);
    });
  }
});
