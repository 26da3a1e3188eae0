// Clients that wait for streams whose keys are deleted, replaced or renamed meanwhile.

import assert from 'node:assert/strict';
import type { ScriptedClient } from '../simulation/scripted-client.js';
import { playing, type Scenario } from './scenario.js';

class Readers {
  readonly #cluster: Scenario;
  readonly #writer: ScriptedClient;

  constructor(cluster: Scenario) {
    this.#cluster = cluster;
    this.#writer = cluster.client(cluster.untilLeader());
    this.tell('XADD {k}s 1-0 a b', 'DEL {k}s');
    // Followers hear of the slots, and of streams.
    cluster.run(1_000);
  }

  /** Several commands in one go. */
  tell(...commands: readonly string[]): unknown {
    const asked = commands.map((command) => this.#writer.tell(...command.split(' ')));
    this.#cluster.until('an answer', () => asked.at(-1)!.reply !== undefined);
    return asked.at(-1)!.reply;
  }

  /** One client at the leader's port, one at a follower, and one at a proxy. */
  ask(command: string): { readonly reply: unknown }[] {
    const leader = this.#cluster.untilLeader();
    const [follower, other] = this.#cluster.followers;
    const clients = [this.#cluster.client(leader), this.#cluster.client(other!, 'proxy')];
    if (command.startsWith('XREAD ')) {
      clients.push(this.#cluster.client(follower!));
      clients.at(-1)!.tell('READONLY');
    }
    const asked = clients.map((client) => client.tell(...command.split(' ')));
    this.#cluster.run(500);
    return asked;
  }
}

function repliesOf(asked: readonly { readonly reply: unknown }[]): readonly string[] {
  return [...new Set(asked.map(({ reply }) => JSON.stringify(reply)))];
}

describe('Clients that wait for a stream', () => {
  const entry = (id: string) => JSON.stringify([['{k}s', [[id, ['a', 'b']]]]]);

  const changes = {
    'was replaced in the transaction that wrote to it': [
      'MULTI',
      'XADD {k}s 7-0 a b',
      'DEL {k}s',
      'LPUSH {k}s x',
      'EXEC',
    ],
    'became a string': ['SET {k}s x'],
    'was deleted': ['DEL {k}s'],
    'has another name': ['RENAME {k}s {k}t'],
    'gave way to a list': ['LPUSH {k}l x', 'RENAME {k}l {k}s'],
    'has expired': ['PEXPIRE {k}s 1'],
    'was flushed': ['FLUSHALL'],
    'has lost its group': ['XGROUP DESTROY {k}s g'],
  };
  it(
    'go on waiting, whatever becomes of the key',
    playing({}, (cluster) => {
      const readers = new Readers(cluster);
      for (const [name, commands] of Object.entries(changes)) {
        readers.tell('FLUSHALL', 'XGROUP CREATE {k}s g $ MKSTREAM', 'XADD {k}s 5-0 a b');
        const waiting = readers.ask('XREAD BLOCK 0 STREAMS {k}s $');
        const short = readers.ask('XREAD BLOCK 2000 STREAMS {k}s 5');
        readers.tell(...commands);
        cluster.run(100);
        assert.deepEqual(repliesOf([...waiting, ...short]), [undefined], name);
        cluster.run(2_000);
        assert.deepEqual(repliesOf(short), ['null'], name);
        readers.tell('DEL {k}s', 'XADD {k}s 9-0 a b');
        cluster.run(500);
        assert.deepEqual(repliesOf(waiting), [entry('9-0')], name);
      }
    }),
  );

  it(
    'get what another stream of this name has',
    playing({}, (cluster) => {
      const readers = new Readers(cluster);
      readers.tell('XADD {k}t 6-0 a b');
      const waiting = readers.ask('XREAD BLOCK 0 STREAMS {k}s 5');
      readers.tell('RENAME {k}t {k}s');
      cluster.run(500);
      assert.deepEqual(repliesOf(waiting), [entry('6-0')]);
    }),
  );

  it(
    'wait for the others when one of several has another type',
    playing({}, (cluster) => {
      const readers = new Readers(cluster);
      const waiting = readers.ask('XREAD BLOCK 0 STREAMS {k}s {k}t 5 5');
      readers.tell('SET {k}t x');
      cluster.run(500);
      assert.deepEqual(repliesOf(waiting), [undefined]);
      readers.tell('DEL {k}t', 'XADD {k}s 9-0 a b');
      cluster.run(500);
      assert.deepEqual(repliesOf(waiting), [entry('9-0')]);
    }),
  );

  it(
    'are told when their group is gone',
    playing({}, (cluster) => {
      const readers = new Readers(cluster);
      for (const [name, commands] of Object.entries(changes)) {
        readers.tell('FLUSHALL', 'XGROUP CREATE {k}s g $ MKSTREAM');
        const waiting = readers.ask('XREADGROUP GROUP g c BLOCK 0 STREAMS {k}s >');
        readers.tell(...commands);
        cluster.run(1_000);
        for (const reply of repliesOf(waiting)) {
          assert.match(String(reply), /-(NOGROUP|WRONGTYPE) /, name);
        }
      }
    }),
  );
});
