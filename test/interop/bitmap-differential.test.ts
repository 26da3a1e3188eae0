// Commands on bits in Redis and in the state machine: see differential.ts.

import { randomBitCommand } from '../sqlite-sm/commands/bit-commands.js';
import { SeededRandom } from '../sqlite-sm/machine-fixture.js';
import { Differential } from './differential.js';

const commandsPerRun = 4000;
const keys = ['a', 'b', 'c', '{t}1'];

describe('Bits in Redis and in the state machine', () => {
  const differential = new Differential();

  before(() => differential.start('Redis 8.8'));
  after(() => differential.stop());
  beforeEach(() => differential.begin());
  afterEach(() => differential.end());

  for (const [seed, protocol] of [
    [1, 2],
    [2, 2],
    [3, 3],
  ] as const) {
    it(`answer ${commandsPerRun} random commands alike (RESP${protocol}, seed ${seed})`, async () => {
      await differential.oracle.speak(protocol);
      const random = new SeededRandom(seed);
      for (let i = 0; i < commandsPerRun; i++) {
        const command =
          random.below(60) === 0
            ? random.pick([
                ['DEL', random.pick(keys)],
                ['SADD', random.pick(keys), 'a member'],
              ])
            : randomBitCommand(random, keys);
        await differential.compare(command, random.below(2) === 0, `seed ${seed}, command ${i}`);
      }
      await differential.compareContents(`seed ${seed}, contents`, []);
    });
  }
});
