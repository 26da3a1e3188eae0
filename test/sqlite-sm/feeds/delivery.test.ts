import assert from 'node:assert/strict';
import { feedLimits } from '../../../sqlite-sm/feeds/limits.js';
import { feedArgs, feedDropped, keySlot, type SlotRange } from '../../../sqlite-sm/internal.js';
import { restartedFeeds } from '../../../src/backup/offline/past/feeds.js';
import { toBuffer } from '../machine-fixture.js';
import type { FeedGroup } from './feed-group.js';
import { useGroups } from './use-groups.js';

const slotsOf = (...names: string[]) =>
  names.map((name): SlotRange => [keySlot(toBuffer(name)), keySlot(toBuffer(name))]);

describe('The delivery of a change feed', () => {
  const open = useGroups();
  let first: FeedGroup;
  let second: FeedGroup;
  beforeEach(() => {
    [first, second] = [open(), open([])];
  });

  it('drops repeats, also after restarts and when the stream has moved', () => {
    first.create('s VALUES NEW');
    first.do('INCR a');
    assert.deepEqual([first.send(), first.send()], [1, 1]);
    first.reopen();
    first.do('INCR a');
    first.move(second, slotsOf('s'));
    for (const group of [first, second]) group.reopen();
    assert.match(String(first.send()), /TRYAGAIN/);
    first.deliver(second);
    assert.deepEqual(
      second.take().map((event) => `${event.seq} ${event.new}`),
      ['1 1', '2 2'],
    );
  });

  it("keeps the order of a key's events through three groups", () => {
    const third = open([]);
    first.create('s VALUES NEW');
    for (const [from, to] of [
      [first, second],
      [second, third],
      [third, first],
    ] as const) {
      from.do('INCR a');
      from.move(to, slotsOf('a'));
    }
    first.do('INCR a');
    for (const group of [third, second, first, third, second, third]) group.deliver(first);
    assert.deepEqual(
      first.take().map((event) => event.new),
      ['1', '2', '3', '4'],
    );
  });

  it('puts the gap of a source before the events of the target', () => {
    Object.assign(feedLimits, { outboxBytes: 150, outboxBytesMin: 150 });
    first.create('s VALUES NEW');
    first.do('INCR a', 'INCR a', 'INCR a');
    first.move(second, slotsOf('a'));
    second.do('INCR a');
    first.send();
    second.deliver(first);
    assert.deepEqual(
      first.take().map((event) => event.new ?? event.event),
      ['1', '2', 'gap', '4'],
    );
  });

  it('reports keys and fields that expire while their slot moves', () => {
    first.do('SET a 1 PX 10', 'HSETEX h PX 10 FIELDS 1 f 1');
    first.create('s VALUES OLD');
    second.nowMs += 10;
    first.move(second, slotsOf('a', 'h'), () => {
      first.nowMs += 10;
      for (const group of [first, second]) group.do('holt|expire-due');
    });
    second.do('holt|expire-due');
    second.deliver(first);
    assert.deepEqual(first.lines(), [
      'expired a string delete old=1',
      'expired h hash delete old:f=1',
    ]);
  });

  it('lets other fields expire meanwhile', () => {
    first.do('HSETEX h PX 5 FIELDS 1 f 1', 'HSETEX other PX 10 FIELDS 1 f 1');
    first.create('s');
    first.nowMs += 10;
    first.move(second, slotsOf('h'), () => first.do('holt|expire-due'));
    assert.deepEqual(first.lines(), ['expired other hash delete']);
  });

  it('makes a move begin again that is older than the first feed', () => {
    assert.equal(
      first.move(second, slotsOf('a'), () => first.create('s')),
      0,
    );
  });

  it('waits while the key of the stream has another type', () => {
    first.create('s');
    first.do('SET s 1', 'SET a 1');
    assert.match(String(first.send()), /WRONGTYPE/);
    first.do('DEL s');
    assert.deepEqual(first.lines(), ['set a string create']);
  });

  it('keeps less than 180 MiB in the outboxes of a group if all feeds are stuck [slow]', () => {
    const numbers = Array.from({ length: feedLimits.feeds }, (_, at) => at);
    for (const at of numbers) first.create(`s${at} PREFIX ${at}: VALUES BOTH`);
    const { all } = first.machine.feeds;
    const totalMiB = () => all.reduce((sum, { outbox }) => sum + outbox.byteLength, 0) / 2 ** 20;
    // The worst case: the largest events, and each feed takes its share before the next begins.
    for (const at of numbers) {
      const key = `${at}:`.padEnd(feedLimits.keyBytes, 'k');
      while (!all[at]!.isOverflowing) {
        first.run('SET', key, 'v'.repeat(feedLimits.valueBytes));
        assert(totalMiB() < 180, `${totalMiB()} MiB with ${at + 1} feeds`);
      }
      assert(all[at]!.outbox.byteLength >= 256 * 1024, `feed ${at} has less than its minimum`);
    }
  }).timeout(120_000);

  it('trims the stream by length and by age', () => {
    first.create('s MAXLEN 2 MAXAGE 10');
    first.do('INCR a', 'INCR a', 'INCR a');
    first.deliver();
    assert.equal(first.do('XLEN s'), 2);
    first.nowMs += 10_001;
    first.do('INCR a');
    assert.deepEqual(
      first.take().map(({ seq }) => seq),
      ['4'],
    );
  });

  it('ends in a group without slots when the feed was dropped', () => {
    first.create('s');
    first.do('SET a 1');
    first.move(second, [[0, 16_383]]);
    first.reopen();
    second.run(...feedArgs.change({ kind: 'drop', db: 0, name: 's' }));
    assert.equal(first.send(second), `-${feedDropped.text}`);
    first.run(...feedArgs.acknowledge('s-0', 0, feedDropped.text));
    first.reopen();
    assert.deepEqual(first.machine.feeds.all, []);
  });

  it('sends the existing keys in slices, and is done when moved slots are', () => {
    feedLimits.scannedKeys = 1;
    first.do('MSET a 1 b 1 c 1 d 1');
    first.create('s INITIAL VALUES NEW');
    first.scan();
    first.do('SET b 2', 'DEL c');
    first.move(second, slotsOf('d'), () => first.scan());
    first.reopen();
    while (first.feed.progress.scans.length > 0) first.scan();
    assert.deepEqual(first.lines(), [
      'initial a string create new=1',
      'set b string update new=2',
      'del c string delete',
      'initial b string create new=2',
    ]);
    while (second.feed.progress.scans.length > 0) second.scan();
    second.deliver(first);
    assert.deepEqual(first.lines(), ['initial d string create new=1', 'initial-done']);
  });

  it('goes on with a gap in a restored cluster, whose groups are of different moments', () => {
    first.create('s');
    first.move(second, slotsOf('a'));
    second.do('SET a 1');
    second.deliver(first);
    second.do('SET a 2');
    const groups = [first, second];
    const commands = restartedFeeds(
      groups.map(({ machine }, group) => {
        return { group, at: { slots: machine.ownedSlots, stamp: group }, feeds: machine.feeds.all };
      }),
    );
    for (const [group, list] of commands) groups[group]!.runBatch(list as Buffer[][]);
    second.do('DEL a');
    second.deliver(first);
    assert.deepEqual(
      first.take().map(({ seq, event, reason }) => `${seq} ${reason ?? event}`),
      ['1 set', '2 restored', '3 del'],
    );
  });
});
