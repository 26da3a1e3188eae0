// `holt start` on one machine. install.test.ts has it on several.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RespConnection } from './resp-connection.js';
import { StartedProgram } from './started-program.js';

const program = join(import.meta.dirname, '../../src/holt.cjs');

describe('holt start', () => {
  let cwd: string;
  let ports: number[];
  const started: StartedProgram[] = [];

  beforeEach(async () => {
    cwd = fs.mkdtempSync(join(os.tmpdir(), 'holt-start-'));
    ports = await freeBasePorts(3);
  });
  afterEach(async () => {
    await Promise.all(started.splice(0).map((each) => each.stop()));
    fs.rmSync(cwd, { recursive: true });
  });

  function holt(line: string): StartedProgram {
    started.push(new StartedProgram([process.execPath, program, ...line.split(' ')], { cwd }));
    return started.at(-1)!;
  }
  const running = (line: string) => holt(line).prints(/is running as.*Add a server/s);

  async function refused(line: string, reason: RegExp): Promise<void> {
    assert.equal(await (await holt(line).prints(reason)).exited, 1);
  }

  async function call(port: number, line: string, host?: string): Promise<unknown> {
    const client = await RespConnection.open(port, host);
    return client.call(...line.split(' ')).finally(() => client.close());
  }
  const status = async (port: number) =>
    JSON.parse(String(await call(port, 'HOLT CLUSTER STATUS')));

  function reports({ output }: StartedProgram, tolerated: string, warning: string) {
    return eventually(`/readyz reports ${warning}`, async () => {
      const port = /Dashboard +\S+:(\d+)/.exec(output)![1];
      const request = http.get(`http://127.0.0.1:${port}/readyz`, { agent: false });
      const [response] = await once(request, 'response');
      const { headers } = response.resume();
      assert.equal(headers['holt-failures-tolerated'], tolerated);
      return headers['holt-warning'] === warning;
    });
  }

  it('takes no address for a path', async () => {
    const start = `start --port ${ports[0]}`;
    await refused(`${start} --dir gs://bucket/data`, /dir takes a path/);
    await refused(`${start} --dir gs://bucket/data --servers 1`, /dir takes a path/);
    const server = await running(`${start} --backup-dir gs://bucket/all --backup-every 1h`);
    await server.prints(/backup-dir takes a path.*backup failed/);
    await holt('status').prints(/address instead of a path on server 1.*backup-dir/s);
    const backup = await holt('backup --to gs://bucket/today').prints(/--to takes a path/);
    assert.equal(await backup.exited, 2);
    assert.deepEqual(fs.readdirSync(cwd), ['holt-data']);
  });

  it('keeps starting a server whose directory is named like an address', async () => {
    assert.equal(await holt(`init --dir ./gs:/data --server 127.0.0.1:${ports[0]}`).exited, 0);
    await running('start --dir gs://data');
    await holt('status --dir gs://data').prints(/the address in dir/);
  });

  it('ignores what a storage system keeps in its directory', async () => {
    fs.mkdirSync(join(cwd, 'holt-data/.snapshot'), { recursive: true });
    // Not even root can read this.
    fs.symlinkSync('loop', join(cwd, 'holt-data/.snapshot/loop'));
    await running(`start --port ${ports[0]}`);
    assert.equal(await call(ports[0]!, 'SET a 1'), 'OK');
    await holt('stop').prints(/has stopped/);
    const exported = holt('export --from holt-data --to dump.rdb');
    assert.equal(await exported.exited, 0, exported.output);
  });

  it('gets another group on its only server', async () => {
    await running(`start --port ${ports[0]}`);
    await refused('cluster add-group --replicas 2', /give fewer --replicas/);
    const added = holt('cluster add-group');
    assert.equal(await added.exited, 0, added.output);
    assert.equal((await status(ports[0]!)).groups.length, 2);
  });

  it('remembers its port, and keeps data and users when it gets another', async () => {
    const first = await running(`start --port ${ports[0]}`);
    assert.equal(await call(ports[0]!, 'SET a 1'), 'OK');
    assert.equal(await call(ports[0]!, 'ACL SETUSER ada on >pw'), 'OK');
    const dashboard = /Dashboard +(\S+)/.exec(first.output)![1];
    await holt(`health --live --connect ${new URL(dashboard!).host}`).prints(/^ok/);
    await refused('start', /a server is running on it/);
    await holt('cluster status').prints(/cannot tolerate a server failure. Automatic repair is on/);
    await holt('stop').prints(/has stopped/);
    await refused('start --new', /already holds a cluster/);

    const second = await running('start');
    assert.equal(await call(ports[0]!, 'INCR a'), 2);
    await second.stop();
    await running(`start --port ${ports[1]}`);
    assert.equal(await call(ports[1]!, 'GET a'), '2');
    assert.equal(await call(ports[1]!, 'AUTH ada pw'), 'OK');
  });

  it('creates nothing when a port is taken or the directory has other files', async () => {
    const other = net.createServer().listen(ports[0]! + 1, '127.0.0.1');
    await once(other, 'listening');
    await refused(`start --port ${ports[0]}`, /in use.*--port \d+/).finally(() => other.close());
    fs.writeFileSync(join(cwd, 'notes.txt'), '');
    await refused(`start --port ${ports[1]} --dir .`, /has notes\.txt/);
    assert.deepEqual(fs.readdirSync(cwd), ['notes.txt']);
  });

  it('neither ignores nor overwrites the secrets in a directory', async () => {
    const own = `--port ${ports[0]} --dir .`;
    for (const name of ['bus-secret', 'password']) fs.writeFileSync(join(cwd, name), name);
    await refused(`start ${own}`, /holds no server\. Add --new/);
    await refused(`start ${own} --requirepass-file bus-secret`, /password differs/);
    fs.mkdirSync(join(cwd, 'group-1'));
    await refused(`start ${own} --join 127.0.0.1:${ports[1]}`, /no identity\.json, but group-1/);
  });

  it('takes a redis.conf, and finishes a first start that was interrupted', async () => {
    fs.mkdirSync(join(cwd, 'holt-data/directory'), { recursive: true });
    for (const name of ['lock-creating', 'bus-secret', 'directory/vote']) {
      fs.writeFileSync(join(cwd, 'holt-data', name), '');
    }
    fs.writeFileSync(
      join(cwd, 'redis.conf'),
      `port ${ports[0]}\ndir ./\nsave 60 1\nrequirepass pw`,
    );
    assert.match((await running('start redis.conf')).output, /ignored 1 setting/);
    assert.match(String(await call(ports[0]!, 'GET a')), /^-NOAUTH/);
    assert.equal(await call(ports[0]!, 'AUTH pw'), 'OK');
  });

  for (const moment of ['lock-creating', 'identity.json', 'group-1']) {
    it(`starts again after Ctrl-C at the creation of ${moment}`, async () => {
      fs.mkdirSync(join(cwd, 'holt-data'));
      const first = holt(`start --port ${ports[0]}`);
      const watcher = fs.watch(join(cwd, 'holt-data'), (_event, name) => {
        if (name !== moment) return;
        watcher.close();
        first.stop('SIGINT');
      });
      assert.notEqual(await first.exited.finally(() => watcher.close()), 1, first.output);
      await running(`start --port ${ports[0]}`);
      assert.equal(await call(ports[0]!, 'SET a 1'), 'OK');
    });
  }

  it('grows to three servers, avoids a low disk, and replaces a server', async () => {
    const [a, b, c] = ports as [number, number, number];
    const first = await running(`start --port ${a} --groups 2`);
    assert.equal(await call(a, 'MSET a 1 b 2'), 'OK');
    const second = await running(`start --join 127.0.0.1:${a} --port ${b}`);
    await eventually('the second server has learners', async () => {
      const { groups } = await status(a);
      return groups.every(({ replicas }: Group) => replicas[1]?.state === 'learner');
    });
    const { redundancy } = await status(a);
    assert.deepEqual(redundancy, { failuresTolerated: 0, degradedGroups: [1, 2] });
    await reports(first, '0', 'reduced redundancy');
    await holt(`start --join 127.0.0.1:${a} --port ${c}`).prints(/tolerates 1 server failure/);
    assert.match(String(await call(c, 'INFO cluster')), /cluster_failures_tolerated:1\r/);

    assert.equal(await call(a, 'CONFIG SET min-free-disk 1024gb'), 'OK');
    await eventually('other servers lead', async () => {
      const { servers, groups } = await status(b);
      return servers[0].isDiskLow && groups.every(({ leader }: Group) => leader > 1);
    });
    assert.equal(await call(a, 'MSET a 3 b 4'), 'OK');
    await reports(first, '1', 'low disk space');

    await first.stop();
    fs.rmSync(join(cwd, 'holt-data'), { recursive: true });
    await second.stop();
    await running(`start --join 127.0.0.1:${a} --port ${b}`);
    await refused(`start --port ${a} --groups 2`, /Not creating a second cluster.*--replace 1/);
    await running(`start --port ${a} --join 127.0.0.1:${c} --replace 1`);
    await eventually('the replacement is complete', async () => {
      const { servers, redundancy: now } = await status(a);
      return servers.length === 3 && servers[2].replicas === 2 && now.failuresTolerated === 1;
    });
    assert.deepEqual(await call(a, 'MGET a b'), ['3', '4']);
  });

  it('`holt server` finds the only server of `holt init`, and listens at its address', async () => {
    assert.equal(await holt(`init --dir d --server 127.0.0.2:${ports[0]}`).exited, 0);
    await holt('server --dir d').prints(/proxy open/);
    assert.equal(await call(ports[0]!, 'SET a 1', '127.0.0.2'), 'OK');
  });

  it('runs a local cluster with --servers', async () => {
    const cluster = holt(`start --servers 1 --port ${ports[0]} --maxmemory 1gb`);
    try {
      const reply = await eventually('it serves', () => call(ports[0]!, 'CONFIG GET maxmemory'));
      assert.deepEqual(reply, ['maxmemory', `${2 ** 30}`]);
      await holt('console').prints(/\/console\/#token=/);
    } finally {
      await cluster.stop('SIGINT');
    }
    assert.match(cluster.output, /in holt-cluster.*stopped/s);
  });
});

interface Group {
  leader: number;
  replicas: { state: string }[];
}
