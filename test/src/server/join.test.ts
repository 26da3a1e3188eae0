// A server that joins, with a stand-in on the other side that answers as a member would.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { nodeFiles } from '../../../raft/index.js';
import { initOwnServer } from '../../../src/cli/init.js';
import type { ServerRecord } from '../../../src/cluster/cluster-map.js';
import {
  type Introduction,
  introductionText,
  isProofOfAsking,
} from '../../../src/cluster/introduction.js';
import { resolveOptions } from '../../../src/config/resolve-options.js';
import {
  firstMap,
  type Identity,
  newIdentities,
  readIdentity,
  serverOf,
} from '../../../src/datadir/identity.js';
import { DirectoryError } from '../../../src/disk/directory-error.js';
import { readMap } from '../../../src/metadata/map-file.js';
import { metadataMember } from '../../../src/metadata/voters.js';
import { type JoinOptions, joinCluster } from '../../../src/server/join.js';
import { eventually } from '../../interop/eventually.js';

const [member] = newIdentities([
  { host: '127.0.0.1', basePort: 7000 },
  { host: '127.0.0.1', basePort: 7100 },
]);
const { replicaId, host, port } = metadataMember(member!.servers[0]!);
const introduction: Introduction = {
  format: 1,
  clusterId: member!.clusterId,
  directory: { replicaId, host, port },
};
const map = firstMap(member!);

