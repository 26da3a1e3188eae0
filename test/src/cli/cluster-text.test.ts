import assert from 'node:assert/strict';
import { movesText, previewText, statusText } from '../../../src/cli/cluster-text.js';
import type { ClusterStatus } from '../../../src/metadata/status.js';
import { MadeUpCluster } from '../monitoring/page/made-up.js';

const mebibyte = 1024 * 1024;

function statusWith(more: Partial<ClusterStatus>): ClusterStatus {
  const nothing = { directory: [1], servers: [], groups: [] };
  return { clusterId: 'c', revision: 1, isCurrent: true, ...nothing, ...more };
}

describe('holt cluster', () => {
  it('shows what moves, and how far it has come', () => {
    assert.equal(movesText(statusWith({})), 'Nothing moves\n');
    const progress = {
      sentBytes: 30 * mebibyte,
      leftBytes: 90 * mebibyte,
      bytesPerSecond: 10 * mebibyte,
    };
    const replica = { address: 'h:7001', server: 4 } as const;
    const text = movesText(
      statusWith({
        moves: [
          { from: 1, to: 2, slots: [[0, 99]], progress },
          { from: 3, to: 2, slots: [[200, 200]] },
        ],
        groups: [{ group: 1, slots: [], leader: 1, replicas: [{ ...replica, state: 'joining' }] }],
        areMovesPaused: true,
      }),
    );
    assert.deepEqual(text.split('\n'), [
      'from group  to group  keys                                     slots on the move',
      '1           2         30.0 of 120.0 MiB, 10.0 MiB/s, 9 s left  0-99',
      '3           2         -                                        200',
      '',
      'group  server  replica',
      '1      4       joining',
      '',
      'Moves of slots are paused: `holt cluster resume-moves` continues them',
      '',
    ]);
  });

  it('shows servers with the ports of their replicas, and the version that runs there', () => {
    const server = { state: 'up', replicas: 2, leads: 1 } as const;
    const text = statusText(
      statusWith({
        servers: [
          { ...server, server: 1, address: 'h:7000', version: '1.2.3' },
          { ...server, server: 2, address: '[::1]:7100', state: 'down', leads: 0 },
        ],
        groups: [2, 1].map((group) => ({
          group,
          slots: [],
          leader: 1,
          replicas: [
            { server: 1, address: `h:${7000 + group}`, state: 'leader' },
            { server: 2, address: `[::1]:${7100 + group}`, state: 'behind' },
          ],
        })),
      }),
    );
    assert.deepEqual(text.split('\n').slice(3, 6), [
      'server  state  address     replicas  leads  ports of replicas  version',
      '1       up     h:7000      2         1      7001, 7002         1.2.3',
      '2       down   [::1]:7100  2         0      7101, 7102         -',
    ]);
  });

  it('shows what a change would move', () => {
    assert.equal(previewText({ slots: [], replicas: [] }), 'Nothing would move\n');
    const text = previewText({
      slots: [{ from: 1, to: 2, slots: [[0, 99]], keys: 1200, bytes: 3 * mebibyte }],
      replicas: [{ group: 2, from: null, to: 3, bytes: null }],
    });
    assert.deepEqual(text.split('\n'), [
      'from group  to group  keys, about  MiB, about  slots',
      '1           2         1200         3.0         0-99',
      '',
      'replica of group  from server  to server  MiB, about',
      '2                 -            3          -',
      '',
    ]);
  });

  it('names the record at which replicas wait', () => {
    const storedAt = '2026-01-01T00:00:00.000Z';
    const text = 'APPEND "k" "x"';
    const record = { storedAt, text, keys: ['"k"'], source: 'client' } as const;
    const held = { index: 7, position: 0, record };
    const replicas = [1, 2].map((server) => ({ server, address: 'h:1', state: 'voter' }) as const);
    const group = { group: 3, slots: [], leader: 1 };
    const textOf = (count: number): string =>
      statusText(
        statusWith({
          groups: [
            {
              ...group,
              replicas: replicas.map((one, at) => (at < count ? { ...one, held } : one)),
            },
          ],
        }),
      );
    assert.doesNotMatch(textOf(0), /waits/);
    assert.match(
      textOf(1),
      /^WARNING: Server 1 waits .*\n {2}APPEND "k" "x"\n.* entry 7 of group 3, written at 2026-.*Z\. The other/m,
    );
    assert.match(textOf(2), /^FAILURE: Group 3 waits .* {4}holt cluster leave-out 3 7 --dry-run/ms);
  });

  it('is loud about replicas that differ', () => {
    const textOf = (...differing: number[]): string => {
      const replicas = [1, 2, 3].map((server) => {
        const replica = { server, address: 'h:1', state: 'voter' } as const;
        return differing.includes(server) ? { ...replica, differsAt: 7 } : replica;
      });
      return statusText(statusWith({ groups: [{ group: 3, slots: [], leader: 1, replicas }] }));
    };
    assert.doesNotMatch(textOf(), /FAILURE/);
    const one =
      /^FAILURE: The replicas of group 3 do not have .*\n.* on server 2 differs since entry 7/m;
    assert.match(textOf(2), one);
    assert.match(textOf(1, 2, 3), /no replica agrees with another/);
  });

  it('shows no dead server as a leader, and says what to do without a majority', () => {
    const cluster = new MadeUpCluster(3, 3);
    cluster.status.isCurrent = false;
    for (const server of cluster.status.servers)
      Object.assign(server, { state: 'unknown', leads: 1 });
    for (const server of [2, 3]) cluster.heard.delete(server);
    for (const replica of cluster.vitals(1).replicas) {
      Object.assign(replica, { isLeader: false, leaderlessMs: 500 });
    }
    const diagnosis = cluster.diagnosis();
    assert.deepEqual(diagnosis.problems, cluster.overview().troubles);
    const text = statusText(diagnosis);
    assert.match(text, /^1 +up +\S+ +0 +0 .*\n2 +unknown +\S+ +0 +0 /m);
    assert.match(text, /^2 +\S+ +- +2 \(behind\), 3 \(behind\), 1$/m);
    assert.match(text, /^FAILURE: No majority: server 1 reaches 1 of 3 .*\n.*\n.*holt recover/m);
  });

  it('shows problems that only the servers know, and those that only the status has', () => {
    const cluster = new MadeUpCluster(3, 3);
    assert.doesNotMatch(statusText(cluster.diagnosis()), /FAILURE|WARNING/);
    cluster.vitals(2).certificateSecondsLeft = 0;
    cluster.status.groups[1]!.heldSlots = [{ byGroup: 1, count: 5 }];
    cluster.status.servers[2]!.isDiskLow = true;
    const text = statusText(cluster.diagnosis());
    assert.match(text, /^FAILURE: The certificate has expired on server 2$/m);
    assert.match(text, /Group 2 does not serve 5 of its slots.*free-slots 1 --dry-run/s);
    assert.match(statusText(cluster.status), /^FAILURE: Server 3 is below min-free-disk$/m);
  });
});
