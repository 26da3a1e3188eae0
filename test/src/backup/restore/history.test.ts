import assert from 'node:assert/strict';
import { ReplicaPin } from '../../../../src/backup/restore/history/replica-pin.js';
import { parseUntil } from '../../../../src/backup/restore/history/until.js';
import { clusterEvents } from '../../../../src/cluster/history-events.js';
import { earliestCommonMs } from '../../../../src/cluster/index.js';
import type { HistoryEvent } from '../../../../src/group/index.js';
import { ScriptedServer } from '../../cli/scripted-server.js';

function flush(index: number, stamp: number, keyCount: number): HistoryEvent {
  return { command: 'flushall', databases: [], keyCount, names: [], index, position: 0, stamp };
}

describe('The history of a cluster', () => {
  const events = clusterEvents([
    { group: 1, events: [flush(5, 100, 3), flush(7, 112, 1), flush(8, 120, 0), flush(5, 100, 3)] },
    { group: 2, events: [flush(3, 101, 0), flush(9, 110, 4), flush(10, 121, 0)] },
  ]);

  it('has each flush once, unless it deleted nothing', () => {
    assert.deepEqual(
      events.map(({ id, keyCount }) => [id, keyCount]),
      [
        ['1-5', 3],
        ['2-9', 5],
      ],
    );
  });

  it('is entered by an age or an event', () => {
    const boundOf = (text: string) => parseUntil(text)(1_000_000, events);
    assert.deepEqual(boundOf('10m'), { kind: 'time', ms: 400_000 });
    assert.deepEqual(boundOf('10'), { kind: 'index', index: 10 });
    const last = boundOf('before:last');
    assert(last.kind === 'time');
    assert.deepEqual([last.ms, last.stops?.get(1)?.index, last.stops?.get(2)?.index], [109, 7, 9]);
    assert.deepEqual(boundOf('before:1-7'), last);
    assert.throws(() => boundOf('before:1-6'), /no event "1-6"/);
    assert.throws(() => parseUntil('10 minutes'), /Cannot read "10 minutes".* 10m/);
  });

  it('is what all groups have, and a new group does not shorten it', () => {
    const [old, recent, added] = [
      { index: 9, stamp: 10 },
      { index: 9, stamp: 20 },
      { index: 0, stamp: 30 },
    ];
    assert.equal(earliestCommonMs([old, recent, added]), 20);
    assert.equal(earliestCommonMs([old, undefined]), undefined);
  });

  it('says what to do about servers of other releases', async () => {
    const server = await ScriptedServer.start();
    const begin = () => ReplicaPin.begin({ connect: `127.0.0.1:${server.address.port}` });
    try {
      server.answer = () => '-ERR syntax error\r\n';
      await assert.rejects(begin(), /servers before 0\.15\.0 .* --from/);
      server.answer = () => '+{"format":1,"applyVersion":999}\r\n';
      await assert.rejects(begin(), /newer than this program/);
    } finally {
      await server.stop();
    }
  });
});
