import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import { planCluster } from '../../cluster-scripts/local-cluster.js';
import { assertPortsFree, httpPortOffset } from '../../cluster-scripts/ports.js';
import { freeBasePort } from '../../cluster-scripts/start.js';
import { freeBasePorts, recentPortsMax } from '../interop/free-ports.js';

describe('ports', () => {
  it('of dashboards begin at 8379 for `holt start --servers`, unless a server needs that', () => {
    const firstOf = (port: number, count: number): number => {
      const servers = planCluster('/nowhere', { servers: count, groups: 1, port });
      return (
        port + httpPortOffset({ directory: '', clusterId: '', servers, groups: [], missing: [] })
      );
    };
    assert.deepEqual(
      [firstOf(6379, 3), firstOf(6379, 21), firstOf(7000, 3)],
      [8379, 26_379, 27_000],
    );
  });

  it('of a new cluster avoid a default port that is taken', async () => {
    const [port] = await freeBasePorts(1);
    const wanted = { servers: 1, groups: 1, port: port! };
    assert.equal(await freeBasePort('/nowhere', wanted), port);
    const holder = net.createServer().listen(port, '127.0.0.1');
    await once(holder, 'listening');
    const chosen = await freeBasePort('/nowhere', wanted).finally(() => holder.close());
    assert(chosen > port!, `${chosen}`);
  });

  it('of servers under test are not given out again while nothing listens on them', async () => {
    // Each server has five ports. Were they chosen independently, two servers would overlap.
    const bases = [];
    while (5 * (bases.length + 1) <= recentPortsMax) bases.push(...(await freeBasePorts(1)));
    const ports = bases.flatMap((base) => [base, base + 1, base + 2, base + 3]);
    assert.equal(new Set(ports).size, ports.length);
  });

  it('names a port in use and, where /proc tells, the process that holds it', async () => {
    const holder = net.createServer();
    holder.listen(0, '127.0.0.1');
    await once(holder, 'listening');
    const { port } = holder.address() as net.AddressInfo;
    const free = net.createServer();
    free.listen(0, '127.0.0.1');
    await once(free, 'listening');
    const { port: freePort } = free.address() as net.AddressInfo;
    free.close();
    await once(free, 'close');
    const [basePort] = await freeBasePorts(1);
    const server = {
      number: 2,
      directory: '/nowhere',
      host: '127.0.0.1',
      basePort: basePort!,
      replicas: [{ group: 3, clientPort: freePort, busPort: port }],
    };
    const by = fs.existsSync('/proc/self/fd') ? `pid ${process.pid} ` : 'another program';
    try {
      await assert.rejects(assertPortsFree([server]), (error: Error) => {
        assert.ok(
          error.message.startsWith(`port ${port} (server 2, bus of group 3) is in use by ${by}`),
          error.message,
        );
        assert.ok(!error.message.includes(`port ${freePort} `));
        return true;
      });
    } finally {
      holder.close();
    }
    await assertPortsFree([server]);
  });
});
