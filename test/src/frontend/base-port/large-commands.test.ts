// Commands of any size below the limit, and what comes behind them.

import assert from 'node:assert/strict';
import { frameKind } from '../../../../src/link/messages.js';
import type { PendingCommand } from '../../../../src/link/pending-command.js';
import { SentCommands } from '../../../../src/link/sent-commands.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { ScriptedProxy } from './scripted-groups.js';

const MiB = 1024 * 1024;

describe('The memory of sent commands', () => {
  const pending = { connection: { session: {} } } as PendingCommand;

  it('is given back when they are answered, whatever their sizes and the order', () => {
    for (const sizes of [
      [64 * 1024],
      [16 * MiB],
      [10, 16 * MiB],
      [16 * MiB, 10],
      [MiB, 40 * MiB],
    ]) {
      for (const order of [sizes.keys(), [...sizes.keys()].toReversed()]) {
        const sent = new SentCommands();
        for (const size of sizes) sent.reserve(size, pending, frameKind.command);
        for (const at of order) sent.remove(at + 1);
        assert(sent.byteLength <= 64 * 1024, `${sent.byteLength} bytes are kept of ${sizes}`);
        sent.reserve(10, pending, frameKind.command);
        assert.equal(sent.byteLength, 64 * 1024);
      }
    }
  });
});

describe('A proxy that was given a large command', () => {
  const value = 'x'.repeat(9 * MiB);
  let proxy: ScriptedProxy;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 16383]);
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  for (const [name, commands, answers] of [
    ['SET', [`SET a ${value}${value}`], '+OK'],
    ['MSET', [`MSET a ${value} b ${value}`], '+OK'],
    ['APPEND', [`APPEND a ${value}${value}`], `:${18 * MiB}`],
    [
      'EXEC',
      ['MULTI', `SET a ${value}`, `SET b ${value}`, 'EXEC'],
      '+OK +QUEUED +QUEUED *2 +OK +OK',
    ],
    ['EXISTS', [`EXISTS ${`${'k'.repeat(60_000)} `.repeat(300)}a`], ':0'],
  ] as const) {
    it(`answers what comes behind ${name}`, () => {
      const [client, other] = [proxy.client(), proxy.client()];
      assert.equal(client.ask(...commands), answers);
      assert.equal(client.ask('SET k 1', 'GET k'), '+OK $1 1');
      assert.equal(other.ask('INCR k'), ':2');
    });
  }

  it('answers many clients with such commands at the same time', () => {
    const clients = Array.from({ length: 4 }, () => proxy.client());
    for (const [at, client] of clients.entries()) client.send(`SET k${at} ${value}`, 'INCR n');
    proxy.world.run(1000);
    const numbers = clients.map((client) => Number(/^\+OK :(\d)$/.exec(client.take())![1]));
    assert.deepEqual(numbers.toSorted(), [1, 2, 3, 4]);
  });

  it('waits for one that takes long to arrive, and sends it once', () => {
    // Four seconds, in which the leader can answer nothing else.
    proxy.bytesPerMs = (9 * MiB) / 4000;
    const client = proxy.client();
    client.send(`APPEND a ${value}`);
    proxy.world.run(6000);
    assert.equal(client.take(), `:${9 * MiB}`);
    assert.deepEqual(
      proxy.events.filter((text) => text.startsWith('lost')),
      [],
    );
  });
});