describe('A server that joins', () => {
  let parent: string;
  let directory: string;
  let server: net.Server;
  let asked: string;
  let told: Introduction;
  let warnings: string[];
  let newcomers: ServerRecord[];
  /** What the directory says. */
  let refusal: string | undefined;
  let takenNumber: number | undefined;
  let isOfEarlierRelease: boolean;
  /** The answer to everything. */
  let always: string | undefined;

  beforeEach(async () => {
    parent = fs.mkdtempSync(join(os.tmpdir(), 'holt-join-'));
    directory = join(parent, 'new');
    fs.mkdirSync(directory);
    asked = '';
    told = introduction;
    warnings = [];
    newcomers = [];
    refusal = undefined;
    takenNumber = undefined;
    isOfEarlierRelease = false;
    always = undefined;
    server = net.createServer((socket) => {
      socket.on('data', (bytes) => {
        asked += bytes.toString();
        if (always !== undefined) {
          if (!socket.writableEnded) socket.end(always);
          return;
        }
        const nonce = /[0-9a-f]{64}/.exec(bytes.toString())?.[0];
        if (nonce === undefined) socket.write('+OK\r\n');
        else if (isOfEarlierRelease && !asked.includes('AUTH')) {
          socket.write('-NOAUTH Authentication required.\r\n');
        } else socket.write(bulk(introductionText(told, 'secret', nonce)));
      });
    });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
  });
  afterEach(async () => {
    if (server.listening) await stopServer();
    fs.rmSync(parent, { recursive: true });
  });

  async function stopServer(): Promise<void> {
    server.close();
    await once(server, 'close');
  }

  function joinIt(changes: Partial<JoinOptions> = {}): Promise<Identity> {
    const port = server.listening ? (server.address() as net.AddressInfo).port : 1;
    const log = { info: () => {}, warn: (text: string) => warnings.push(text) };
    const options = {
      dir: directory,
      join: `127.0.0.1:${port}`,
      joinAs: '127.0.0.1:7200',
      joinWait: 'no' as const,
      zone: '',
      replace: 0,
      autoReplace: 'no' as const,
      announceHost: '',
      announceBasePort: 0,
      busSecrets: ['secret'],
      requirepass: '',
      tlsCertFile: '',
      tlsKeyFile: '',
      tlsKeyFilePass: '',
      ...changes,
    };
    return joinCluster(options, log, async ({ directory: replica, newcomer }) => {
      assert.deepEqual(replica, introduction.directory);
      newcomers.push(newcomer);
      if (refusal !== undefined) return { kind: 'refused', code: 'clock', text: refusal };
      if (newcomer.serverNumber === takenNumber) {
        const text = `number ${takenNumber} was given to another server`;
        return { kind: 'refused', code: 'serverTaken', text };
      }
      const serverNumber = newcomer.serverNumber === 0 ? 3 : newcomer.serverNumber;
      return { kind: 'done', value: { server: { ...newcomer, serverNumber }, map } };
    });
  }

  async function refusalOf(changes: Partial<JoinOptions> = {}): Promise<string> {
    const before = fs.readdirSync(directory);
    try {
      await joinIt(changes);
    } catch (error) {
      assert(error instanceof DirectoryError, String(error));
      assert.deepEqual(fs.readdirSync(directory), before);
      return error.message;
    }
    assert.fail('It was not refused');
  }

  it('gets an identity of its own in the cluster that it asked', async () => {
    const identity = await joinIt();
    assert.deepEqual(readIdentity(directory), identity);
    assert.equal(identity.clusterId, member!.clusterId);
    assert.match(identity.serverId, /^[0-9a-f]{32}$/);
    assert.equal(identity.serverNumber, 3);
    assert.deepEqual([identity.replicas, identity.groups], [[], []]);
    const { basePort } = serverOf(identity);
    assert.equal(basePort, 7200);
    assert.deepEqual(readMap(nodeFiles, directory, identity.clusterId), map);
    assert(fs.existsSync(join(directory, 'directory', 'identity.json')));
    assert(!fs.existsSync(join(directory, 'joining.json')));
  });

  it('asks again with the same ids when it was refused or cut short', async () => {
    refusal = 'its clock is 70 s ahead';
    await assert.rejects(joinIt(), /^DirectoryError: Cannot join the cluster of \S+: its clock is/);
    refusal = undefined;
    const { serverId, directoryReplicaId } = await joinIt();
    assert.equal(newcomers.length, 2);
    assert.deepEqual(newcomers[0], newcomers[1]);
    assert.deepEqual(
      [newcomers[0]!.serverId, newcomers[0]!.directoryReplicaId],
      [serverId, directoryReplicaId],
    );
  });

  it('takes a new volume, with what its storage system has put there', async () => {
    for (const name of ['lost+found', '.snapshot', '.zfs', '~snapshot', '@eaDir']) {
      fs.mkdirSync(join(directory, name));
    }
    assert.equal((await joinIt()).clusterId, member!.clusterId);
  });

  describe('with join-wait', () => {
    function beginCluster(): string {
      const variables = { HOLT_DIR: directory, HOLT_JOIN_AS: 'one:7200', HOLT_JOIN: 'any:7000' };
      return initOwnServer(resolveOptions({}, variables));
    }

    it('tries until it is taken, with the same ids, and says once why it waits [slow]', async () => {
      refusal = 'its address is that of server 2';
      const joined = joinIt({ joinWait: 'yes' });
      await eventually('it has asked twice', () => newcomers.length >= 2);
      assert.throws(beginCluster, /belongs to a server that has found a cluster/);
      refusal = undefined;
      assert.equal((await joined).serverId, newcomers[0]!.serverId);
      assert.equal(warnings.length, 1);
      assert.match(warnings[0]!, /^waiting: Cannot join .*: its address is that of server 2$/);
    });

    it('becomes the first server of a cluster only when it is told to [slow]', async () => {
      await stopServer();
      const joined = joinIt({ joinWait: 'yes' });
      await eventually('it waits', () => warnings.length > 0);
      assert.match(warnings[0]!, /^waiting: .*a new cluster begins with `holt cluster init`/);
      assert.deepEqual(fs.readdirSync(directory), []);
      beginCluster();
      assert.deepEqual(await joined, readIdentity(directory));
      assert.equal(serverOf(await joined).host, 'one');
    });

    it('does not say the password to one that does not know the bus secret [slow]', async () => {
      isOfEarlierRelease = true;
      const joined = joinIt({ joinWait: 'yes', requirepass: 'of clients' });
      await eventually('it has an answer', () => warnings.length + newcomers.length > 0);
      isOfEarlierRelease = false;
      await joined;
      assert.doesNotMatch(asked, /of clients/);
    });

    it('does not wait for a wrong option or directory to become right', async () => {
      await stopServer();
      assert.match(await refusalOf({ joinWait: 'yes', joinAs: '' }), /join-as is missing/);
      assert.match(await refusalOf({ joinWait: 'yes', join: 'nowhere' }), /expected host:port/);
      fs.mkdirSync(join(directory, 'group-1'));
      assert.match(await refusalOf({ joinWait: 'yes' }), /no identity.json, but group-1/);
    });
  });

  it('names its zone', async () => {
    assert.equal(serverOf(await joinIt({ zone: 'rack 1' })).zone, 'rack 1');
    assert.equal(newcomers[0]!.zone, 'rack 1');
  });

  it('has the number that its directory is called by', async () => {
    directory = join(parent, 'server-17');
    fs.mkdirSync(directory);
    assert.equal((await joinIt()).serverNumber, 17);
  });

  it('has the next number when that one was given to another server before', async () => {
    directory = join(parent, 'server-2');
    fs.mkdirSync(directory);
    takenNumber = 2;
    assert.equal((await joinIt()).serverNumber, 3);
    assert.deepEqual(
      newcomers.map(({ serverNumber }) => serverNumber),
      [2, 0],
    );
    assert.equal(newcomers[0]!.serverId, newcomers[1]!.serverId);
    assert.match(warnings.join(), /server 2, .* before: this one is server 3$/);
  });

  it('takes along what clients are to be told', async () => {
    const identity = await joinIt({ announceHost: 'three.example', announceBasePort: 33_000 });
    const { announced } = serverOf(identity);
    assert.deepEqual(announced, { host: 'three.example', basePort: 33_000 });
  });

  it('may find what the operator has left there', async () => {
    for (const name of ['bus-secret', 'log', 'pid', 'lock', 'lock-journal']) {
      fs.writeFileSync(join(directory, name), '');
    }
    assert.equal((await joinIt()).serverNumber, 3);
  });

  it('may find what a start that ended in the middle has left there', async () => {
    for (const name of ['map.json.tmp', 'identity.json.0a1b2c3d.tmp']) {
      fs.writeFileSync(join(directory, name), 'half of i');
    }
    assert.equal((await joinIt()).serverNumber, 3);
  });

  it('proves that it knows the bus secret, and needs no password then', async () => {
    await joinIt({ requirepass: 'open sesame' });
    const [, nonce, proof] = /^\*4\r\n.*IDENTITY\r\n\$64\r\n(\w+)\r\n\$64\r\n(\w+)\r\n$/s.exec(
      asked,
    )!;
    assert(isProofOfAsking('secret', nonce!, proof!));
  });

  it('authenticates with the password of clients at a server of an earlier release', async () => {
    isOfEarlierRelease = true;
    await joinIt({ requirepass: 'open sesame' });
    assert.match(asked, /\*2\r\n\$4\r\nAUTH\r\n\$11\r\nopen sesame\r\n\*3\r\n\$4\r\nHOLT\r\n/);
  });

  it('sends no password when it is started again', async () => {
    const identity = await joinIt();
    isOfEarlierRelease = true;
    assert.deepEqual(await joinIt({ requirepass: 'open sesame' }), identity);
    assert(!asked.includes('open sesame'));
  });

  it('goes on with what it has when it is started again', async () => {
    const identity = await joinIt();
    assert.deepEqual(await joinIt(), identity);
    assert.deepEqual(await joinIt({ joinAs: '127.0.0.1:9000' }), identity);
    await stopServer();
    assert.deepEqual(await joinIt(), identity);
    assert.equal(warnings.length, 1);
    assert.match(
      warnings[0]!,
      /^starting without asking a server of the cluster: cannot ask the server at/,
    );
  });

  it('is refused with the directory of another cluster', async () => {
    await joinIt();
    told = { ...introduction, clusterId: 'd'.repeat(32) };
    assert.match(
      await refusalOf(),
      /^Cannot join the cluster of \S+ with "\S+": it holds server 3 of cluster \w+, and the other one is d+\./,
    );
    assert.match(await refusalOf(), /Keep this one, which may have data, and check .* option join/);
  });

  it('is refused when its bus secret is not that of the cluster', async () => {
    assert.match(
      await refusalOf({ busSecrets: ['wrong'] }),
      /^Cannot join: cannot trust the server at \S+: .* and its bus secret differs from this server's/,
    );
    await joinIt();
    assert.match(
      await refusalOf({ busSecrets: ['wrong', 'and another'] }),
      /its bus secret differs from/,
    );
  });

  it('is told what is missing when a port does not let it ask', async () => {
    always = '-ERR this server wants a client certificate\r\n';
    assert.match(
      await refusalOf(),
      /: ERR this server wants a client certificate\. Start .*tls-cert/,
    );
    for (const code of ['NOAUTH', 'WRONGPASS']) {
      always = `-${code} no\r\n`;
      assert.match(await refusalOf(), /its bus secret differs from this server's/);
    }
  });

  it('is refused where a replica has lost its identity', async () => {
    fs.mkdirSync(join(directory, 'group-1'));
    assert.match(await refusalOf(), /it has no identity\.json, but group-1\./);
    assert.equal(asked, '');
  });

  it('is refused without an address, or when nobody is at the one it asks', async () => {
    assert.match(await refusalOf({ joinAs: '' }), /^Option join-as is missing: host:port/);
    assert.match(await refusalOf({ joinAs: 'nowhere' }), /^Cannot read "nowhere": expected/);
    assert.match(await refusalOf({ join: 'nowhere' }), /^Option join is "nowhere", expected/);
    await stopServer();
    assert.match(
      await refusalOf(),
      /^Cannot join: cannot ask the server at .*ECONNREFUSED.* does it listen there/,
    );
  });
});

function bulk(text: string): string {
  return `$${Buffer.byteLength(text)}\r\n${text}\r\n`;
}
