import assert from 'node:assert/strict';
import { needsNewerStamp, raiseVersionArgs, SlicedRead } from '../../../sqlite-sm/index.js';
import { correctedApplyVersion } from '../apply-versions.js';
import { type ShownReply, show, toBuffer, useMachine } from '../machine-fixture.js';
import { countSteps } from '../work.js';

const outOfRange = '-ERR value is out of range';

describe('SRANDMEMBER, ZRANDMEMBER and HRANDFIELD', () => {
  const harness = useMachine();
  const run = (...args: string[]): ShownReply => harness().run(...args);

  beforeEach(() => {
    harness().raiseVersion();
    run('SADD', 's', 'a', 'b', 'c');
    run('ZADD', 'z', '1', 'a', '2', 'b');
    run('HSET', 'h', 'f', 'v', 'g', 'w');
  });

  for (const command of [
    ['SRANDMEMBER', 's', '-50000'],
    ['ZRANDMEMBER', 'z', '-50000'],
    ['HRANDFIELD', 'h', '-50000'],
    ['HRANDFIELD', 'h', '-50000', 'WITHVALUES'],
  ]) {
    it(`${command.join(' ')} comes in slices, and reads each element once`, () => {
      const { machine, nowMs } = harness();
      const read = machine.read(0, command.map(toBuffer), nowMs);
      assert(read instanceof SlicedRead);
      let slices = 0;
      const steps = countSteps(() => {
        for (;;) {
          const reply = machine.readSlice(0, read, nowMs);
          slices++;
          assert(reply !== needsNewerStamp);
          if (reply !== undefined) {
            // The elements are those of the first slice, whatever happens in between.
            assert.equal((show(reply) as string[]).length, command.length === 4 ? 100_000 : 50_000);
            return;
          }
          run('DEL', command[1]!);
        }
      });
      assert(slices >= 5);
      // Each of the reply is shown to this test.
      assert(steps < 2 * 50_000 + 2000, `${steps} steps`);
    });
  }

  it('give as much in an entry', () => {
    const members = run('SRANDMEMBER', 's', '-20000') as string[];
    assert.equal(members.length, 20_000);
    assert.deepEqual(new Set(members), new Set(['a', 'b', 'c']));
  });

  it('take the largest counts', () => {
    const most = '9223372036854775807';
    assert.deepEqual(run('HRANDFIELD', 'h', most), ['f', 'g']);
    assert.deepEqual(run('SRANDMEMBER', 's', most), ['a', 'b', 'c']);
    assert.equal(run('HRANDFIELD', 'h', most, 'WITHVALUES'), outOfRange);
    assert.equal(run('ZRANDMEMBER', 'z', '4611686018427387904', 'WITHSCORES'), outOfRange);
    const half = '4611686018427387903';
    assert.deepEqual(run('HRANDFIELD', 'h', half, 'WITHVALUES'), ['f', 'v', 'g', 'w']);
    assert.equal(
      run('HRANDFIELD', 'h', '-9223372036854775808'),
      `${outOfRange}, value must between -${most} and ${most}`,
    );
  });

  it('refuse a reply that would not fit into memory', () => {
    run('SADD', 'long', 'x'.repeat(1024 * 1024));
    assert.equal(run('SRANDMEMBER', 'long', '-10000000'), '-ERR the reply is too long');
  });
});

describe('HRANDFIELD in a script, with a reply of more than 256 MiB', () => {
  const harness = useMachine();

  for (const [version, length] of [
    [correctedApplyVersion - 1, 2200],
    [correctedApplyVersion, 0],
  ] as const) {
    it(`has ${length} elements at apply version ${version}`, () => {
      harness().run(...raiseVersionArgs(version));
      harness().run('HSET', 'h', 'f', 'x'.repeat(250_000));
      const script = "return #redis.pcall('HRANDFIELD', 'h', '-1100', 'WITHVALUES')";
      assert.equal(harness().run('EVAL', script, '0'), length);
    });
  }
});
