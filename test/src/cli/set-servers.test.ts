import assert from 'node:assert/strict';
import { setServers } from '../../../src/cli/set-servers.js';
import type { ClusterStatus } from '../../../src/metadata/index.js';

describe('holt cluster set-servers', () => {
  it('says that a server which is not in the cluster may need a restart', async () => {
    const addresses = ['one:7000', 'two:7000'];
    const { write } = process.stdout;
    let said = '';
    // The second server joins when the command has said what it waits for.
    const status = async () => {
      const joined = said === '' ? addresses.slice(0, 1) : addresses;
      const servers = joined.map((address) => ({ address, state: 'up' }));
      return { isCurrent: true, servers } as unknown as ClusterStatus;
    };
    process.stdout.write = (text) => {
      said += String(text);
      return true;
    };
    try {
      await setServers({ status, change: async () => {}, isSettled: () => true }, addresses, false);
    } finally {
      process.stdout.write = write;
    }
    assert.match(said, /^waiting: not in the cluster: two:7000\. .*restart its pod/);
  });
});
