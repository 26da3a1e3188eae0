import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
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
