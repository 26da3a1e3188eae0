import assert from 'node:assert/strict';
import { movesText, previewText, statusText } from '../../../src/cli/cluster-text.js';
import type { ClusterStatus } from '../../../src/metadata/status.js';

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
      /^group 3 waits at entry 7 on server 1, .*other replicas keep serving.*: APPEND "k" "x", of 2026-.*Z$/m,
    );
    assert.match(textOf(2), /^group 3 waits at entry 7 on server 1, 2, .*serves no clients/m);
  });

  it('is loud about replicas that differ', () => {
    const textOf = (...differing: number[]): string => {
      const replicas = [1, 2, 3].map((server) => {
        const replica = { server, address: 'h:1', state: 'voter' } as const;
        return differing.includes(server) ? { ...replica, differsAt: 7 } : replica;
      });
      return statusText(statusWith({ groups: [{ group: 3, slots: [], leader: 1, replicas }] }));
    };
    assert.doesNotMatch(textOf(), /DAMAGED/);
    const one = /^GROUP 3 IS DAMAGED: the replica on server 2 differs from .* at entry 7/m;
    assert.match(textOf(2), one);
    assert.match(textOf(1, 2, 3), /^GROUP 3 IS DAMAGED: all its replicas have different data/m);
  });
});
