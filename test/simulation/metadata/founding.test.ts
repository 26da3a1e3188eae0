// Servers that form a cluster by themselves, under faults. `founding-site.ts` has what must hold in
// every run. HOLT_SEED=n runs one seed of the random faults, HOLT_SEEDS=n the first n.

import assert from 'node:assert/strict';
import { seedsToRun } from '../../faults/seeded-random.js';
import type { FoundingHost } from './founding-host.js';
import { FoundingSite, type SiteOptions } from './founding-site.js';

const three = { founders: 3, isPermitReadOnly: true };

function started(seed: number, options: SiteOptions = three): FoundingSite {
  const site = new FoundingSite(seed, options);
  for (const machine of site.machines) machine.boot();
  return site;
}

/** With groups, and at rest. */
async function formed(options: SiteOptions): Promise<FoundingSite> {
  const site = started(1, options);
  await site.untilWhole();
  // A simulated server's first map has only the servers.
  const { server } = site.machines[0]!.member!;
  server.ask({ kind: 'create', groups: 2, replicas: 3 }, () => {});
  server.ask({ kind: 'setReplicas', replicas: 3 }, () => {});
  await site.world.runWithPromises(3000);
  assert.equal(site.newest!.groups.length, 2);
  return site;
}

function replaceVolumes(site: FoundingSite, machines: readonly FoundingHost[]): void {
  for (const machine of machines) site.loseVolume(machine);
  for (const machine of machines) machine.boot();
}

function restartWith(source: string | undefined, machines: readonly FoundingHost[]): void {
  for (const machine of machines) {
    machine.end('kill');
    machine.source = source;
    machine.boot();
  }
}

async function assertWaiting(site: FoundingSite, machines: readonly FoundingHost[], why: RegExp) {
  await site.world.runWithPromises(25_000);
  for (const { member, waitsFor } of machines) {
    assert.equal(member, undefined);
    assert.match(waitsFor, why);
  }
}

describe('Simulated founders', () => {
  it('wait for the last one, for its name, and for the same list', async () => {
    const site = new FoundingSite(1, three);
    const [first, second, last] = site.machines as [FoundingHost, FoundingHost, FoundingHost];
    for (const machine of [first, second]) machine.boot();
    await assertWaiting(site, [first, second], /10.0.0.3:7000 does not answer/);
    site.wrongNames.set(last.address, second);
    last.founders = last.founders.toReversed();
    last.boot();
    await assertWaiting(site, [first], /10.0.0.3:7000 leads to the server 10.0.0.2:7000/);
    site.wrongNames.clear();
    await assertWaiting(site, [first, second], /10.0.0.3:7000 has other founders/);
    last.end('kill');
    last.founders = first.founders;
    last.boot();
    await site.untilWhole();
  });

  it('replace a server that has lost its volume, with its replicas', async () => {
    const site = await formed(three);
    replaceVolumes(site, site.machines.slice(0, 1));
    await site.untilWhole();
    for (const { replicas } of site.newest!.groups) {
      assert.deepEqual(replicas.map(({ serverNumber }) => serverNumber).sort(), [2, 3, 4]);
    }
  });

  it('wait when two of three volumes are lost', async () => {
    const site = await formed(three);
    replaceVolumes(site, site.machines.slice(0, 2));
    await assertWaiting(site, site.machines.slice(0, 2), /holt recover/);
    // They have seen the cluster, and remember it.
    replaceVolumes(site, site.machines.slice(2));
    await assertWaiting(site, site.machines, /Check that the right volumes are mounted/);
  });

  it('wait when all volumes are lost, and the permission is gone', async () => {
    const site = await formed({ ...three, isPermitReadOnly: false });
    replaceVolumes(site, site.machines);
    await assertWaiting(site, site.machines, /no permission to found one \S+ Check that/);
  });

  it('name a founder that does not answer, because it may have the only copy', async () => {
    const site = await formed({ ...three, isPermitReadOnly: false });
    const lost = site.machines.slice(0, 2);
    site.cutOff(site.machines[2]!);
    replaceVolumes(site, lost);
    await assertWaiting(site, lost, /10.0.0.3:7000 may still have the data/);
  });

  it('do not found while another server under their name may have a cluster', async () => {
    const site = await formed({ ...three, others: 1 });
    const founders = site.machines.slice(0, 3);
    site.cutOff(site.machines[3]!);
    replaceVolumes(site, founders);
    await assertWaiting(site, founders, /10.0.0.4:7000 does not answer/);
  });

  it('replace neither of two lost servers, and join when those are removed [slow]', async () => {
    const site = await formed({ ...three, founders: 5 });
    // They share no group.
    const lost = site.machines.slice(2, 4);
    replaceVolumes(site, lost);
    await assertWaiting(site, lost, /only while all others are healthy/);
    for (const server of [3, 4]) {
      site.machines[0]!.member!.server.ask({ kind: 'removeServer', server }, () => {});
      await site.world.runWithPromises(100);
    }
    await site.untilWhole();
  });

  it('replace no server while another one is down [slow]', async () => {
    const site = await formed({ ...three, founders: 5 });
    site.machines[4]!.end('kill');
    replaceVolumes(site, site.machines.slice(3, 4));
    await assertWaiting(site, site.machines.slice(3, 4), /healthy, and server 5 is down/);
    site.machines[4]!.boot();
    await site.untilWhole();
  });
});

