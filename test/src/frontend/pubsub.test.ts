// SUBSCRIBE, PUBLISH and their like at one port, byte for byte.

import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import type { Reply } from '../../../resp/index.js';
import { serverCommands } from '../../../src/frontend/commands/index.js';
import type { Session } from '../../../src/frontend/connection/session.js';
import { SharedReply } from '../../../src/frontend/connection/shared-reply.js';
import { WatchedKeys } from '../../../src/frontend/connection/watched-keys.js';
import { Subscriptions } from '../../../src/frontend/subscriptions/subscriptions.js';
import { limits } from '../../../src/options/limits.js';
import { assertNoLongMapKeys } from '../../sqlite-sm/long-map-keys.js';
import { removeDirectories } from '../../sqlite-sm/machine-fixture.js';
import { noOtherPorts } from '../pubsub/no-other-ports.js';
import { type Client, Gate } from './scripted-gate.js';

describe('Messages of clients to clients', () => {
  let gate: Gate;
  let client: Client;
  let publisher: Client;

  beforeEach(() => {
    gate = new Gate();
    client = gate.connect();
    publisher = gate.connect();
  });
  afterEach(() => {
    gate.harness.machine.close();
    removeDirectories();
  });

  async function received(): Promise<string> {
    await setImmediate();
    return client.take();
  }

  it('reach those who listen, by channel and by pattern', async () => {
    assert.equal(
      client.send('SUBSCRIBE a b a', 'PSUBSCRIBE [ab]* z*'),
      '*3 $9 subscribe $1 a :1 *3 $9 subscribe $1 b :2 *3 $9 subscribe $1 a :2 ' +
        '*3 $10 psubscribe $5 [ab]* :3 *3 $10 psubscribe $2 z* :4',
    );
    assert.equal(publisher.send('PUBLISH a one', 'PUBLISH c two', 'PUBLISH bb three'), ':2 :0 :1');
    assert.equal(
      await received(),
      '*3 $7 message $1 a $3 one *4 $8 pmessage $5 [ab]* $1 a $3 one ' +
        '*4 $8 pmessage $5 [ab]* $2 bb $5 three',
    );
  });

  it('do not use long channels as keys of maps, nor long watched keys', () => {
    const [a, b] = ['a', 'b'].map((last) => last.padStart(17_000, 'x')) as [string, string];
    assertNoLongMapKeys(() => {
      client.send(`SUBSCRIBE ${a}`);
      assert.equal(publisher.send(`PUBSUB NUMSUB ${a} ${b}`), `*4 $17000 ${a} :1 $17000 ${b} :0`);
      assert.equal(client.send('UNSUBSCRIBE'), `*3 $11 unsubscribe $17000 ${a} :0`);
      assert.equal(
        new WatchedKeys().add(
          0,
          [a, b, a].map((name) => Buffer.from(name)),
        ).length,
        2,
      );
    });
  });

  function makeQueue() {
    const turnEnds: (() => void)[] = [];
    const subscriptions = new Subscriptions(noOtherPorts, {
      atTurnEnd: (callback) => turnEnds.push(callback),
    });
    const pushed: string[] = [];
    const session = {
      client: { push: ({ reply }: SharedReply) => pushed.push(textOf(reply)), flush: () => {} },
    } as unknown as Session;
    const textOf = (reply: Reply) => String((reply as unknown as { items: Reply[] }).items.at(-1));
    const countTurns = (): number => {
      let turns = 0;
      for (; turnEnds.length > 0; turns++) for (const callback of turnEnds.splice(0)) callback();
      return turns;
    };
    return { subscriptions, session, pushed, countTurns };
  }

  for (const [what, patternCount, channelBytes] of [
    ['many patterns', 20_000, 100],
    ['a long channel', 1, 2_000_000],
  ] as const) {
    it(`are matched over several turns, and keep their order: ${what}`, () => {
      const { subscriptions, session, pushed, countTurns } = makeQueue();
      for (let at = 0; at < patternCount; at++) {
        subscriptions.subscribe('pattern', session, Buffer.from(`*ccc${at}`));
      }
      subscriptions.subscribe('channel', session, Buffer.from('plain'));
      const counts: number[] = [];
      for (const [name, word] of [
        [`${'c'.repeat(channelBytes)}${patternCount - 1}`, 'first'],
        ['plain', 'second'],
      ] as const) {
        const [channel, text] = [Buffer.from(name), Buffer.from(word)];
        subscriptions.publish({ channel, text, isSharded: false }, (count) => counts.push(count));
        text.fill(0);
      }
      assert.deepEqual([counts, pushed], [[], []]);
      assert(countTurns() > 5);
      assert.deepEqual([counts.join(), pushed.join()], ['1,1', 'first,second']);
    });
  }

  it('have their channels searched over several turns', () => {
    const { subscriptions, session, countTurns } = makeQueue();
    for (let at = 0; at < 20_000; at++) {
      subscriptions.subscribe('channel', session, Buffer.from(`${at}`.padStart(100, 'c')));
    }
    let found: Reply = null;
    subscriptions.answer([Buffer.from('channels'), Buffer.from('*ccc777')], (names) => {
      found = names;
    });
    assert(countTurns() > 5);
    assert.equal(String(found), '777'.padStart(100, 'c'));
  });

  it('are counted when the matching takes long, also in a transaction', async () => {
    client.send(`PSUBSCRIBE *${'c'.repeat(100)}x`);
    const publish = `PUBLISH ${'c'.repeat(20_000)}x text`;
    let output = publisher.send(publish, 'MULTI', publish, 'EXEC');
    for (let turn = 0; turn < 1000 && !output.endsWith('*1 :1'); turn++) {
      await setImmediate();
      output = `${output} ${publisher.take()}`.trim();
    }
    assert.equal(output, ':1 +OK +QUEUED *1 :1');
  });

  it('are pushes in RESP3, where a subscriber may do everything else', async () => {
    client.send('HELLO 3');
    assert.equal(client.send('SUBSCRIBE a', 'PING'), '>3 $9 subscribe $1 a :1 +PONG');
    publisher.send('PUBLISH a x');
    assert.equal(await received(), '>3 $7 message $1 a $1 x');
  });

  it('end with UNSUBSCRIBE, which always answers', async () => {
    client.send('SUBSCRIBE a b', 'PSUBSCRIBE p');
    assert.equal(
      client.send('UNSUBSCRIBE c a', 'UNSUBSCRIBE', 'UNSUBSCRIBE', 'PUNSUBSCRIBE', 'SUNSUBSCRIBE'),
      '*3 $11 unsubscribe $1 c :3 *3 $11 unsubscribe $1 a :2 *3 $11 unsubscribe $1 b :1 ' +
        '*3 $11 unsubscribe $-1 :1 *3 $12 punsubscribe $1 p :0 *3 $12 sunsubscribe $-1 :0',
    );
    assert.equal(publisher.send('PUBLISH a x', 'PUBLISH p x', 'PUBSUB NUMPAT'), ':0 :0 :0');
    assert.equal(client.send('PING'), '+PONG');
  });

  it('leave a RESP2 subscriber few commands', () => {
    client.send('SUBSCRIBE a');
    const refused = (name: string): string =>
      `-ERR Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET ` +
      'are allowed in this context';
    assert.equal(client.send('PING', 'PING x'), '*2 $4 pong $0  *2 $4 pong $1 x');
    assert.equal(client.send('GET k', 'CLIENT ID'), `${refused('get')} ${refused('client|id')}`);
    assert.equal(client.send('OBJECT FREQ k'), refused('object|freq'));
    assert.equal(client.send('RESET', 'PING'), '+RESET +PONG');
    assert.equal(publisher.send('PUBLISH a x'), ':0');
  });

  it('wait for earlier writes of the publisher, and not for a leader', async () => {
    client.send('SUBSCRIBE a');
    assert.equal(publisher.send('SET k new', 'PUBLISH a changed'), '');
    assert.equal(await received(), '');
    gate.commit();
    assert.equal(publisher.take(), '+OK :1');
    assert.equal(await received(), '*3 $7 message $1 a $7 changed');
    gate.lead(undefined);
    assert.equal(publisher.send('PUBLISH a x'), ':1');
  });

  it('come once from a transaction, when it has committed', async () => {
    client.send('SUBSCRIBE a');
    publisher.send('WATCH k');
    gate.confirm();
    assert.equal(
      publisher.send('MULTI', 'INCR k', 'PUBLISH a x', 'EXEC'),
      '+OK +OK +QUEUED +QUEUED',
    );
    assert.equal(await received(), '');
    gate.commit();
    assert.equal(publisher.take(), '*2 :1 :1');
    assert.equal(await received(), '*3 $7 message $1 a $1 x');
  });

  it('come from a transaction whose client has gone', async () => {
    client.send('SUBSCRIBE a');
    publisher.send('MULTI', 'INCR k', 'PUBLISH a x', 'EXEC');
    publisher.socket.destroy();
    gate.commit();
    assert.equal(await received(), '*3 $7 message $1 a $1 x');
  });

  it('come from a transaction whose client is cut off before it is answered', async () => {
    client.send('SUBSCRIBE a');
    publisher.send('MULTI', 'INCR k', 'PUBLISH a x', 'EXEC');
    publisher.socket.writableLength = limits.outputBytesMax + 1;
    gate.commit();
    assert(publisher.socket.isDestroyed);
    assert.equal(await received(), '*3 $7 message $1 a $1 x');
  });

  it('do not come from a transaction that was aborted', async () => {
    client.send('SUBSCRIBE a');
    publisher.send('WATCH k');
    gate.confirm();
    const other = gate.connect();
    other.send('SET k 1');
    gate.commit();
    publisher.send('MULTI', 'INCR k', 'PUBLISH a x', 'EXEC');
    gate.commit();
    assert.equal(publisher.take(), '*-1');
    assert.equal(await received(), '');
  });

  it('follow the reply when a client gets its own', async () => {
    client.send('HELLO 3', 'SUBSCRIBE a');
    assert.equal(client.send('PUBLISH a x', 'PING'), ':1 >3 $7 message $1 a $1 x +PONG');
    assert.equal(
      client.send('MULTI', 'PUBLISH a y', 'PING', 'EXEC'),
      '+OK +QUEUED +QUEUED *2 :1 +PONG >3 $7 message $1 a $1 y',
    );
    assert.equal(await received(), '');
  });

  it('stand behind the replies to earlier commands, and not behind one that blocks', async () => {
    client.send('HELLO 3', 'SUBSCRIBE a');
    client.send('GET k');
    publisher.send('PUBLISH a x');
    assert.equal(await received(), '');
    gate.confirm();
    assert.equal(client.take(), '_ >3 $7 message $1 a $1 x');
    client.send('WAIT 1 0');
    publisher.send('PUBLISH a y');
    assert.equal(await received(), '>3 $7 message $1 a $1 y');
    assert.equal(client.connection.unreadBytes, 0, 'the client has read everything');
  });

  it('have no command at all ports that later reads could overtake together with a write', () => {
    for (const { name, runEverywhere, followsWrites } of serverCommands) {
      if (runEverywhere !== undefined) assert.notEqual(followsWrites, undefined, name);
    }
  });

  it('have nothing to do with those of SPUBLISH', async () => {
    client.send('SUBSCRIBE a', 'PSUBSCRIBE *');
    assert.equal(client.send('SSUBSCRIBE a'), '*3 $10 ssubscribe $1 a :1');
    assert.equal(publisher.send('SPUBLISH a x'), ':1');
    assert.equal(await received(), '*3 $8 smessage $1 a $1 x');
    assert.equal(
      publisher.send('SSUBSCRIBE a b'),
      "-CROSSSLOT Keys in request don't hash to the same slot",
    );
    assert.equal(
      publisher.send('MULTI', 'SSUBSCRIBE a', 'EXEC'),
      "+OK +QUEUED *1 -ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client",
    );
  });

  it('leave shard channels whose slot has moved to another group', async () => {
    client.send('SSUBSCRIBE a');
    client.send('SSUBSCRIBE b');
    // The slot of a.
    gate.subscriptions.dropShards((slot) => slot !== 15495);
    assert.equal(await received(), '*3 $12 sunsubscribe $1 a :1');
    assert.equal(publisher.send('SPUBLISH a x', 'SPUBLISH b x'), ':0 :1');
  });

  it('are counted by PUBSUB', () => {
    client.send('SUBSCRIBE a ab', 'PSUBSCRIBE x*', 'SSUBSCRIBE s');
    assert.equal(publisher.send('PUBSUB CHANNELS', 'PUBSUB CHANNELS ?b'), '*2 $1 a $2 ab *1 $2 ab');
    assert.equal(publisher.send('PUBSUB NUMSUB', 'PUBSUB NUMSUB a z'), '*0 *4 $1 a :1 $1 z :0');
    assert.equal(publisher.send('PUBSUB NUMPAT', 'PUBSUB SHARDCHANNELS'), ':1 *1 $1 s');
    assert.equal(publisher.send('PUBSUB SHARDNUMSUB s'), '*2 $1 s :1');
    assert.equal(
      publisher.send('PUBSUB CHANNELS a b'),
      "-ERR unknown subcommand or wrong number of arguments for 'CHANNELS'. Try PUBSUB HELP.",
    );
  });

  it('come in spite of CLIENT REPLY OFF', async () => {
    client.send('HELLO 3');
    client.take();
    assert.equal(client.send('CLIENT REPLY OFF', 'SUBSCRIBE a', 'PING'), '>3 $9 subscribe $1 a :1');
    publisher.send('PUBLISH a x');
    assert.equal(await received(), '>3 $7 message $1 a $1 x');
  });

  it('are encoded once for each protocol', () => {
    const shared = new SharedReply(['a']);
    assert.equal(shared.encodedFor(2), shared.encodedFor(2));
    assert.equal(shared.encodedFor(3), shared.encodedFor(3));
  });
});
