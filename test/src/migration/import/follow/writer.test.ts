import assert from 'node:assert/strict';
import { changeOwner } from '../../../../../src/migration/import/follow/groups.js';
import {
  CannotImportError,
  ImportEndedError,
  LexRangeError,
} from '../../../../../src/migration/import/follow/position.js';
import { removeDirectories } from '../../../../sqlite-sm/machine-fixture.js';
import { applyStream, Crash, FakeHolt, MemorySpool } from './fixture.js';

// With two groups, `b` is in the first and `a` in the second.
for (const groupCount of [1, 2]) {
  describe(`The importer's writer with ${groupCount} of Holt's groups`, () => {
    let holt: FakeHolt;
    const apply = async (...lines: string[]) =>
      applyStream(await holt.writer(), new MemorySpool().send(...lines));

    beforeEach(() => {
      holt = new FakeHolt(groupCount);
    });

    afterEach(() => {
      holt.close();
      removeDirectories();
    });

    for (const batchCount of [1, 2, 3, 5]) {
      it(`resumes a halved batch when it crashes after every ${batchCount} of its parts`, async () => {
        const numbers = Array.from({ length: 21 }, (_, at) => String(at));
        const spool = new MemorySpool();
        for (const each of numbers) spool.send('MULTI', `RPUSH a ${each}`, 'INCR b', 'EXEC');
        holt.commandsMax = 6;
        let crashCount = 0;
        for (let isDone = false; !isDone; assert(crashCount < 100)) {
          holt.batchesUntilCrash = batchCount;
          isDone = await applyStream(await holt.writer(), spool).then(
            () => true,
            (error) => (error instanceof Crash ? ++crashCount < 0 : Promise.reject(error)),
          );
        }
        assert(crashCount > 0);
        assert.deepEqual([holt.ask('lrange a 0 -1'), holt.ask('get b')], [numbers, '21']);
      });
    }

    it('applies a batch once that arrives twice', async () => {
      holt.repeats = true;
      const spool = new MemorySpool().send('INCR a', 'INCR b', 'INCR a');
      spool.chunkBytes = () => 30;
      await applyStream(await holt.writer(), spool);
      assert.deepEqual([holt.ask('get a'), holt.ask('get b')], ['2', '1']);
    });

    it('names a transaction that is too large, and keeps the position before it', async () => {
      holt.commandsMax = 1;
      await assert.rejects(apply('INCR b', 'MULTI', 'INCR a', 'INCR a', 'EXEC', 'INCR b'), {
        message: /^INCR "a" of database 0, or its transaction, is too large/,
      });
      const { offset } = (await holt.writer()).position.shards[0]!;
      assert.deepEqual([offset, holt.ask('get b')], [new MemorySpool().send('INCR b').end, '1']);
    });

    it('sends no batch after one that has failed', async () => {
      const spool = new MemorySpool().send('SET a x', 'INCR a', 'INCR b');
      spool.chunkBytes = () => 1;
      await assert.rejects(applyStream(await holt.writer(), spool), CannotImportError);
      assert.equal(holt.ask('get b'), null);
    });

    it('computes commands on several keys from the writes before them', async () => {
      holt.commandsMax = 4;
      await apply('RPUSH a 1 2 3', 'RENAME a b', 'RPUSH b 4', 'LMOVE b a LEFT RIGHT', 'RPUSH a 5');
      assert.deepEqual(holt.ask('lrange a 0 -1'), ['1', '5']);
      assert.deepEqual(holt.ask('lrange b 0 -1'), ['2', '3', '4']);
    });

    it('stops when another importer has taken over, or the import has ended', async () => {
      const spool = new MemorySpool().send('INCR a');
      const [first, second] = [await holt.writer(), await holt.writer()];
      await assert.rejects(applyStream(first, spool), /Another importer has taken over/);
      await holt.callAll(changeOwner(second.groups.anchors, '*', ''));
      await assert.rejects(applyStream(second, spool), ImportEndedError);
      assert.equal(holt.ask('get a'), null);
    });

    for (const line of ['ZREMRANGEBYLEX a [x [y', 'ZRANGESTORE b a [x [y BYLEX']) {
      it(`applies ${line} only to equal scores`, async () => {
        const spool = new MemorySpool().send('ZADD a 1 w 1 x 1 z', line);
        await applyStream(await holt.writer(), spool);
        assert.equal(
          holt.ask(line.includes('REM') ? 'zcard a' : 'zcard b'),
          line.includes('REM') ? 2 : 1,
        );
        spool.send('ZADD a 0 y', line);
        await assert.rejects(applyStream(await holt.writer(), spool), LexRangeError);
        const writer = await holt.writer();
        await applyStream(writer, spool, { readsLexRanges: true });
        assert.deepEqual(writer.position.shards[0]!.stale?.keys, [`0 ${line.split(' ')[1]}`]);
      });
    }
  });
}