describe('Simulated founders with an archive', () => {
  const restoring = { ...three, source: 'bucket' };

  it('restore once, and neither after a restart nor for a lost volume', async () => {
    const site = await formed({ ...restoring, others: 1 });
    assert.deepEqual([site.data, site.plan!.groups, site.restoreCount], ['bucket monday', 2, 3]);
    restartWith('bucket', site.machines);
    replaceVolumes(site, site.machines.slice(0, 1));
    await site.untilWhole();
    assert.equal(site.restoreCount, 3);
  });

  it('wait while it cannot be read, and try less and less often', async () => {
    const site = started(1, restoring);
    site.archive = undefined;
    await assertWaiting(site, site.machines, /cannot restore.*access denied/);
    assert.equal(site.restoreCount, 3 * 4);
    site.archive = 'monday';
    await site.untilWhole();
  });

  it('wait for the same source, which a founder of an earlier release lacks', async () => {
    const site = started(1, restoring);
    for (const [at, source] of [undefined, undefined, 'other'].entries()) {
      restartWith(source, [site.machines[at]!]);
      await assertWaiting(site, site.machines, /the same founding-from/);
      restartWith('bucket', site.machines);
    }
    assert.equal(site.restoreCount, 0);
    await site.untilWhole();
  });

  it('wait if it has changed between their restores, until they are restarted', async () => {
    const site = started(1, restoring);
    await site.world.runWithPromises(5000, () => site.restoreCount > 0);
    site.archive = 'tuesday';
    await assertWaiting(site, site.machines, /restored other data.*Then restart all founders/);
    restartWith('bucket', site.machines);
    await site.untilWhole();
    assert.equal(site.data, 'bucket tuesday');
  });

  for (const [before, after] of [
    ['bucket', undefined],
    [undefined, 'bucket'],
    ['bucket', 'other'],
  ]) {
    it(`keep an agreement to ${before ?? 'no source'} if given ${after ?? 'none'}`, async () => {
      const site = started(1, { ...three, source: before });
      const hasAgreed = (machine: FoundingHost): boolean => {
        const reply = machine.reply(machine.address);
        return reply.kind === 'empty' && reply.candidate.agreesTo !== undefined;
      };
      await site.world.runWithPromises(10_000, () => site.machines.some(hasAgreed));
      restartWith(after, site.machines);
      await assertWaiting(site, site.machines, /has already agreed to start/);
      restartWith(before, site.machines);
      await site.untilWhole();
    });
  }

  it('never begin with different data while it and their settings change [slow]', async () => {
    let foundedCount = 0;
    const seeds = seedsToRun(60);
    for (const seed of seeds) {
      const site = started(seed, restoring);
      const { world, machines } = site;
      await site.play('changes', async () => {
        for (let count = 0; count < 8; count += 1) {
          await world.runWithPromises(2000 * world.random());
          if (world.random() < 0.5) site.archive = `day-${count}`;
          const source = ['bucket', 'bucket', 'bucket', 'other'][world.integer(0, 4)];
          restartWith(
            source,
            machines.filter(() => world.random() < 0.6),
          );
        }
      });
      if (site.data !== undefined) foundedCount += 1;
    }
    assert(seeds.length === 1 || foundedCount > 0);
  }).timeout(600_000);
});

for (const source of [undefined, 'bucket']) {
  describe(`Simulated founders ${source ? 'with an archive ' : ''}under faults [slow]`, function () {
    // Ends a test that hangs.
    this.timeout(600_000);
    testFaults(source);
  });
}

