// Server commands on a replica that is made up: the shapes that clients parse to the letter.

import assert from 'node:assert/strict';
import type { RaftStatus } from '../../../raft/index.js';
import {
  type ErrorReply,
  encodeReply,
  isErrorReply,
  type MapReply,
  okReply,
  type Reply,
} from '../../../resp/index.js';
import { noFeedStatistics } from '../../../sqlite-sm/feeds/statistics.js';
import {
  applyVersionMax,
  dataCommands,
  noScripts,
  noSearchStatistics,
} from '../../../sqlite-sm/index.js';
import { ColdCounts } from '../../../sqlite-sm/internal.js';
import { ClusterView } from '../../../src/cluster/cluster-view.js';
import { noProblems } from '../../../src/cluster/health.js';
import { memberOf } from '../../../src/cluster/members.js';
import { type Shard, shardsSeenBy } from '../../../src/cluster/shards.js';
import { Topology } from '../../../src/cluster/topology.js';
import { commandRights } from '../../../src/frontend/acl/command-rights.js';
import { clusterCounts } from '../../../src/frontend/base-port/cluster-counts.js';
import { ClientPause } from '../../../src/frontend/client-pause.js';
import { findServerCommand, serverCommands } from '../../../src/frontend/commands/index.js';
import type { Blocking } from '../../../src/frontend/commands/table.js';
import { Session } from '../../../src/frontend/connection/session.js';
import type { MemberLog } from '../../../src/frontend/leadership-transfer.js';
import { MemberAdministration } from '../../../src/frontend/member-administration.js';
import type { AuditRecord, ServerContext } from '../../../src/frontend/server-context.js';
import { SnapshotPins } from '../../../src/frontend/snapshot-pins.js';
import { KeyTracking } from '../../../src/frontend/subscriptions/key-tracking.js';
import { Subscriptions } from '../../../src/frontend/subscriptions/subscriptions.js';
import type { Answer, ClusterRequest } from '../../../src/metadata/requests.js';
import type { UsersStep } from '../../../src/metadata/users-step.js';
import { metricFamilies, metricSections, readPort } from '../../../src/monitoring/metrics/index.js';
import { infoText } from '../../../src/monitoring/metrics/info.js';
import { Settings } from '../../../src/options/settings.js';
import { AccessLog } from '../../../src/statistics/access-log.js';
import { LatencyMonitor } from '../../../src/statistics/latency-monitor.js';
import { RaftStatistics } from '../../../src/statistics/raft-statistics.js';
import { SlowLog } from '../../../src/statistics/slow-log.js';
import { Statistics } from '../../../src/statistics/statistics.js';
import { allSlots } from '../cluster/all-slots.js';
import { defaultOptions } from '../options/default-options.js';
import { noOtherPorts } from '../pubsub/no-other-ports.js';

const ids = ['a', 'b', 'c'].map((letter) => letter.repeat(40));
const members = ids.map((replicaId, at) => ({
  replicaId,
  serverNumber: at + 1,
  host: '127.0.0.1',
  clientPort: 7001 + at * 100,
  busPort: 17001 + at * 100,
}));

function administration(topology: Topology): MemberAdministration {
  const { leader, selfId } = topology;
  const log = {
    isLeader: leader?.replicaId === selfId,
    membership: { index: 0, voters: topology.members.map(memberOf), learners: [] },
    status: () => ({ lastIndex: 9, peers: [] }) as Partial<RaftStatus> as RaftStatus,
  };
  return new MemberAdministration({
    log: log as Partial<MemberLog> as MemberLog,
    topology,
    monotonicMs: () => 0,
    sleep: () => assert.fail('Nothing may wait'),
    electionTimeoutMs: 1000,
    electionHoldMs: 0,
  });
}

/** A context in which the replica waits to be added, or was removed. */
function contextOfNoMember(): Partial<ServerContext> {
  const topology = new Topology(1, members, ids[1]!, allSlots);
  topology.onMembership([members[0]!, members[2]!], []);
  return { topology, shards: () => shownBy(topology) };
}

/** The replica `c` is cut off. */
function shownBy(topology: Topology): Shard[] {
  return shardsSeenBy(
    topology,
    view,
    (told) => told,
    (replicaId) => replicaId !== ids[2],
  );
}

const view = new ClusterView({
  clusterId: 'c'.repeat(32),
  revision: 1,
  servers: [],
  groups: [
    {
      group: 1,
      slots: [[0, 16383]],
      replicas: members.map((member) => ({
        ...member,
        role: 'voter',
        isFounder: true,
        isBorn: true,
      })),
    },
  ],
});

function proxyContext(): ServerContext {
  const { clusterId } = context();
  const view = new ClusterView({ clusterId, revision: 1, servers: [], groups: [] });
  const links = { openCount: 1, unansweredCount: 2 };
  const topology = new Topology(0, members, ids[0]!, allSlots);
  const { replica: _, ...common } = context();
  const crossGroup = { committed: 30, readAtOnce: 20, deferred: 10 };
  const counts = () => clusterCounts(view);
  return {
    ...common,
    topology,
    links,
    crossGroup,
    redundancy: () => undefined,
    clusterCounts: counts,
  };
}

