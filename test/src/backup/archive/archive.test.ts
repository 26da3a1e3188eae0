import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import {
  readUnexpired,
  replayArchive,
  verifyObjects,
  verifyReplay,
} from '../../../../src/backup/archive/index.js';
import { type Archive, openNewest } from '../../../../src/backup/archive/opening.js';
import type { Finding } from '../../../../src/backup/offline/index.js';
import { ObjectStoreError } from '../../../../src/object-store/index.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { dayMs, Group, hourMs, Site } from './archive-fixture.js';

describe('The archive', () => {
  let site: Site;

  beforeEach(async () => {
    site = new Site();
    await site.settle();
  });
  afterEach(() => {
    site.close();
    removeDirectories();
  });

  const fail = (): never => {
    throw new ObjectStoreError('failed', 'gone');
  };

  async function verify(): Promise<string> {
    const archive = await openNewest(site.objects);
    const findings = await verifyObjects(archive);
    if (findings[0]!.verdict === 'whole')
      findings.push(...(await verifyReplay(archive, site.work)));
    return findings.map(({ verdict, text }) => `${verdict}: ${text}`).join('\n');
  }

  /** Returns the times of the writes, each of which gets an object of its own. */
  async function archived(values: string, pauseMs = 5000): Promise<number[]> {
    const times = [];
    for (const value of values) {
      times.push(site.write(value));
      await site.settle(pauseMs);
    }
    return times;
  }

  it('restores any time, and only committed entries', async () => {
    const first = site.write('1');
    site.write('2');
    site.group(1).append(site.store.nowMs, ['SET', 'b', 'uncommitted'], false);
    await site.upload();
    assert.equal(await site.valuesAt(first + 999), '1,1');
    assert.equal((await site.restore(undefined, true)).values, '2,2');
    const late = await site.restore(site.store.nowMs + 1);
    assert.deepEqual([late.values, late.reachedMs], ['2,2', site.store.nowMs]);
    assert.match(late.warnings[0]!, /stepped back .* the archive ends there/);
  });

  it('ends before entries that are committed while the groups are asked', async () => {
    const stamp = site.write('1') + 1;
    const { source } = site.group(2);
    const { position } = source;
    source.position = async (...args) => {
      await new Promise(setImmediate);
      // Group 1 has answered already, and both clocks are behind that of the uploader.
      site.group(1).append(stamp, ['SET', 'b', 'cause']);
      site.group(2).append(stamp, ['SET', 'a', 'effect']);
      source.position = position;
      return position(...args);
    };
    await site.upload();
    assert.equal(await site.valuesAt(), '1,1');
    await site.upload();
    assert.equal(await site.valuesAt(), 'cause,effect');
  });

  it('stays restorable when a busy group has a clock from before the oldest base', async () => {
    const slowMs = site.write('1');
    site.group(1).append(slowMs + hourMs, ['SET', 'b', '2']);
    for (let day = 0; day < 10; day += 1) await site.settle(dayMs);
    const { source } = site.group(2);
    const { position } = source;
    source.position = (...args) => {
      site.group(2).append(slowMs + 1, ['SET', 'other', '']);
      return position(...args);
    };
    await site.upload();
    assert.equal(await site.valuesAt(), '2,1');
  });

  it('takes entries and bases that are larger than an object [slow]', async () => {
    const value = randomBytes(3 * 1024 * 1024).toString('hex');
    site.write(value);
    await site.settle(dayMs);
    assert((await site.valuesAt()) === `${value},${value}`);
    assert.match(await verify(), /matching base backups: 1/);
  });

  it('follows its pages through more than 1,000 objects [slow]', async () => {
    const first = site.write('first');
    for (let count = 0; count < 600; count += 1) {
      site.write(`${count}`);
      await site.upload();
    }
    assert.equal(await site.valuesAt(first), 'first,first');
    assert.equal(await site.valuesAt(), '599,599');
    assert.equal(site.store.keys(/manifests/).length, 2);
    site.store.objects.delete(site.store.keys(/page/)[1]!);
    await assert.rejects(site.restore(), /page-.* is missing/);
    await site.settle(2 * dayMs);
    assert.equal(await site.valuesAt(), '599,599');
    assert.equal(site.store.keys(/group-1.log/).length, 601, 'unlisted objects may be needed');
  });

  it('sends few requests in an idle hour, and has no lag', async () => {
    site.groups.set(3, new Group());
    await archived('123456789');
    let requests = 0;
    site.store.before = (operation) => (requests += Number(operation !== 'acknowledge'));
    for (let ms = 0; ms < hourMs; ms += 10_000) await site.settle();
    assert(requests > 0 && requests <= 200, `${requests}`);
    assert.equal(site.uploader!.status.lagMs, 0);
  });

  it('catches up after an hour without the bucket, and lets nothing be compacted meanwhile', async () => {
    site.store.before = (_, key) => key.startsWith('manifests') && fail();
    const ms = site.write('1');
    await assert.rejects(site.upload(), /gone/);
    site.store.before = fail;
    site.write('2');
    await assert.rejects(site.upload(hourMs), /gone/);
    assert(site.uploader!.status.lagMs! > hourMs);
    assert.equal(site.group(1).backlog.archivedIndex, 1);
    site.store.before = () => {};
    await site.upload();
    assert.equal(site.group(1).backlog.archivedIndex, 3);
    assert.equal(await site.valuesAt(ms), '1,1');
    assert.equal(site.uploader!.status.gaps, 0);
  });

  it('survives an uploader that is killed at each step [slow]', async () => {
    await archived('000', 4 * dayMs);
    for (let steps = 1, left = -1; left < 0; steps += 1) {
      site.write(`${steps}`);
      left = steps;
      site.store.before = (operation) => operation !== 'get' && --left < 0 && fail();
      await site.settle(4 * dayMs).catch(({ message }) => assert.equal(message, 'gone'));
      site.store.before = () => {};
      site.uploader = undefined;
      assert.match(await site.valuesAt(), new RegExp(`^(${steps}|${steps - 1}),\\1$`));
      for (const group of site.groups.values()) group.baseIndex = group.backlog.archivedIndex;
      await site.settle();
      assert.equal(site.uploader!.status.gaps, 0);
    }
    assert.doesNotMatch(await verify(), /damaged/);
  });

  it('names its range when a time is before its first entry', async () => {
    await assert.rejects(site.restore(1000), /Cannot go back that far.*Restorable: 2026/);
  });

  it('lists only recent manifests, however many were deleted before', async () => {
    await archived('123456789', dayMs);
    const firsts: number[] = [];
    site.store.onList = (prefix, after) => {
      if (prefix === 'manifests/') firsts.push(Number(after?.slice(prefix.length) ?? 0));
    };
    await archived('ab', hourMs);
    assert(firsts.length > 0 && Math.min(...firsts) > site.store.nowMs - 4 * hourMs, `${firsts}`);
    firsts.length = 0;
    assert.equal(await site.valuesAt(), 'b,b');
    assert(Math.min(...firsts) > 0, `${firsts}`);
  });

  it('is read again when retention has deleted what a slow reader still needed', async () => {
    const [first] = await archived('12', dayMs);
    const opened = await openNewest(site.objects);
    await archived('3456789abcd', dayMs);
    const isWhole = (findings: Finding[]) => findings.every(({ verdict }) => verdict !== 'damaged');
    assert(
      !isWhole(await verifyObjects({ ...opened, manifest: structuredClone(opened.manifest) })),
    );
    assert(isWhole(await readUnexpired(opened, verifyObjects, isWhole)));
    const restore = (archive: Archive) =>
      replayArchive(archive, { kind: 'time', ms: first! }, { ...site.work, salvages: false });
    await assert.rejects(
      readUnexpired(opened, restore, () => true),
      ({ message }: Error) => /Cannot go back that far/.test(message) && !/salvage/.test(message),
    );
  });

  it('is not harmed by two uploaders', async () => {
    const uploaders = [site.uploader, undefined];
    for (let turn = 0; turn < 7; turn += 1) {
      site.write(`${turn}`);
      site.uploader = uploaders[turn % 2];
      await site.settle(hourMs);
      uploaders[turn % 2] = site.uploader;
    }
    assert.equal(await site.valuesAt(), '6,6');
    assert.doesNotMatch(await verify(), /damaged/);
  });

  it('leaves out the records that an operator has left out', async () => {
    site.write('1');
    site.group(1).leftOut = [{ index: 3, position: 0 }];
    site.group(1).machine.leaveOut(site.group(1).leftOut);
    await archived('2');
    assert.equal(await site.valuesAt(), '1,2');
    assert.doesNotMatch(await verify(), /damaged/);
  });

  it('takes bases for a new key, and is not continued without one', async () => {
    Object.assign(site, { uploader: undefined, encryptTo: 'age1new' });
    await site.settle();
    assert.equal(site.store.keys(/base.*json/).length, 2);
    Object.assign(site, { uploader: undefined, encryptTo: undefined });
    await assert.rejects(site.upload(), /lacks backup-encrypt-to/);
  });

  describe('with a gap', () => {
    it('in one group restores no group there, and continues with a base', async () => {
      const [before] = await archived('1');
      const inside = site.write('2');
      site.write('3');
      site.group(2).baseIndex = 3;
      await site.upload();
      const { gaps, needsBase } = site.uploader!.status;
      assert.deepEqual({ gaps, needsBase }, { gaps: 1, needsBase: true });
      const latest = await site.restore();
      assert.equal(latest.values, '1,1');
      assert.match(latest.warnings[0]!, /stepped back .* group 2 compacted/);
      await site.settle();
      assert.equal(site.uploader!.status.needsBase, false);
      assert.equal(await site.valuesAt(), '3,3');
      assert.equal(await site.valuesAt(before), '1,1');
      await assert.rejects(site.restore(inside), /has a gap there.*Restorable: .* to .*, .* to /);
      const salvaged = await site.restore(inside, true);
      assert.equal(salvaged.values, '2,1');
      assert.match(salvaged.warnings.join(), /GROUP 2 MAY LACK WRITES/);
    });

    it('continues after it, although the clock of an uploader was ahead', async () => {
      site.wallOffsetMs = hourMs;
      await archived('1');
      site.wallOffsetMs = 0;
      const inside = site.write('2');
      site.write('3');
      site.group(2).baseIndex = 3;
      await site.settle();
      assert.equal(await site.valuesAt(), '3,3');
      await assert.rejects(site.restore(inside), /has a gap there/);
    });

    it('does not advance while a group has no leader', async () => {
      await archived('1');
      site.group(2).isLed = false;
      site.write('2');
      await assert.rejects(site.upload(), /Cannot read group 2 .*no leader/);
      assert.equal(await site.valuesAt(), '1,1');
      const salvaged = await site.restore(undefined, true);
      assert.equal(salvaged.values, '2,1');
      assert.match(salvaged.warnings.join(), /DIFFERENT TIMES/);
    });

    it('does not count the time before an existing cluster began to archive', async () => {
      site.store.objects.clear();
      site.uploader = undefined;
      site.write('1');
      site.group(1).baseIndex = 1;
      await site.upload();
      await assert.rejects(site.restore(), /first upload/);
      await site.settle();
      assert.equal(site.uploader!.status.gaps, 0);
      assert.equal(await site.valuesAt(), '1,1');
    });

    it('knows the groups of each time', async () => {
      const [without] = await archived('1');
      site.groups.set(3, new Group());
      site.group(3).append(site.store.nowMs + 1, ['DEL', 'c']);
      const [during] = await archived('2');
      const justBefore = site.write('3');
      site.removedGroups = [3];
      await archived('4');
      const moments = [];
      for (const ms of [without, during, justBefore, undefined])
        moments.push(await site.restore(ms));
      assert.deepEqual(
        moments.map(
          ({ groups, values, warnings }) => `${groups.length} ${values} ${warnings.length}`,
        ),
        ['2 1,1 0', '3 2,2 0', '2 3,3 0', '2 4,4 0'],
      );
      assert.equal(site.uploader!.status.gaps, 0);
      await archived('567', 8 * dayMs);
      assert.deepEqual(site.store.keys(/group-3/), []);
    });

    it('is counted, and stepped back from, if a group goes before it is seen idle', async () => {
      site.groups.set(3, new Group());
      site.group(3).append(site.store.nowMs + 1, ['DEL', 'c']);
      site.write('1');
      await site.upload();
      assert.deepEqual(site.uploader!.status.idleGroups, []);
      const justBefore = site.write('2');
      site.removedGroups = [3];
      await archived('3');
      const { values, warnings } = await site.restore(justBefore);
      assert.equal(values, '1,1');
      assert.match(warnings.join(), /stepped back .* group 3 was removed/);
      assert.equal(site.uploader!.status.gaps, 1);
    });
  });

  describe('with damage', () => {
    const faults = {
      missing: () => undefined,
      'cut short': (bytes: Buffer) => bytes.subarray(1),
      changed: (bytes: Buffer) => Buffer.from(bytes).reverse(),
    };
    for (const [name, change] of Object.entries(faults)) {
      it(`finds and outlives a log object that is ${name}`, async () => {
        const [before, inside] = await archived('123');
        const key = site.store.keys(/group-2.log/)[2]!;
        const intact = site.store.objects.get(key)!;
        const bytes = change(intact.bytes);
        if (bytes === undefined) site.store.objects.delete(key);
        else site.store.objects.set(key, { ...intact, bytes });
        await assert.rejects(site.restore(), /Cannot restore group 2: .*log-.* so the log ends at/);
        assert.match(await verify(), /^damaged: .*group-2.log/);
        assert.equal(await site.valuesAt(before), '1,1');
        await site.settle(hourMs);
        assert.equal(site.uploader!.status.gaps, 1);
        assert.equal(await site.valuesAt(), '3,3');
        site.store.objects.set(key, intact);
        assert.equal(await site.valuesAt(inside), '2,2');
        await site.settle(hourMs);
        assert.equal(site.uploader!.status.gaps, 0);
      });
    }

    it('uses the previous base or manifest', async () => {
      await archived('12', dayMs);
      await archived('3');
      for (const pattern of [/base.*br/, /manifests/]) {
        site.store.objects.get(site.store.keys(pattern).at(-1)!)!.bytes.fill(0);
      }
      const { values, warnings } = await site.restore();
      assert.equal(values, '2,2');
      assert.match(warnings.join(), /earlier manifest is used,a base backup is unusable/);
    });

    it('uploads new bases after all objects are deleted', async () => {
      site.users = '{}';
      await archived('1');
      site.store.objects.clear();
      await site.settle(180_000);
      assert.equal(await site.valuesAt(), '1,1');
      assert.equal(site.store.keys(/users/).length, 1);
    });

    it("does not upload an entry or a snapshot that has changed on a server's disk", async () => {
      site.write('1');
      const { entries, source } = site.group(1);
      entries[1] = { ...entries[1]!, payload: Buffer.alloc(entries[1]!.byteLength) };
      const { readBase } = source;
      source.readBase = async (...args) => Buffer.from(await readBase(...args)).fill(1, 0, 9);
      await assert.rejects(site.settle(), /snapshot does not match its checksum/);
      source.readBase = readBase;
      await site.settle();
      assert.equal(await site.valuesAt(), '1,1');
    });

    it('is found by verify if a replay gives another state than the servers had', async () => {
      for (const { machine } of site.groups.values()) machine.leaveOut([{ index: 2, position: 0 }]);
      site.group(2).machine.audit.takeQuickSample = (done) => done();
      await archived('1', dayMs);
      assert.match(
        await verify(),
        /differs from the server's digest\n.*differs from the base backup/,
      );
    });
  });

  describe('retention', () => {
    it('keeps the whole period, and deletes only what is older and its own', async () => {
      await site.store.put('group-1/notes.txt', []);
      const times = await archived('012345', 3 * dayMs);
      await site.settle(hourMs);
      assert.equal(await site.valuesAt(site.store.nowMs - 7 * dayMs), '3,3');
      await assert.rejects(site.restore(times[2]), /Cannot go back that far. Restorable/);
      await site.settle(hourMs);
      assert.equal(site.store.keys(/group-1.base.*json/).length, 3);
      assert.equal(site.store.keys(/group-1.log/).length, 2);
      assert.equal(site.store.keys(/notes/).length, 1);
    });

    it('keeps the last restorable time, however old it is', async () => {
      await archived('1', dayMs);
      site.write('2');
      site.group(2).baseIndex = 3;
      site.group(2).source.beginBase = () => Promise.reject(new Error('no space'));
      for (const value of '3456') {
        site.write(value);
        await assert.rejects(site.settle(5 * dayMs), /no space/);
      }
      assert.equal(await site.valuesAt(), '1,1');
    });

    it('keeps the base that the time before a gap needs, if a group has a slow clock', async () => {
      const slowMs = site.write('1');
      await site.upload(dayMs);
      const beforeMs = site.store.nowMs;
      site.group(2).append(slowMs + 1, ['SET', 'a', 'in the next base']);
      await site.uploader!.maintenance.run();
      site.write('2');
      site.group(2).baseIndex = 4;
      await site.settle();
      await site.settle(6.5 * dayMs);
      await site.settle(2 * hourMs);
      assert.equal(await site.valuesAt(beforeMs), '1,1');
    });

    it('follows the server with the longest period', async () => {
      site.keepMsOfOthers = 90 * dayMs;
      const [first] = await archived('1234', 8 * dayMs);
      assert.equal(await site.valuesAt(first), '1,1');
    });

    it('continues an archive that was hidden for a while, as by a missing mount', async () => {
      const [first] = await archived('12', dayMs);
      const hidden = [...site.store.objects];
      site.store.objects.clear();
      site.uploader = undefined;
      for (const group of site.groups.values()) group.baseIndex = 2;
      await archived('3');
      for (const [key, object] of hidden) site.store.objects.set(key, object);
      await assert.rejects(site.upload(hourMs), /earlier archive has appeared/);
      site.uploader = undefined;
      await archived('456', dayMs);
      assert.equal(await site.valuesAt(first), '1,1');
    });

    it('reads few of the manifests that could not be deleted, and deletes them later', async () => {
      site.store.before = (operation) => operation === 'remove' && fail();
      for (let count = 0; count < 80; count += 1) await assert.rejects(site.upload(hourMs), /gone/);
      let reads = 0;
      site.store.before = (operation) => (reads += Number(operation === 'get'));
      site.uploader = undefined;
      await site.upload();
      assert.equal(reads, 2 * 32);
      await archived('12');
      assert.equal(site.store.keys(/manifests/).length, 2);
    });

    it('is not undone by an uploader that wakes up after days', async () => {
      await archived('1');
      const sleeper = site.uploader!;
      site.write('2');
      const wake = await new Promise<() => void>((paused) => {
        site.store.before = () => {
          site.store.before = () => {};
          return new Promise<void>(paused);
        };
        void sleeper.upload();
      });
      site.uploader = undefined;
      await archived('3456', 8 * dayMs);
      site.store.nowMs += 1000;
      wake();
      await new Promise(setImmediate);
      assert.equal(await site.valuesAt(), '6,6');
      await assert.rejects(sleeper.upload(), /Another uploader has taken over/);
    });

    it('continues with 200,000 manifests that could not be deleted [slow]', async () => {
      const object = { bytes: Buffer.alloc(0), modifiedMs: 0 };
      for (let at = 0; at < 200_000; at += 1) {
        site.store.objects.set(`manifests/0000000${at}-${'0'.repeat(64)}.json`, object);
      }
      site.write('1');
      await site.upload(hourMs);
      assert.equal(site.group(1).backlog.archivedIndex, 2);
    });

    it('is not misled by a clock that is a year ahead', async () => {
      const [first] = await archived('12', dayMs);
      site.wallOffsetMs = 365 * dayMs;
      await archived('34', hourMs);
      assert.equal(await site.valuesAt(first), '1,1');
    });
  });

  describe('and a copy of the volumes', () => {
    let copy: Site;
    beforeEach(() => {
      copy = new Site(site.store);
      for (const group of copy.groups.values()) group.term = 2;
    });
    afterEach(() => copy.close());

    it('which is older, gets nothing from it', async () => {
      await archived('1');
      const keys = site.store.keys();
      for (const value of 'xyz') {
        await assert.rejects(copy.upload(), /another history of this cluster/);
        copy.write(value);
      }
      for (const group of copy.groups.values()) group.baseIndex = 4;
      await assert.rejects(copy.upload(), /another history of this cluster/);
      copy.uploader = undefined;
      await assert.rejects(copy.upload(), /another history of this cluster/);
      assert.deepEqual(site.store.keys(/^(?!refusals)/), keys);
    });

    it('which was up to date, is refused until the manifests of one are deleted', async () => {
      const keys = site.store.keys();
      copy.write('x');
      await copy.upload();
      const foreign = site.store.keys(/manifests/).filter((key) => !keys.includes(key));
      await archived('1');
      await assert.rejects(site.restore(), /two histories of one cluster/);
      await assert.rejects(site.upload(hourMs), /another history of this cluster/);
      for (const key of foreign) site.store.objects.delete(key);
      await site.upload(hourMs);
      assert.equal(await site.valuesAt(), '1,1');
    });
  });
});
