// Commands about all keys, at a base port whose map lags behind slot moves.

import assert from 'node:assert/strict';
import { positionOf } from '../../../../sqlite-sm/generic-commands/moving-slots/slot-cursor.js';
import {
  formatSlotCursor,
  keySlot,
  type SlotRange,
  singleShardSlot,
  slotMoveArgs,
  unpackCoverage,
} from '../../../../sqlite-sm/internal.js';
import { removeDirectories, SeededRandom } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, ScriptedProxy } from './scripted-groups.js';

const thirds = [
  [0, 5000],
  [5001, 10_000],
  [10_001, 16_383],
] as const;
const namesOf = (prefix: string, length: number) =>
  Array.from({ length }, (_, at) => `${prefix}${at}`).sort();
const namesIn = (reply: string) => reply.split(' ').filter((word) => !/^[*$]/.test(word));

describe('Commands about all keys while slots move', () => {
  let proxy: ScriptedProxy;
  let client: PlainClient;
  const names = namesOf('key', 60);

  beforeEach(() => {
    proxy = new ScriptedProxy(...thirds);
    for (const { harness } of proxy.groups) harness.raiseVersion();
    client = proxy.client();
    write(names);
    assert.equal(client.ask('DBSIZE'), ':60');
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  function write(keys: readonly string[]): void {
    assert.equal(client.ask(`MSET ${keys.join(' 1 ')} 1`), '+OK');
  }

  /** No group owns the slots until the returned function is called. The map stays as it is. */
  function handOver(range: SlotRange, group: number): () => void {
    const source = proxy.groups.find(({ harness }) => harness.machine.ownsSlot(range[0]))!;
    const [from, to] = [source.harness, proxy.groups[group - 1]!.harness];
    const number = to.run(...slotMoveArgs.begin(source.group, [range])) as number;
    const copy = from.machine.copySlots([range]);
    let batches = 0;
    for (let keys = copy.next(1e6); keys !== undefined; keys = copy.next(1e6)) {
      to.run(...slotMoveArgs.takeKeys(number, ++batches, keys));
    }
    copy.end();
    from.run(...slotMoveArgs.handOver(group, number, [range]));
    return () => {
      assert.equal(to.run(...slotMoveArgs.finish(number, batches, 1, from.machine.counter)), 1);
      from.run(...slotMoveArgs.endHandOver(group, number, true));
      source.ownerOf = (slot) => proxy.groups.find((each) => each.owns(slot))?.group;
      while (from.machine.hasKeysToPurge) from.run('holt|purge-slots');
    };
  }

  const move = (range: SlotRange, group: number): void => handOver(range, group)();
  const updateMap = (): void =>
    proxy.mapSlots(...proxy.groups.map(({ harness }) => harness.machine.ownedSlots));

  function leaveOneOwner(): void {
    move(thirds[1], 1);
    move(thirds[2], 1);
    updateMap();
  }

  function scan(options: string, between = (_calls: number): void => {}, first = '0'): string[] {
    const found: string[] = [];
    for (let cursor = first, calls = 1; calls < 200; calls += 1) {
      const [next, ...keys] = namesIn(client.ask(`SCAN ${cursor} ${options}`));
      assert(next && Number.isSafeInteger(Number(next)), next);
      found.push(...keys);
      if (next === '0') return found.sort();
      cursor = next;
      between(calls);
    }
    return assert.fail('The scan does not end');
  }

  const distinct = (found: readonly string[]): string[] => [...new Set(found)];

  it('SCAN finds the keys of a group that has gone to one that was scanned before', () => {
    const found = scan('COUNT 100', (calls) => {
      if (calls !== 1) return;
      move(thirds[2], 1);
      updateMap();
    });
    assert.deepEqual(distinct(found), names);
  });

  it('SCAN returns each key once, although slots move after every call', () => {
    move(thirds[1], 3);
    const found = scan('COUNT 5', (calls) => {
      for (const third of thirds) {
        move(third, (proxy.groups.find((each) => each.owns(third[0]))!.group % 3) + 1);
      }
      if (calls % 4 === 0) updateMap();
    });
    assert.deepEqual(found, names);
  });

  it('SCAN follows a single-shard database', () => {
    client.ask('SELECT 16');
    write(names);
    const slot = singleShardSlot(16)!;
    const found = scan('COUNT 10', () => move([slot, slot], proxy.groups[0]!.owns(slot) ? 2 : 1));
    assert.deepEqual(distinct(found), names);
    assert.equal(found.length, names.length + 10, 'it begins again only once');
  });

  it('SCAN walks a large slot whose keys are deleted and replaced meanwhile', () => {
    move(thirds[1], 3);
    const [kept, deleted] = [namesOf('{t}kept', 5000), namesOf('{t}deleted', 1000)];
    write(deleted);
    // This abandoned scan leaves an index that lacks the other keys.
    client.ask(`SCAN ${formatSlotCursor({ slot: keySlot(Buffer.from('t')), position: 0 })}`);
    write(kept.slice(0, 500));
    assert.deepEqual(scan('COUNT 200 MATCH *kept*'), kept.slice(0, 500));
    write(kept);
    const random = new SeededRandom(1);
    const found = scan('COUNT 500 MATCH *kept* TYPE string', (calls) => {
      client.ask(`DEL ${deleted.splice(0, 50).join(' ')}`);
      const key = random.pick(kept);
      client.ask(`DEL ${key}`, `SET ${key} 2`);
      write(namesOf(`{t}new${calls}:`, 80));
    });
    assert.deepEqual(found, kept);
  });

  it('SCAN returns keys with the same position together', () => {
    move(thirds[1], 3);
    const seen = new Map<number, string>();
    let pair: string[] = [];
    for (let at = 0; pair.length === 0; at += 1) {
      const name = `{t}${at}`;
      const position = positionOf(Buffer.from(name));
      if (seen.has(position)) pair = [seen.get(position)!, name].sort();
      seen.set(position, name);
    }
    assert.deepEqual(pair, ['{t}568', '{t}5960'], 'positions are the same in all releases');
    write(pair);
    assert.deepEqual(scan('COUNT 1 MATCH {t}*'), pair);
  });

  it('SCAN begins again with a cursor in id order, which older servers make', () => {
    leaveOneOwner();
    for (const cursor of [40, 16_384, 9 * 16_384 + 3]) {
      assert.deepEqual(scan('COUNT 25', undefined, String(cursor)), names);
    }
  });

  it('SCAN begins again in id order when an older server becomes a leader', () => {
    move([0, 100], 2);
    updateMap();
    const found = scan('COUNT 10', () => {
      proxy.groups[2]!.replyWith = (reply) => unpackCoverage(reply).reply;
    });
    assert.deepEqual(distinct(found), names);
    assert(found.length > names.length);
  });

  it('SCAN in a transaction begins again with a cursor in slot order', () => {
    leaveOneOwner();
    const [cursor] = namesIn(client.ask('SCAN 0'));
    const reply = client.ask('MULTI', `SCAN ${cursor} COUNT 100`, 'EXEC');
    assert.deepEqual(namesIn(reply).slice(3).sort(), names);
    const script = `return(redis.call('SCAN','${cursor}','COUNT',100))`;
    assert.deepEqual(
      namesIn(client.ask(`EVAL ${script} 0`))
        .slice(1)
        .sort(),
      names,
    );
    assert.match(client.ask(`SCAN ${cursor} COUNT 0`), /^-ERR syntax/);
  });

  for (const [command, wordCount] of [
    ['KEYS *', 60],
    ['SCAN 0 COUNT 100', 61],
    ['RANDOMKEY', 1],
    ['DBSIZE', 1],
  ] as const) {
    it(`${command} waits for a handover, and fails if that does not end`, () => {
      leaveOneOwner();
      const finish = handOver([0, 16_383], 2);
      assert.equal(client.ask(command), '');
      proxy.world.run(5 * proxy.settings.electionHoldMs);
      assert.match(client.take(), /^-CLUSTERDOWN/);
      assert.equal(client.ask(command), '');
      finish();
      proxy.world.run(100);
      const reply = client.take();
      assert.match(reply, /key\d|^:60$/);
      assert.equal(namesIn(reply).length, wordCount);
    });
  }

  it('KEYS lists each key once if slots move between two of its slices', () => {
    const many = namesOf('many', 9000);
    write(many);
    const { reader } = proxy.groups[0]!.harness.machine;
    const { readSlice } = reader;
    reader.readSlice = (...args) => {
      reader.readSlice = readSlice;
      const slice = reader.readSlice(...args);
      assert.equal(slice, undefined);
      move([0, 3000], 2);
      move([12_000, 13_000], 1);
      return slice;
    };
    assert.deepEqual(namesIn(client.ask('KEYS *')).sort(), [...names, ...many]);
  });

  it('a flush reaches a group that has no slots in the map', () => {
    leaveOneOwner();
    move(thirds[1], 2);
    client.send('FLUSHALL', 'DBSIZE');
    proxy.world.run(1000);
    assert.equal(client.take(), '+OK :0');
  });

  it('a flush misses no keys that leave a group while it changes its leader', () => {
    const source = proxy.groups[2]!;
    source.leader!.isStalled = true;
    client.ask('FLUSHALL');
    source.lead(1, 'lost');
    // A group that has prepared the flush takes no slots.
    assert.throws(() => move(thirds[2], 1), /0 !== 1/);
    const { number } = source.harness.machine.outgoingMoves[0]!;
    source.harness.run(...slotMoveArgs.endHandOver(1, number, false));
    proxy.world.run(3000);
    assert.equal(client.ask('DBSIZE'), '+OK :0');
  });

  it('a flush is refused if the map lacks the new group altogether', () => {
    leaveOneOwner();
    const { map } = proxy.view;
    proxy.view.replaceMap({ ...map, revision: map.revision + 1, groups: map.groups.slice(0, 1) });
    move(thirds[1], 2);
    assert.match(client.ask('FLUSHALL'), /^-TRYAGAIN Slots are moving/);
    assert.match(client.ask('MULTI', 'FLUSHDB', 'EXEC'), /-TRYAGAIN Slots are moving/);
    assert(proxy.groups[0]!.harness.machine.keyCount(0) > 0);
  });
});