/** The replica `b`, which follows `a`. */
function context(statistics = new Statistics(0)): ServerContext {
  const topology = new Topology(1, members, ids[1]!, allSlots);
  topology.onLeadership(ids[0], 3);
  const subscriptions = new Subscriptions(noOtherPorts, { atTurnEnd: setImmediate });
  return {
    topology,
    clusterId: 'c'.repeat(32),
    shards: () => shownBy(topology),
    problems: () => noProblems,
    infoText,
    statistics,
    subscriptions,
    tracking: new KeyTracking({
      settings: defaultOptions,
      flushes: subscriptions.flushes,
      sessionOf: () => undefined,
      onUse: () => {},
    }),
    process: {
      clientsMax: 1000,
      version: '0.0.0',
      applyVersion: () => applyVersionMax,
      stop: () => assert.fail('The server is stopped'),
      runId: 'f'.repeat(40),
      pid: 1,
      startedAtMs: 0,
      memoryBytes: () => 1024,
      startupMemoryBytes: 512,
      residentBytes: () => 2048,
      system: 'linux x64',
      systemMemoryBytes: 4096,
      data: () => ({ bytes: 300, excessMs: { present: 20.5, total: 1000.7 } }),
      archive: () => ({
        status: { uploader: 2, range: { fromMs: 1000, untilMs: 9000 }, gaps: 1, needsBase: true },
        lagMs: 7900,
        problem: 'the bucket\r\nis full',
      }),
      backups: () => ({
        everySeconds: 60,
        last: undefined,
        ageMs: 5000,
        isInProgress: false,
        problem: 'the disk is full',
        failures: 1,
        hookProblem: undefined,
      }),
      cold: new ColdCounts(),
      valueMemory: () => ({ neededBytes: 200, limitBytes: 1000 }),
      health: {
        readiness: () => ({ word: 'ready', isReady: true }),
        stalls: () => ({ count: 1, totalMs: 150.2 }),
      },
      usage: () => ({ userMicroseconds: 2_500_000, systemMicroseconds: 1, memoryPeakBytes: 2048 }),
    },
    settings: new Settings(defaultOptions),
    clientPort: 7101,
    nowMs: () => 1_700_000_000_123,
    scripts: () => ({ ...noScripts, count: 2, bytes: 2048 }),
    search: () => ({ ...noSearchStatistics, indexCount: 2, documentCount: 7 }),
    feeds: () => noFeedStatistics,
    keyspace: (database) => ({ keys: database === 0 ? 5 : 0, expires: 2, averageTtlMs: 1500 }),
    clients: () => [],
    pause: new ClientPause({ monotonicMs: () => 0, onEnd: () => {}, waitingCount: () => 2 }),
    blocked: {
      count: 0,
      countKeys: () => 0,
      check: () => {},
      recallPops: () => () => true,
      unblock: () => false,
    },
    slowLog: new SlowLog(() => 128),
    latency: new LatencyMonitor(() => 0),
    users: new Users(commandRights),
    accessLog: new AccessLog(
      () => 128,
      () => 0,
    ),
    cluster: {
      introduce: (nonce) => `introduced by ${nonce}`,
      ask: () => assert.fail('Nobody is to be asked'),
      handOver: () => assert.fail('Nobody is to be asked'),
      isServer: () => false,
      audit: () => {},
    },
    sleep: () => assert.fail('Nothing may sleep'),
    serverCommands,
    replica: {
      raft: () => ({
        role: 'follower',
        term: 3,
        leaderId: ids[0],
        commitIndex: 9,
        appliedIndex: 8,
        lastIndex: 9,
        durableIndex: 9,
        baseIndex: 2,
        logBytes: 4096,
        isServing: false,
        isInstalling: false,
        heldIndex: undefined,
        snapshotTransfers: [
          { direction: 'receiving', peer: ids[0]!, doneBytes: 100, totalBytes: 4000 },
        ],
        peers: [
          { replicaId: ids[0]!, isLinked: true, matchIndex: undefined, state: undefined },
          { replicaId: ids[2]!, isLinked: false, matchIndex: undefined, state: undefined },
        ],
      }),
      links: () => [
        { direction: 'to', peer: ids[0]!, sinceMs: 1_700_000_000_001, unsentBytes: 5 },
        { direction: 'from', peer: ids[2]!, sinceMs: 1_700_000_000_002, unsentBytes: 0 },
      ],
      disk: {
        isLow: false,
        freeBytes: 5000,
        totalBytes: 9000,
        neededBytes: 4000,
        balance: { capacityBytes: 8000, allowanceBytes: 3000, roomBytes: 2000 },
      },
      progress: {
        statistics: new RaftStatistics(),
        standing: { standing: 'ready', leaderlessMs: 0 },
        lagEntries: () => 1,
        keyCount: () => 5,
        slotMoves: () => [],
      },
      twoPhase: {
        decidedCount: () => 9,
        releasedLocks: () => ({ count: 8, totalMs: 1999.7 }),
        lockedSlotCount: () => 3,
        oldestLockMs: () => 500.2,
      },
      keysInSlot: () => 4,
      keysBySlot: () => ({ slots: [], keys: new Float64Array() }),
      namesInSlot: (_slot, limit) =>
        ['a', 'b', 'c', 'd'].slice(0, limit).map((name) => Buffer.from(name)),
      savedIndex: () => 7,
      members: administration(topology),
      replicateNow: () => {},
      locks: undefined,
      snapshots: {
        pinAtCut: () => assert.fail('No backup is taken'),
        status: () => ({
          isTaking: false,
          takingMs: undefined,
          newest: undefined,
          lastError: undefined,
          lastMs: undefined,
          logBytes: 100,
        }),
        changes: () => 0,
        take: () => assert.fail('No snapshot was asked for'),
        hold: () => assert.fail('No snapshot was asked for'),
      },
      pins: new SnapshotPins(() => assert.fail('No snapshot was asked for'), {
        after: () => assert.fail('No snapshot was asked for'),
      }),
      takeOver: () => {},
    },
  };
}

