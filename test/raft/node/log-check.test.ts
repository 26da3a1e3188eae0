import assert from 'node:assert/strict';
import { LogCheck } from '../../../raft/node/log-check.js';
import { append, Disk, entriesOf, openJournal } from '../log/journals.js';

describe('The background check of the log', () => {
  it('leaves the disk to the state machine while that loads', () => {
    const disk = new Disk();
    const written = openJournal(disk);
    for (const entry of entriesOf(1, 80, 1)) append(disk, written, [entry]);
    disk.powerCut('none');
    const due: (() => void)[] = [];
    const reads: number[] = [];
    let isLoading = true;
    new LogCheck({
      journal: openJournal(disk, { defersCheck: true }),
      reader: { load: (first) => void reads.push(first) },
      timers: {
        after(_, callback) {
          due.push(callback);
          return () => {};
        },
      },
      isLoading: () => isLoading,
    }).start();
    due.shift()!();
    assert.equal(reads.length, 0);
    isLoading = false;
    due.shift()!();
    assert.deepEqual(reads, [1]);
  });
});
