import assert from 'node:assert/strict';
import { keySlot } from '../../../sqlite-sm/index.js';
import { KeyProfile, type ProfileOptions } from '../../../src/statistics/key-profile.js';
import { Statistics } from '../../../src/statistics/statistics.js';

describe('KeyProfile', () => {
  let nowMs: number;
  let statistics: Statistics;
  let profile: KeyProfile;

  function start(options: Partial<ProfileOptions> = {}): void {
    let draws = 0;
    const usual = { hasCpu: true, hasNet: true, count: 2, sampleRatio: 1, slots: undefined };
    profile = new KeyProfile(
      { ...usual, durationMs: Number.POSITIVE_INFINITY, ...options },
      {
        nowMs: () => nowMs,
        usage: () => ({ userMicroseconds: nowMs, systemMicroseconds: 0 }),
        commands: statistics.commands,
        random: () => (draws++ % 4) / 4,
      },
    );
  }

  function run(command: string, keys: string, microseconds: number, bytes: number): void {
    const names = keys.split(' ').map((key) => Buffer.from(key));
    profile.add(command, 0, names)(bytes);
    statistics.of(command).addTime(microseconds);
  }

  beforeEach(() => {
    nowMs = 1000;
    statistics = new Statistics(0);
  });

  it('ranks keys by their bytes, and by the mean times of their commands since the start', () => {
    statistics.of('get').addTime(1_000_000);
    start();
    for (let left = 10; left > 0; left--) run('get', 'often', 2, 30);
    run('zunion', 'slow other', 100, 40);
    run('get', 'large', 2, 5000);
    run('zcard', 'slow', 1, 10);
    const { byMicroseconds, byBytes, microseconds, bytes } = profile.report();
    assert.deepEqual(byMicroseconds.flat(), ['slow', 51, 'other', 50]);
    assert.deepEqual(byBytes.flat(), ['large', 5000, 'often', 300]);
    assert.deepEqual([microseconds.all, bytes.all], [123, 5350]);
  });

  it('finds a hot key among a hundred thousand others', () => {
    start();
    for (let at = 0; at < 100_000; at++) run('get', at % 50 === 49 ? 'hot' : `k${at}`, 1, 10);
    const [key, bytes] = profile.report().byBytes[0]!;
    assert(key === 'hot' && bytes > 15_000 && bytes <= 20_000, `${key} ${bytes}`);
  });

  it('counts a sample of the selected slots', () => {
    start({ sampleRatio: 4, slots: new Set([keySlot(Buffer.from('a'))]) });
    for (let left = 8; left > 0; left--) for (const key of ['a', 'b']) run('get', key, 1, 10);
    const { bytes, byBytes } = profile.report();
    assert.deepEqual(bytes, { all: 160, selected: 80, sampled: 20 });
    assert.deepEqual(byBytes, [['a', 20]]);
  });

  it('ends after its duration, and then keeps its report', () => {
    start({ durationMs: 2000 });
    run('get', 'a', 5, 10);
    nowMs += 1999;
    assert(profile.isActive());
    nowMs += 500;
    const report = profile.report();
    assert.deepEqual([report.isActive, report.durationMs], [false, 2000]);
    statistics.of('get').addTime(1000);
    assert.deepEqual(profile.report().byMicroseconds, [['a', 5]]);
  });
});
