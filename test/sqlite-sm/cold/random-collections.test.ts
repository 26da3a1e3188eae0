// A replica that evicts all the time and restarts, against one that does neither.

import assert from 'node:assert/strict';
import { mock } from 'node:test';
import {
  ColdCollections,
  isColdAndLarge,
} from '../../../sqlite-sm/keyspace/containers/cold-collections.js';
import { loadLimits } from '../../../sqlite-sm/keyspace/containers/recent-loads.js';
import type { Keys } from '../../../sqlite-sm/memory/keys.js';
import { type Argument, removeDirectories, SeededRandom } from '../machine-fixture.js';
import { compareWithPagedOut } from '../restless-machine.js';
import { makeEntries, options, scriptOf } from '../types/random-entries.js';
import { samplesOfTypes } from '../types/samples.js';
import { largeValues } from './large-values.js';

const usualLimits = { ...loadLimits };
const seed = Number(process.env.HOLT_SEED ?? 1);

for (const keepsReads of [true, false]) {
  describe(`Large values that leave memory${keepsReads ? '' : ', and stay cold when read,'}`, () => {
    afterEach(() => {
      Object.assign(loadLimits, usualLimits);
      mock.restoreAll();
      removeDirectories();
    });

    for (const [type, makeLarge] of Object.entries(largeValues)) {
      it(`give the same replies, prices, digests and samples: ${type} [slow]`, async () => {
        if (!keepsReads) Object.assign(loadLimits, { admittedBytes: 0, cachedBytes: 0 });
        let useCount = 0;
        const { bringBack } = ColdCollections.prototype;
        function counted(this: ColdCollections, keys: Keys, entry: number, isRead: boolean): void {
          if (isColdAndLarge(keys, entry)) useCount++;
          bringBack.call(this, keys, entry, isRead);
        }
        mock.method(ColdCollections.prototype, 'bringBack', counted);
        const random = new SeededRandom(2 * seed + Number(keepsReads));
        const next = samplesOfTypes.find((each) => each.type === type)!.commandsOf();
        const commandOn = (key: string): Argument[] => {
          const choice = random.below(20);
          if (choice === 0) return scriptOf([['DEL', key], makeLarge(key)]);
          if (choice === 1) return makeLarge(key);
          if (choice === 2) return scriptOf([['MEMORY', 'USAGE', key, 'SAMPLES', '0']]);
          if (choice === 3)
            return random.pick([
              ['SWAPDB', '0', '1'],
              ['DUMP', key],
            ]);
          if (choice < 7) return scriptOf([['EXPIRE', key, '9000'], next(random, key)]);
          return next(random, key);
        };
        const entries = makeEntries(random, commandOn, 250, ['metered']);
        await compareWithPagedOut(entries, random, options, 12);
        assert(useCount > 30, `only ${useCount} uses of large cold values`);
      });
    }
  });
}
