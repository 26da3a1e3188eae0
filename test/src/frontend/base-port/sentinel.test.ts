import assert from 'node:assert/strict';
import type { ClusterMap, ClusterProblems } from '../../../../src/cluster/index.js';
import { Sentinel } from '../../../../src/frontend/base-port/sentinel.js';

/** Servers 1 to 3 have a replica each, and server 4 has none. */
function mapOf(numbers: readonly number[]): ClusterMap {
  const servers = numbers.map((serverNumber) => ({
    serverNumber,
    serverId: `id${serverNumber}`,
    directoryReplicaId: `m${serverNumber}`,
    host: `inner${serverNumber}`,
    basePort: 7000,
    announced: { host: `host${serverNumber}`, basePort: 8000 },
  }));
  const replicas = servers
    .filter(({ serverNumber }) => serverNumber < 4)
    .map(({ serverNumber, host }) => ({
      replicaId: `r${serverNumber}`,
      serverNumber,
      host,
      clientPort: 7001,
      busPort: 17_001,
      role: 'voter' as const,
      isFounder: true,
      isBorn: true,
    }));
  return { clusterId: 'c', revision: 1, servers, groups: [{ group: 1, slots: [], replicas }] };
}

/** The Sentinel of server 1, with a clock that the test moves. */
class Fixture {
  leader: string | undefined = 'm2';
  isAnyGroupLed = true;
  readonly view = {
    map: mapOf([1, 2, 3, 4]),
    problems: { failed: [], behind: [], leaderless: [] } as ClusterProblems,
  };
  readonly settings = {
    announceHost: '',
    announceBasePort: 0,
    electionTimeoutMs: 1000,
    sentinelNames: 'main',
    sentinelReplicas: 'yes' as 'yes' | 'no',
  };
  readonly messages: string[] = [];
  readonly told: (readonly Buffer[])[] = [];
  sentAway = 0;
  checks = 0;
  readonly polls: (() => void)[] = [];
  #ticker: { readonly ms: number; readonly tick: () => void } | undefined;
  readonly sentinel = new Sentinel({
    serverNumber: 1,
    view: this.view,
    settings: this.settings,
    leaders: {
      metadataLeader: () => this.leader,
      resign: () => assert.fail('it must not resign'),
      isAnyGroupLed: () => this.isAnyGroupLed,
    },
    timers: {
      after: (_, poll) => {
        this.polls.push(poll);
        return () => {};
      },
      every: (ms, tick) => {
        this.#ticker = { ms, tick };
        return () => {};
      },
    },
    publish: (channel, text) => this.messages.push(`${channel} ${text}`),
    tellOthers: (words) => this.told.push(words),
    onTick: () => {
      this.checks += 1;
    },
    sendClientsAway: () => {
      this.sentAway += 1;
    },
    onEvent: () => {},
  });

