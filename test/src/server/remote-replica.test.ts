import assert from 'node:assert/strict';
import { RemoteReplica } from '../../../src/server/threads/remote-replica.js';

describe('A replica on another thread', () => {
  it('reports slot moves that its thread has not seen yet', async () => {
    let answer = (_outcome: string): void => {};
    const call = () =>
      new Promise((resolve) => {
        answer = resolve;
      });
    const thread = { isBlocked: true, isHung: false };
    const replica = new RemoteReplica(
      { group: 1 } as never,
      {} as never,
      { call } as never,
      thread,
    );
    replica.takeStatus({ report: { group: 1, slotTasks: [] } } as never);
    const tasks = [{ target: 2, slots: [[0, 9]] }] as const;
    const taken = new Promise((done) =>
      replica.takeStep({ kind: 'moveSlots', group: 1, tasks }, done),
    );
    assert.deepEqual(replica.report()?.slotTasks, tasks);
    answer('it does not serve');
    await taken;
    assert.deepEqual(replica.report()?.slotTasks, []);
  });
});
