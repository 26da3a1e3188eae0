import assert from 'node:assert/strict';
import type { DataCommand, StateSample } from '../../../sqlite-sm/index.js';
import { fillWithLarge } from '../large-contents.js';
import {
  encodeBatch,
  MachineHarness,
  ManualTimers,
  removeDirectories,
  SeededRandom,
} from '../machine-fixture.js';
import { randomCommand } from '../random-commands.js';

const times = { seconds: ['100'], milliseconds: ['50', '100000'] };

/** It adds what this replica thinks up. */
function makeDiffer(name: string): DataCommand {
  return {
    name: 'differ',
    arity: 1,
    flags: ['write'],
    categories: ['@write'],
    keySpecs: [],
    tips: [],
    group: 'generic',
    since: '1.0.0',
    summary: '',
    complexity: '',
    run: (keyspace) => {
      keyspace.strings.insert(Buffer.from(name), Buffer.from('value'), null);
      return 1;
    },
  };
}

describe('Samples of the state', () => {
  afterEach(removeDirectories);

  /** With the samples that it takes. */
  function open(name: string): { harness: MachineHarness; samples: Map<number, StateSample> } {
    const harness = new MachineHarness({ commands: [makeDiffer(name)] });
    const samples = new Map<number, StateSample>();
    harness.machine.takeSamples({
      everyMs: 1000,
      isWanted: () => true,
      onSample: (sample) => samples.set(sample.index, sample),
    });
    return { harness, samples };
  }

  it('are the same of the same entries, whatever was restarted, and differ with the data', () => {
    const random = new SeededRandom(7);
    const [one, other] = [open('same'), open('different')];
    const run = (...batch: string[][]): void => {
      one.harness.runBatch(batch);
      other.harness.machine.apply(one.harness.lastEntry());
    };
    one.harness.raiseVersion();
    other.harness.machine.apply(one.harness.lastEntry());
    fillWithLarge(run);
    for (let i = 0; i < 300; i++) {
      one.harness.nowMs += random.below(700);
      run(...Array.from({ length: 5 }, () => randomCommand(random, times)));
    }
    assert(one.samples.size > 50);
    assert.deepEqual(other.samples, one.samples);
    assert(new Set([...one.samples.values()].map(({ hash }) => hash)).size > 50);

    one.harness.nowMs += 1000;
    run(['differ']);
    const last = one.harness.machine.appliedIndex;
    assert.notEqual(other.samples.get(last)?.hash, one.samples.get(last)?.hash);
    one.harness.machine.close();
    other.harness.machine.close();
  });

  it('have all of a large collection as it was, whatever changes while it is read', () => {
    const later: (() => void)[] = [];
    const timers = {
      after: (_ms: number, callback: () => void) => {
        later.push(callback);
        return () => {};
      },
    };
    const hashes = ['v', 'v', 'w'].map((value) => {
      const harness = new MachineHarness({ timers });
      const samples: StateSample[] = [];
      harness.raiseVersion();
      const onSample = (sample: StateSample) => samples.push(sample);
      const members = Array.from({ length: 7000 }, (_, at) => `m${at}`);
      harness.runBatch([['RPUSH', 'list', ...members.with(-1, value)]]);
      harness.machine.takeSamples({ everyMs: 1000, isWanted: () => true, onSample });
      harness.nowMs += 60_000;
      harness.moveStamp();
      assert.deepEqual(samples, [], 'it takes a while');
      harness.run('LSET', 'list', '-1', String(Math.random()));
      while (samples.length === 0) for (const callback of later.splice(0)) callback();
      harness.machine.close();
      return (samples as readonly StateSample[]).at(-1)!.hash;
    });
    assert.equal(hashes[0], hashes[1]);
    assert.notEqual(hashes[0], hashes[2]);
  });

  const longElements: Record<string, (parts: string[]) => string[][]> = {
    list: (parts) => [['RPUSH', 'k', ...parts]],
    set: (parts) => [['SADD', 'k', ...parts]],
    hash: (parts) => parts.map((part, at) => ['HSET', 'k', `${at}`, part]),
    'sorted set': (parts) => parts.map((part) => ['ZADD', 'k', '1', part]),
    stream: (parts) => parts.map((part, at) => ['XADD', 'k', `1-${at}`, 'f', part]),
    document: (parts) => [['JSON.SET', 'k', '$', JSON.stringify(parts)]],
    'vector set': (parts) => parts.map((part) => ['VADD', 'k', 'VALUES', '1', '1', part]),
    // Pages without a bit are not stored.
    'Bloom filter': (parts) => [
      ['BF.INSERT', 'k', 'CAPACITY', '2000000', 'ITEMS', ...parts],
      ['BF.MADD', 'k', ...Array.from({ length: 100 * parts.length }, (_, at) => `${at}`)],
    ],
  };
  for (const [type, commandsOf] of Object.entries(longElements)) {
    it(`read a ${type} of a few long elements, which may be packed`, () => {
      for (const letters of ['a', 'ab', 'abcd']) {
        const timers = new ManualTimers();
        const harness = new MachineHarness({ timers });
        harness.raiseVersion();
        const samples: StateSample[] = [];
        harness.machine.takeSamples({ isWanted: () => true, onSample: (it) => samples.push(it) });
        harness.nowMs += 60_000;
        harness.runBatch(commandsOf([...letters].map((it) => it.repeat(300_000))));
        while (samples.length === 0) timers.fire();
        assert.equal(samples[0]!.index, harness.machine.appliedIndex);
        harness.machine.close();
      }
    });

    it(`read a ${type} of some megabytes in slices, and alike after a restart`, () => {
      const cases = [{ last: 'v' }, { last: 'v', restarts: true }, { last: 'w' }];
      const hashes = cases.map(({ last, restarts }) => {
        const later = new Set<() => void>();
        const after = (ms: number, callback: () => void) => {
          if (ms === 20) later.add(callback);
          return () => void later.delete(callback);
        };
        const harness = new MachineHarness({ timers: { after } });
        harness.raiseVersion();
        const parts = Array.from({ length: 32 }, (_, at) => `${at}`.padEnd(70_000, '.'));
        harness.runBatch(commandsOf(parts.with(-1, parts.at(-1) + last)));
        if (restarts) harness.reopen({ timers: { after } });
        const samples: StateSample[] = [];
        harness.machine.takeSamples({ isWanted: () => true, onSample: (it) => samples.push(it) });
        harness.nowMs += 60_000;
        harness.moveStamp();
        let sliceCount = 0;
        for (const callback of later) {
          callback();
          sliceCount += 1;
        }
        assert(sliceCount >= 6, `${sliceCount} slices`);
        harness.machine.close();
        return samples[0]!.hash;
      });
      assert.equal(hashes[0], hashes[1]);
      assert.notEqual(hashes[0], hashes[2]);
    });
  }

  it('come by every key in time', () => {
    const { harness, samples } = open('any');
    const names = Array.from({ length: 20_000 }, (_, at) => `key ${at}`);
    harness.runBatch([['MSET', ...names.flatMap((name) => [name, 'v'])]]);
    const changed = new MachineHarness();
    const ofChanged = new Map<number, StateSample>();
    const found: number[] = [];
    changed.machine.takeSamples({
      everyMs: 1000,
      isWanted: () => true,
      onSample: (sample) => ofChanged.set(sample.index, sample),
    });
    // The values of three keys are others, and all else is the same.
    const others = new Set([names[0], names[9999], names.at(-1)]);
    const pairs = names.flatMap((name) => [name, others.has(name) ? 'w' : 'v']);
    changed.machine.apply(changed.entry(encodeBatch([['MSET', ...pairs]])));
    for (let i = 0; i < 60; i++) {
      harness.nowMs += 1000;
      changed.nowMs = harness.nowMs;
      harness.moveStamp();
      changed.moveStamp();
      const { appliedIndex } = harness.machine;
      const isSame = samples.get(appliedIndex)?.hash === ofChanged.get(appliedIndex)?.hash;
      if (!isSame) found.push(i);
    }
    assert(found.length >= 3, `${found}`);
    assert(found.length < 30, 'a sample is a small part');
    harness.machine.close();
    changed.machine.close();
  });
});
