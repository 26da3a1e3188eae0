// The power fails in the middle of every file operation, one after another: creation, rotation,
// compaction, opening. Afterwards the log opens and has everything that was acknowledged.

import assert from 'node:assert/strict';
import type { Entry } from '../../../raft/entry.js';
import { attempt } from '../../../raft/errors.js';
import type { Journal } from '../../../raft/log/index.js';
import { PowerLost } from '../../faults/faulty-files.js';
import { append, Disk, entriesOf, logDirectory, openJournal, readRange } from './journals.js';

const KiB = 1024;
const segmentBytes = 16 * KiB;

interface Story {
  readonly before: (disk: Disk) => void;
  /** What happens until the power fails. Pushes the acknowledged entries. */
  readonly during: (disk: Disk, acknowledged: Entry[]) => void;
}

function open(disk: Disk): Journal {
  return openJournal(disk, { maxSegmentFileSize: segmentBytes, defersCheck: true });
}

/** Appends, but does not wait for a callback that never comes. */
function tryAppend(disk: Disk, journal: Journal, entries: Entry[], acknowledged: Entry[]): void {
  journal.append(entries, undefined, (error) => {
    // If it failed, it was not acknowledged.
    if (error === undefined) acknowledged.push(...entries);
  });
  disk.drain();
}

/** The nth write from now on gets no further than the page cache. */
function failWrite(disk: Disk, nth: number): void {
  disk.files.fail({ operation: 'write', nth, code: 'EIO' });
}

/** Runs the story `seeds` times for every operation in it; returns how many those were. */
function enumerate(story: Story, seeds = 12): number {
  for (let nth = 1; ; nth += 1) {
    let wasCut = false;
    for (let seed = 1; seed <= seeds; seed += 1) {
      const disk = new Disk(seed * 1000 + nth);
      const acknowledged: Entry[] = [];
      story.before(disk);
      disk.files.cutAt(nth);
      try {
        story.during(disk, acknowledged);
      } catch (error) {
        if (!(error instanceof PowerLost)) throw error;
      }
      wasCut = disk.files.isDead;
      disk.powerCut();
      const journal = open(disk);
      const first = journal.baseIndex + 1;
      const expected = acknowledged.filter(({ index }) => index >= first);
      assert(journal.lastIndex >= (acknowledged.at(-1)?.index ?? 0), `operation ${nth}`);
      const last = expected.at(-1)?.index ?? journal.baseIndex;
      assert.deepEqual(readRange(disk, journal, first, last), expected, `operation ${nth}`);
      // The log can be used again.
      append(disk, journal, entriesOf(journal.lastIndex + 1, journal.lastIndex + 1, 9));
    }
    if (!wasCut) return nth - 1;
  }
}

