import assert from 'node:assert/strict';
import { keySlot } from '../../../sqlite-sm/index.js';
import { fillList, jobOf, LongListCommands, useShortListSegments } from '../cold/list-fixture.js';
import { SeededRandom } from '../machine-fixture.js';
import { pageOut, withMemory } from '../restless-machine.js';
import { SlotMove, TwoGroups } from './two-groups.js';

const slot = keySlot(Buffer.from('a'));
const key = '{a}q';

describe('A cold list that moves to another group', () => {
  let world: TwoGroups;
  const run = (text: string) => world.run('a', text.split(' '));
  const evict = () => Promise.all(world.groups.map(({ machine }) => pageOut(machine)));

  afterEach(() => world.close());
  useShortListSegments();
  beforeEach(async () => {
    world = new TwoGroups(withMemory(1));
    world.run('a', fillList(key, 1, 1000));
    await evict();
  });

  function compare(): void {
    world.compare();
    run(`LRANGE ${key} 0 -1`);
  }

  for (const [push, pop] of [
    ['LPUSH', 'RPOP'],
    ['RPUSH', 'LPOP'],
  ]) {
    it(`is sent once, although it gets ${push} and ${pop} after each batch`, async () => {
      const random = new SeededRandom(1);
      const move = new SlotMove(world, 0, [[slot, slot]], 10_000);
      for (let step = 1; !move.isDone; step++) {
        assert(step < 60, 'The move does not end');
        move.step(random);
        run(`${push} ${key} ${jobOf(2000 + step)} ${jobOf(3000 + step)}`);
        run(`${pop} ${key} 3`);
        if (step % 5 === 0) await evict();
      }
      compare();
    });
  }

  it('is complete although a consumer has taken all that the target had', () => {
    const random = new SeededRandom(1);
    const move = new SlotMove(world, 0, [[slot, slot]], 10_000);
    for (let step = 1; !move.isDone; step++) {
      assert(step < 100, 'The move does not end');
      move.step(random);
      if (step < 8) run(`LPOP ${key} 100`);
    }
    compare();
  });

  for (const seed of [1, 2, 3]) {
    it(`is the same after any commands on the way (seed ${seed}) [slow]`, async () => {
      const random = new SeededRandom(seed);
      const commands = new LongListCommands(random, [key, '{a}t']);
      for (let count = 0; count < 12; count++) {
        const move = new SlotMove(world, count % 2 === 0 ? 0 : 1, [[slot, slot]], 20_000);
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