  /** Returns the messages of that time. */
  pass(ms: number): string[] {
    for (let left = ms; this.#ticker && left > 0; left -= this.#ticker.ms) this.#ticker.tick();
    return this.messages.splice(0);
  }
}

function inUse(): Fixture {
  const fixture = new Fixture();
  fixture.sentinel.use();
  return fixture;
}

describe('Sentinel', () => {
  it('names the leader of the metadata group by its announced address', () => {
    const fixture = inUse();
    const master = { serverId: 'id2', host: 'host2', port: 8000, isDown: false };
    assert.deepEqual(fixture.sentinel.master, master);
    Object.assign(fixture.settings, { announceHost: 'outer', announceBasePort: 9000 });
    assert.deepEqual(fixture.sentinel.master, master);
    fixture.leader = 'm1';
    assert.deepEqual(fixture.sentinel.master, {
      ...master,
      serverId: 'id1',
      host: 'outer',
      port: 9000,
    });
  });

  it('offers no server without replicas for reading, because nobody reports its loss', () => {
    const { replicas, sentinels } = inUse().sentinel;
    assert.equal(replicas.map(({ host }) => host).join(), 'host1,host3');
    assert.equal(sentinels.map(({ host }) => host).join(), 'host2,host3,host4');
  });

  it('lists no replicas with sentinel-replicas no, and still announces a new master', () => {
    const fixture = inUse();
    fixture.settings.sentinelReplicas = 'no';
    fixture.pass(1000);
    assert.deepEqual(fixture.sentinel.replicas, []);
    fixture.leader = 'm3';
    assert.deepEqual(fixture.pass(100), [
      '+switch-master main host2 8000 host3 8000',
      '+sdown slave host2:8000 host2 8000 @ main host3 8000',
    ]);
  });

  it('has no quorum while it names itself for want of a leader', () => {
    const fixture = inUse();
    assert.equal(fixture.sentinel.hasQuorum, true);
    fixture.leader = undefined;
    fixture.pass(5000);
    assert.equal(fixture.sentinel.master?.serverId, fixture.sentinel.ownId);
    assert.equal(fixture.sentinel.hasQuorum, false);
  });

  it('names nobody during an election, so that clients move once', () => {
    const fixture = inUse();
    fixture.leader = undefined;
    assert.deepEqual(fixture.pass(3900), []);
    assert.deepEqual([fixture.sentinel.master, fixture.sentinel.isElecting], [undefined, true]);
    fixture.leader = 'm3';
    assert.deepEqual(fixture.pass(100), [
      '+switch-master main host2 8000 host3 8000',
      '+sdown slave host2:8000 host2 8000 @ main host3 8000',
    ]);
    assert.equal(fixture.sentAway, 0);
  });

  it('lets the clients that have asked during an election go on without waiting for a tick', () => {
    const fixture = inUse();
    assert.equal(fixture.polls.length, 0);
    fixture.leader = undefined;
    for (let client = 0; client < 3; client++) fixture.sentinel.use();
    fixture.polls.shift()!();
    assert.deepEqual([fixture.polls.length, fixture.checks], [1, 0]);
    fixture.leader = 'm3';
    fixture.polls.shift()!();
    assert.deepEqual([fixture.polls.length, fixture.checks], [0, 1]);
    assert.equal(fixture.messages[0], '+switch-master main host2 8000 host3 8000');
  });

  it('says nothing when the same server is elected again', () => {
    const fixture = inUse();
    fixture.leader = undefined;
    fixture.pass(2000);
    fixture.leader = 'm2';
    assert.deepEqual(fixture.pass(20_000), []);
  });

  it('takes the former master for down until its loss can have been reported', () => {
    const fixture = inUse();
    fixture.leader = 'm3';
    fixture.sentinel.use();
    assert.equal(fixture.sentinel.replicas.find(({ host }) => host === 'host2')?.isDown, true);
    fixture.pass(9000);
    assert.deepEqual(fixture.pass(2000), ['-sdown slave host2:8000 host2 8000 @ main host3 8000']);
  });

  it('tells of replicas that fail, return and are removed', () => {
    const fixture = inUse();
    const about = 'slave host3:8000 host3 8000 @ main host2 8000';
    fixture.view.problems = { failed: ['r3'], behind: [], leaderless: [] };
    assert.deepEqual(fixture.pass(2000), [`+sdown ${about}`]);
    fixture.view.problems = { failed: [], behind: [], leaderless: [] };
    assert.deepEqual(fixture.pass(2000), [`-sdown ${about}`]);
    fixture.view.map = mapOf([1, 2, 4]);
    assert.deepEqual(fixture.pass(2000), [`+sdown ${about}`]);
  });

  it('names this server when the metadata group stays without a leader and data is served', () => {
    const fixture = inUse();
    fixture.leader = undefined;
    assert.equal(fixture.pass(4000)[0], '+switch-master main host2 8000 host1 8000');
    assert.deepEqual([fixture.sentinel.master?.host, fixture.sentAway], ['host1', 0]);
  });

  it('sends clients away once each time that it is cut off', () => {
    const fixture = inUse();
    fixture.isAnyGroupLed = false;
    for (const count of [1, 2]) {
      fixture.leader = undefined;
      fixture.pass(20_000);
      assert.deepEqual([fixture.sentinel.master, fixture.sentAway], [undefined, count]);
      fixture.leader = 'm2';
      fixture.pass(100);
    }
  });

  it('does nothing that clients notice before one has asked', async () => {
    const fixture = new Fixture();
    fixture.leader = 'm1';
    assert.deepEqual(fixture.pass(1000), []);
    await fixture.sentinel.handOver();
    fixture.leader = undefined;
    fixture.isAnyGroupLed = false;
    assert.deepEqual([fixture.pass(20_000), fixture.sentAway, fixture.told], [[], 0, []]);
  });

  it('tells the other servers that a client has asked, and again for those that restart', () => {
    const asked = inUse();
    asked.sentinel.use();
    assert.equal(asked.told.length, 1);
    asked.pass(5000);
    assert.equal(asked.told.length, 2);
    const other = new Fixture();
    assert.equal(other.sentinel.hear([Buffer.from('client'), Buffer.from('list')]), false);
    assert.equal(other.sentinel.isInUse, false);
    assert.equal(other.sentinel.hear(asked.told[1]!), true);
    assert.equal(other.sentinel.isInUse, true);
    other.leader = 'm3';
    assert.equal(other.pass(100)[0], '+switch-master main host2 8000 host3 8000');
  });
});