function testFaults(source: string | undefined): void {
  /** Strikes at each step in turn, until all servers have their identity before it. */
  async function atEveryStep(
    title: string,
    strike: (site: FoundingSite) => void,
    check: (site: FoundingSite) => Promise<void>,
  ): Promise<void> {
    for (let nth = 1; ; nth += 1) {
      const site = started(1, { ...three, source });
      let steps = 0;
      let isLast = false;
      site.onStep = () => {
        steps += 1;
        if (steps !== nth) return;
        isLast = site.machines.every(({ member }) => member !== undefined);
        strike(site);
      };
      await site.play(`${title} at step ${nth}`, async () => {
        assert(await site.world.runWithPromises(60_000, () => steps >= nth));
        await site.world.runWithPromises(4000 * site.world.random());
        for (const machine of site.machines) site.heal(machine);
        await check(site);
      });
      if (isLast) return assert(nth > 10, `There are only ${nth} steps`);
    }
  }

  const faults: Record<string, (site: FoundingSite, machine: FoundingHost) => void> = {
    'is killed': (_, machine) => machine.end('kill'),
    'loses power': (_, machine) => machine.end('power'),
    'is cut off': (site, machine) => site.cutOff(machine),
  };
  for (const [fault, strike] of Object.entries(faults)) {
    it(`form one cluster when any of them ${fault}, at every step`, async () => {
      for (const at of [0, 1, 2]) {
        const title = `founder ${at + 1} ${fault}`;
        await atEveryStep(
          title,
          (site) => strike(site, site.machines[at]!),
          (site) => site.untilWhole(),
        );
      }
    });
  }

  it('form one cluster when the power goes in the middle of any write', async () => {
    for (const at of [0, 1, 2]) {
      for (let nth = 1; nth <= 10; nth += 1) {
        const site = new FoundingSite(nth, { ...three, source });
        const victim = site.machines[at]!;
        victim.cutPowerAt(nth);
        for (const machine of site.machines) machine.boot();
        await site.play(`founder ${at + 1} at operation ${nth}`, async () => {
          assert(await site.world.runWithPromises(60_000, () => !victim.isUp));
          victim.boot();
          await site.untilWhole();
        });
      }
    }
  });

  for (const lost of [[0], [1], [0, 1], [1, 2]]) {
    const names = lost.map((at) => at + 1).join(' and ');
    it(`found no second cluster when the volume of ${names} is lost, at every step`, async () => {
      await atEveryStep(
        `volumes ${names} are lost`,
        (site) =>
          replaceVolumes(
            site,
            lost.map((at) => site.machines[at]!),
          ),
        async (site) => {
          if (lost.join() === '1') return site.untilWhole();
          if (await site.world.runWithPromises(20_000, () => site.isWhole)) return;
          const waiting = site.machines.filter(({ member }) => member === undefined);
          assert(waiting.length > 0);
          for (const { waitsFor } of waiting) assert.match(waitsFor, /[Mm]ount|holt recover/);
        },
      );
    });
  }

  it('found one cluster at most under random faults', async () => {
    let wholeCount = 0;
    const seeds = seedsToRun(30);
    for (const seed of seeds) {
      const options = {
        founders: 3 + (seed % 3),
        others: seed % 2,
        isPermitReadOnly: seed % 4 < 2,
        source,
      };
      const site = new FoundingSite(seed, options);
      await site.play('random faults', () => strikeAtRandom(site, options));
      if (site.isWhole) wholeCount += 1;
    }
    assert(seeds.length === 1 || wholeCount > 0);
  });
}

async function strikeAtRandom(site: FoundingSite, { founders }: SiteOptions): Promise<void> {
  const { world, machines } = site;
  const pick = (): FoundingHost => machines[world.integer(0, machines.length - 1)]!;
  // While the permission stands, nothing protects against the loss of all founders' volumes.
  const survivor = machines[world.integer(0, founders - 1)]!;
  let lostCount = 0;
  for (const machine of machines) world.after(1000 * world.random(), () => machine.boot());
  for (let count = 0; count < 12; count += 1) {
    await world.runWithPromises(4000 * world.random() ** 2);
    const machine = pick();
    const chance = world.random();
    if (chance < 0.2) machine.end('kill');
    else if (chance < 0.4) machine.end('power');
    else if (chance < 0.5) machine.cutPowerAt(world.integer(1, 5));
    else if (chance < 0.7) site.cutOff(machine);
    else if (chance < 0.85) site.wrongNames.set(machine.address, pick());
    else if (machine !== survivor || !site.isPermitted) {
      site.loseVolume(machine);
      lostCount += 1;
    }
    world.after(5000 * world.random() ** 2, () => {
      site.wrongNames.delete(machine.address);
      site.heal(machine);
    });
  }
  await world.runWithPromises(5000);
  // As a restart policy does.
  const restart = (): void => {
    for (const machine of machines) site.heal(machine);
    world.after(1000, restart);
  };
  restart();
  if (lostCount === 0) await site.untilWhole();
  else await world.runWithPromises(30_000, () => site.isWhole);
}
