// What keeps large vector sets from holding up a group, its memory or a Redis replica.

import assert from 'node:assert/strict';
import type { Reply } from '../../../resp/index.js';
import { recordLimits } from '../../../sqlite-sm/base/budget.js';
import {
  Crc64,
  EffectLog,
  fileEnd,
  fileHead,
  findCommand,
  readRdbFile,
  type SlicedRead,
  SnapshotRecords,
  takeSlotsArgs,
} from '../../../sqlite-sm/index.js';
import { type ShownReply, show, toBuffer, useMachine } from '../machine-fixture.js';
import { takeSnapshot } from '../snapshot-fixture.js';

describe('Large vector sets', () => {
  const harness = useMachine();
  const run = (line: string) => harness().run(...line.split(' '));
  const fill = (count: number) =>
    harness().runBatch(
      Array.from({ length: count }, (_, at) =>
        `VADD k VALUES 1 1 e${at} SETATTR {"n":1}`.split(' '),
      ),
    );
  beforeEach(() => harness().raiseVersion());

  describe('under long searches', () => {
    const count = 700;
    const args = [...'VSIM k VALUES 1 1 COUNT 1000 FILTER'.split(' '), `${'1+'.repeat(300)}.n`];
    const slice = (read: SlicedRead) =>
      harness().machine.readSlice(0, read, harness().nowMs) as Reply | undefined;

    /** Runs the first slice. */
    function begin(): SlicedRead {
      const read = harness().machine.read(0, args.map(toBuffer), harness().nowMs) as SlicedRead;
      assert.equal(slice(read), undefined);
      return read;
    }

    /** Each is followed by the removal of an element. */
    const beginInTurn = (length: number): SlicedRead[] =>
      Array.from({ length }, (_, at) => [begin(), run(`VREM k e${at}`)][0] as SlicedRead);

    /** For each search, how many elements had been removed in the state that it has read. */
    function finishAll(reads: readonly SlicedRead[]): number[] {
      const replies = reads.map((): Reply | undefined => undefined);
      while (replies.includes(undefined))
        for (const [at, read] of reads.entries()) replies[at] ??= slice(read);
      return replies.map((reply) => count - (show(reply!) as ShownReply[]).length);
    }

    beforeEach(() => fill(count));

    it('have few copies, and further searches wait', () => {
      assert.deepEqual(finishAll(beginInTurn(7)), [0, 1, 2, 3, 7, 7, 7]);
    });

    it('have one copy for all searches of a state', () => {
      const reads = Array.from({ length: 6 }, begin);
      run('VREM k e0');
      assert.deepEqual(finishAll(reads), Array(6).fill(0));
    });

    it('take the copies from searches that get no slices, which may begin anew', () => {
      const reads = beginInTurn(5);
      assert.deepEqual(finishAll(reads.slice(4)), [5]);
      assert.deepEqual(finishAll(reads.slice(0, 4)), [5, 5, 5, 5]);
    });

    it('take the copies that writes would duplicate much for, but none of a key [slow]', () => {
      const rewrite = (mark: string, step: number) => {
        const attributes = `{"n":1,"${mark}":"${'x'.repeat(60_000)}"}`;
        const names = Array.from({ length: count / step }, (_, at) => `e${at * step}`);
        harness().runBatch(names.map((name) => ['VSETATTR', 'k', name, attributes]));
      };
      rewrite('a', 1);
      run('COPY k other');
      const ofShared = begin();
      rewrite('b', 10);
      run('VREM k e1');
      assert.deepEqual(finishAll([ofShared]), [0]);
      for (let at = 0; at < count; at += 10) {
        assert.match(String(run(`VGETATTR other e${at}`)).slice(0, 12), /"a"/);
      }
      const restarted = begin();
      rewrite('c', 10);
      run('VREM k e2');
      assert.deepEqual(finishAll([restarted]), [2]);
      const failing = begin();
      const replies = ['d', 'e', 'f'].map((mark) => [rewrite(mark, 10), slice(failing)][1]);
      assert.match(String(show((replies[2] ?? null) as Reply)), /^-TRYAGAIN Too many elements/);
    });

    it('limit the steps of all slices together', () => {
      const { steps } = recordLimits;
      let reply: Reply | undefined;
      recordLimits.steps = 400_000;
      try {
        for (const read = begin(); reply === undefined;) reply = slice(read);
      } finally {
        recordLimits.steps = steps;
      }
      assert.equal(show(reply), '-ERR the search takes too long');
    });
  });

  it('go to a Redis replica as a value, or with a snapshot if the links take long', () => {
    const failures: string[] = [];
    const log = new EffectLog(
      { format: 'redis-8.8', hasAllDatabases: true, hasModules: true },
      { onEntry() {}, onLoss: assert.fail, onFailure: (text) => failures.push(text) },
    );
    fill(8400);
    run('VADD small VALUES 1 1 a');
    run('SADD set a');
    harness().machine.propagateTo(log);
    run('COPY small other DB 1');
    assert.match(String(log.take().bytes), /SELECT\s+\$1\s+1\s.*RESTORE\s+\$5\s+other/s);
    run('COPY set other');
    assert.match(String(log.take().bytes), /COPY/);
    run('COPY k copy');
    assert.match(String(failures), /vector set is too large/);
  });

  it('have keepalives before them in a snapshot, while their links are made', async () => {
    harness().run(...takeSlotsArgs([[0, 16383]]));
    fill(2500);
    const { directory } = await takeSnapshot(harness().machine);
    const options = { format: 'redis-8.8', nowMs: 0, isOnlyLibraries: false } as const;
    const records = new SnapshotRecords(directory, options);
    const head = fileHead(records.survey().version);
    const chunks = [...records.records({ slots: [[0, 16383]], libraries: [], takesModules: true })];
    records.close();
    assert.equal(String(chunks[1]!.subarray(2)), 'holt-keepalive\0');
    const contents = Buffer.concat([head, ...chunks]);
    async function* file() {
      yield* [contents, fileEnd(new Crc64().add(contents))];
    }
    const names: string[] = [];
    for await (const record of readRdbFile(file()))
      if (record.kind === 'key') names.push(String(record.name));
    assert.deepEqual(names, ['k']);
  });

  it('are loaded in chunks by a command that is @dangerous', () => {
    assert(findCommand(toBuffer('vloadchunk'))!.categories.includes('@dangerous'));
  });
});
