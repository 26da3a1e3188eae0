import assert from 'node:assert/strict';
import type { ArchiveFacts, ArchiveStatus } from '../../../../src/backup/schedule/index.js';
import { statusText } from '../../../../src/cli/cluster-text.js';
import { MadeUpCluster } from './made-up.js';

describe('The archive on the dashboard and in the status', () => {
  const [from, until] = ['2026-05-01T08:00:00.000Z', '2026-05-04T08:00:00.000Z'];
  const range = { fromMs: Date.parse(from), untilMs: Date.parse(until) };
  const status: ArchiveStatus = { uploader: 1, range, gaps: 0, needsBase: false };
  let cluster: MadeUpCluster;

  function report(changes: Partial<ArchiveFacts>, servers = [1, 2, 3]): void {
    const archive = { status, lagMs: 4200, problem: undefined, ...changes };
    for (const server of servers) Object.assign(cluster.vitals(server), { archive });
  }

  const gauges = () =>
    cluster
      .overview()
      .servers.map((card) => card.gauges.filter(({ name }) => /Archive|Restorable/.test(name)));

  beforeEach(() => {
    cluster = new MadeUpCluster(3, 3);
  });

  it('is absent without the option', () => {
    assert.equal(cluster.diagnosis().archive, undefined);
    assert.doesNotMatch(statusText(cluster.diagnosis()), /archive/);
    assert.deepEqual(gauges(), [[], [], []]);
  });

  it('has its range and lag', () => {
    report({ status: { ...status, checkedMs: range.untilMs } });
    assert.deepEqual(cluster.titles, []);
    assert.deepEqual(cluster.diagnosis().archive, {
      uploader: 1,
      from,
      until,
      lastCheck: until,
      lagSeconds: 4,
      gaps: 0,
      needsBase: false,
    });
    const line = `The archive reaches from ${from} to ${until} (lag 4 s, gaps: 0).`;
    assert(statusText(cluster.diagnosis()).includes(line));
    const shown = [
      { name: 'Archive', text: '4 s behind' },
      { name: 'Restorable', text: '3 days' },
    ];
    assert.deepEqual(gauges(), [shown, [], []]);
  });

  it('is behind after a minute, which a failure explains', () => {
    report({ lagMs: 60_000 });
    assert.deepEqual(cluster.titles, []);
    report({ lagMs: 61_000 });
    assert.deepEqual(cluster.titles, ['warning: The archive is behind']);
    report({ lagMs: 61_000, problem: 'Access denied' });
    assert.deepEqual(cluster.titles, ['failure: Archiving has failed']);
    assert.match(statusText(cluster.diagnosis()), /Access denied\. Losing.*\n.*log of server 1/);
    assert.equal(gauges()[0]![0]!.level, 'failure');
  });

  it('has its gaps', () => {
    report({ status: { ...status, gaps: 2 } });
    assert.deepEqual(cluster.titles, ['warning: The archive has 2 gaps']);
    assert.equal(gauges()[0]![1]!.text, '3 days, 2 gaps');
  });

  it('is not judged by a server that has missed reports, or has just started', () => {
    report({});
    report({ lagMs: 90_000 }, [2]);
    assert.deepEqual(cluster.titles, []);
    report({ status: undefined, lagMs: 10 }, [1, 3]);
    assert.deepEqual(cluster.titles, ['warning: The archive is behind']);
  });

  it('says why no uploader runs', () => {
    report({ status: undefined });
    report({ status: undefined, lagMs: 10, problem: 'No credentials' }, [1]);
    assert.match(statusText(cluster.diagnosis()), /can restore is unknown: No credentials\./);
  });

  it('names the servers that lack the option', () => {
    report({}, [1, 2]);
    assert.deepEqual(cluster.titles, ['warning: The option archive is missing on server 3']);
  });
});
