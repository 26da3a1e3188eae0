import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { MemoryBudget } from '../../sqlite-sm/index.js';
import { MachineHarness, removeDirectories, SeededRandom } from './machine-fixture.js';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('Values beyond the memory for them', () => {
  const limitBytes = 2 * 1024 * 1024;
  let budget: MemoryBudget;
  let harness: MachineHarness;

  beforeEach(() => {
    budget = new MemoryBudget(limitBytes);
    harness = new MachineHarness({ memory: budget });
  });
  afterEach(() => {
    harness.machine.close();
    removeDirectories();
  });

  async function comeToRest(): Promise<void> {
    harness.machine.save();
    for (let i = 0; i < 50; i++) await turn();
  }

  it('are left to live.db, and read from there [slow]', async () => {
    const value = (i: number): string => `${i}`.repeat(1000);
    for (let i = 0; i < 5000; i++) harness.run('SET', `key:${i}`, value(i));
    assert(budget.usedBytes > limitBytes);
    await comeToRest();
    assert(budget.usedBytes <= limitBytes, `${budget.usedBytes} bytes in memory`);
    for (let i = 0; i < 5000; i += 7) {
      assert.equal(harness.run('GET', `key:${i}`), value(i));
      if (i % 70 === 0) await turn();
    }
    assert.equal(harness.run('STRLEN', 'key:1234'), 4000);
    await comeToRest();
    assert(budget.usedBytes <= limitBytes);
    const before = harness.machine.digest();
    harness.reopen({ memory: budget });
    assert.equal(harness.machine.digest(), before);
    await comeToRest();
    assert(budget.usedBytes <= limitBytes);
  });

  it('count as saved once a write-back has them, also after a start', async () => {
    for (let i = 0; i < 30; i++) harness.run('SET', `key:${i}`, 'v'.repeat(100_000));
    const { dataBytes, savedDataBytes } = harness.machine;
    assert(dataBytes > limitBytes && savedDataBytes! < dataBytes);
    await comeToRest();
    harness.run('SET', 'later', 'v'.repeat(100_000));
    assert.equal(harness.machine.savedDataBytes, dataBytes);
    harness.reopen({ memory: budget });
    assert(harness.machine.dataBytes > dataBytes);
    assert.equal(harness.machine.savedDataBytes, harness.machine.dataBytes);
  });

  it('are dropped by an idle machine when another one needs the memory', async () => {
    for (let i = 0; i < 150; i++) harness.run('SET', `key:${i}`, 'v'.repeat(10_000));
    await comeToRest();
    const other = new MachineHarness({ memory: budget });
    try {
      for (let i = 0; i < 25; i++) other.run('SET', `${i}`.padEnd(40_000, '.'), '');
      assert(budget.isFull && !budget.isExhausted);
      for (let i = 0; i < 200 && budget.isFull; i++) await turn();
      assert(!budget.isFull, `${budget.usedBytes} bytes in memory`);
    } finally {
      other.machine.close();
    }
  });

  it('do not count against a limit that is set right after their deletion', async () => {
    harness.run('SET', 'large', 'v'.repeat(1_000_000));
    await comeToRest();
    assert(budget.dataBytes >= 1_000_000);
    harness.run('DEL', 'large');
    budget.dataLimitBytes = 500_000;
    assert(!budget.hasExcess, `${budget.dataBytes} bytes are counted`);
  });

  it('follow after a start, as far as there is room', async () => {
    const value = (i: number): string => `${i}.`.repeat(1000);
    for (let i = 0; i < 300; i++) harness.run('SET', `key:${i}`, value(i));
    await comeToRest();
    const { usedBytes } = budget;
    harness.reopen({ memory: budget, promptValueBytesMax: 0 });
    assert(budget.usedBytes < usedBytes / 4, `${budget.usedBytes} bytes in memory`);
    assert.equal(harness.run('GET', 'key:7'), value(7));
    harness.run('SET', 'key:8', 'another');
    harness.run('APPEND', 'key:9', '!');
    harness.run('RENAME', 'key:10', 'key:new');
    harness.run('DEL', 'key:11');
    for (let i = 0; i < 200 && budget.usedBytes < usedBytes * 0.9; i++) await turn();
    assert(budget.usedBytes > usedBytes * 0.9, `${budget.usedBytes} bytes in memory`);
    const expected = (i: number): unknown => {
      if (i === 8) return 'another';
      if (i === 9) return `${value(9)}!`;
      return i === 10 || i === 11 ? null : value(i);
    };
    for (let i = 0; i < 300; i++) assert.equal(harness.run('GET', `key:${i}`), expected(i));
    assert.equal(harness.run('GET', 'key:new'), value(10));
    harness.reopen({ memory: new MemoryBudget(budget.limitBytes / 4), promptValueBytesMax: 0 });
    await comeToRest();
    assert.equal(harness.run('GET', 'key:299'), value(299));
  });

  it('do not follow while the start applies its log', async () => {
    for (let i = 0; i < 300; i++) harness.run('SET', `key:${i}`, `${i}.`.repeat(1000));
    await comeToRest();
    const { usedBytes } = budget;
    harness.reopen({ memory: budget, promptValueBytesMax: 0 });
    let questions = 0;
    harness.machine.writeBacks.isRecovering = () => {
      questions += 1;
      if (questions <= 3) assert(budget.usedBytes < usedBytes / 4, `${budget.usedBytes} bytes`);
      return questions < 3;
    };
    for (let i = 0; i < 2000 && budget.usedBytes < usedBytes * 0.9; i++) await turn();
    assert(questions >= 3 && budget.usedBytes > usedBytes * 0.9, `${budget.usedBytes} bytes`);
  });

  it('are none where names that cannot leave fill it, however busy the machine is [slow]', async () => {
    for (let i = 0; !budget.isExhausted; i++) {
      assert(i < 3000, `${budget.neededBytes} bytes are needed after ${i} keys`);
      harness.run('SET', `key:${i}`.padEnd(1025, '.'), 'short');
      harness.run('SET', 'long', 'x'.repeat(20 * i));
      if (i % 100 === 0) await turn();
    }
    harness.run('FLUSHALL');
    await comeToRest();
    assert(!budget.isExhausted);
  });

  for (const command of [
    ['HSET', 'large', 'name', 'value'],
    ['SADD', 'large', 'name'],
    ['ZADD', 'large', '1', 'name'],
  ]) {
    it(`include elements, until their fingerprints fill it: ${command[0]} [slow]`, async () => {
      harness.raiseVersion();
      let count = 0;
      while (!budget.isExhausted) {
        assert(count < 250_000, `${budget.neededBytes} bytes are needed for ${count} elements`);
        const names = Array.from({ length: 10_000 }, () => `${count++}`.padEnd(60, '.'));
        const words = names.flatMap((name) =>
          command.slice(2).map((it) => it.replace('name', name)),
        );
        harness.run(...command.slice(0, 2), ...words);
        for (let i = 0; budget.isFull && budget.usedBytes > 1.1 * budget.neededBytes; i++) {
          assert(i < 10_000, `${budget.usedBytes} bytes stay in memory`);
          await turn();
        }
      }
      assert(budget.dataBytes > 3 * limitBytes, `${budget.dataBytes} bytes of data have filled it`);
      harness.run('DEL', 'large');
      harness.run('SET', 'short', '1');
      await comeToRest();
      assert(!budget.isExhausted);
    });
  }

  it('include the elements of a list, which therefore does not fill it', async () => {
    harness.raiseVersion();
    for (let i = 0; i < 5000; i++) {
      const names = Array.from({ length: 20 }, (_, at) => `${i}:${at}`.padEnd(60, '.'));
      harness.run('RPUSH', 'large', ...names);
      assert(!budget.isExhausted, `${budget.neededBytes} bytes are needed after ${i} commands`);
      if (i % 100 === 0) await turn();
    }
    await comeToRest();
    assert(budget.dataBytes > budget.limitBytes && !budget.isFull);
  });

  it('change like all others (seed 1) [slow]', async () => {
    const random = new SeededRandom(1);
    const whole = new MachineHarness();
    const key = (): string => `key:${random.below(300)}`;
    const long = (): Buffer => Buffer.alloc(random.below(60_000), `${random.below(1000)}.`);
    const commands: (() => (string | Buffer)[])[] = [
      () => ['SET', key(), long()],
      () => ['SET', key(), long(), 'PX', '100000'],
      () => ['APPEND', key(), 'more'],
      () => ['SETRANGE', key(), `${random.below(70_000)}`, 'piece'],
      () => ['GETRANGE', key(), '100', '110'],
      () => ['PEXPIRE', key(), '100000'],
      () => ['PERSIST', key()],
      () => ['RENAME', key(), key()],
      () => ['COPY', key(), key(), 'REPLACE'],
      () => ['GETDEL', key()],
      () => ['STRLEN', key()],
      () => ['MOVE', key(), '1'],
    ];
    for (let step = 0; step < 3000; step++) {
      const command = random.pick(commands)();
      assert.deepEqual(harness.run(...command), whole.run(...command));
      if (step % 10 === 0) await turn();
      if (step % 100 === 0) harness.machine.save();
      if (step % 300 === 0) assert.equal(harness.machine.digest(), whole.machine.digest());
    }
    await comeToRest();
    assert.equal(harness.machine.digest(), whole.machine.digest());
    budget.limitBytes = 0;
    await comeToRest();
    const { neededBytes } = budget;
    harness.reopen({ memory: budget });
    assert.equal(harness.machine.digest(), whole.machine.digest());
    await comeToRest();
    // Counted anew. Blocks that grew have some bytes more; a value that was forgotten has
    // thousands.
    assert(Math.abs(budget.neededBytes - neededBytes) < 1000);
    whole.machine.close();
  });
});
