// socket.io with its Redis adapters: servers that pass on their events through different servers of
// Holt. The program is apart, because it needs no types.

import { Application } from '../application.js';
import type { ClusterUnderTest } from '../cluster-under-test.js';
import { sharedCluster } from './shared-cluster.js';

describe('socket.io', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await sharedCluster();
  });

  for (const kind of ['channels', 'shards', 'streams']) {
    it(`loses no event when leaders change and a server is killed: adapter for ${kind} [slow]`, async () => {
      const ports = [1, 2].map((number) => String(cluster.server(number).basePort));
      const application = new Application(process.execPath, 'socket_io.mjs', [kind, ...ports]);
      await application.progresses(200);
      await cluster.server(3).kill9();
      await Promise.all(cluster.groups.map((group) => cluster.leaderOf(group)));
      await application.progresses(200);
      await cluster.server(3).start();
      await cluster.spreadLeaders();
      await application.progresses(200);
      await application.endsWell();
    });
  }
});
