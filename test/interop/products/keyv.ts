// Keyv with its Redis store.

import assert from 'node:assert/strict';
import KeyvRedis from '@keyv/redis';
import { Keyv } from 'keyv';
import { eventually } from '../eventually.js';
import { runScenario } from './scenario.js';

await runScenario(async ({ server, killLeader }) => {
  const open = (namespace: string) =>
    new Keyv(new KeyvRedis(`redis://${server.baseAddress}`, { throwOnErrors: true }), {
      namespace,
    });
  const [users, others] = [open('users'), open('others')];
  await others.set('kept', 1);

  // One transaction.
  const entries = Array.from({ length: 25_000 }, (_, id) => ({ key: `u${id}`, value: { id } }));
  assert.deepEqual(new Set(await users.setMany(entries)), new Set([true]));

  const writers = Array.from({ length: 20 }, async (_, writer) => {
    for (let at = 0; at < 50; at++) {
      if (writer === 0 && at === 10) await killLeader();
      assert.equal(await users.set(`w${writer}-${at}`, at, 600_000), true);
      assert.equal(await users.get(`w${writer}-${at}`), at);
    }
  });
  await Promise.all(writers);
  assert.deepEqual(
    await users.getMany(entries.map(({ key }) => key)),
    entries.map(({ value }) => value),
  );

  await users.set('brief', 1, 100);
  await eventually('it has expired', async () => !(await users.has('brief')));
  let count = 0;
  for await (const _ of users.iterator()) count += 1;
  assert.equal(count, 26_000);
  await users.clear();
  assert.deepEqual([await users.get('u1'), await others.get('kept')], [undefined, 1]);
});
