// A replica that waits for its port, and maps that come meanwhile.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { nodeNetwork } from '../../../raft/effects/nodejs-network.js';
import type { ClusterMap, GroupMember } from '../../../src/cluster/cluster-map.js';
import { noProblems } from '../../../src/cluster/health.js';
import {
  type Identity,
  joinedIdentity,
  readIdentity,
  writeIdentity,
} from '../../../src/datadir/identity.js';
import type { Logger } from '../../../src/group/recovery/replica-state.js';
import { HostedReplicas } from '../../../src/server/hosted-replicas.js';
import type { ReplicaConfig } from '../../../src/server/replica/replica-config.js';
import { defaultOptions } from '../options/default-options.js';
import { noOtherPorts } from '../pubsub/no-other-ports.js';

const group = 7;
const clusterId = 'c'.repeat(32);
const server = {
  serverNumber: 4,
  serverId: 'a'.repeat(32),
  directoryReplicaId: 'd'.repeat(40),
  host: '127.0.0.1',
  basePort: 7000,
};

/** One that never took part. */
function mapWith(replica: GroupMember, revision: number): ClusterMap {
  const placed = { ...replica, role: 'voter', isFounder: false, isBorn: false } as const;
  return {
    clusterId,
    revision,
    servers: [server],
    groups: [{ group, slots: [], replicas: [placed] }],
  };
}

function activeTimers(): number {
  return process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length;
}

describe('A replica that waits for its port', () => {
  const placedAt = 50;
  let dir: string;
  let taker: net.Server;
  let own: GroupMember;
  let identity: Identity;
  let replicas: HostedReplicas;
  let isWaiting: Promise<void>;
  let errors: string[];

  beforeEach(async () => {
    taker = net.createServer().listen(0, '127.0.0.1');
    await once(taker, 'listening');
    const { port: busPort } = taker.address() as net.AddressInfo;
    own = { replicaId: '1'.repeat(40), serverNumber: 4, host: '127.0.0.1', clientPort: 1, busPort };

    dir = fs.mkdtempSync(join(os.tmpdir(), 'holt-hosted-'));
    fs.mkdirSync(join(dir, 'group'));
    fs.writeFileSync(join(dir, 'group', 'votes'), '');
    const born = { device: 1, inode: 1, birthMs: 1 };
    identity = {
      ...joinedIdentity(clusterId, server),
      replicas: [{ group, replicaId: own.replicaId, born, joinsAs: own, placedAt }],
      groups: [{ group, members: [], slots: [] }],
    };
    writeIdentity(dir, identity);

    const options = { ...defaultOptions, dir, bind: '127.0.0.1' };
    errors = [];
    isWaiting = new Promise((resolve) => {
      const log = {
        info: () => {},
        warn: () => resolve(),
        error: (_: object, text: string) => errors.push(text),
        child: () => log,
      } as unknown as Logger;
      replicas = new HostedReplicas(
        {
          options,
          identity,
          log,
          configOf: (_, { replicaId }) =>
            ({
              clusterId,
              group,
              replicaId,
              options,
              self: own,
              map: mapWith(own, placedAt),
            }) as unknown as ReplicaConfig,
          messages: noOtherPorts,
          network: nodeNetwork,
          watchdog: { watch: () => () => {} },
          connect: () => assert.fail(),
          directoryOf: () => join(dir, 'group'),
          cluster: {
            ask: (_, done) => done({ kind: 'refused', code: 'noLeader', text: '' }),
            introduce: () => assert.fail(),
            handOver: () => assert.fail(),
            isServer: () => false,
            audit: () => assert.fail(),
          },
          view: { leaderships: [], problems: noProblems },
          onFatal: (error) => assert.fail(error),
          onSettings: () => {},
          settings: () => options,
          onLeadership: () => {},
        },
        mapWith(own, placedAt),
      );
    });
  });
  afterEach(async () => {
    await replicas.stop();
    taker.close();
    fs.rmSync(dir, { recursive: true });
  });

  /** It has been tried to start, and the rest of the map has been looked at. */
  async function tried(): Promise<void> {
    await isWaiting;
    await setImmediate();
  }

  it('keeps its files when an older map has another one in its place', async () => {
    replicas.onMap(mapWith({ ...own, replicaId: '0'.repeat(40) }, placedAt - 1));
    await tried();
    assert.deepEqual(fs.readdirSync(join(dir, 'group')), ['votes']);
    assert.deepEqual(readIdentity(dir), identity);
  });

  it('has others told whose files are gone, unless they are to go anyway', async () => {
    const map = mapWith(own, placedAt);
    const lost = { ...own, role: 'voter', isFounder: true, isBorn: true } as const;
    const placed = [lost, { ...lost, role: 'leaving' } as const];
    const groups = placed.map((replica, at) => ({
      group: 8 + at,
      slots: [],
      replicas: [{ ...replica, replicaId: String(8 + at).repeat(40) }],
    }));
    replicas.onMap({ ...map, groups: [...map.groups, ...groups] });
    await tried();
    assert.equal(errors.length, 1, errors.join('; '));
    assert.match(errors[0]!, /^the replica has run before, and its files are gone/);
  });

  it('is tried again by one timer, however many maps come', async () => {
    replicas.onMap(mapWith(own, placedAt));
    await tried();
    const timers = activeTimers();
    replicas.onMap(mapWith(own, placedAt + 1));
    // The next one is set when this attempt has failed.
    assert.equal(activeTimers(), timers - 1);
  });
});
