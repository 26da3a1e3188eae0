// A proxy whose map of the slots is not what the groups have agreed on.

import assert from 'node:assert/strict';
import { keySlot, type SlotRange } from '../../../../sqlite-sm/index.js';
import { twoPhaseApplyVersion } from '../../../sqlite-sm/apply-versions.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, ScriptedProxy } from './scripted-groups.js';

// Slots: a 15495, b 3300, c 7365, d 11298.
const slotOfB = 3300;

describe('A proxy that asks a group for a slot of another one', () => {
  let proxy: ScriptedProxy;
  let client: PlainClient;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 8191], [8192, 16383]);
    client = proxy.client();
    assert.equal(client.ask('SET a 1', 'SET b 1', 'SET c 1', 'SET d 1'), '+OK +OK +OK +OK');
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  /** The slot of `b` is the second group's now, as far as the groups are concerned. */
  function moveB(): void {
    const [first, second] = proxy.groups;
    first!.owns = (slot) => slot <= 8191 && slot !== slotOfB;
    second!.owns = (slot) => slot > 8191 || slot === slotOfB;
  }

  function withoutTwoPhase(): void {
    for (const group of proxy.groups) group.knownVersion = twoPhaseApplyVersion - 1;
  }

  function mapB(): void {
    proxy.mapSlots(
      [
        [0, slotOfB - 1],
        [slotOfB + 1, 8191],
      ],
      [
        [slotOfB, slotOfB],
        [8192, 16383],
      ],
    );
  }

  it('waits for a newer map, and asks the owner once and in order', () => {
    moveB();
    client.send('APPEND b x', 'APPEND b y', 'GET b', 'SET b 1', 'INCR b');
    const other = proxy.client();
    other.send('GET b');
    proxy.world.run(2000);
    assert.equal(client.take() + other.take(), '');
    assert.equal(proxy.client().ask('MGET a c d'), '*3 $1 1 $1 1 $1 1', 'others are served');
    mapB();
    proxy.world.run(100);
    // Nothing came with the slot here.
    assert.equal(client.take(), ':1 :2 $2 xy +OK :2');
    assert.notEqual(other.take(), '');
    assert.equal(client.ask('INCR b'), ':3');
  });

  it('asks a group again that has not taken its slot yet', () => {
    const [, second] = proxy.groups;
    second!.owns = () => false;
    client.send('INCR a');
    proxy.world.run(1000);
    assert.equal(client.take(), '');
    second!.owns = (slot) => slot > 8191;
    proxy.world.run(1000);
    assert.equal(client.take(), ':2');
  });

  it('says that nobody serves the slot when that takes too long', () => {
    proxy.groups[0]!.owns = (slot) => slot <= 8191 && slot !== slotOfB;
    client.send('INCR b', 'INCR c');
    proxy.world.run(4000);
    assert.equal(client.take(), '');
    proxy.world.run(4000);
    assert.equal(client.take(), '-CLUSTERDOWN Hash slot not served :2');
    proxy.groups[0]!.owns = (slot) => slot <= 8191;
    assert.equal(client.ask('GET b'), '$1 1', 'it has not taken effect');
  });

  it('splits a command anew whose keys were of one group, without two-phase commit', () => {
    withoutTwoPhase();
    moveB();
    client.send('MSET b 2 c 2', 'DEL b c', 'MSET b 3 c 3', 'MGET c b');
    const other = proxy.client();
    other.send('MULTI', 'SET b 4', 'EXEC');
    proxy.world.run(100);
    mapB();
    proxy.world.run(100);
    assert.equal(client.take(), '+OK :2 +OK *2 $1 3 $1 3');
    assert.equal(other.take(), '+OK +QUEUED *1 +OK');
  });

  it('follows the keys of a transaction that only reads, also into two groups', () => {
    for (const { harness } of proxy.groups) harness.raiseVersion();
    proxy.groups[1]!.harness.run('SET', 'b', '2');
    moveB();
    const other = proxy.client();
    client.send('MULTI', 'GET b', 'EXEC');
    other.send('MULTI', 'GET b', 'GET c', 'EXEC');
    other.send('INCR c');
    proxy.world.run(100);
    mapB();
    proxy.world.run(1000);
    assert.equal(client.take(), '+OK +QUEUED *1 $1 2');
    assert.equal(other.take(), '+OK +QUEUED +QUEUED *2 $1 2 $1 1 :2');
  });

  it('sends a command on whose slots have moved together', () => {
    const threeGroups = new ScriptedProxy([0, 8191], [8192, 16000], [16001, 16383]);
    try {
      const other = threeGroups.client();
      assert.equal(other.ask('MSET b 1 c 1'), '+OK');
      const [first, second] = threeGroups.groups;
      first!.owns = () => false;
      second!.owns = () => true;
      for (const map of ['second', 'first', 'second']) {
        other.send('MGET b c', 'MSET b 2 c 2', 'MGET b c');
        threeGroups.world.run(100);
        const [all, none] = [[[0, 16000]], []] as const;
        threeGroups.mapSlots(...(map === 'second' ? [none, all] : [all, none]), [[16001, 16383]]);
        if (map === 'first') [first!.owns, second!.owns] = [() => true, () => false];
        else [first!.owns, second!.owns] = [() => false, () => true];
        threeGroups.world.run(1000);
        assert.match(other.take(), /^\*2 .* \+OK \*2 \$1 2 \$1 2$/);
      }
    } finally {
      threeGroups.close();
    }
  });

  it('learns from the group who owns each slot of a command, before there is a newer map', () => {
    withoutTwoPhase();
    moveB();
    proxy.groups[0]!.ownerOf = (slot) => (slot === slotOfB ? 2 : undefined);
    client.send('MSET c 2 b 2', 'MGET c b');
    proxy.world.run(500);
    assert.equal(client.take(), '+OK *2 $1 2 $1 2');
  });

  it('asks the owner at once when it learns who that is', () => {
    for (let i = 0; i < 5; i += 1) {
      proxy.mapSlots([[0, 8191]], [[8192, 16383]]);
      moveB();
      proxy.groups[0]!.ownerOf = () => 2;
      client.send('SET b 1');
      proxy.world.run(20);
      assert.equal(client.take(), '+OK', `at ${proxy.world.nowMs} ms`);
      // At another time between two ticks.
      proxy.world.run(90);
    }
  });

  it('asks at once again when the group has the slot after all, for all that came meanwhile', () => {
    const [first] = proxy.groups;
    first!.ownerOf = () => 0;
    for (let ms = 0; ms < 8; ms += 0.5) {
      first!.owns = () => false;
      proxy.world.after(ms, () => {
        first!.owns = (slot) => slot <= 8191;
      });
      for (let i = 0; i < 8; i += 1) {
        client.send('SET b 0');
        proxy.world.run(0.7);
      }
      proxy.world.run(300);
      assert.equal(client.take(), Array(8).fill('+OK').join(' '), `after ${ms} ms`);
    }
  });

  it('keeps the order of a client when the group takes the slot in between', () => {
    const [first] = proxy.groups;
    for (let ms = 0; ms < 8; ms += 0.5) {
      client.ask('SET b 0');
      first!.owns = () => false;
      proxy.world.after(ms, () => {
        first!.owns = (slot) => slot <= 8191;
      });
      for (let i = 1; i <= 8; i += 1) {
        client.send(`APPEND b ${i}`);
        proxy.world.run(0.7);
      }
      proxy.world.run(2000);
      client.take();
      assert.equal(client.ask('GET b'), '$9 012345678', `after ${ms} ms`);
    }
  });

  it('keeps that order when it hears of the first command in the turn of the second', () => {
    const [first] = proxy.groups;
    proxy.turnMs = 0.3;
    for (let round = 0; round < 600; round += 1) {
      client.ask('SET b 0');
      first!.owns = () => false;
      proxy.world.after(0.5 + (round % 30) / 10, () => {
        first!.owns = (slot) => slot <= 8191;
      });
      client.send('APPEND b 1');
      proxy.world.run(0.3 + (round % 37) / 10);
      client.send('APPEND b 2');
      proxy.world.run(1500);
      client.take();
      assert.equal(client.ask('GET b'), '$3 012', `round ${round}`);
    }
  });

  it('keeps that order when the link breaks', () => {
    const [first] = proxy.groups;
    first!.owns = () => false;
    let backs = 0;
    proxy.toProxy = (bytes) => {
      backs += 1;
      return backs === 1 ? bytes : 'cut';
    };
    client.send('APPEND b 1');
    proxy.world.run(2);
    client.send('APPEND b 2');
    proxy.world.run(1000);
    first!.owns = (slot) => slot <= 8191;
    proxy.toProxy = (bytes) => bytes;
    proxy.world.run(2000);
    assert.equal(client.take(), ':2 :3');
    assert.equal(client.ask('GET b'), '$3 112');
  });

  it('sends nothing to the next owner before the last one has answered', () => {
    proxy.groups[0]!.owns = (slot) => slot <= 8191 && slot !== slotOfB;
    client.send('APPEND b 1');
    moveB();
    mapB();
    client.send('APPEND b 2');
    proxy.world.run(1000);
    client.take();
    assert.equal(client.ask('GET b'), '$2 12');
  });

  it('has what concerns all keys wait for what its client sent before', () => {
    proxy.groups[0]!.owns = () => false;
    client.send('SET b new', 'DBSIZE', 'FLUSHALL', 'EXISTS b');
    proxy.world.run(1000);
    proxy.groups[0]!.owns = (slot) => slot <= 8191;
    proxy.world.run(2000);
    assert.equal(client.take(), '+OK :4 +OK :0');
  });

  it('keeps the order of a client when the slot moves on before the first owner has answered', () => {
    proxy.close();
    proxy = new ScriptedProxy([0, 8191], [8192, 12_000], [12_001, 16_383]);
    client = proxy.client();
    const other = proxy.client();
    client.ask('MSET a 0 b 0 d 0');
    const rest: SlotRange[] = [
      [0, slotOfB - 1],
      [slotOfB + 1, 8191],
    ];
    const [first, second, third] = proxy.groups;
    // The first two owe an answer each, for lack of space.
    first!.leader!.pendingBytes = Number.POSITIVE_INFINITY;
    client.send('APPEND b 1');
    proxy.world.run(20);
    first!.owns = (slot) => slot <= 8191 && slot !== slotOfB;
    proxy.mapSlots(
      rest,
      [
        [slotOfB, slotOfB],
        [8192, 12_000],
      ],
      [[12_001, 16_383]],
    );
    second!.leader!.pendingBytes = Number.POSITIVE_INFINITY;
    other.send('APPEND d 1');
    proxy.world.run(5);
    third!.owns = (slot) => slot > 12_000 || slot === slotOfB;
    proxy.mapSlots(
      rest,
      [[8192, 12_000]],
      [
        [slotOfB, slotOfB],
        [12_001, 16_383],
      ],
    );
    for (const { leader } of [second!, first!]) {
      leader!.pendingBytes = 0;
      leader!.port.onSpace();
      proxy.world.run(100);
      if (leader === second!.leader) client.send('APPEND b 2');
      proxy.world.run(100);
    }
    proxy.world.run(2000);
    assert.equal(client.take(), ':1 :2');
  });

  it('goes on with all clients that waited for a slot, whichever finds first that it is free', () => {
    const [busy, waiting] = [proxy.client(), proxy.client()];
    busy.send('INCR c');
    moveB();
    mapB();
    waiting.send('INCR b');
    proxy.world.run(20, () => busy.socket.text !== '');
    assert.equal(client.ask('INCR b'), ':1');
    proxy.world.run(100);
    assert.equal(waiting.take(), ':2');
  });

  it('has clients wait while too much is on its way to other groups', () => {
    proxy.groups[0]!.owns = () => false;
    const value = 'v'.repeat(1024 * 1024);
    const names = Array.from({ length: 60 }, (_, at) => `key-${at}`);
    const ofFirst = names.filter((name) => keySlot(Buffer.from(name)) <= 8191).slice(0, 17);
    for (const name of ofFirst) {
      proxy.client().send(`SET ${name} ${value}`);
      proxy.world.run(10);
    }
    const other = proxy.client();
    assert.equal(other.ask('GET a'), '');
    proxy.groups[0]!.owns = (slot) => slot <= 8191;
    proxy.world.run(3000);
    assert.equal(other.take(), '$1 1');
  });

  it('serves who waited for a slot as soon as a map says whose it is', () => {
    proxy.mapSlots([], []);
    client.send('GET b', 'DBSIZE');
    proxy.world.run(1000);
    assert.equal(client.take(), '');
    proxy.mapSlots([[0, 8191]], [[8192, 16_383]]);
    proxy.world.run(50);
    assert.equal(client.take(), '$1 1 :4');
  });

  it('says that nobody serves anything while no group owns a slot', () => {
    proxy.mapSlots([], []);
    client.send('DBSIZE', 'KEYS *', 'FLUSHALL', 'RANDOMKEY', 'SCAN 0');
    proxy.world.run(60_000);
    assert.match(client.take(), /^(-CLUSTERDOWN [^-]*){5}$/);
  });
});
