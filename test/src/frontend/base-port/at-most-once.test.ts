// However a link ends, and whatever becomes of the leader: each command takes effect once, and its
// client hears what it came to.

import assert from 'node:assert/strict';
import type { Connection as PeerConnection } from '../../../../raft/effects/effects.js';
import { commandByteLength, encodeCommand, writeKind } from '../../../../sqlite-sm/index.js';
import { frameHeadBytes, writeFrameHead } from '../../../../src/link/frames.js';
import { connectInProcess } from '../../../../src/link/in-process.js';
import { frameKind, openFrame } from '../../../../src/link/messages.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { ScriptedProxy } from './scripted-groups.js';

function commandFrame(number: number, ...words: string[]): Buffer {
  const args = words.map((word) => Buffer.from(word));
  const frame = Buffer.alloc(frameHeadBytes + commandByteLength(args));
  const bodyBytes = frame.length - frameHeadBytes;
  const offset = writeFrameHead(frame, 0, frameKind.command, number, bodyBytes);
  encodeCommand(frame, offset, writeKind, 0, args);
  return frame;
}

const allSlots = [0, 16383] as const;

describe('A proxy whose link breaks', () => {
  let proxy: ScriptedProxy;

  beforeEach(() => {
    proxy = new ScriptedProxy(allSlots);
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  /** The link breaks when the message `at`, counted over its direction, is on its way. */
  function breakAt(direction: 'toGroup' | 'toProxy', at: number): () => boolean {
    let count = 0;
    proxy[direction] = (bytes) => {
      count += 1;
      return count === at ? 'cut' : bytes;
    };
    return () => count >= at;
  }

  /** Three waves of two clients; returns what each heard. */
  function work(): string[] {
    const clients = [proxy.client(), proxy.client()];
    for (let wave = 0; wave < 3; wave += 1) {
      clients[0]!.send('INCR a', 'GET a', 'INCR a', 'APPEND log x');
      proxy.world.run(2 + wave);
      clients[1]!.send('INCR b', 'SET c 1', 'INCR c', 'GET c');
      proxy.world.run(4);
    }
    proxy.world.run(3000);
    return clients.map((client) => client.take());
  }

  const expected = [
    ':1 $1 1 :2 :1 :3 $1 3 :4 :2 :5 $1 5 :6 :3',
    ':1 +OK :2 $1 2 :2 +OK :2 $1 2 :3 +OK :2 $1 2',
  ];

  it('answers everything once, wherever what it sends is lost', () => {
    let breaks = 0;
    for (let at = 1, isReached = true; isReached; at += 1) {
      const wasBroken = breakAt('toGroup', at);
      assert.deepEqual(work(), expected, `broken at ${at}`);
      isReached = wasBroken();
      if (isReached) breaks += 1;
      proxy.close();
      proxy = new ScriptedProxy(allSlots);
    }
    assert(breaks >= 5, `${breaks} breaks`);
  });

  it('answers everything once, wherever an answer is lost', () => {
    let breaks = 0;
    for (let at = 1, isReached = true; isReached; at += 1) {
      const wasBroken = breakAt('toProxy', at);
      assert.deepEqual(work(), expected, `broken at ${at}`);
      isReached = wasBroken();
      if (isReached) breaks += 1;
      proxy.close();
      proxy = new ScriptedProxy(allSlots);
    }
    assert(breaks >= 5, `${breaks} breaks`);
  });

  it('answers everything once, with commands under way all the time', () => {
    let breaks = 0;
    for (let at = 1, isReached = true; isReached; at += 1) {
      const wasBroken = breakAt('toProxy', at);
      const clients = Array.from({ length: 12 }, () => proxy.client());
      for (const [number, client] of [...clients, ...clients].entries()) {
        client.send(`INCR ${number % clients.length}`);
        proxy.world.run(1.2);
      }
      proxy.world.run(3000);
      const heard = clients.map((client) => client.take());
      assert.deepEqual(new Set(heard), new Set([':1 :2']), `broken at ${at}`);
      isReached = wasBroken();
      if (isReached) breaks += 1;
      proxy.close();
      proxy = new ScriptedProxy(allSlots);
    }
    assert(breaks >= 5, `${breaks} breaks`);
  });

  it('is heard on its newest link only', () => {
    const { port } = proxy.groups[0]!.leader!;
    const { machine } = proxy.groups[0]!.harness;
    const connect = (): PeerConnection => {
      const [proxyEnd, groupEnd] = connectInProcess((callback) => proxy.world.after(0, callback));
      port.accept('proxy', groupEnd);
      return proxyEnd;
    };
    const send = (link: PeerConnection, frame: Buffer): void => {
      link.write([frame], () => {});
      proxy.world.run(10);
    };
    const [first, second, third] = [connect(), connect(), connect()];
    const [incarnation, server] = [Buffer.alloc(16, 1), Buffer.alloc(16, 2)];
    send(first, openFrame(1, incarnation, server));
    send(first, commandFrame(1, 'INCR', 'a'));
    send(third, openFrame(3, incarnation, server));
    send(first, commandFrame(2, 'INCR', 'a'));
    // It was on its way when the proxy gave it up.
    send(second, openFrame(2, incarnation, server));
    send(second, commandFrame(2, 'INCR', 'a'));
    assert.equal(machine.read(0, [Buffer.from('GET'), Buffer.from('a')], 0)?.toString(), '1');
    send(third, commandFrame(2, 'INCR', 'a'));
    assert.equal(machine.read(0, [Buffer.from('GET'), Buffer.from('a')], 0)?.toString(), '2');
  });

  it('is known to be connected while its link is there', () => {
    const server = Buffer.alloc(16, 1);
    const [before, after] = [proxy.groups[0]!.replicas[0]!, proxy.groups[0]!.replicas[1]!];
    assert(!before.port.hasLink(server));
    proxy.client().ask('SET a 1');
    assert(before.port.hasLink(server));
    assert(!before.port.hasLink(Buffer.alloc(16, 2)));
    proxy.groups[0]!.lead(1);
    assert(!before.port.hasLink(server));
    proxy.client().ask('SET a 1');
    assert(after.port.hasLink(server));
  });

  for (const fate of ['kept', 'lost'] as const) {
    it(`answers everything once when the leader changes and what it had taken is ${fate}`, () => {
      for (let ms = 0; ms < 12; ms += 1) {
        proxy.world.after(ms, () => proxy.groups[0]!.lead(1, fate));
        proxy.world.after(ms + 4, () => proxy.groups[0]!.lead(2, fate));
        assert.deepEqual(work(), expected, `after ${ms} ms`);
        proxy.close();
        proxy = new ScriptedProxy(allSlots);
      }
    });
  }

  it('says of a write that nobody knows, when the group has forgotten the proxy', () => {
    const client = proxy.client();
    assert.equal(client.ask('INCR a'), ':1');
    proxy.toProxy = () => 'cut';
    client.send('INCR a');
    proxy.world.run(5);
    const { harness } = proxy.groups[0]!;
    const [session] = [...harness.machine.proxySessions].map((each) => each.session);
    harness.run('holt|close-door', String(session));
    proxy.toProxy = (bytes) => bytes;
    proxy.world.run(500);
    assert.match(client.take(), /^-UNCERTAIN /);
    assert.equal(client.ask('GET a', 'INCR a'), '$1 2 :3');
  });

  it('says of a write that nobody knows, when the group has no leader for long, and never sends it', () => {
    const client = proxy.client();
    assert.equal(client.ask('INCR a'), ':1');
    proxy.toGroup = () => 'cut';
    client.send('INCR a');
    proxy.world.run(2000);
    assert.equal(client.take(), '');
    proxy.world.run(8000);
    assert.match(client.take(), /^-UNCERTAIN /);
    proxy.toGroup = (bytes) => bytes;
    assert.equal(client.ask('GET a'), '$1 1');
  });

  it('says of reads and of what was never sent that it had no effect', () => {
    const client = proxy.client();
    assert.equal(client.ask('INCR a'), ':1');
    proxy.toGroup = () => 'cut';
    client.send('GET a');
    proxy.world.run(1);
    const other = proxy.client();
    proxy.world.run(10);
    other.send('INCR a');
    // Longer than most elections: a plain client would not ask again.
    proxy.world.run(4000);
    assert.equal(client.take() + other.take(), '');
    proxy.world.run(4000);
    assert.match(client.take(), /^-CLUSTERDOWN /);
    assert.match(other.take(), /^-CLUSTERDOWN /);
  });

  /** These bytes never arrive, and whoever was to get them loses the link. Returns how often. */
  function cutOn(bytes: string, direction: 'toGroup' | 'toProxy', onCut = () => {}): () => number {
    let cuts = 0;
    proxy[direction] = (sent) => {
      if (!sent.includes(bytes)) return sent;
      cuts += 1;
      onCut();
      return 'cut';
    };
    return () => cuts;
  }

  /** Whoever is sent these bytes ends. Returns how many did. `next`: who leads then. */
  function endOn(bytes: string, next: (ends: number) => number = (ends) => ends % 3): () => number {
    const ends = cutOn(bytes, 'toGroup', () => {
      proxy.world.after(0, () => proxy.groups[0]!.lead(next(ends())));
    });
    return ends;
  }

  for (const [title, next] of [
    ['others', undefined],
    ['the same one', () => 0],
  ] as const) {
    it(`sends what ends leaders to two of them, and no more, when ${title} leads next`, () => {
      for (const command of ['SET a POISON', 'GET POISON']) {
        const client = proxy.client();
        assert.equal(client.ask('SET a 1'), '+OK');
        const ends = endOn('POISON', next);
        client.send(command);
        proxy.world.run(3000);
        assert.match(client.take(), /^-UNCERTAIN Two leaders /);
        assert.equal(ends(), 2);
        assert.equal(client.ask('INCR a'), ':2');
        assert.equal(proxy.unansweredCount, 0);
      }
    });
  }

  it('sends again to a leader that has gone on, when links are lost one after the other', () => {
    const client = proxy.client();
    assert.equal(client.ask('SET a 1'), '+OK');
    const cuts = cutOn('INCR', 'toGroup', () => {
      if (cuts() === 5) proxy.toGroup = (bytes) => bytes;
    });
    client.send('INCR a');
    proxy.world.run(3000);
    assert.equal(client.take(), ':2');
    assert.equal(cuts(), 5);
  });

  it('does not go on for ever with what always costs the link', () => {
    const client = proxy.client();
    assert.equal(client.ask('MSET a 1 poison POISON'), '+OK');
    for (const [direction, command] of [
      ['toGroup', 'SET a POISON'],
      ['toProxy', 'GET poison'],
    ] as const) {
      const cuts = cutOn('POISON', direction);
      client.send(command);
      proxy.world.run(10_000);
      assert.match(client.take(), /^-UNCERTAIN Again and again /);
      assert.equal(cuts(), 8);
      assert.equal(client.ask('INCR a'), direction === 'toGroup' ? ':2' : ':3');
      assert.equal(proxy.unansweredCount, 0);
    }
  });

  it('has the reply of a write that the second leader took before it ended', () => {
    const client = proxy.client();
    assert.equal(client.ask('SET a 1'), '+OK');
    let cuts = 0;
    const cutOnce = (bytes: Buffer, isHit: boolean): Buffer | 'cut' => {
      if (!isHit) return bytes;
      cuts += 1;
      return 'cut';
    };
    proxy.toGroup = (bytes) => cutOnce(bytes, cuts === 0 && bytes.includes('INCR'));
    proxy.toProxy = (bytes) => cutOnce(bytes, cuts === 1 && bytes[4] === frameKind.reply);
    client.send('INCR a');
    proxy.world.run(3000);
    assert.equal(cuts, 2);
    assert.equal(client.take(), ':2');
  });

  it('sends nothing again for a client that has left', () => {
    const [client, other] = [proxy.client(), proxy.client()];
    assert.equal(client.ask('SET a 1'), '+OK');
    const ends = endOn('POISON');
    client.send('GET POISON', 'SET POISON 1');
    other.send('INCR a');
    client.socket.emit('close');
    proxy.world.run(3000);
    assert.equal(ends(), 1);
    assert.equal(other.take(), ':2');
    assert.equal(proxy.unansweredCount, 0);
  });

  it('sends again for as long as the same leader is only slow', () => {
    const client = proxy.client();
    assert.equal(client.ask('SET a 1'), '+OK');
    let silences = 0;
    let isSilent = false;
    proxy.toGroup = (bytes) => {
      if (bytes[4] === frameKind.open) isSilent = false;
      if (bytes.includes('INCR') && silences < 3) {
        silences += 1;
        isSilent = true;
      }
      return isSilent ? 'swallow' : bytes;
    };
    client.send('INCR a');
    proxy.world.run(10_000);
    assert.equal(client.take(), ':2');
    assert.equal(silences, 3);
  });

  it('waits longer for a read that has outlasted a link', () => {
    const client = proxy.client();
    assert.equal(client.ask('SET a 1'), '+OK');
    let runs = 0;
    let runsUntilMs = 0;
    proxy.toGroup = (bytes) => {
      if (bytes[4] === frameKind.open) runsUntilMs = 0;
      if (bytes.includes('GET')) [runs, runsUntilMs] = [runs + 1, proxy.world.nowMs + 4000];
      return bytes;
    };
    const held: Buffer[] = [];
    proxy.toProxy = (bytes) => {
      if (runsUntilMs === 0) held.length = 0;
      held.push(Buffer.from(bytes));
      return proxy.world.nowMs < runsUntilMs ? 'swallow' : Buffer.concat(held.splice(0));
    };
    client.send('GET a');
    proxy.world.run(20_000);
    assert.equal(client.take(), '$1 1');
    assert.equal(runs, 3);
  });

  it('keeps the link to a silent leader whose server says that it is busy', () => {
    const client = proxy.client();
    assert.equal(client.ask('SET a 1'), '+OK');
    const hasLost = () => proxy.events.some((event) => event.startsWith('lost the leader'));
    proxy.toProxy = () => 'swallow';
    client.send('GET a');
    for (let notice = 0; notice < 40; notice += 1) {
      proxy.view.onBusy(1, proxy.world.nowMs);
      proxy.world.run(200);
    }
    assert(!hasLost());
    proxy.world.run(1000);
    assert(hasLost());
  });

  it('sends again for as long as leaders say that others lead', () => {
    const client = proxy.client();
    assert.equal(client.ask('INCR a'), ':1');
    for (let change = 1; change <= 10; change += 1) {
      client.send('INCR a');
      proxy.groups[0]!.lead(change % 3);
      proxy.world.run(0.1);
    }
    proxy.world.run(1000);
    assert.equal(client.take(), ':2 :3 :4 :5 :6 :7 :8 :9 :10 :11');
  });

  it('says why a group refuses, or when that was lost that it did', () => {
    const client = proxy.client();
    assert.equal(client.ask('SET a 1'), '+OK');
    const { leader } = proxy.groups[0]!;
    leader!.disk.isLow = true;
    assert.match(client.ask('SET a 2'), /^-MISCONF /);
    proxy.toProxy = (bytes) => (bytes.includes('MISCONF') ? 'cut' : bytes);
    // Refused, and what is behind it taken: its number will not be used again.
    client.send('SET a 3', 'DEL b');
    proxy.world.run(500);
    assert.equal(
      client.take(),
      '-TRYAGAIN The command was refused, and the reason got lost: it has not taken effect :0',
    );
    assert.equal(client.ask('GET a'), '$1 1');
  });
});
