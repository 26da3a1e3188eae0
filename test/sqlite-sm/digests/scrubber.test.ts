import assert from 'node:assert/strict';
import fs from 'node:fs';
import {
  hastyTimers,
  MachineHarness,
  removeDirectories,
  SeededRandom,
} from '../machine-fixture.js';
import { randomCommand } from '../random-commands.js';
import { randomExpiringHashCommand } from '../types/hash-commands.js';
import { randomListCommand } from '../types/list-commands.js';
import { randomExpiringSetCommand } from '../types/set-commands.js';
import { randomSortedSetCommand } from '../types/sorted-set-commands.js';
import { RandomStreamCommands } from '../types/stream-commands.js';

describe('The comparison of live.db with memory', () => {
  let harness: MachineHarness;
  let differences: number;

  beforeEach(() => {
    harness = new MachineHarness({ timers: hastyTimers });
    harness.raiseVersion();
    differences = 0;
  });
  afterEach(() => {
    harness.machine.close();
    removeDirectories();
  });

  const run = (...command: string[]) => harness.runBatch([command]);
  const many = (count: number, item: (at: number) => string[]) =>
    Array.from({ length: count }, (_, at) => item(at)).flat();

  function scrub(): void {
    harness.machine.scrub(() => {
      differences += 1;
    });
  }

  function damage(bytes: Buffer): void {
    harness.reopen({ timers: hastyTimers });
    for (let count = 0; count < 4; count++) scrub();
    assert.equal(differences, 0);
    // SQLite must not have the pages in its cache.
    harness.reopen({ timers: hastyTimers });
    const path = `${harness.directory}/live.db`;
    const content = fs.readFileSync(path);
    assert(content.includes(bytes));
    const file = fs.openSync(path, 'r+');
    for (let at = content.indexOf(bytes); at >= 0; at = content.indexOf(bytes, at + 1)) {
      fs.writeSync(file, '!', at + 3);
    }
    fs.closeSync(file);
  }

  it('finds no difference in an intact file [slow]', async () => {
    const random = new SeededRandom(Number(process.env.HOLT_SEED ?? 3));
    const times = { seconds: ['100'], milliseconds: ['5000', '100000'] };
    const streams = new RandomStreamCommands();
    // Steps end within these.
    run('RPUSH', 'l', ...many(1500, (at) => [`item ${at}`]));
    run('SADD', 's', ...many(700, (at) => [`${at}`]));
    run('ZADD', 'z', '-0', 'zero', 'inf', 'most', ...many(700, (at) => [`${at / 7}`, `m${at}`]));
    run('HSET', 'h', ...many(700, (at) => [`f${at}`, '']));
    harness.runBatch(Array.from({ length: 700 }, () => ['XADD', 'w', '*', 'field', 'value']));
    run('SET', 'late', '', 'PXAT', '9223372036854775807');
    const makers = [
      () => randomCommand(random, times),
      () => randomExpiringHashCommand(random, 'h'),
      () => randomListCommand(random, 'l', ['l', 'm']),
      () => randomExpiringSetCommand(random, ['s', 't']),
      () => randomSortedSetCommand(random, ['z', 'y']),
      () => streams.next(random, random.pick(['w', 'x'])),
      () => [random.pick(['COPY', 'RENAME']), random.pick([...'hlszxa']), random.pick(['p', 'q'])],
    ];
    for (let count = 0; count < 100; count++) {
      harness.nowMs += 500;
      harness.runBatch([1, 2, 3, 4].map(() => random.pick(makers)()));
      scrub();
      if (random.below(2) === 0) harness.machine.save();
      await new Promise(setImmediate);
      assert.equal(differences, 0, `after entry ${count}`);
    }
  });

  const expiryMs = 0x7123_4567_89ab;
  const cases: Record<string, [commands: string[][], damaged: Buffer]> = {
    'the end of a long list': [
      [['RPUSH', 'key', ...many(6000, (at) => [`${at}`]), 'the last']],
      Buffer.from('the last'),
    ],
    'a score': [[['ZADD', 'key', '0.1', 'member']], Buffer.from('3fb999999999999a', 'hex')],
    'the expiry of a key': [
      [['SET', 'key', 'value', 'PXAT', `${expiryMs}`]],
      Buffer.from(expiryMs.toString(16), 'hex'),
    ],
    'the expiry of a field': [
      [
        ['HSET', 'key', 'field', 'value'],
        ['HPEXPIREAT', 'key', `${expiryMs / 2 + 0.5}`, 'FIELDS', '1', 'field'],
      ],
      Buffer.from((expiryMs / 2 + 0.5).toString(16), 'hex'),
    ],
  };
  for (const [name, [commands, damaged]] of Object.entries(cases)) {
    it(`finds damage in ${name} without any entry`, () => {
      harness.runBatch(commands);
      damage(damaged);
      for (let count = 0; count < 4; count++) scrub();
      assert(differences > 0);
    });
  }

  it('takes smaller steps over the floats of a JSON document', () => {
    const floats = Array.from({ length: 30_000 }, (_, at) => Math.PI + at);
    run('JSON.SET', 'key', '$', JSON.stringify([floats, 'the last']));
    damage(Buffer.from('the last'));
    scrub();
    assert.equal(differences, 0);
    scrub();
    assert.equal(differences, 1);
  });

  it('finds damage in a collection that changes all the time', async () => {
    run('HSET', 'key', ...many(3000, (at) => [`f${at}`, at === 2500 ? 'the value' : 'other']));
    damage(Buffer.from('the value'));
    for (let count = 0; count < 2; count++) {
      run('HSET', 'key', 'f0', `${count}`);
      scrub();
      harness.machine.save();
      await new Promise(setImmediate);
    }
    assert.equal(differences, 1);
  });
});
