// Hubs of several servers in one process, with connections and time that the test has in its hands.

import assert from 'node:assert/strict';
import type { Connection } from '../../../raft/effects/effects.js';
import type { Reply } from '../../../resp/index.js';
import type { ServerRecord } from '../../../src/cluster/cluster-map.js';
import { ClusterView } from '../../../src/cluster/cluster-view.js';
import type {
  ExchangeMember,
  ExchangePort,
  Message,
} from '../../../src/pubsub/message-exchange.js';
import { MessageHub } from '../../../src/pubsub/message-hub.js';
import { SimConnection } from '../../faults/sim-connection.js';
import { SimWorld } from '../../faults/sim-world.js';

const servers: ServerRecord[] = [1, 2, 3].map((serverNumber) => ({
  serverNumber,
  serverId: String(serverNumber).repeat(32),
  directoryReplicaId: String(serverNumber).repeat(40),
  host: '127.0.0.1',
  basePort: 7000 + serverNumber * 100,
}));

class Port implements ExchangePort {
  readonly received: string[] = [];
  readonly member: ExchangeMember;
  receivers = 1;
  /** Set: counts come when these are called. */
  delayed: (() => void)[] | undefined;

  constructor(hub: MessageHub) {
    this.member = hub.join(this);
  }

  deliver({ channel, text, isSharded }: Message, done: (receivers: number) => void): void {
    this.received.push(`${isSharded ? 's:' : ''}${channel} ${text}`);
    if (this.delayed === undefined) done(this.receivers);
    else this.delayed.push(() => done(this.receivers));
  }

  answer(question: readonly Buffer[], done: (answer: Reply) => void): void {
    done([...question, this.receivers]);
  }

  publish(text: string, isSharded = false): Promise<number> {
    const message = { channel: Buffer.from('c'), text: Buffer.from(text), isSharded };
    return new Promise((resolve) => this.member.publish(message, resolve));
  }
}

describe('Messages between servers', () => {
  let world: SimWorld;
  let hubs: MessageHub[];
  let ports: Port[];
  /** Numbers of servers that cannot be connected to. */
  let down: Set<number>;
  let connections: SimConnection[];

  beforeEach(() => {
    world = new SimWorld(1);
    down = new Set();
    connections = [];
    const view = new ClusterView({
      clusterId: 'c'.repeat(32),
      revision: 1,
      servers,
      groups: [],
    });
    hubs = servers.map(
      ({ serverNumber, directoryReplicaId }) =>
        new MessageHub({
          serverNumber,
          view,
          dial: (to, done) => {
            world.after(1, () => {
              if (down.has(to.serverNumber)) return done(new Error('refused'), undefined);
              const [near, far] = SimConnection.pair(world);
              connections.push(near);
              hubs[to.serverNumber - 1]!.accept(directoryReplicaId, far as Connection);
              done(undefined, near);
            });
          },
          timers: world.timersFor(() => true),
          monotonicMs: () => world.nowMs,
          onEvent: () => {},
        }),
    );
    ports = hubs.map((hub) => new Port(hub));
  });
  afterEach(() => {
    for (const hub of hubs) hub.stop();
  });

  /** What the promise comes to within some seconds of the world. */
  async function within<Result>(result: Promise<Result>, ms = 3000): Promise<Result> {
    let value: { readonly found: Result } | undefined;
    result.then((found) => {
      value = { found };
    });
    await world.runWithPromises(ms, () => value !== undefined);
    assert(value !== undefined, 'There was no answer in time');
    return value.found;
  }

  it('reach every port but their own, in order, and are counted', async () => {
    const neighbour = new Port(hubs[0]!);
    const counts = ['one', 'two', 'three'].map((text) => ports[0]!.publish(text));
    for (const count of counts) assert.equal(await within(count), 3);
    for (const port of [neighbour, ports[1]!, ports[2]!]) {
      assert.deepEqual(port.received, ['c one', 'c two', 'c three']);
    }
    assert.deepEqual(ports[0]!.received, []);
    assert.equal(await within(ports[1]!.publish('four', true)), 3);
    assert.equal(ports[0]!.received.at(-1), 's:c four');
  });

  it('are counted in order when ports answer late', async () => {
    const late = [new Port(hubs[0]!), new Port(hubs[1]!)];
    for (const port of late) port.delayed = [];
    const counts = ['one', 'two'].map((text) => ports[0]!.publish(text));
    world.run(100);
    for (const port of late) for (const answer of port.delayed!.reverse()) answer();
    assert.deepEqual(await within(Promise.all(counts), 100), [4, 4]);
  });

  it('do not wait for a server that is down, nor long for one that is silent', async () => {
    down.add(3);
    assert.equal(await within(ports[0]!.publish('one')), 1);
    assert.equal(await within(ports[0]!.publish('two'), 100), 1);
    connections[0]!.meddle = () => 'swallow';
    const before = world.nowMs;
    assert.equal(await within(ports[0]!.publish('three')), 0);
    assert(world.nowMs - before <= 1200);
  });

  it('reach a server again when it is back', async () => {
    await within(ports[0]!.publish('one'));
    down.add(2);
    for (const connection of connections) connection.destroy();
    world.run(10);
    assert.equal(await within(ports[0]!.publish('lost')), 0);
    down.clear();
    world.run(6000);
    assert.equal(await within(ports[0]!.publish('two')), 2);
    assert.deepEqual(ports[1]!.received, ['c one', 'c two']);
  });

  it('bring questions, and the answers of all', async () => {
    ports[2]!.receivers = 7;
    const question = [Buffer.from('numsub'), Buffer.from('c')];
    const answers = await within(
      new Promise<readonly Reply[]>((resolve) => ports[0]!.member.ask(question, resolve)),
    );
    const counts = answers.map((answer) => (answer as readonly Reply[])[2]);
    assert.deepEqual(counts.toSorted(), [1, 7]);
  });

  it('bring no answers that are none', async () => {
    ports[1]!.answer = () => null;
    const answers = new Promise<readonly Reply[]>((resolve) => {
      ports[0]!.member.ask([Buffer.from('q')], resolve);
    });
    assert.equal((await within(answers)).length, 1);
  });

  it('end a connection that speaks nonsense', () => {
    const [near, far] = SimConnection.pair(world);
    let isClosed = false;
    near.onClose(() => {
      isClosed = true;
    });
    hubs[0]!.accept('9'.repeat(40), far as Connection);
    near.write([Buffer.alloc(64)], () => {});
    world.run(100);
    assert(isClosed);
  });
});
