import assert from 'node:assert/strict';
import { keySlot } from '../../../sqlite-sm/index.js';
import { fill, LongStreamCommands, useShortSegments } from '../cold/stream-fixture.js';
import { SeededRandom } from '../machine-fixture.js';
import { pageOut, withMemory } from '../restless-machine.js';
import { SlotMove, TwoGroups } from './two-groups.js';

const slot = keySlot(Buffer.from('a'));
const key = '{a}s';

describe('A cold stream that moves to another group', () => {
  let world: TwoGroups;
  const run = (text: string) => world.run('a', text.split(' '));
  const evict = () => Promise.all(world.groups.map(({ machine }) => pageOut(machine)));

  afterEach(() => world.close());
  useShortSegments();
  beforeEach(async () => {
    world = new TwoGroups(withMemory(1));
    world.run('a', fill(key, 1, 2000));
    await evict();
  });

  function compare(): void {
    world.compare();
    run(`XINFO STREAM ${key} FULL COUNT 0`);
  }

  it('is sent once, although it is appended to, trimmed and consumed after each batch', async () => {
    const random = new SeededRandom(1);
    const move = new SlotMove(world, 0, [[slot, slot]], 10_000);
    run(`XGROUP CREATE ${key} g 0`);
    for (let step = 1; !move.isDone; step++) {
      assert(step < 60, 'The move does not end');
      move.step(random);
      run(`XADD ${key} MAXLEN ${2000 - 5 * step} ${2000 + step} f v`);
      run(`XREADGROUP GROUP g c COUNT 3 STREAMS ${key} >`);
      run(`XACKDEL ${key} g IDS 1 ${6 * step}`);
      run(`PEXPIRE ${key} ${100_000 + step}`);
      if (step % 5 === 0) await evict();
    }
    compare();
  });

  it('counts with its cold entries if it appears in the slot late', async () => {
    const copy = world.groups[0].machine.copySlots([[slot, slot]]);
    while (copy.next(10_000) !== undefined);
    assert(copy.isNearlyDone(100_000));
    run(`RENAME ${key} {a}new`);
    await evict();
    assert.deepEqual([copy.isNearlyDone(100_000), copy.isNearlyDone(400_000)], [false, true]);
    copy.end();
  });

  it('is complete although its first part has expired at the target', () => {
    const random = new SeededRandom(1);
    const move = new SlotMove(world, 0, [[slot, slot]], 10_000);
    run(`PEXPIRE ${key} 100`);
    for (let step = 0; step < 5; step++) move.step(random);
    run(`PERSIST ${key}`);
    world.wait(200);
    world.cleanUp();
    while (!move.isDone) move.step(random);
    compare();
  });

  for (const seed of [1, 2, 3]) {
    it(`is the same after any commands on the way (seed ${seed}) [slow]`, async () => {
      const random = new SeededRandom(seed);
      const commands = new LongStreamCommands(random, [key, '{a}t']);
      run(`DEL ${key}`);
      for (let i = 0; i < 150; i++) world.run('a', commands.next());
      for (let count = 0; count < 12; count++) {
        const move = new SlotMove(world, count % 2 === 0 ? 0 : 1, [[slot, slot]], 8000);
        while (!move.isDone) {
          world.run('a', commands.next());
          world.wait(1);
          for (let steps = random.below(4); steps > 0; steps--) move.step(random);
          if (random.below(10) === 0) await evict();
        }
        compare();
        random.pick(world.groups).reopen(withMemory(1));
      }
    });
  }
});
