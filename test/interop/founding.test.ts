// Real servers with the option `founders`. Each test goes on from the one before. The simulation in
// test/simulation/metadata/ has faults at every step, and `container.test.ts` the usual life.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { ask } from '../../src/cluster/index.js';
import { readIdentity, serverOf } from '../../src/datadir/index.js';
import type { ClusterStatus } from '../../src/metadata/index.js';
import { mainPath, runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { StartedProgram } from './started-program.js';

describe('Three founders', () => {
  let directory: string;
  let ports: number[];
  const servers: StartedProgram[] = [];
  const addressOf = (at: number): string => `127.0.0.1:${ports[at]}`;
  const volumeOf = (at: number): string => join(directory, `volume-${at}`);
  const call = (at: number, ...words: string[]) =>
    ask({ host: '127.0.0.1', port: ports[at]! }, { password: '' }, words);

  before(async () => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-founding-'));
    ports = await freeBasePorts(3);
    fs.writeFileSync(join(directory, 'permit'), '');
  });
  after(async () => {
    await Promise.all(servers.map((server) => server.stop()));
    fs.rmSync(directory, { recursive: true, force: true });
  });

  function start(at: number): void {
    const env = {
      HOLT_DIR: volumeOf(at),
      HOLT_JOIN: addressOf(0),
      HOLT_JOIN_AS: addressOf(at),
      HOLT_FOUNDERS: [0, 1, 2].map(addressOf).join(' '),
      HOLT_FOUNDING_PERMIT_FILE: join(directory, 'permit'),
      HOLT_AUTO_REPLACE: 'yes',
      HOLT_BUS_SECRET: 'secret of servers',
    };
    servers[at] = new StartedProgram([process.execPath, mainPath, 'server'], { env });
  }

  async function status(): Promise<ClusterStatus> {
    return JSON.parse(String(await call(0, 'HOLT', 'CLUSTER', 'STATUS')));
  }

  function untilRedundant(): Promise<unknown> {
    const isRedundant = async () => (await status()).redundancy?.failuresTolerated === 1;
    return eventually('the group has three voters again', isRedundant);
  }

  it('wait while the address of one leads to another cluster', async () => {
    const other = join(directory, 'other');
    assert.equal((await runHolt(['init', '--dir', other, '--server', addressOf(2)])).code, 0);
    servers[2] = new StartedProgram([process.execPath, mainPath, 'server', '--dir', other], {});
    for (const at of [0, 1]) start(at);
    for (const at of [0, 1]) await servers[at]!.prints(/waiting: .* has another bus secret/);
    await servers[2].stop();
  });

  it('form a cluster although the first one is killed when it has founded', async () => {
    start(2);
    await servers[0]!.prints(/a founder of a new cluster/);
    await servers[0]!.stop();
    start(0);
    await eventually('a write is acknowledged', () => call(0, 'SET', 'key', 'value'));
    assert.equal(await eventually('the last one serves', () => call(2, 'GET', 'key')), 'value');
    assert(!fs.existsSync(join(directory, 'permit')));
    assert(!fs.existsSync(join(volumeOf(0), 'founding.json')));
  });

  it('wait when two volumes are lost, and join the survivor after `holt recover`', async () => {
    await eventually('the survivor has the write', async () => {
      const follower = { host: '127.0.0.1', port: ports[2]! + 1 };
      return /keys=1/.test(String(await ask(follower, { password: '' }, ['INFO', 'keyspace'])));
    });
    await Promise.all([0, 1].map((at) => servers[at]!.stop()));
    for (const at of [0, 1]) fs.rmSync(volumeOf(at), { recursive: true });
    for (const at of [0, 1]) start(at);
    for (const at of [0, 1]) await servers[at]!.prints(/waiting: .*holt recover/);

    await servers[2]!.stop('SIGTERM');
    assert.equal((await runHolt(['recover', '--dir', volumeOf(2), '--yes'])).code, 0);
    start(2);
    await untilRedundant();
    assert.equal(await call(0, 'GET', 'key'), 'value');
  });

  it('take back one that was removed by hand, which keeps its old files', async () => {
    const { serverNumber } = readIdentity(volumeOf(2));
    await servers[2]!.stop('SIGTERM');
    await eventually('it is down', async () =>
      (await status()).servers.some(({ state }) => state === 'down'),
    );
    for (const words of [['remove-replica', '1'], ['remove-server']]) {
      const args = ['cluster', ...words, `${serverNumber}`, '--connect', addressOf(0)];
      const { code, stderr } = await runHolt(args);
      assert.equal(code, 0, stderr);
    }
    start(2);
    await servers[2]!.prints(/before-removal-.*you can delete them.*joined/s);
    const name = fs.readdirSync(volumeOf(2)).find((each) => each.startsWith('before-removal-'))!;
    const kept = join(volumeOf(2), name);
    assert.equal(readIdentity(kept).serverNumber, serverNumber);
    assert(fs.existsSync(join(kept, 'group-1/live.db')));
    await untilRedundant();
  });

  it('finish a replacement although the lost volume comes back in the middle', async () => {
    const lost = join(directory, 'lost');
    await servers[2]!.stop('SIGTERM');
    fs.renameSync(volumeOf(2), lost);
    // The successor joins, and then cannot open its port.
    const occupant = net.createServer((socket) => socket.destroy()).listen(ports[2]!, '127.0.0.1');
    try {
      await once(occupant, 'listening');
      start(2);
      await servers[2]!.prints(/joined.*(EADDRINUSE|in use)/s);
      await servers[2]!.stop();
    } finally {
      occupant.close();
    }
    const { serverId } = serverOf(readIdentity(volumeOf(2)));
    for (const at of [0, 1]) {
      const isTold = () =>
        fs.readFileSync(join(volumeOf(at), 'map.json'), 'utf8').includes(serverId);
      await eventually('the others know the successor', async () => isTold());
    }

    fs.rmSync(volumeOf(2), { recursive: true });
    fs.renameSync(lost, volumeOf(2));
    start(2);
    await servers[2]!.prints(/before-removal-.*joined/s);
    await eventually('both are gone', async () => (await status()).servers.length === 3);
    await untilRedundant();
    assert.equal(await call(2, 'GET', 'key'), 'value');
  });
});