function session(): Session {
  return new Session({
    id: 7,
    address: '127.0.0.1:50000',
    localAddress: '127.0.0.1:7101',
    nowMs: 1_700_000_000_000,
    isAuthenticated: true,
  });
}

function run(line: string, on = session(), changes: Partial<ServerContext> = {}): Reply {
  const args = line.split(' ').map((word) => Buffer.from(word));
  const command = findServerCommand(args[0]!);
  assert(command, `${line} is no server command`);
  return command.run({ ...context(), ...changes }, on, args);
}

function text(line: string): string {
  return encodeReply(run(line), 2).toString();
}

import { changeUser, defaultUser, newUser, Users } from '../../../src/users/index.js';

describe('Server commands', () => {
  it('READONLY and READWRITE are remembered by the session', () => {
    const own = session();
    run('readonly', own);
    assert.equal(own.isReadonly, true);
    run('readwrite', own);
    assert.equal(own.isReadonly, false);
  });

  it('CLUSTER NODES has a line per node, and slots for the master alone', () => {
    const { text: lines } = run('cluster nodes') as { text: string };
    assert.equal(
      lines,
      `${ids[0]} 127.0.0.1:7001@17001 master - 0 0 3 connected 0-16383\n` +
        `${ids[1]} 127.0.0.1:7101@17101 myself,slave ${ids[0]} 0 0 3 connected\n` +
        `${ids[2]} 127.0.0.1:7201@17201 slave,fail ${ids[0]} 0 0 3 disconnected\n`,
    );
  });

  it('INFO has what monitoring tools read of Redis without asking whether it is there', () => {
    const { text: info } = run('info everything') as { text: string };
    const fields = new Map(info.split('\r\n').map((line) => line.split(':') as [string, string]));
    for (const [name, value] of [
      ['redis_git_sha1', '00000000'],
      ['blocked_clients', '2'],
      ['used_memory_startup', '512'],
      ['used_memory_overhead', '724'],
      ['expired_subkeys', '0'],
      ['mem_allocator', 'libc'],
      ['lazyfree_pending_objects', '0'],
      ['used_memory_rss_human', '2.00K'],
      ['mem_fragmentation_ratio', '2.00'],
      ['sync_full', '0'],
      ['master_failover_state', 'no-failover'],
      ['master_last_io_seconds_ago', '0'],
      // A snapshot is on its way here.
      ['master_sync_in_progress', '1'],
    ] as const) {
      assert.equal(fields.get(name), value, name);
    }
    assert.match(fields.get('master_replid')!, /^[0-9a-f]{40}$/);
  });

  it('what maps are made of, a replica that is no member does not tell', () => {
    const changes = contextOfNoMember();
    for (const line of [
      'cluster slots',
      'cluster shards',
      'cluster nodes',
      `cluster replicas ${ids[0]}`,
      'role',
    ]) {
      const { text: refusal } = run(line, session(), changes) as { text: string };
      assert.match(refusal, /^CLUSTERDOWN This server is not a member of its cluster: /, line);
    }
    const { text: lines } = run('cluster info', session(), changes) as { text: string };
    assert.match(lines, /^cluster_state:fail\r$/m);
    const { text: info } = run('info', session(), changes) as { text: string };
    assert.match(info, /^role:none\r$/m);
    assert.match(info, /^raft_membership:none\r$/m);
    const hello = run('hello 3', session(), changes) as MapReply;
    assert.deepEqual(hello.entries[5], ['role', 'none']);
  });

  it('a change of options is in the audit trail, without passwords and also when refused', () => {
    const records: AuditRecord[] = [];
    const cluster = { ...context().cluster, audit: (record: AuditRecord) => records.push(record) };
    run('config set maxmemory 1gb requirepass secret', session(), { cluster });
    run('Config Set port 1', session(), { cluster });
    run('config get maxmemory', session(), { cluster });
    const by = { audit: 'CONFIG SET', user: 'default', address: '127.0.0.1:50000' };
    const [, second] = records;
    assert.match(second!.outcome, /^ERR CONFIG SET failed .*'port'/);
    assert.deepEqual(records, [
      { ...by, arguments: ['maxmemory', '1gb', 'requirepass', '(redacted)'], outcome: 'OK' },
      { ...by, arguments: ['port', '1'], outcome: second!.outcome },
    ]);
  });

  it('FT.CONFIG SET is in the audit trail under its own name, also when refused', () => {
    const records: AuditRecord[] = [];
    const { cluster, settings } = context();
    const changes = { settings, cluster: { ...cluster, audit: records.push.bind(records) } };
    for (const line of ['set timeout 500', 'set on_timeout return', 'get timeout']) {
      run(`ft.config ${line}`, session(), changes);
    }
    assert.deepEqual(
      records.map((each) => [each.audit, ...each.arguments, each.outcome]),
      [
        ['FT.CONFIG SET', 'timeout', '500', 'OK'],
        ['FT.CONFIG SET', 'on_timeout', 'return', 'ON_TIMEOUT is always fail'],
      ],
    );
    assert.equal(settings.values.searchTimeout, 500);
  });

  it('the commands of search have their category and module', () => {
    const names = serverCommands.map(({ name }) => name).filter((name) => name.startsWith('ft.'));
    names.push('ft.sugadd', 'ft.sugdel', 'ft.sugget', 'ft.suglen');
    assert((run('acl cat') as string[]).includes('search'));
    for (const line of [
      'acl cat search',
      'command list filterby module search',
      'command list filterby aclcat search',
    ]) {
      assert.deepEqual(
        text(line)
          .match(/ft\.\w+/g)
          ?.sort(),
        names.toSorted(),
        line,
      );
    }
    assert.match(text('command info ft.search'), /readonly.*@search/s);
    assert.match(text('command docs ft.create'), /group\r\n\$6\r\nmodule.*\nsearch\r/s);
  });

  it('rules for search that earlier releases have stored apply now', () => {
    const allowed = (...rules: string[]) => [...commandRights.allowedBy(['-@all', ...rules])];
    assert.deepEqual(allowed('+ft.search', '+ft.profile', '+ft.config|get'), [
      'ft.search',
      'ft.profile',
      'ft.config|get',
    ]);
    const reads = allowed('+@search', '-@write', '-@dangerous', '-ft.sugadd');
    assert.equal(
      reads.join(' ').replaceAll('ft.', ''),
      'sugget suglen syndump dictdump spellcheck profile search aggregate hybrid get mget tagvals info _list _definition explain explaincli cursor',
    );
  });

  it('HOLT MEMBERS LIST has a map per member', () => {
    const [first, second] = run('holt members list') as MapReply[];
    assert.deepEqual(first!.entries, [
      ['id', ids[0]],
      ['server', 1],
      ['address', '127.0.0.1:7001'],
      ['role', 'leader'],
      ['match', null],
      ['lag', null],
      ['linked', 0],
    ]);
    assert.deepEqual(new Map(second!.entries).get('linked'), 1);
  });

  it('HOLT IDENTITY introduces the server to those who have the bus secret', () => {
    const nonce = '5'.repeat(64);
    assert.equal(run(`holt identity ${nonce}`), `introduced by ${nonce}`);
    assert.match(text('holt identity 5'), /^-ERR expected a nonce of 64 hexadecimal digits/);
  });

  const block = (line: string, changes: Partial<ServerContext> = {}) => {
    const args = line.split(' ').map((word) => Buffer.from(word));
    const command = findServerCommand(args[0]!)!;
    const given = [{ ...context(), ...changes }, session(), args] as const;
    return command.block!(...given) ?? command.run(...given);
  };

  it('HOLT MEMBERS hands the leadership over, and names the commands for changes', async () => {
    const refusals: readonly (readonly [string, RegExp])[] = [
      ['holt members', /^ERR wrong number of arguments for 'holt\|members' command/],
      ['holt members frobnicate', /^ERR unknown subcommand 'frobnicate'\. Try HOLT HELP\./],
      ['holt members constructor', /^ERR unknown subcommand 'constructor'/],
      ['holt members list all', /^ERR wrong number of arguments for 'holt\|members\|list'/],
      ['holt members add h:1', /^ERR .* use `holt cluster add-replica GROUP SERVER`/],
      ['holt members promote 2', /^ERR .* use `holt cluster add-replica GROUP SERVER`/],
      ['holt members remove 2', /^ERR .* use `holt cluster remove-replica GROUP SERVER`/],
      ['holt members replace 2 h:1', /^ERR .* use `holt cluster move-replica GROUP FROM TO`/],
    ];
    for (const [line, expected] of refusals) {
      assert.match((block(line) as { text: string }).text, expected, line);
    }
    const blocking = block('HOLT Members TRANSFER-leader 2') as Blocking;
    assert.equal(blocking.isDone(), false);
    assert.match(
      (blocking.reply() as { text: string }).text,
      /^UNCERTAIN The change is still under way/,
    );
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(blocking.isDone(), true);
    assert.equal((blocking.reply() as { text: string }).text, 'MOVED 0 127.0.0.1:7001');
  });

  it('CONFIG SET requirepass gives the default user a non-ASCII password', () => {
    const users = new Users(commandRights);
    users.replace([defaultUser('old')]);
    const ask = (request: ClusterRequest): void => {
      const { rules } = (request as UsersStep).changes[0]!;
      users.replace([changeUser(users.default.user, rules!)]);
    };
    block('config set requirepass pä€', { users, cluster: { ...context().cluster, ask } });
    assert(users.default.accepts(Buffer.from('pä€')));
  });

  for (const [line, outcome] of [
    ['HOLT MEMBERS TRANSFER-LEADER 2', 'MOVED 0 127.0.0.1:7001'],
    ['HOLT LOANS RELEASE 7', 'OK'],
    ['HOLT LOANS RELEASE 8', 'ERR no such loan'],
  ] as const) {
    it(`${line} is audited with its outcome`, async () => {
      const outcomes: string[] = [];
      const { cluster, replica, blocked } = context();
      const release = async (lock: number): Promise<void> => {
        if (lock !== 7) throw new Error('no such loan');
      };
      block(line, {
        cluster: { ...cluster, audit: (record: AuditRecord) => outcomes.push(record.outcome) },
        replica: { ...replica, locks: { release } },
        blocked: { ...blocked, check: () => {} },
      } as unknown as ServerContext);
      await new Promise((resolve) => setImmediate(resolve));
      assert.deepEqual(outcomes, [outcome]);
    });
  }

  it('CLUSTER SETSLOT takes only a decimal slot', () => {
    for (const slot of ['', '0x10', '1e2', '1.0', '+1', '-1', '16384']) {
      const reply = block(`cluster setslot ${slot} stable`) as ErrorReply;
      assert.equal(reply.text, 'ERR Invalid or out of range slot', slot);
    }
    for (const slot of [0, '01', 16383])
      assert.equal(block(`cluster setslot ${slot} stable`), okReply);
  });

  it('HOLT CLUSTER asks the directory, and blocks until it answers', () => {
    const asked: ClusterRequest[] = [];
    const records: AuditRecord[] = [];
    let answer: (answer: Answer) => void = () => {};
    const cluster: ServerContext['cluster'] = {
      introduce: () => '',
      handOver: () => {},
      isServer: () => false,
      audit: (record) => records.push(record),
      ask: (request, done) => {
        asked.push(request);
        answer = done;
      },
    };
    const blocking = block('holt cluster Move-Replica 1 2 3', { cluster }) as Blocking;
    assert.deepEqual(asked, [{ kind: 'moveReplica', group: 1, from: 2, to: 3 }]);
    assert.equal(blocking.isDone(), false);
    answer({ kind: 'done', value: { revision: 7 } });
    assert.equal(blocking.isDone(), true);
    assert.equal(blocking.reply(), '{"revision":7}');
    assert.deepEqual(records, [
      {
        audit: 'HOLT CLUSTER MOVE-REPLICA',
        arguments: ['1', '2', '3'],
        user: 'default',
        address: '127.0.0.1:50000',
        outcome: 'OK',
      },
    ]);

    const refused = block('holt cluster status', { cluster }) as Blocking;
    answer({ kind: 'refused', code: 'noLeader', text: 'nobody leads' });
    assert.equal((refused.reply() as { text: string }).text, 'CLUSTERDOWN nobody leads');
    assert.equal(records.length, 1, 'a question is no change');

    for (const [line, expected] of [
      ['holt cluster create 3', /^ERR wrong number of arguments for 'holt\|cluster\|create'/],
      ['holt cluster create 3 0', /^ERR groups, servers and counts are whole numbers from 1/],
      ['holt cluster frobnicate', /^ERR unknown subcommand 'frobnicate'/],
    ] as const) {
      assert.match((block(line, { cluster }) as { text: string }).text, expected, line);
    }
    assert.equal(asked.length, 2);
  });

  it('CLUSTER SLOTS covers all slots, with the master first and without who is cut off', () => {
    const [range] = run('cluster slots') as Reply[][];
    assert.deepEqual(range!.slice(0, 2), [0, 16383]);
    assert.deepEqual(
      range!.slice(2).map((node) => (node as Reply[]).slice(0, 3)),
      members.slice(0, 2).map(({ host, clientPort, replicaId }) => [host, clientPort, replicaId]),
    );
  });

  it('CLUSTER SHARDS has all of them, and says who is cut off', () => {
    const [shard] = run('cluster shards') as MapReply[];
    const nodes = new Map(shard!.entries).get('nodes') as MapReply[];
    const health = nodes.map(({ entries }) => new Map(entries).get('health'));
    assert.deepEqual(health, ['online', 'online', 'fail']);
  });

  it('CLUSTER LINKS has a map per connection with a peer', () => {
    const [to, from] = run('CLUSTER LINKS') as readonly MapReply[];
    assert.deepEqual(to!.entries, [
      ['direction', 'to'],
      ['node', ids[0]],
      ['create-time', 1_700_000_000_001],
      ['events', 'rw'],
      ['send-buffer-allocated', 5],
      ['send-buffer-used', 5],
    ]);
    assert.deepEqual(from!.entries.slice(0, 4), [
      ['direction', 'from'],
      ['node', ids[2]],
      ['create-time', 1_700_000_000_002],
      ['events', 'r'],
    ]);
  });

  it('CLUSTER GETKEYSINSLOT gives names, as many as there are', () => {
    assert.equal(text('CLUSTER GETKEYSINSLOT 5 2'), '*2\r\n$1\r\na\r\n$1\r\nb\r\n');
    assert.deepEqual((run('CLUSTER GETKEYSINSLOT 5 99') as Buffer[]).length, 4);
    for (const args of ['16384 1', '-1 1', '5 -1']) {
      const expected = '-ERR Invalid slot or number of keys\r\n';
      assert.equal(text(`CLUSTER GETKEYSINSLOT ${args}`), expected);
    }
    const expected = '-ERR value is not an integer or out of range\r\n';
    assert.equal(text('CLUSTER GETKEYSINSLOT x 1'), expected);
    assert.equal(text('CLUSTER GETKEYSINSLOT 1 1.5'), expected);
  });

  it('CLUSTER INFO has exactly one colon a line', () => {
    const { text: lines } = run('cluster info') as { text: string };
    for (const line of lines.trimEnd().split('\r\n')) assert.equal(line.split(':').length, 2);
    assert.match(lines, /^cluster_state:ok\r$/m);
    assert.match(lines, /^cluster_enabled:1\r$/m);
    const { text: ofProxy } = run('cluster info', session(), { replica: undefined as never }) as {
      text: string;
    };
    assert.match(ofProxy, /^cluster_enabled:0\r$/m);
  });

  it('LOLWUT ends with the versions, whichever drawing is wanted', () => {
    for (const line of ['lolwut', 'lolwut version 5 1 2']) {
      const { text: drawing } = run(line) as { text: string };
      assert.match(drawing, /\nRedis ver\. \d\.\d\.\d, Holt ver\. .+\n$/);
    }
  });

  it('HELLO answers its fields in the order that clients index', () => {
    const own = session();
    const reply = run('hello 3 setname app', own) as MapReply;
    assert.deepEqual(
      reply.entries.map(([name]) => name),
      ['server', 'version', 'proto', 'id', 'mode', 'role', 'modules'],
    );
    assert.deepEqual([own.protocol, own.name], [3, 'app']);
    assert.match(text('hello 4'), /^-NOPROTO /);
    assert.match(text('hello x'), /^-ERR Protocol version is not an integer/);
  });

  it('COMMAND entries have ten elements', () => {
    const [known, unknown] = run('command info config nosuch') as Reply[][];
    assert.equal(known!.length, 10);
    assert.equal(unknown, null);
    assert.equal(run('command count'), (run('command') as Reply[]).length);
    assert.match(text('command getkeys ping'), /The command has no key arguments/);
  });

  it('CONFIG GET takes patterns', () => {
    assert.equal(text('config get save'), '*2\r\n$4\r\nsave\r\n$0\r\n\r\n');
    assert.equal(text('config get appendo*'), '*2\r\n$10\r\nappendonly\r\n$3\r\nyes\r\n');
    assert.equal(text('config get nothing-like-it'), '*0\r\n');
  });

  it('CONFIG SET, HELP and REWRITE answer as Redis or with a sentence', () => {
    assert.equal(text('config set timeout 5'), '+OK\r\n');
    assert.equal(text('config set timeout 5 maxclients'), '-ERR syntax error\r\n');
    assert.equal(
      text('config set timeout'),
      "-ERR wrong number of arguments for 'config|set' command\r\n",
    );
    assert.match(text('config set foo bar'), /^-ERR Unknown option or number of arguments/);
    assert.match(text('config help'), /^\*11\r\n\+CONFIG <subcommand>/);
    assert.match(text('config rewrite'), /^-ERR CONFIG REWRITE is not supported: /);
    assert.equal(encodeReply(run('config get timeout'), 3).toString().slice(0, 4), '%1\r\n');
  });

  it('CONFIG RESETSTAT clears what is counted', () => {
    const statistics = new Statistics(0);
    statistics.of('get').calls = 3;
    statistics.of('get').addTime(20);
    statistics.countError('MOVED 1 a:1');
    statistics.commandsProcessed = 3;
    const sections = ['stats', 'commandstats', 'latencystats', 'errorstats'];
    const before = infoText(context(statistics), sections);
    assert.match(before, /^cmdstat_get:calls=3,usec=20,/m);
    assert.match(
      before,
      /^latency_percentiles_usec_get:p50=33\.023,p99=33\.023,p99\.9=33\.023\r$/m,
    );
    assert.match(before, /^errorstat_MOVED:count=1\r$/m);
    assert.match(before, /^total_error_replies:1\r$/m);
    const args = ['config', 'resetstat'].map((word) => Buffer.from(word));
    findServerCommand(args[0]!)!.run(context(statistics), session(), args);
    const after = infoText(context(statistics), sections);
    assert.doesNotMatch(after, /cmdstat_|errorstat_|latency_percentiles/);
    assert.match(after, /^total_error_replies:0\r$/m);
    assert.match(after, /^total_commands_processed:0\r$/m);
  });

  it('INFO selects sections as Redis does', () => {
    const titles = (line: string): string[] =>
      [...(run(line) as { text: string }).text.matchAll(/^# (.*)\r$/gm)].map(([, title]) => title!);
    const all = metricSections.map(({ title }) => title);
    const short = all.filter(
      (title) => !['Commandstats', 'Latencystats', 'Search', 'Feeds'].includes(title),
    );
    assert.deepEqual(titles('info'), short);
    assert.deepEqual(titles('info default'), short);
    assert.deepEqual(titles('info all'), all);
    assert.deepEqual(titles('info everything'), all);
    assert.deepEqual(titles('info CLUSTER server nosuch'), ['Server', 'Cluster']);
    assert.deepEqual(titles('info default commandstats latencystats search feeds'), all);
    assert.equal((run('info nosuch') as { text: string }).text, '');
  });

  it('INFO has every metric of the table, each a line with a name and a value', () => {
    const { text: all } = run('info everything') as { text: string };
    for (const line of all.split('\r\n')) assert.match(line, /^$|^# \w+$|^\w+:/);
    const ofProxy = infoText(proxyContext(), ['everything']);
    for (const metric of metricSections.flatMap(({ metrics }) => metrics)) {
      if ('lines' in metric) continue;
      const text = metric.meaning.startsWith('At a proxy:') ? ofProxy : all;
      assert(text.includes(`\r\n${metric.name}:`), metric.name);
    }
    assert.match(all, /^used_cpu_user:2\.500000\r$/m);
  });

  it('INFO persistence has the state of the archive, if there is one', () => {
    const lines = (of: ServerContext) => infoText(of, ['persistence']).match(/^archive_.*/gm);
    assert.deepEqual(lines(proxyContext()), [
      'archive_enabled:1',
      'archive_from_ms:1000',
      'archive_until_ms:9000',
      'archive_lag_seconds:7',
      'archive_gaps:1',
      'archive_needs_base:1',
      'archive_uploader:2',
      'archive_last_check_ms:0',
      'archive_last_status:err',
      'archive_last_error:the bucket is full',
    ]);
    const process = { ...context().process, archive: () => undefined };
    assert.deepEqual(lines({ ...context(), process }), ['archive_enabled:0']);
  });

  it('INFO rounds has commands at a proxy, and batches and locks at a replica', () => {
    const lines = (of: ServerContext) => infoText(of, ['rounds']).trim().split('\r\n').slice(1);
    assert.deepEqual(lines(proxyContext()), [
      'crossing_commands:30',
      'crossing_reads:20',
      'crossing_put_off:10',
    ]);
    assert.deepEqual(lines(context()), [
      'rounds_decided:9',
      'rounds_loans:8',
      'rounds_held_ms:2000',
      'rounds_held_slots:3',
      'rounds_oldest_loan_ms:500',
    ]);
  });

  it('the readings of a port are plain data, with what concerns that port', () => {
    const [replica, proxy] = [context(), proxyContext()].map((each) => readPort(each, true, 0));
    assert.deepEqual(structuredClone([replica, proxy]), [replica, proxy]);
    const read = (name: string) => {
      const at = metricFamilies.findIndex((family) => family.name === name);
      return [replica!.readings[at], proxy!.readings[at]];
    };
    assert.deepEqual(read('holt_raft_term'), [3, undefined]);
    assert.deepEqual(read('redis_cpu_user_seconds_total'), [undefined, 2.5]);
    assert.deepEqual(read('holt_archive_until_timestamp_seconds'), [undefined, 9]);
    assert.deepEqual(read('holt_archive_last_status'), [undefined, 0]);
    assert.deepEqual(read('holt_backup_last_status'), [undefined, 0]);
    assert.deepEqual(read('redis_blocked_clients'), [2, 2]);
    assert.deepEqual(read('holt_crossing_commands_total'), [undefined, 30]);
    assert.deepEqual(read('holt_rounds_held_seconds_total'), [2, undefined]);
    assert.deepEqual(read('holt_rounds_oldest_loan_seconds'), [0.5, undefined]);
    assert.deepEqual(read('redis_rdb_last_bgsave_status'), [1, undefined]);
    assert.deepEqual(read('holt_tls_certificate_left_seconds'), [undefined, undefined]);
  });

  it('tell clients the newest version of Redis before that with arrays', () => {
    const versions = dataCommands
      .map(({ since }) => since)
      .filter((since) => /^8\.[0-6]\.0/.test(since));
    const newest = versions.toSorted().at(-1)!;
    const { text: server } = run('info server') as { text: string };
    assert.equal(/^redis_version:(.*)\r$/m.exec(server)?.[1], newest);
    const { entries } = run('hello 3') as MapReply;
    assert.equal(String(entries.find(([name]) => name === 'version')?.[1]), newest);
  });

  it('ROLE and INFO tell what this replica is', () => {
    assert.deepEqual(run('role'), ['slave', '127.0.0.1', 7001, 'connected', 8]);
    const { text: all } = run('info') as { text: string };
    assert.match(all, /^role:slave\r$/m);
    assert.match(all, /^db0:keys=5,expires=2,avg_ttl=1500,subexpiry=0\r$/m);
    assert.match(all, /^raft_term:3\r$/m);
    const { text: one } = run('info raft') as { text: string };
    assert.doesNotMatch(one, /^role:/m);
  });

  it('WAITAOF counts this disk when the last write is on it, which may be after its answer', () => {
    const topology = new Topology(1, members, ids[1]!, allSlots);
    topology.onLeadership(ids[1], 3);
    const own = session();
    own.lastWriteIndex = 9;
    for (const [durableIndex, local] of [
      [8, 0],
      [9, 1],
    ] as const) {
      const peers = ids.map((replicaId, at) => ({
        replicaId,
        isLinked: true,
        matchIndex: 8 + at,
        state: 'replicate',
      }));
      const shown = context().replica!;
      const replica = { ...shown, raft: () => ({ ...shown.raft(), durableIndex, peers }) };
      assert.deepEqual(run('waitaof 1 1 0', own, { topology, replica }), [local, 2]);
      assert.deepEqual(run('wait 1 0', own, { topology, replica }), 2);
    }
  });

  it('TIME is in seconds and microseconds', () => {
    assert.deepEqual(run('time'), ['1700000000', '123000']);
  });

  it('an unknown subcommand and a wrong number of arguments have the texts of Redis', () => {
    assert.equal(text('client nosuch'), "-ERR unknown subcommand 'nosuch'. Try CLIENT HELP.\r\n");
    assert.equal(
      text('client setname'),
      "-ERR wrong number of arguments for 'client|setname' command\r\n",
    );
  });

  it('DEBUG SLEEP is for those who are allowed to, and sleeps', () => {
    const slept: number[] = [];
    const sleep = (milliseconds: number): void => {
      slept.push(milliseconds);
    };
    const debug = (enableDebugCommand: 'no' | 'local' | 'yes', line: string): string => {
      const settings = new Settings({ ...defaultOptions, enableDebugCommand });
      return encodeReply(run(line, session(), { sleep, settings }), 2).toString();
    };
    assert.match(debug('no', 'debug sleep 1'), /^-ERR DEBUG command not allowed\. /);
    assert.equal(debug('local', 'debug sleep 0.25'), '+OK\r\n');
    assert.equal(debug('yes', 'debug sleep x'), '+OK\r\n');
    assert.match(
      debug('yes', 'debug object k'),
      /^-ERR unknown subcommand or wrong number of arguments for 'object'\. Try DEBUG HELP\./,
    );
    const home = new Session({
      id: 8,
      address: '[::1]:50000',
      localAddress: '[::1]:7101',
      nowMs: 0,
      isAuthenticated: true,
    });
    const settings = new Settings({ ...defaultOptions, enableDebugCommand: 'local' });
    assert.equal(run('debug sleep 0', home, { sleep, settings }), okReply, 'local, too');
    assert.deepEqual(slept, [250]);
  });

  it('ACL shows the hash of the password, never the password', () => {
    const users = new Users(commandRights, 'secret');
    const hash = '2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b';
    const [line] = run('acl list', session(), { users }) as Reply[];
    assert.equal(String(line), `user default on sanitize-payload #${hash} ~* &* +@all`);
    const user = run('acl getuser default', session(), { users }) as MapReply;
    assert.deepEqual(user.entries[1], ['passwords', [hash]]);
  });

  it('ACL GETUSER has the databases of a limited user and of its selectors last', () => {
    const users = new Users(commandRights);
    const ada = changeUser(newUser('ada'), ['db=1,0', '(db=3 ~a)', '(~b)']);
    users.replace([defaultUser(''), ada]);
    const { entries } = run('acl getuser ada', session(), { users }) as MapReply;
    assert.deepEqual(entries.at(-1), ['databases', 'db=0,1']);
    const selectors = entries.at(-2)![1] as MapReply[];
    assert.deepEqual(
      selectors.map((each) => each.entries.map(([name]) => name)),
      [
        ['commands', 'keys', 'channels', 'databases'],
        ['commands', 'keys', 'channels'],
      ],
    );
  });

  it('LATENCY GRAPH and DOCTOR tell of the events', () => {
    const latency = new LatencyMonitor(() => 1);
    const now = Math.floor(context().nowMs() / 1000);
    latency.add('command', now - 90, 100);
    latency.add('command', now - 5, 10);
    const { text: graph } = run('latency graph command', session(), { latency }) as {
      text: string;
    };
    assert.deepEqual(graph.split('\n'), [
      'command: 10 to 100 ms, the longest ever 100 ms',
      '-'.repeat(80),
      '# ',
      '| ',
      '| ',
      '|_',
      '  ',
      '15',
      'ms',
      '',
    ]);
    assert.deepEqual(run('latency latest', session(), { latency }), [
      ['command', now - 5, 10, 100],
    ]);
    const { text: report } = run('latency doctor', session(), { latency }) as { text: string };
    assert.match(
      report,
      /^command: 2 pauses, of 55 ms on average and 100 ms at most: a slow command/,
    );
    latency.add('aof-fsync-always', now, 70);
    assert.deepEqual(run('latency history aof-fsync-always', session(), { latency }), [[now, 70]]);
    const { text: more } = run('latency doctor', session(), { latency }) as { text: string };
    assert.match(more, /^aof-fsync-always: 1 pauses, .*: the disk was slow to store the Raft/m);
  });

  it('COMMAND INFO and DOCS: a thousand names, and no more', () => {
    for (const question of ['info', 'docs']) {
      const ask = (count: number): Reply => run(`command ${question}${' get'.repeat(count)}`);
      assert(!isErrorReply(ask(1000)));
      assert.match((ask(1001) as ErrorReply).text, /^ERR COMMAND takes at most 1000 names/);
    }
  });

  it('COMMAND DOCS tells of subcommands, each with its own facts', () => {
    const docs = run('command docs client') as MapReply;
    const [[name, client]] = docs.entries as [[string, MapReply]];
    assert.equal(name, 'client');
    const [, subcommands] = client.entries.find(([key]) => key === 'subcommands') as [
      string,
      MapReply,
    ];
    const names = subcommands.entries.map(([key]) => key);
    assert.equal(names.length, 18);
    assert(names.includes('client|no-touch'));
  });

  it('COMMAND knows the keys of WATCH and of subcommands', () => {
    assert.equal(text('command getkeys watch a b'), '*2\r\n$1\r\na\r\n$1\r\nb\r\n');
    assert.equal(text('command getkeys object encoding a'), '*1\r\n$1\r\na\r\n');
    assert.equal(text('command getkeys memory usage a'), '*1\r\n$1\r\na\r\n');
    assert.match(text('command getkeys watch'), /^-ERR Invalid number of arguments specified/);
    assert.match(text('command getkeys object encoding'), /^-ERR Invalid number of arguments/);
    assert.match(text('command getkeys exec'), /^-ERR The command has no key arguments/);
    assert.equal(text('command getkeysandflags watch a'), '*1\r\n*2\r\n$1\r\na\r\n*1\r\n+RO\r\n');
    const setFlags = (line: string): string => text(`command getkeysandflags ${line}`);
    assert.match(setFlags('set a b NX'), /\*2\r\n\+OW\r\n\+update\r\n$/);
    assert.match(setFlags('set get b'), /\*2\r\n\+OW\r\n\+update\r\n$/);
    assert.match(setFlags('set a b NX Get'), /\*3\r\n\+RW\r\n\+access\r\n\+update\r\n$/);
    const [watch, exec] = run('command info watch exec') as Reply[][];
    assert.deepEqual(watch!.slice(0, 2), ['watch', -2]);
    assert.deepEqual(watch!.slice(3, 6), [1, -1, 1]);
    assert.deepEqual(exec!.slice(0, 2), ['exec', -1]);
    const docs = run('command docs multi exec discard watch unwatch') as MapReply;
    assert.equal(docs.entries.length, 5);
    assert.equal((run('command docs object|encoding') as MapReply).entries.length, 1);
  });

  it('HELP of every container has the form that Redis gives it', () => {
    for (const { name, subcommands } of serverCommands) {
      if (subcommands?.help === undefined) continue;
      const lines = (run(`${name} help`) as unknown as { text: string }[]).map((line) => line.text);
      assert.match(lines[0]!, new RegExp(`^${name.toUpperCase()} <subcommand> `));
      assert.deepEqual(lines.slice(-2), ['HELP', '    Show this text.']);
    }
  });
});
