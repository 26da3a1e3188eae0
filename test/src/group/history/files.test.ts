import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { countingHistoryAsFree } from '../../../../src/group/history/disk-space.js';
import { EventLog, type HistoryEvent } from '../../../../src/group/history/event-log.js';
import { makeDirectory, removeDirectories } from '../../../sqlite-sm/machine-fixture.js';

function flushAt(index: number): HistoryEvent {
  return {
    command: 'flushall',
    databases: [],
    keyCount: 1,
    names: [],
    index,
    position: 0,
    stamp: 1,
  };
}

describe('The events of a replica', () => {
  afterEach(removeDirectories);

  async function indexesAfter(directory: string, applied: readonly number[]): Promise<number[]> {
    const log = new EventLog(directory, assert.ifError);
    for (const index of applied) log.add(flushAt(index));
    await log.saved;
    return log.all.map(({ index }) => index);
  }

  it('are not repeated when the log is applied again, and a damaged file counts as empty', async () => {
    const directory = makeDirectory();
    await indexesAfter(directory, [1, 2, 3]);
    assert.deepEqual(await indexesAfter(directory, [2, 3, 4]), [1, 2, 3, 4]);
    fs.truncateSync(join(directory, 'events.json'), 50);
    assert.deepEqual(await indexesAfter(directory, [5]), [5]);
  });

  it('are bounded, for one script and in all', async () => {
    assert.equal((await indexesAfter(makeDirectory(), [1, ...Array(2000).fill(2)])).length, 33);
    const many = await indexesAfter(makeDirectory(), [...Array(2001).keys()]);
    assert.deepEqual([many[0], many.length], [1001, 1000]);
  });
});

describe('A disk that is suddenly short of space', () => {
  afterEach(removeDirectories);

  it('counts the history of other groups as free, but not for ever', async () => {
    const server = makeDirectory();
    fs.mkdirSync(join(server, 'group-2/history/snapshot-1'), { recursive: true });
    fs.writeFileSync(join(server, 'group-2/history/snapshot-1/data.db'), Buffer.alloc(700));
    let [free, isShort] = [500, false];
    const check = countingHistoryAsFree(
      (_, done) => done(undefined, free),
      () => 100,
      (given) => {
        isShort = given;
      },
    );
    const look = () =>
      new Promise((resolve) =>
        check(join(server, 'group-1'), (_, bytes) => resolve([bytes, isShort])),
      );
    assert.deepEqual(await look(), [500, false]);
    free = 10;
    for (let count = 0; count < 10; count += 1) assert.deepEqual(await look(), [710, true]);
    assert.deepEqual(await look(), [10, true]);
  });
});
