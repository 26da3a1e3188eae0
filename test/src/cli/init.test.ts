import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { initOwnServer } from '../../../src/cli/init.js';
import { resolveOptions } from '../../../src/config/resolve-options.js';
import { readIdentity } from '../../../src/datadir/identity.js';
import { initCluster } from '../../../src/init/index.js';
import { layoutSize, serverAddresses } from '../../../src/tooling/layout-arguments.js';

describe('holt init', () => {
  let dir: string;

  beforeEach(() => {
    dir = fs.mkdtempSync(join(os.tmpdir(), 'holt-init-'));
  });
  afterEach(() => fs.rmSync(dir, { recursive: true }));

  it('records in every directory where clients are told to go', () => {
    const server = ['10.0.0.1:7000', '10.0.0.2:7000'];
    const announce = ['one.example:31000', 'two.example:32000'];
    initCluster(dir, serverAddresses({ server, announce }));
    for (const name of ['server-1', 'server-2']) {
      const { members } = readIdentity(join(dir, name)).groups[0]!;
      assert.deepEqual(
        members.map(({ host, clientPort, announced }) => ({ host, clientPort, announced })),
        [
          {
            host: '10.0.0.1',
            clientPort: 7001,
            announced: { host: 'one.example', clientPort: 31_001 },
          },
          {
            host: '10.0.0.2',
            clientPort: 7001,
            announced: { host: 'two.example', clientPort: 32_001 },
          },
        ],
      );
    }
  });

  describe('by the variables of a server', () => {
    function init(variables: Record<string, string> = {}): string {
      const all = { HOLT_DIR: dir, HOLT_JOIN_AS: 'one.example:7000', ...variables };
      return initOwnServer(resolveOptions({}, all));
    }

    it('makes that very directory, with the address and zone of the server and no groups', () => {
      fs.mkdirSync(join(dir, 'lost+found'));
      assert.equal(init({ HOLT_ZONE: 'a', HOLT_ANNOUNCE_BASE_PORT: '31000' }), dir);
      const { servers, groups } = readIdentity(dir);
      assert.deepEqual(groups, []);
      assert.deepEqual(
        servers.map(({ host, basePort, zone, announced }) => [host, basePort, zone, announced]),
        [['one.example', 7000, 'a', { host: 'one.example', basePort: 31_000 }]],
      );
      assert.match(fs.readFileSync(join(dir, 'bus-secret'), 'utf8'), /^encrypted-[0-9a-f]{64}\n$/);
    });

    it('leaves the bus secret as the server has it', () => {
      fs.writeFileSync(join(dir, 'bus-secret'), 'shared\n');
      init();
      assert.equal(fs.readFileSync(join(dir, 'bus-secret'), 'utf8'), 'shared\n');
    });

    it('refuses a directory with a server, or with what is left of one', () => {
      init();
      assert.throws(init, /has a server already/);
      fs.rmSync(join(dir, 'identity.json'));
      assert.throws(init, /has directory\. Give an empty one/);
    });
  });

  it('makes what servers can read, with names and zones as long as they may be', () => {
    const name = (first: string): string => `${first}${'é'.repeat(62)}.`.repeat(4).slice(0, 253);
    const server = ['a', 'b', 'c'].map((first) => `${name(first)}:7000`);
    const zone = ['', '"\\\n\0\ud800', 'z'.repeat(100_000)];
    const addresses = serverAddresses({ server, announce: server, zone });
    initCluster(dir, addresses, { groups: 99, replicas: 3 });
    for (const at of [0, 1, 2]) {
      const { servers, groups } = readIdentity(join(dir, `server-${at + 1}`));
      assert.deepEqual(
        servers.map(({ host, basePort, announced, zone: told }) => ({
          host,
          basePort,
          announced,
          zone: told,
        })),
        addresses,
      );
      assert.equal(groups.length, 99);
    }
  });

  it('refuses more groups than there are slots, and a map that is too large to be sent [slow]', () => {
    const server = Array.from({ length: 200 }, (_, at) => `10.0.0.${at + 1}:7000`);
    assert.equal(layoutSize({ dir, server, groups: 16_384, replicas: 1 }).groups, 16_384);
    assert.throws(() => layoutSize({ dir, server, groups: 16_385, replicas: 1 }), {
      name: 'DirectoryError',
      message: /^Cannot make 16385 groups/,
    });
    const zone = ['z'.repeat(65 * 1024 * 1024)];
    const addresses = serverAddresses({ server: ['10.0.0.1:7000'], zone });
    assert.throws(() => initCluster(dir, addresses), {
      name: 'DirectoryError',
      message: /^Cannot make so large a cluster/,
    });
    assert.deepEqual(fs.readdirSync(dir), []);
  });

  it('refuses servers that would listen on the same port, and makes nothing', () => {
    for (const [ports, port] of [
      [[7000, 7000], 7000],
      [[7000, 7001], 7001],
      [[7003, 7000], 7003],
      [[7000, 17_000], 17_000],
    ] as const) {
      const server = ports.map((base) => `127.0.0.1:${base}`);
      assert.throws(
        () => initCluster(dir, serverAddresses({ server }), { groups: 3, replicas: 2 }),
        {
          name: 'DirectoryError',
          message: new RegExp(`: both would listen on 127\\.0\\.0\\.1:${port}\\.`),
        },
      );
    }
    for (const server of [
      ['localhost:7000', '127.0.0.1:7000'],
      ['a.example:7000', 'A.example.:7000'],
      ['[::1]:7000', '[0:0::1]:7000'],
    ]) {
      assert.throws(
        () => initCluster(dir, serverAddresses({ server }), { groups: 1, replicas: 2 }),
        /: both would listen on /,
      );
    }
    assert.deepEqual(fs.readdirSync(dir), []);
    const server = ['127.0.0.1:7000', '127.0.0.1:7004', '127.0.0.2:7000'];
    initCluster(dir, serverAddresses({ server }), { groups: 3, replicas: 3 });
  });

  it('names the zones of all servers or none', () => {
    const server = ['10.0.0.1:7000', '10.0.0.2:7000'];
    const zones = serverAddresses({ server, zone: ['a', 'b'] }).map(({ zone }) => zone);
    assert.deepEqual(zones, ['a', 'b']);
    assert.throws(() => serverAddresses({ server, zone: ['a'] }), {
      name: 'DirectoryError',
      message: /^Cannot take 1 zones for 2 servers: /,
    });
  });

  it('announces all servers or none', () => {
    const server = ['10.0.0.1:7000', '10.0.0.2:7000'];
    assert.throws(() => serverAddresses({ server, announce: ['one.example:31000'] }), {
      name: 'DirectoryError',
      message: /^Cannot announce 1 of 2 servers: /,
    });
  });
});
