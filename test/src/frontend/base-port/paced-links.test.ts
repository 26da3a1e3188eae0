import assert from 'node:assert/strict';
import { ScriptedProxy } from './scripted-groups.js';

for (const isLocal of [false, true]) {
  describe(`The ${isLocal ? 'local' : 'remote'} links of a saturated base port`, () => {
    let proxy: ScriptedProxy;

    /** Group 1, which has `b`, does not answer its overlapping writes. Group 2 has `a`. */
    beforeEach(() => {
      proxy = new ScriptedProxy([0, 8191], [8192, 16_383]);
      proxy.isLocal = isLocal;
      for (const group of proxy.groups) group.lead(0);
      assert.equal(proxy.client().ask('SET a 0', 'SET b 0'), '+OK +OK');
      proxy.isSaturated = true;
      proxy.groups[0]!.leader!.isStalled = true;
      for (let count = 0; count < 9; count++) {
        proxy.client().send('MSET b 1 {b}2 2');
        proxy.world.run(1);
      }
    });

    afterEach(() => proxy.close());

    it('wait for another group only briefly, and keep the order of commands', () => {
      const client = proxy.client();
      client.send('MSET a 1 {a}2 2');
      proxy.world.run(1);
      client.send('INCR a');
      proxy.world.run(23);
      assert.equal(client.take(), '');
      proxy.world.run(10);
      assert.equal(client.take(), '+OK :2');
    });

    it('send a waiting command once when the leader changes', () => {
      const client = proxy.client();
      client.send('MULTI', 'INCR a', 'EXEC');
      proxy.world.run(1);
      proxy.groups[1]!.lead(1);
      proxy.world.run(500);
      assert.equal(client.ask('GET a'), '+OK +QUEUED *1 :1 $1 1');
    });

    it('send a batch as soon as it is full', () => {
      const leader = proxy.groups[1]!.leader!;
      leader.isStalled = true;
      for (const expected of [0, 128]) {
        proxy.client().send(...Array<string>(64).fill('MSET a 1 {a}2 2'));
        proxy.world.run(2);
        assert.equal(leader.taken.length, expected);
      }
    });
  });
}
