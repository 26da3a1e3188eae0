import assert from 'node:assert/strict';
import { applyVersionMax, raiseVersionArgs } from '../../../../sqlite-sm/index.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, type ScriptedGroup, ScriptedProxy } from './scripted-groups.js';

describe('Cold reads at a base port', () => {
  let proxy: ScriptedProxy;
  let group: ScriptedGroup;
  let clients: PlainClient[];
  let fetches: { count: number; finish: () => void }[];

  /** The keys `cold1` and `cold2` count as cold until a fetch has finished. */
  function start(isLocal: boolean): void {
    proxy = new ScriptedProxy([0, 16383]);
    proxy.isLocal = isLocal;
    group = proxy.groups[0]!;
    group.harness.run(...raiseVersionArgs(applyVersionMax));
    clients = Array.from({ length: 24 }, () => proxy.client());
    for (const [id, { session }] of clients.entries()) Object.assign(session, { id });
    assert.equal(clients[0]!.ask('MSET hot 0 cold1 1 cold2 2'), '+OK');
    fetches = [];
    let isCold = true;
    const { cold, coldForecast } = group.harness.machine;
    const needs = (bytes?: Buffer) =>
      isCold && bytes?.includes('cold') ? [{ byteLength: 1 }] : [];
    Object.assign(coldForecast, {
      ofCommand: (_: number, args: Buffer[]) => needs(args[1]),
      ofTransaction: needs,
    });
    Object.defineProperty(cold, 'isFetchUseful', { value: true });
    cold.fetch = ({ length }, done) => {
      const finish = () => {
        isCold = false;
        done();
      };
      fetches.push({ count: length, finish });
      return () => {};
    };
  }

  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  function replies(): string[] {
    proxy.world.run(500);
    return clients.map((each) => each.take()).filter((text) => text !== '');
  }

  function repliesAfterFetches(): string[] {
    for (const { finish } of fetches.splice(0)) finish();
    return replies();
  }

  describe('in a batch', () => {
    beforeEach(() => {
      start(true);
      for (const [at, client] of clients.entries()) client.send(at < 4 ? 'GET hot' : 'GET cold1');
      assert.deepEqual(replies(), Array(4).fill('$1 0'));
    });

    it('share fetches, and need no second confirmation', () => {
      assert.deepEqual(
        fetches.map(({ count }) => count),
        [16, 4],
      );
      const { readCount } = group.leader!;
      fetches.pop()!.finish();
      assert.deepEqual(replies(), Array(4).fill('$1 1'));
      assert.deepEqual(repliesAfterFetches(), Array(16).fill('$1 1'));
      assert.equal(group.leader!.readCount, readCount);
      assert.equal(proxy.statistics.of('get').calls, 24);
    });

    it('are answered once, before a command that arrives meanwhile', () => {
      clients[4]!.send('INCR cold2');
      assert.deepEqual(replies(), []);
      assert.deepEqual(repliesAfterFetches(), ['$1 1 :3', ...Array(19).fill('$1 1')]);
    });

    it('go to the next leader if their fetch never ends', () => {
      fetches = [];
      proxy.isLocal = false;
      group.lead(1);
      assert.deepEqual(replies(), []);
      assert.deepEqual(repliesAfterFetches(), Array(20).fill('$1 1'));
    });
  });

  for (const isLocal of [true, false]) {
    describe(`in a transaction, with a ${isLocal ? 'local' : 'remote'} leader`, () => {
      const reads = ['MULTI', 'GET cold1', 'GET cold2', 'EXEC'];
      const queued = '+OK +QUEUED +QUEUED';
      const values = '*2 $1 1 $1 2';

      beforeEach(() => start(isLocal));

      it('stay out of the log', () => {
        const { appliedIndex } = group.harness.machine;
        assert.equal(clients[0]!.ask(...reads), queued);
        assert.equal(clients[1]!.ask('GET hot'), '$1 0');
        assert.deepEqual(repliesAfterFetches(), [values]);
        assert.equal(group.harness.machine.appliedIndex, appliedIndex);
      });

      it('are logged if they could block the thread for long', () => {
        assert.match(clients[0]!.ask('MULTI', ...Array(65).fill('LPOS cold x'), 'EXEC'), /\*65/);
      });

      it('come before a later read or write of their client', () => {
        assert.equal(clients[0]!.ask(...reads), queued);
        const { readCount } = group.leader!;
        assert.equal(clients[0]!.ask('GET hot', 'INCR cold1'), '');
        assert.equal(group.leader!.readCount, readCount);
        assert.deepEqual(repliesAfterFetches(), [`${values} $1 0 :2`]);
      });

      it('see an earlier write', () => {
        assert.equal(clients[0]!.ask('INCR cold1', ...reads), `:2 ${queued} *2 $1 2 $1 2`);
      });

      it('go to the next leader', () => {
        assert.equal(clients[0]!.ask(...reads), queued);
        group.lead(1);
        assert.deepEqual(replies(), []);
        assert.deepEqual(repliesAfterFetches(), [values]);
      });
    });
  }
});
