// The life of a cluster of three containers that an operator forms by hand. Each test goes on from
// the one before. `container.test.ts` runs this file in an enclosure.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { Cluster, Redis } from 'ioredis';
import { eventually } from '../eventually.js';
import { type Container, Host } from './host.js';

const password = 'password of clients';
const names = ['holt-0.holt.test', 'holt-1.holt.test', 'holt-2.holt.test'];
/** Has the addresses of all servers, like a headless service. */
const serviceName = 'holt.test';

describe('Three containers', () => {
  let host: Host;
  let secrets: Record<string, string>;
  const containers: Container[] = [];
  const everStarted: Container[] = [];
  /** All that was acknowledged. */
  const written = new Map<string, string>();
  /** Lives through all changes of addresses, as an application would. */
  let clusterClient: Cluster | undefined;

  before(async () => {
    const [root, parent] = [process.env.IMAGE_ROOT!, process.env.HOST_DIRECTORY!];
    host = await Host.create(root, fs.mkdtempSync(join(parent, 'host-')));
    secrets = {
      HOLT_REQUIREPASS_FILE: host.addSecret('password', password),
      HOLT_BUS_SECRET_FILE: host.addSecret('bus-secret', 'secret of servers'),
    };
  });
  afterEach(function () {
    if (this.currentTest?.state !== 'failed') return;
    for (const { options, log } of containers) {
      process.stdout.write(`\n${options.name}:\n${log.slice(-6000)}`);
    }
  });
  after(() => {
    clusterClient?.disconnect();
    host.stop();
  });

  /** `last`: the last number of its address. By default it has the volume that it had. */
  async function start(at: number, last: number, volume = containers[at]!.options.volume) {
    const name = names[at]!;
    const variables = {
      ...secrets,
      HOLT_JOIN: `${serviceName}:7000`,
      HOLT_JOIN_AS: `${name}:7000`,
    };
    containers[at] = await host.start({ name, address: `10.78.0.${last}`, volume, variables });
    everStarted.push(containers[at]);
  }

  function publishNames(): Promise<void> {
    return host.setNames(
      containers.flatMap(({ options: { name, address } }) => [
        [name, address] as const,
        [serviceName, address] as const,
      ]),
    );
  }

  function logged(at: number, text: RegExp): Promise<unknown> {
    return eventually(`${names[at]} logs ${text}`, () => text.test(containers[at]!.log));
  }

  async function cluster(...args: readonly string[]): Promise<string> {
    const command = ['holt', 'cluster', ...args, '--connect', '127.0.0.1:7000'];
    const { code, stdout, stderr } = await containers[1]!.exec(...command);
    assert.equal(code, 0, stderr);
    return stdout;
  }

  /** A new leader of the metadata group refuses changes until it has heard from the servers. */
  async function change(...args: readonly string[]): Promise<void> {
    await eventually(`holt cluster ${args.join(' ')}`, () => cluster(...args));
  }

  /** The number of the server with this name, when it is up. */
  async function numberOf(at: number): Promise<string> {
    const status = await cluster('status');
    const found = new RegExp(`^(\\d+) +up +${names[at]}:7000 `, 'm').exec(status);
    return found?.[1] ?? assert.fail(status);
  }

  async function withClient<T>(at: number, use: (client: Redis) => Promise<T>): Promise<T> {
    const client = new Redis({ host: names[at]!, port: 7000, password, retryStrategy: () => null });
    // The command fails, too.
    client.on('error', () => {});
    try {
      return await use(client);
    } finally {
      client.disconnect();
    }
  }

  /** Writes new keys, and reads all that were ever written. */
  async function writeAndRead(client: Redis | Cluster): Promise<true> {
    const keys = Array.from({ length: 30 }, (_, at) => `key:${written.size + at}`);
    await Promise.all(keys.map((key) => client.set(key, `value of ${key}`)));
    for (const key of keys) written.set(key, `value of ${key}`);
    const values = await Promise.all([...written.keys()].map((key) => client.get(key)));
    // Not to be tried again like a connection that fails.
    if (values.join() !== [...written.values()].join()) lostWrites.push(values);
    return true;
  }
  const lostWrites: unknown[] = [];

  function messageArrives(from: number, to: number): Promise<true> {
    return withClient(to, async (subscriber) => {
      let hasArrived = false;
      subscriber.on('message', () => (hasArrived = true));
      await subscriber.subscribe(`from ${from}`);
      return withClient(from, (publisher) =>
        eventually(`a message from ${names[from]} reaches ${names[to]}`, async () => {
          await publisher.publish(`from ${from}`, 'hello');
          return hasArrived;
        }),
      );
    });
  }

  async function assertWhole(): Promise<void> {
    for (const [at, container] of containers.entries()) {
      await eventually(`${names[at]} serves`, () => withClient(at, writeAndRead));
      await eventually(`${names[at]} is healthy`, () => container.isHealthy());
    }
    for (const at of names.keys()) {
      for (const other of [1, 2]) await messageArrives(at, (at + other) % 3);
    }
    await eventually('a cluster client is served', () => writeAndRead(clusterClient!));
    assert.deepEqual(lostWrites, []);
    await eventually('all servers are up and have their replicas', async () => {
      const status = await cluster('status');
      assert.equal(status.match(/^\d+ +up +holt-\d\.holt\.test:7000 +2 /gm)?.length, 3, status);
      return true;
    });
  }

  it('wait with empty volumes, and make no cluster by themselves', async () => {
    for (const at of names.keys()) await start(at, 10 + at, host.newVolume());
    await publishNames();
    for (const at of names.keys()) await logged(at, /waiting: .*holt cluster init/);
    assert.equal(await containers[0]!.isHealthy(), false);
    await eventually('it is alive, so that nobody restarts it', async () => {
      const { code } = await containers[0]!.exec('holt', 'health', '--live');
      return code === 0;
    });
  });

  it('run as process 1, not as root, and can write to the volume alone', async () => {
    const container = containers[0]!;
    assert.match(container.read('status'), /^NSpid:.*\t1$/m);
    assert.match(container.read('status'), /^Uid:\t1000\t1000\t1000\t1000$/m);
    assert.match((await container.exec('touch', '/tmp/file')).stderr, /Read-only file system/);
  });

  it('end when they are stopped while they start', async () => {
    assert.equal(await containers[2]!.stop(), 143);
    await start(2, 12);
  });

  it('become a cluster after `holt cluster init` in one of them', async () => {
    const mixed = await containers[0]!.exec('holt', 'cluster', 'init', '--zone', 'a');
    assert.match(mixed.stderr, /Give both --dir and --server, or no option/);
    const { code, stdout, stderr } = await containers[0]!.exec('holt', 'cluster', 'init');
    assert.deepEqual([code, stdout, stderr], [0, '/data\n', '']);
    for (const at of names.keys()) await eventually(`${names[at]} is up`, () => numberOf(at));
    const health = await containers[0]!.exec('holt', 'health', '--wait', '60');
    assert.equal(health.code, 0, `It is ${health.stdout.trim()} before \`holt cluster create\``);
    await change('create', '--groups', '2');
    clusterClient = new Cluster([{ host: serviceName, port: 7001 }], {
      redisOptions: { password, commandTimeout: 2000, connectTimeout: 2000, socketTimeout: 2000 },
    });
    clusterClient.on('error', () => {});
    await assertWhole();
  });

  it('tell cluster clients their names, and no addresses', async () => {
    await eventually('the client knows all replicas', async () => {
      const slots = await clusterClient!.cluster('SLOTS');
      const hosts = slots.map(([, , ...nodes]) => nodes.map(([name]) => name).sort());
      assert.deepEqual(hosts, [names, names]);
      return true;
    });
    for (const subcommand of ['NODES', 'SHARDS']) {
      const reply = JSON.stringify(
        await eventually('it answers', () => clusterClient!.call('CLUSTER', subcommand)),
      );
      assert(names.every((name) => reply.includes(name)) && !reply.includes('10.78.'), reply);
    }
  });

  it('heal when a leader vanishes and comes back at another address, with slow names', async () => {
    const slots = await eventually('it answers', () => clusterClient!.cluster('SLOTS'));
    const [leader] = slots[0]![2]!;
    const at = names.indexOf(leader);
    await containers[at]!.vanish();
    host.setSlowNames(true);
    await start(at, 20);
    await publishNames();
    await assertWhole();
    host.setSlowNames(false);
  });

  it('heal when all come back at the addresses of each other, before the names follow', async () => {
    const lasts = containers.map(({ options }) => Number(options.address.split('.')[3]));
    await Promise.all(containers.map((container) => container.vanish()));
    for (const at of names.keys()) await start(at, lasts[(at + 1) % 3]!);
    for (const at of names.keys()) await logged(at, /proxy open/);
    await publishNames();
    await assertWhole();
  });

  it('stop cleanly, and heal at new addresses after a time without names', async () => {
    const codes = await Promise.all(containers.map((container) => container.stop()));
    assert.deepEqual(codes, [0, 0, 0]);
    await host.setNames([]);
    for (const at of names.keys()) await start(at, 30 + at);
    for (const at of names.keys()) await logged(at, /proxy open/);
    await publishNames();
    await assertWhole();
  });

  it('take one that lost its volume only as a new server, when the old one is removed', async () => {
    await containers[0]!.vanish();
    await start(0, 40, host.newVolume());
    await publishNames();
    await logged(0, /waiting: .*is the address of server 1: remove that one first/);
    assert.equal(await containers[0]!.isHealthy(), false);
    const init = await containers[0]!.exec('holt', 'cluster', 'init');
    assert.equal(init.code, 1);
    assert.match(init.stderr, /has found a cluster/);

    for (const group of ['1', '2']) await change('remove-replica', group, '1');
    await change('remove-server', '1');
    assert.equal(await eventually('it has joined', () => numberOf(0)), '4');
    for (const group of ['1', '2']) await change('add-replica', group, '4');
    await assertWhole();
  });

  it('have not failed meanwhile', () => {
    for (const { log } of everStarted) assert.doesNotMatch(log, /"level":60|is not an option/);
  });
});