describe('Journal with the power cut at every file operation', () => {
  it('is created', () => {
    const operations = enumerate({
      before: () => {},
      during: (disk, acknowledged) => {
        tryAppend(disk, open(disk), entriesOf(1, 1, 1), acknowledged);
      },
    });
    assert(operations >= 8, `${operations} operations`);
  });

  it('rotates [slow]', () => {
    const operations = enumerate({
      before: (disk) => {
        const journal = open(disk);
        append(disk, journal, entriesOf(1, 1, 1, 3000));
        disk.powerCut();
      },
      during: (disk, acknowledged) => {
        const journal = open(disk);
        acknowledged.push(...entriesOf(1, 1, 1, 3000));
        for (let index = 2; index <= 9 && !disk.files.isDead; index += 1) {
          tryAppend(disk, journal, entriesOf(index, index, 1, 3000), acknowledged);
        }
      },
    });
    assert(operations >= 20, `${operations} operations`);
  });

  it('rotates into sparse segments [slow]', () => {
    const payloadBytes = 700 * KiB;
    const entries = entriesOf(1, 6, 1, payloadBytes);
    const story: Story = {
      before: () => {},
      during: (disk, acknowledged) => {
        const journal = open(disk);
        for (const each of entries) {
          if (!disk.files.isDead) tryAppend(disk, journal, [each], acknowledged);
        }
      },
    };
    const operations = enumerate(story, 2);
    assert(operations >= 40, `${operations} operations`);
  });

  it('compacts, and goes on in a recycled segment [slow]', () => {
    const before = (disk: Disk): void => {
      const journal = open(disk);
      for (let index = 1; index <= 12; index += 1) {
        append(disk, journal, entriesOf(index, index, 1, 3000));
      }
      disk.powerCut();
    };
    const operations = enumerate({
      before,
      during: (disk, acknowledged) => {
        const journal = open(disk);
        acknowledged.push(...entriesOf(1, 12, 1, 3000));
        journal.compactTo(9);
        for (let index = 13; index <= 20 && !disk.files.isDead; index += 1) {
          tryAppend(disk, journal, entriesOf(index, index, 1, 3000), acknowledged);
        }
      },
    });
    assert(operations >= 25, `${operations} operations`);
  });

  it('opens after a torn write', () => {
    const operations = enumerate({
      before: (disk) => {
        const journal = open(disk);
        append(disk, journal, entriesOf(1, 2, 1));
        journal.append(entriesOf(3, 3, 1, 9000), undefined, () => {});
        disk.kill();
      },
      during: (disk, acknowledged) => {
        acknowledged.push(...entriesOf(1, 2, 1));
        open(disk);
      },
    });
    assert(operations >= 3, `${operations} operations`);
  });

  it('opens after writes that failed, whose bytes only the page cache has [slow]', () => {
    let cached = 0;
    // Next to the frame before it, and in a segment that begins with it.
    for (const payloadBytes of [20, 9000]) {
      // Zeros of a segment, its header, or the frame; of the append and of each start after it.
      for (const failing of [[2], [1, 1], [2, 3, 3]]) {
        const operations = enumerate(
          {
            before: (disk) => {
              const journal = open(disk);
              append(disk, journal, entriesOf(1, 2, 1));
              const [first, ...later] = failing;
              failWrite(disk, first!);
              tryAppend(disk, journal, entriesOf(3, 3, 1, payloadBytes), []);
              disk.kill();
              for (const nth of later) {
                failWrite(disk, nth);
                attempt(() => open(disk));
                disk.kill();
              }
            },
            during: (disk, acknowledged) => {
              acknowledged.push(...entriesOf(1, 2, 1));
              const journal = open(disk);
              // The replica relies on what a start finds.
              if (journal.lastIndex === 3) {
                acknowledged.push(...entriesOf(3, 3, 1, payloadBytes));
                cached += 1;
              }
              for (let index = acknowledged.length + 1; index <= 6; index += 1) {
                if (disk.files.isDead) return;
                tryAppend(disk, journal, entriesOf(index, index, 1, payloadBytes), acknowledged);
              }
              open(disk);
            },
          },
          3,
        );
        assert(operations >= 7, `${operations} operations`);
      }
    }
    assert(cached > 100, `Only ${cached} starts saw the bytes`);
  });

  it('repeats the last frame after a start that crashed before it could', () => {
    const frame = entriesOf(2, 2, 1, 5000);
    let emptySegments = 0;
    for (let nth = 1; ; nth += 1) {
      const disk = new Disk(nth);
      const journal = open(disk);
      append(disk, journal, entriesOf(1, 1, 1));
      const { segmentCount } = journal;
      // The frame is only in the page cache, and its copy needs a new segment.
      failWrite(disk, 1);
      tryAppend(disk, journal, frame, []);
      disk.kill();

      disk.files.cutAt(nth);
      attempt(() => open(disk));
      if (!disk.files.isDead) break;
      disk.kill();
      const segments = disk.files.list(logDirectory).filter((name) => name.endsWith('.log'));
      if (segments.length > segmentCount) emptySegments += 1;

      // The replica acknowledges what this start finds.
      assert.equal(open(disk).lastIndex, 2, `operation ${nth}`);
      disk.powerCut('none');
      const reopened = open(disk);
      assert.equal(reopened.lastIndex, 2, `operation ${nth}`);
      assert.deepEqual(readRange(disk, reopened, 2, 2), frame);
    }
    assert(emptySegments > 0, 'No start crashed after it had begun a segment');
  });

  it('leaves no spare behind that a later start would keep', () => {
    const disk = new Disk();
    open(disk);
    disk.kill();
    open(disk);
    disk.drain();
    const spares = disk.files.list(logDirectory).filter((name) => name.startsWith('spare-'));
    assert.equal(spares.length, 1);
  });
});
