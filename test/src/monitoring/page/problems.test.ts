// What the dashboard says is wrong, and what it says to do.

import assert from 'node:assert/strict';
import { GiB, MadeUpCluster } from './made-up.js';

const day = 86_400;

describe('The problems on the dashboard', () => {
  let cluster: MadeUpCluster;

  beforeEach(() => {
    cluster = new MadeUpCluster(3, 3);
  });

  const first = () => cluster.overview().troubles[0]!;

  it('are none while all is well', () => {
    assert.deepEqual(cluster.titles, []);
  });

  it('name a server that has stepped aside, and the cause', () => {
    cluster.status.servers[1]!.ailment = 'bad-link';
    assert.deepEqual(cluster.titles, [
      'warning: Server 2 has stepped aside: messages between it and the others are lost or late',
    ]);
  });

  it('name the options in which servers differ', () => {
    const usual = { 'read-mode': 'lease', 'election-timeout-ms': '1000' };
    for (const server of [1, 2]) cluster.vitals(server).commonOptions = usual;
    assert.deepEqual(cluster.titles, []);
    cluster.vitals(3).commonOptions = { ...usual, 'election-timeout-ms': '5000' };
    assert.deepEqual(cluster.titles, ['warning: The servers differ in election-timeout-ms']);
    assert.match(first().detail!, /1000 on servers 1 and 2; 5000 on server 3\.$/);
  });

  it('say that Holt could not decrypt its backups', () => {
    cluster.vitals(2).lacksKeyFile = true;
    assert.deepEqual(cluster.titles, [
      'failure: Holt cannot restore what is encrypted on server 2',
    ]);
  });

  it('warn of too few voters, with advice that depends on the repair setting', () => {
    Object.assign(cluster.status, { redundancy: { failuresTolerated: 0, degradedGroups: [2] } });
    assert.deepEqual(cluster.titles, ['warning: Group 2 has too few voters']);
    assert.match(first().command!, /set-replicas 3/);
    Object.assign(cluster.status, { desiredReplicas: 3 });
    assert.match(first().advice, /^Wait/);
    Object.assign(cluster.status, { desiredReplicas: 5 });
    assert.match(first().advice, /holt start --join/);
  });

  it('say by what and for how long writes are slowed, once for all groups', () => {
    const slow = (group: number, forMs: number): void => {
      const slowed = { by: 'followers', forMs } as const;
      const leader = cluster.vitals(group).replicas.find(({ isLeader }) => isLeader)!;
      leader.writes = { delayedMs: {}, leftBehind: [], slowed, slowServer: 3 };
    };
    slow(1, 2000);
    assert.deepEqual(cluster.titles, []);
    slow(1, 30_000);
    slow(2, 9000);
    assert.deepEqual(cluster.titles, ['warning: Writes are slowed by the follower on server 3']);
    assert.equal(first().detail, 'Writes to groups 1 and 2 have been slowed for 30 s.');
    assert.match(first().advice, /move-replica/);
  });

  it('name a voter that is left behind, with the cause', () => {
    const leftBehind = [{ server: 2, cause: 'slow' as const, percent: 5 }];
    cluster.vitals(1).replicas[0]!.writes = { delayedMs: {}, leftBehind };
    assert.deepEqual(cluster.titles, ['warning: Server 2 is left behind in group 1']);
    assert.match(first().detail!, /^It sustains only 5 % of the writes/);
  });

  it('judge a disk by what the data needs, and not by the space that history borrows', () => {
    const { disk } = cluster.vitals(2);
    Object.assign(disk, { freeBytes: 1.5 * GiB, usableBytes: 90 * GiB, neededBytes: 20 * GiB });
    assert.deepEqual(cluster.titles, []);
    disk.neededBytes = 91 * GiB;
    cluster.vitals(3).replicas[0]!.shortHistorySeconds = 40;
    assert.deepEqual(cluster.titles, [
      'warning: The disk is nearly full on server 2',
      'warning: Undo does not reach back by history-window on server 3',
    ]);
  });

  it('name a server that is down once, and not each of its replicas', () => {
    cluster.kill(2);
    assert.deepEqual(cluster.titles, ['failure: Server 2 is down']);
    assert.equal(first().detail, '3 groups lack a replica.');
    assert.equal(first().command, 'holt cluster remove-server 2 --dry-run --connect 10.0.0.1:7000');
  });

  it('do not believe in a leader that was last heard of before the majority was lost', () => {
    cluster.status.isCurrent = false;
    cluster.heard.delete(2);
    cluster.heard.delete(3);
    for (const replica of cluster.vitals(1).replicas) {
      Object.assign(replica, { isLeader: false, leaderlessMs: 500 });
    }
    assert.deepEqual(cluster.titles, [
      'failure: No majority: server 1 reaches 1 of 3 servers',
      'failure: Servers 2 and 3 do not answer',
      'failure: Groups 1, 2 and 3 have no leader',
    ]);
    assert(cluster.overview().troubles.every(({ command }) => command === undefined));
  });

  it('take the leaders from the servers while the metadata group has none', () => {
    cluster.status.isCurrent = false;
    cluster.heard.delete(3);
    Object.assign(cluster.vitals(2).replicas[2]!, { isLeader: true, term: 2 });
    assert.deepEqual(cluster.titles, [
      'failure: Server 3 does not answer',
      'warning: The metadata group has no leader',
    ]);
    const leaders = cluster.overview().groups.map(({ leader }) => leader);
    assert.deepEqual(leaders, [1, 2, 2]);
  });

  it('have failures first, and of each resource of a server only the worst', () => {
    cluster.replica(1, 2).state = 'behind';
    Object.assign(cluster.vitals(3).disk, { freeBytes: GiB / 2, isLow: true });
    cluster.vitals(1).disk.freeBytes = 4 * GiB;
    assert.deepEqual(cluster.titles, [
      'failure: The disk is full on server 3',
      'warning: Server 2 is behind in group 1',
      'warning: The disk is nearly full on server 1',
    ]);
    assert.match(first().detail!, /^512 MiB free, and min-free-disk is 1.0 GiB/);
  });

  it('tell once what many servers have', () => {
    cluster = new MadeUpCluster(30, 30);
    for (const server of cluster.heard.keys()) cluster.vitals(server).memory.neededBytes = 4 * GiB;
    assert.deepEqual(cluster.titles, [
      'failure: Memory is full on servers 1, 2, 3, 4, 5 and 25 more',
    ]);
    assert.equal(first().command, 'redis-cli -h 10.0.0.1 -p 7000 CONFIG SET value-memory 6144mb');
  });

  const memory = new MadeUpCluster().vitals(1).memory;
  const backup = { everySeconds: 3600, ageSeconds: 60, hasFailed: false, hasHookFailed: false };
  for (const [changes, title] of [
    [{ memory: { ...memory, neededBytes: 3.5 * GiB } }, undefined],
    [{ memory: { ...memory, neededBytes: 3.7 * GiB } }, 'warning: Memory is nearly full'],
    [{ memory: { ...memory, maxBytes: 2 * GiB } }, 'failure: The data has reached maxmemory'],
    [{ memory: { ...memory, maxBytes: 2.1 * GiB } }, 'warning: The data is near maxmemory'],
    [{ memory: { ...memory, maxBytes: 2 * GiB, policy: 'allkeys-lru' } }, undefined],
    [{ clients: { count: 950, max: 1000 } }, 'warning: The connection limit is near'],
    [{ certificateSecondsLeft: 8 * day, authoritySecondsLeft: 31 * day }, undefined],
    [{ certificateSecondsLeft: 6 * day }, 'warning: The certificate expires soon'],
    [{ certificateSecondsLeft: -1 }, 'failure: The certificate has expired'],
    [{ authoritySecondsLeft: 29 * day }, 'warning: The CA certificate expires soon'],
    [{ backup }, undefined],
    [{ backup: { ...backup, hasFailed: true } }, 'failure: The last backup has failed'],
    [{ backup: { ...backup, ageSeconds: 7300 } }, 'warning: Backups are overdue'],
    [
      { backup: { ...backup, hasHookFailed: true } },
      'warning: The hook of the last backup has failed',
    ],
  ] as const) {
    it(`have ${title ? `"${title}"` : `nothing for ${Object.keys(changes)} within bounds`}`, () => {
      Object.assign(cluster.vitals(2), changes);
      assert.deepEqual(cluster.titles, title ? [`${title} on server 2`] : []);
    });
  }

  it('have a failed snapshot, and a process that is blocked', () => {
    cluster.vitals(1).replicas[1]!.hasSnapshotFailed = true;
    const idle = { requestsPerSecond: 0, errorsPerSecond: 0, durations: [], transfers: [] };
    cluster.heard.get(3)!.activity = { ...idle, stalledShare: 0.4 };
    assert.deepEqual(cluster.titles, [
      'warning: A snapshot has failed on server 1',
      'warning: The event loop stalls on server 3',
    ]);
  });

  it('name a saturated thread and its work', () => {
    const threads = [[], [2]].map((groups) => ({ busyMs: 0, groups, sockets: 0 }));
    Object.assign(cluster.vitals(3), { threads });
    const idle = {
      requestsPerSecond: 0,
      errorsPerSecond: 0,
      durations: [],
      transfers: [],
      stalledShare: 0,
    };
    cluster.heard.get(3)!.activity = { ...idle, threadShares: [0.2, 0.9] };
    assert.deepEqual(cluster.titles, []);
    cluster.heard.get(3)!.activity = { ...idle, threadShares: [0.2, 0.98] };
    assert.deepEqual(cluster.titles, ['warning: A thread is the bottleneck on server 3']);
    assert.match(first().detail!, /Thread 1 is 98.*busy with group 2\./);
  });

  it('blame the clock that has jumped, though it is that of the dashboard', () => {
    cluster.vitals(2).wallMs -= 2900;
    cluster.heard.get(2)!.ageMs = 2900;
    cluster.vitals(3).wallMs += 4000;
    assert.deepEqual(cluster.titles, []);
    cluster.vitals(1).wallMs -= 7_200_000;
    assert.deepEqual(cluster.titles, ['warning: Server 1 has a wrong clock']);
    assert.match(first().detail!, /^The clock of server 1 is 2 h behind/);
  });

  it('tell a replica that waits at a command from a group that does', () => {
    const text = '"EVAL" "secret"';
    const held = { index: 51, record: { storedAt: '', text, keys: [], source: 'client' as const } };
    cluster.replica(2, 1).held = held;
    assert.deepEqual(cluster.titles, [
      'warning: Server 1 waits at a command that crashes a replica',
    ]);
    for (const server of [2, 3]) cluster.replica(2, server).held = held;
    assert.deepEqual(cluster.titles, [
      'failure: Group 2 waits at a command that crashes all replicas',
    ]);
    assert.equal(first().command, 'holt cluster leave-out 2 51 --dry-run --connect 10.0.0.1:7000');
    assert.equal(first().quote, text);
    assert.doesNotMatch(JSON.stringify(cluster.overview(false)), /secret/);
  });

  it('advise to replace a replica that differs only where the others agree', () => {
    cluster.replica(2, 3).differsAt = 912;
    assert.deepEqual(cluster.titles, [
      'failure: The replicas of group 2 do not have the same data',
    ]);
    assert.match(first().command!, /remove-replica 2 3 .* && holt cluster add-replica 2 3 /);
    for (const server of [1, 2]) cluster.replica(2, server).differsAt = 912;
    assert.equal(first().command, undefined);
  });

  it('have a replica that cannot vote, paused moves, and a cluster without groups', () => {
    Object.assign(cluster.replica(1, 3), { state: 'joining', trouble: 'it has too little memory' });
    cluster.status.areMovesPaused = true;
    assert.deepEqual(cluster.titles, ['warning: Server 3 cannot vote in group 1']);
    cluster.status.moves = [{ from: 1, to: 2, slots: [[0, 9]] }];
    assert.equal(cluster.titles[1], 'warning: Moves of slots are paused');
    assert.deepEqual(new MadeUpCluster(3, 0).titles, [
      'warning: The cluster has no groups, so it stores nothing yet',
    ]);
  });

  it('call a key hot by its share of the whole cluster, and only under load', () => {
    const key = { database: 0, name: 'a', perSecond: 50, share: 1 };
    cluster.vitals(1).hotKeys = [key];
    assert.deepEqual(cluster.titles, []);
    cluster.vitals(2).hotKeys = [{ ...key, perSecond: 250, share: 0.5 }];
    assert.deepEqual(cluster.titles, ['warning: A hot key gets 55 % of the load']);
    cluster.vitals(3).hotKeys = [{ ...key, name: 'b', perSecond: 100, share: 0.01 }];
    assert.deepEqual(cluster.titles, []);
  });
});
