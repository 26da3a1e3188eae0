// `holt cluster scale` on real servers: its refusals, balancing, and faults in the middle of a plan.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import calculateSlot from 'cluster-key-slot';
import type { ScalePlan } from '../../src/cli/scale/plan.js';
import { groupsBySlot } from '../../src/metadata/index.js';
import { releasedBuild } from '../released/released-build.js';
import { mainPath } from './cluster-under-test.js';
import { eventually, pause } from './eventually.js';
import { RespConnection } from './resp-connection.js';
import { keysUpTo, ScaledCluster, slotCounts } from './scaled-cluster.js';

describe('holt cluster scale', function () {
  this.timeout(300_000);

  let scaled: ScaledCluster;
  afterEach(() => scaled.dispose());

  /** Of three groups, the one with the most of these keys, divided by the mean. */
  async function skewOf(keys: readonly string[]): Promise<number> {
    const owners = groupsBySlot((await scaled.status()).groups);
    const countIn = (group: number): number =>
      keys.filter((key) => owners[calculateSlot(key)] === group).length;
    return Math.max(countIn(1), countIn(2), countIn(3)) / (keys.length / 3);
  }

  /** Keys in as many slots of the first of three groups. */
  function keysOfFirstGroup(count: number): string[] {
    const bySlot = new Map(keysUpTo(count * 5).map((key) => [calculateSlot(key), key]));
    return [...bySlot].flatMap(([slot, key]) => (slot < 5461 ? key : [])).slice(0, count);
  }

  async function scaleWhileReading(keysNow: () => readonly string[]): Promise<string> {
    const connection = await RespConnection.open(scaled.cluster.server(1).basePort);
    let isDone = false;
    const read = async (): Promise<void> => {
      for (; !isDone; await pause(50))
        await connection.pipeline(keysNow().map((key) => ['GET', key]));
      connection.close();
    };
    const scaling = scaled.scale('--yes --groups 3 --by load --measure 12s').finally(() => {
      isDone = true;
    });
    return (await Promise.all([scaling, read()]))[0];
  }

  /** Four servers, one group, and moves that take minutes. */
  async function startSlowCluster(hasElections = false): Promise<void> {
    scaled = await ScaledCluster.start({ hasElections });
    await scaled.fill(keysUpTo(3000));
    await scaled.growTo(4);
    await scaled.configure('slot-move-rate', '100kb');
  }

  async function assertFourGroups(): Promise<void> {
    assert.deepEqual(slotCounts(await scaled.settled()), [4096, 4096, 4096, 4096]);
    await scaled.assertIntact();
  }

  it('changes nothing without confirmation, or with bad arguments', async () => {
    scaled = await ScaledCluster.start({ serverCount: 1 });
    await scaled.settled();
    assert.match(
      await scaled.scale('--groups 2', 1),
      /1 -> 2.*No request seen since.*nightly.*confirm with --yes/s,
    );
    const [json] = (await scaled.scale('--groups 2 --dry-run --json')).split('\n');
    assert.deepEqual((JSON.parse(json!) as ScalePlan).slots, [{ to: 2, slots: [[8192, 16383]] }]);
    assert.match(await scaled.scale('--yes --groups 1.5', 2), /whole number/);
    assert.match(await scaled.scale('--yes --measure soon', 2), /from 4s to 20m/);
    assert.match(await scaled.scale('--yes --groups 100', 1), /more than 99 replicas/);
    assert.match(await scaled.scale('--yes --remove-servers 2', 1), /there is no server 2/);
    for (const [words, error] of [
      ['x', /revision is a whole number/],
      ['0 ADD-GROUP 1', /has changed since/],
      ['1 ADD-GROUP', /wrong number of arguments/],
      ['1 SCALE 1', /takes only/],
      ['1 SPREAD-SLOTS MOVE-SLOTS 1 0 0', /either/],
    ] as const) {
      const reply = await scaled.call(1, 'HOLT', 'CLUSTER', 'SCALE', ...words.split(' '));
      assert.match(JSON.stringify(reply), error);
    }
    assert.deepEqual(slotCounts(await scaled.status()), [16384]);
  });

  it('divides database 0 only with a flag if a script would fail', async () => {
    scaled = await ScaledCluster.start({ serverCount: 1 });
    assert.equal(await scaled.call(1, 'EVAL', "return redis.call('INCR', 'other')", 1, 'a'), 1);
    assert.match(await scaled.scale('--yes --groups 2', 1), /--allow-breaking/);
    assert.deepEqual(slotCounts(await scaled.status()), [16384]);
    await scaled.scale('--yes --groups 2 --allow-breaking');
    await scaled.scale('--yes --groups 3');
    assert.deepEqual(slotCounts(await scaled.status()), [5461, 5461, 5462]);
  });

  it('balances bytes', async () => {
    scaled = await ScaledCluster.start({ serverCount: 1, groupCount: 3 });
    const keys = keysOfFirstGroup(900);
    await scaled.fill(keys);
    await scaled.scale('--yes --groups 3 --by bytes');
    assert((await skewOf(keys)) <= 1.05);
    assert.match(await scaled.scale('--yes --groups 3 --by bytes'), /Nothing to do/);
    await scaled.assertIntact();
  });

  it('balances a load with 80 % on 200 slots of one group, and names a single hot slot', async () => {
    scaled = await ScaledCluster.start({ serverCount: 1, groupCount: 3 });
    const hot = keysOfFirstGroup(200);
    const keys = [...hot, ...hot, ...keysUpTo(100).map((key) => `cold:${key}`)];
    assert((await skewOf(keys)) > 2.5);
    const output = await scaleWhileReading(() => keys);
    assert((await skewOf(keys)) <= 1.25, output);
    const single = await scaleWhileReading(() => Array(100).fill('a'));
    assert.match(single, /Slot 15495 alone has 100 % of the load.*Nothing to do/s);
  });

  it('moves nothing for a load that shifts', async () => {
    scaled = await ScaledCluster.start({ serverCount: 1, groupCount: 3 });
    const keys = keysOfFirstGroup(2000);
    const output = await scaleWhileReading(() => {
      const first = (Math.floor(performance.now() / 6000) * 100) % keys.length;
      return keys.slice(first, first + 100);
    });
    assert.match(output, /The load shifted.*Nothing to do/s);
  });

  it('completes its plan after the command is killed', async () => {
    await startSlowCluster();
    await (await scaled.beginScale('--yes')).stop();
    assert.match(await scaled.scale('--dry-run', 1), /data is moving/);
    await scaled.configure('slot-move-rate', '0');
    assert.match(await scaled.scale('--yes'), /Nothing to do/);
    await assertFourGroups();
  });

  it('completes its plan after the server that it asks, and that sends the slots, is killed', async () => {
    await startSlowCluster(true);
    const victim = await scaled.cluster.leader();
    const command = await scaled.beginScale('--yes', victim.number);
    await eventually('keys are on their way', async () => {
      const { moves, groups } = await scaled.status();
      const replicas = groups.flatMap((group) => group.replicas);
      const haveStarted = replicas.every(({ state }) => state !== 'starting');
      return haveStarted && moves?.some(({ progress }) => (progress?.sentBytes ?? 0) > 0);
    });
    await victim.kill9();
    await scaled.configure('slot-move-rate', '0');
    await command.prints(/plan is complete/);
    assert.equal(await command.exited, 0, command.output);
    const other = (victim.number % 4) + 1;
    assert.match(await scaled.scale('--yes', 1, other), /is down: start it/);
    await victim.start();
    await assertFourGroups();
  });

  it('completes its plan once a server is removed that never started its replicas', async () => {
    await startSlowCluster();
    await scaled.configure('slot-move-rate', '0');
    // The first move in a cluster needs all servers, so the failure comes in a second plan.
    await scaled.scale('--yes --groups 2');
    await scaled.cluster.server(4).kill9();
    const { revision } = await scaled.status();
    const words = `SCALE ${revision} ADD-GROUP 3 ADD-GROUP 3 SPREAD-SLOTS`.split(' ');
    assert.match(String(await scaled.call(1, 'HOLT', 'CLUSTER', ...words)), /revision/);
    await scaled.call(1, 'HOLT', 'CLUSTER', 'REMOVE-SERVER', 4);
    await assertFourGroups();
  });

  it('removes a server that is down', async () => {
    scaled = await ScaledCluster.start({ hasElections: true });
    await scaled.fill(keysUpTo(300));
    await scaled.growTo(4);
    await scaled.scale('--yes');
    await scaled.cluster.server(3).kill9();
    await eventually('server 3 is down', async () => {
      return (await scaled.status()).servers[2]!.state === 'down';
    });
    await scaled.scale('--yes --remove-servers 3');
    assert.deepEqual(slotCounts(await scaled.settled()), [5461, 5461, 5462]);
    await scaled.assertIntact();
  });

  it('refuses a target without disk space, and pauses when one runs out of it', async () => {
    await startSlowCluster();
    const reserve = (size: string) => scaled.call(4, 'CONFIG', 'SET', 'min-free-disk', size);
    await reserve('1tb');
    assert.match(await scaled.scale('--yes', 1), /Server 4 needs [\d.]+ MiB of disk space/);
    await reserve('0');
    const command = await scaled.beginScale('--yes');
    await reserve('1tb');
    assert.equal(await command.exited, 1);
    assert.match(command.output, /server 4 is low on disk space/);
    assert.match(await scaled.scale('--yes', 1), /moves are paused/);
    await scaled.assertIntact();
    await reserve('0');
    await scaled.configure('slot-move-rate', '0');
    await scaled.call(1, 'HOLT', 'CLUSTER', 'RESUME-MOVES');
    await assertFourGroups();
  });

  it('refuses a target without memory, and says when it waits for one', async () => {
    await startSlowCluster();
    const limit = (size: string) => scaled.call(4, 'CONFIG', 'SET', 'maxmemory', size);
    await limit('500kb');
    assert.match(await scaled.scale('--yes', 1), /Server 4 would have [\d.]+ MiB of data/);
    await limit('0');
    const command = await scaled.beginScale('--yes');
    await limit('500kb');
    await command.prints(/OOM/);
    await scaled.assertIntact();
    await limit('0');
    await scaled.configure('slot-move-rate', '0');
    assert.equal(await command.exited, 0, command.output);
    await assertFourGroups();
  });

  it('refuses until the last server of release 0.14.3 is upgraded', async () => {
    scaled = await ScaledCluster.start({ program: join(releasedBuild('0.14.3'), 'src/holt.cjs') });
    await scaled.fill(keysUpTo(100));
    for (const server of scaled.cluster.servers) {
      await scaled.settled();
      const refusal = await scaled.scale('--yes --groups 2', 1);
      assert.match(refusal, new RegExp(`server ${server.number} runs 0.14.3.*upgrade all servers`));
      server.program = mainPath;
      await server.restart();
    }
    assert.deepEqual(slotCounts(await scaled.settled()), [16384]);
    await scaled.scale('--yes --groups 2');
    assert.deepEqual(slotCounts(await scaled.status()), [8192, 8192]);
    await scaled.assertIntact();
  });
});
