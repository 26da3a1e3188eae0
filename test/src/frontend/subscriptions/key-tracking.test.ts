// Who is told of which keys, at one port.

import assert from 'node:assert/strict';
import { BasicClientSideCache } from 'redis';
import { encodeReply, type Reply } from '../../../../resp/index.js';
import { ClientSubscriptions } from '../../../../src/frontend/connection/client-subscriptions.js';
import { ClientTracking } from '../../../../src/frontend/connection/client-tracking.js';
import { Session } from '../../../../src/frontend/connection/session.js';
import { KeyTracking } from '../../../../src/frontend/subscriptions/key-tracking.js';
import { TurnEndFlush } from '../../../../src/frontend/subscriptions/turn-end-flush.js';
import type { PendingCommand, ReplyTarget } from '../../../../src/link/pending-command.js';
import { assertNoLongMapKeys } from '../../../sqlite-sm/long-map-keys.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { Gate } from '../scripted-gate.js';

describe('Clients that keep what they read', () => {
  let tracking: KeyTracking;
  let sessions: Map<number, Session>;
  let told: string[];
  let uses: boolean[];
  const settings = { trackingTableMaxKeys: 0 };

  beforeEach(() => {
    sessions = new Map();
    told = [];
    uses = [];
    settings.trackingTableMaxKeys = 0;
    tracking = new KeyTracking({
      settings,
      flushes: new TurnEndFlush({ atTurnEnd: () => {} }),
      sessionOf: (id) => sessions.get(id),
      onUse: () => uses.push(tracking.isInUse),
    });
  });

  function connect(id: number, protocol: 2 | 3 = 3): Session {
    const session = new Session({
      id,
      address: '',
      localAddress: '',
      nowMs: 0,
      isAuthenticated: true,
    });
    session.protocol = protocol;
    session.client = {
      push: ({ reply }) => {
        const text = encodeReply(reply, session.protocol).toString('latin1');
        told.push(
          `${id}: ${text
            .replace(/\$\d+\r\n/g, '')
            .replaceAll('\r\n', ' ')
            .trim()}`,
        );
      },
      flush: () => {},
    };
    sessions.set(id, session);
    return session;
  }

  function start(
    session: Session,
    mode: Partial<ClientTracking> = {},
    ...prefixes: string[]
  ): void {
    const full = Object.assign(new ClientTracking(), mode);
    for (const prefix of prefixes) full.prefixes.add(prefix);
    tracking.start(session, full);
  }

  function read(session: Session, names: string[], isUntold = false, reply: Reply = null): void {
    const connection = { session } as unknown as ReplyTarget;
    tracking.onRead(
      { connection, tracked: { names, isUntold } } as Partial<PendingCommand> as PendingCommand,
      reply,
    );
  }

  it('are told of long names, which are not used as keys of maps', () => {
    const [a, b] = ['a', 'b'].map((last) => last.padStart(17_000, 'x')) as [string, string];
    assertNoLongMapKeys(() => {
      const reader = connect(1);
      start(reader);
      start(connect(2), { isBroadcast: true }, b);
      read(reader, [a, b]);
      tracking.onChanged([b], undefined);
      tracking.forgetAll();
    });
    const message = (id: number, name: string) => `${id}: >2 invalidate *1 ${name}`;
    assert.deepEqual(told, [message(1, b), message(2, b), message(1, a), '2: >2 invalidate _']);
  });

  it('forget everything when checking the keys against their patterns would take long', () => {
    const session = connect(1);
    const keys = Array.from({ length: 1000 }, (_, at) => ({
      pattern: Buffer.from(`key:${at}`),
      mayRead: true,
      mayWrite: true,
    }));
    const permissions = [{ commands: 'all', keys, channels: 'all', databases: 'all' }];
    Object.defineProperty(session, 'permissions', { value: permissions });
    start(session, { isBroadcast: true }, '');
    const names = Array.from({ length: 1000 }, (_, at) => `key:${at + 999}`);
    tracking.onChanged(names.slice(0, 10), undefined);
    tracking.onChanged(names, undefined);
    assert.deepEqual(told, ['1: >2 invalidate *1 key:999', '1: >2 invalidate _']);
  });

  it('are told once of each key, and only of what they have read', () => {
    const [one, two] = [connect(1), connect(2)];
    start(one);
    start(two);
    read(one, ['a', 'b']);
    read(two, ['a']);
    assert.deepEqual(tracking.counts, { clients: 2, keys: 2, items: 3, prefixes: 0 });
    tracking.onChanged(['a', 'c'], undefined);
    tracking.onChanged(['a'], undefined);
    assert.deepEqual(told, ['1: >2 invalidate *1 a', '2: >2 invalidate *1 a']);
    assert.deepEqual(tracking.counts, { clients: 2, keys: 1, items: 1, prefixes: 0 });
  });

  it('are not told of their own changes with NOLOOP, and still of the next by others', () => {
    const one = connect(1);
    start(one, { isNoLoop: true });
    read(one, ['a']);
    tracking.onChanged(['a'], one);
    assert.deepEqual(told, []);
    tracking.onChanged(['a'], undefined);
    assert.deepEqual(told, ['1: >2 invalidate *1 a']);
  });

  it('are told to forget the oldest keys when there are too many', () => {
    settings.trackingTableMaxKeys = 2;
    const one = connect(1);
    start(one);
    read(one, ['a', 'b', 'c', 'd']);
    assert.deepEqual(told, ['1: >2 invalidate *1 a', '1: >2 invalidate *1 b']);
    assert.equal(tracking.counts.keys, 2);
  });

  it('are told to forget the oldest keys when the limit is lowered, some in each turn', () => {
    const turns: (() => void)[] = [];
    tracking = new KeyTracking({
      settings,
      sessionOf: () => undefined,
      onUse: () => {},
      flushes: new TurnEndFlush({ atTurnEnd: (callback) => turns.push(callback) }),
    });
    const one = connect(1);
    start(one);
    read(
      one,
      Array.from({ length: 5000 }, (_, at) => String(at)),
    );
    settings.trackingTableMaxKeys = 2;
    tracking.onLimitChange();
    assert.equal(tracking.counts.keys, 3000);
    for (const turn of turns) turn();
    assert.equal(tracking.counts.keys, 2);
    assert.equal(told.at(-1), '1: >2 invalidate *1 4997');
  });

  it('are told once of a flush that several groups report, unless they have read meanwhile', () => {
    const [one, two] = [connect(1), connect(2)];
    start(one);
    start(two);
    const flush = (group: number): string[] => {
      tracking.onFlushOf(group);
      tracking.onChanged('all', undefined);
      return told.splice(0).map((message) => message.slice(0, 1));
    };
    assert.deepEqual(flush(1), ['1', '2']);
    read(two, ['a']);
    assert.deepEqual([flush(2), flush(3), flush(2)], [['2'], [], ['1', '2']]);
  });

  it('must forget at once what nobody will tell them about', () => {
    const [one, two] = [connect(1), connect(2)];
    start(one);
    start(two, { isBroadcast: true }, '');
    read(one, ['a'], true);
    read(two, ['a'], true);
    assert.deepEqual(told, ['1: >2 invalidate *1 a', '2: >2 invalidate *1 a']);
    assert.equal(tracking.counts.keys, 0);
  });

  it('get one message for the keys of a command with their prefix, in order', () => {
    const [one, two] = [connect(1), connect(2)];
    start(one, { isBroadcast: true }, 'a');
    start(two, { isBroadcast: true, isNoLoop: true }, 'a', 'b');
    tracking.onChanged(['a2', 'b1', 'a1', 'c', 'a2'], undefined);
    tracking.onChanged(['a3'], two);
    assert.deepEqual(told, [
      '1: >2 invalidate *2 a1 a2',
      '2: >2 invalidate *2 a1 a2',
      '2: >2 invalidate *1 b1',
      '1: >2 invalidate *1 a3',
    ]);
  });

  it('may name another client, which with RESP2 has to be a subscriber', () => {
    const [one, other] = [connect(1, 2), connect(2, 2)];
    start(one, { redirect: 2 });
    read(one, ['a', 'b', 'c']);
    tracking.onChanged(['a'], undefined);
    assert.deepEqual(told, []);
    other.subscriptions = new ClientSubscriptions();
    tracking.onChanged(['b'], undefined);
    assert.deepEqual(told, ['2: *3 message __redis__:invalidate *1 b']);
    sessions.delete(2);
    one.protocol = 3;
    tracking.onChanged(['c'], undefined);
    assert.equal(told[1], '1: >2 tracking-redir-broken :2');
    assert.equal(one.tracking?.isRedirectBroken, true);
  });

  it('must forget everything when changes may have been missed', () => {
    const one = connect(1);
    start(one);
    read(one, ['a', 'b']);
    const two = connect(2);
    start(two, { isBroadcast: true }, 'a');
    tracking.forgetAll();
    tracking.onChanged(['a'], undefined);
    assert.deepEqual(told, [
      '1: >2 invalidate *2 a b',
      '2: >2 invalidate _',
      '2: >2 invalidate *1 a',
    ]);
    assert.equal(tracking.counts.items, 0);
  });

  it('must forget everything when they have read too many keys to name', () => {
    const one = connect(1);
    start(one);
    const names = Array.from({ length: 10_001 }, (_, at) => String(at));
    read(one, names);
    tracking.forgetAll();
    assert.deepEqual(
      told.map((message) => message.slice(0, 30)),
      ['1: >2 invalidate *10000 1 2 3 ', '1: >2 invalidate _'],
    );
  });

  it('do not keep a value whose reply comes after the order to forget, and with a change', async () => {
    const cache = new BasicClientSideCache({ ttl: 0, maxEntries: 0, evictPolicy: 'LRU' });
    const one = connect(1);
    one.client!.push = ({ reply }) => {
      const [, names] = (reply as unknown as { items: [string, Buffer[] | null] }).items;
      for (const name of names ?? [null]) cache.invalidate(name);
    };
    start(one);
    const arrived: ((value: string) => void)[] = [];
    const command = { redisArgs: ['GET', 'a'], keys: ['a'], preserve: undefined } as never;
    const send = () => new Promise<string>((resolve) => arrived.push(resolve));
    const get = () => cache.handleCache({} as never, command, send as never, undefined, undefined);
    const value = get();
    tracking.forgetAll();
    read(one, ['a']);
    arrived[0]!('old');
    tracking.onChanged(['a'], undefined);
    assert.equal(await value, 'old');
    void get();
    assert.equal(arrived.length, 2, 'The client has kept the old value');
  });

  it('may read any number of keys in a transaction', () => {
    const gate = new Gate();
    const client = gate.connect();
    client.connection.session.tracking = new ClientTracking();
    assert.equal(client.send('MULTI', `MGET${' k'.repeat(200_000)}`), '+OK +QUEUED');
    gate.harness.machine.close();
    removeDirectories();
  });

  it('are not told of keys that a script is only given, alone or in a transaction', () => {
    const gate = new Gate();
    gate.harness.raiseVersion();
    const client = gate.connect();
    client.connection.session.tracking = new ClientTracking();
    client.send('EVAL return(1) 2 {k}a {k}b c', 'SET c 1');
    client.send('MULTI', 'FCALL f 1 {k}d', 'GET {k}e', 'EXEC');
    assert.deepEqual(
      gate.taken.map(({ pending }) => pending.tracked?.names),
      [[], undefined, ['{k}e']],
    );
    gate.harness.machine.close();
    removeDirectories();
  });

  it('cost nothing when there are none', () => {
    const one = connect(1);
    start(one);
    start(one, { isOptIn: true });
    read(one, ['a']);
    tracking.end(one);
    tracking.end(one);
    assert.deepEqual(uses, [true, false]);
    assert.deepEqual(tracking.counts, { clients: 0, keys: 0, items: 0, prefixes: 0 });
  });
});
