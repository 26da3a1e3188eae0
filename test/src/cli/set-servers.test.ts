import assert from 'node:assert/strict';
import { setServers } from '../../../src/cli/set-servers.js';
import type { ClusterStatus } from '../../../src/metadata/index.js';

const wanted = ['one:7000', 'two:7000'];
const up = wanted.map((address) => ({ address, state: 'up' }));
const surplus = { server: 3, address: 'three:7000', state: 'down' };

/** `statusAfter`: the status, given what the command has printed. Nothing settles with `surplus`. */
async function run(statusAfter: (said: string) => object) {
  const { write } = process.stdout;
  const changes: string[] = [];
  let said = '';
  process.stdout.write = (text) => {
    said += String(text);
    return true;
  };
  try {
    const cluster = {
      status: async () => ({ isCurrent: true, groups: [], ...statusAfter(said) }) as never,
      change: async (words: readonly unknown[]) => changes.push(words.join(' ')),
      isSettled: ({ servers }: ClusterStatus) => servers.every(({ state }) => state === 'up'),
    };
    await setServers(cluster, wanted, false);
  } finally {
    process.stdout.write = write;
  }
  return { said, changes };
}

describe('holt cluster set-servers', () => {
  it('says that a server which is not in the cluster may need a restart', async () => {
    const { said } = await run((before) => ({ servers: before === '' ? up.slice(0, 1) : up }));
    assert.match(said, /^waiting: not in the cluster: two:7000\. .*restart its pod/);
  });

  it('removes a server that is down, although a replica is moving to it', async () => {
    const { changes } = await run((said) => ({ servers: said === '' ? [...up, surplus] : up }));
    assert.deepEqual(changes, ['REMOVE-SERVER 3', 'REBALANCE']);
  });

  it('removes no server while a group has no leader, and says which to start', async () => {
    const broken = { servers: [...up, surplus], groups: [{ group: 2, leader: null }] };
    const { said, changes } = await run((before) => (before === '' ? broken : { servers: up }));
    assert.match(said, /^waiting: group 2 has no leader\. Start three:7000\n/);
    assert.deepEqual(changes, ['REBALANCE']);
  });
});
