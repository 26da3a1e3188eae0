// Server commands have the limits and pauses of data commands, also inside EXEC.

import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { replyTooLong } from '../../../../sqlite-sm/index.js';
import { changeUser, defaultUser, hashedRules, newUser } from '../../../../src/users/index.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type Client, Gate } from '../scripted-gate.js';

const times = <Item>(count: number, item: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => item(at));

describe('Long work of one client', () => {
  let gate: Gate;
  let busy: Client;
  let other: Client;

  beforeEach(() => {
    gate = new Gate();
    [busy, other] = [gate.connect(), gate.connect()];
  });
  afterEach(() => {
    gate.harness.machine.close();
    removeDirectories();
  });

  /** From now on each reading of the clock takes a quarter of a turn. */
  function slowDown(): void {
    gate.microsecondsOfCommand = 250;
  }

  async function untilIdle(...clients: Client[]): Promise<number> {
    let turns = 0;
    const isBusy = ({ connection }: Client) => connection.isGivingWay;
    for (; clients.some(isBusy); turns += 1) await nextTurn();
    return turns;
  }

  describe('in a transaction of server commands', () => {
    const echoes = times(20, (at) => `ECHO ${at % 10}`);
    const echoed = times(20, (at) => `$1 ${at % 10}`).join(' ');

    it('lets others run, who see all of its writes, and keeps its order', async () => {
      busy.send('MULTI', 'SET {a}1 x', ...echoes, 'SELECT 2', 'SET {a}2 y', 'EXEC', 'PING');
      slowDown();
      gate.commit();
      const first = busy.take();
      assert.equal(first, '*23 +OK $1 0 $1 1 $1 2 $1 3');
      other.send('SELECT 2', 'GET {a}2');
      gate.confirm();
      assert.equal(other.take(), '$1 y');
      await untilIdle(busy);
      assert.equal(`${first} ${busy.take()}`, `*23 +OK ${echoed} +OK +OK +PONG`);
    });

    it('answers with errors beyond the reply limit, and still has its effects', async () => {
      const name = 'n'.repeat(1024 * 1024);
      let [byteLength, tail] = [0, ''];
      busy.send(`CLIENT SETNAME ${name}`, 'MULTI', ...times(1000, () => 'CLIENT GETNAME'));
      busy.socket.write = (bytes) => {
        byteLength += bytes.length;
        tail = bytes.toString('latin1', Math.max(0, bytes.length - 200));
        return true;
      };
      busy.send('CLIENT SETNAME short', 'EXEC');
      assert((await untilIdle(busy)) >= 99);
      assert(byteLength > 99 * name.length && byteLength < 100 * name.length, String(byteLength));
      assert(tail.endsWith(`-${replyTooLong.text}\r\n`));
      assert.equal(busy.connection.session.name, 'short');
      assert.equal(gate.statistics.of('client|getname').calls, 100);
    });

    it('has no message of others between its own', async () => {
      const [subscriber, third] = [gate.connect(), gate.connect()];
      subscriber.send('SUBSCRIBE c');
      busy.send('MULTI', 'PUBLISH c 1', ...echoes, 'PUBLISH c 2');
      third.send('MULTI', 'PUBLISH c 3');
      slowDown();
      busy.send('EXEC');
      assert.equal(other.send('PUBLISH c 3'), '');
      third.send('EXEC');
      await untilIdle(busy, other, third);
      await nextTurn();
      assert.deepEqual(subscriber.take().match(/(?<=c \$1 )\d/g), ['1', '2', '3', '3']);
      assert.equal(other.take(), ':1');
    });

    it('publishes the rest when its client leaves, and subscribes to nothing', async () => {
      other.send('SUBSCRIBE c');
      busy.send('MULTI', 'PUBLISH c 1', ...echoes, 'SUBSCRIBE d', 'PUBLISH c 2');
      slowDown();
      busy.send('EXEC');
      busy.socket.destroy();
      await untilIdle(busy);
      await nextTurn();
      assert.deepEqual(other.take().match(/(?<=c \$1 )\d/g), ['1', '2']);
      assert.equal(gate.subscriptions.count('channel'), 1);
      assert.equal(gate.connect().send('PUBLISH c 3'), ':1');
    });
  });

  it('pauses in CONFIG GET between patterns, and counts it once', async () => {
    const patterns = [...times(40, (at) => `*x${at}*`), 'maxclient?'];
    const expected = other.send('CONFIG GET maxclients');
    slowDown();
    assert.equal(busy.send(`CONFIG GET ${patterns.join(' ')}`, 'PING'), '');
    assert((await untilIdle(busy)) >= 9);
    assert.equal(busy.take(), `${expected} +PONG`);
    assert.equal(gate.statistics.of('config|get').calls, 2);
  });

  it('refuses patterns that would take seconds', () => {
    const pattern = `*[${'a'.repeat(600)}]`;
    const commands = [
      'CONFIG GET',
      'COMMAND LIST FILTERBY PATTERN',
      'PUBSUB CHANNELS',
      'PSUBSCRIBE',
    ];
    for (const command of commands) {
      assert.match(busy.send(`${command} ${pattern}`), /^-ERR a pattern may have up to 512 /);
    }
    assert.equal(busy.send(`PUBSUB CHANNELS ${'a'.repeat(5000)}*`), '*0');
  });

  it('compares 20,000 prefixes for tracking without comparing each pair', () => {
    const prefixes = times(20_000, (at) => `PREFIX p${at}:`).join(' ');
    const { startsWith } = String.prototype;
    let comparisons = 0;
    String.prototype.startsWith = function (this: string, text: string) {
      comparisons += 1;
      return startsWith.call(this, text);
    };
    try {
      assert.equal(busy.send(`CLIENT TRACKING ON BCAST ${prefixes}`), '+OK');
    } finally {
      String.prototype.startsWith = startsWith;
    }
    assert(comparisons < 40_000, String(comparisons));
    for (const prefix of ['p777', 'p777:', 'p777:x']) {
      assert.match(busy.send(`CLIENT TRACKING ON BCAST PREFIX ${prefix}`), /^-ERR .*'p777/);
    }
    assert.equal(busy.send('CLIENT TRACKING ON BCAST PREFIX q'), '+OK');
  });

  describe('in the check of a user with many patterns', () => {
    const keys = times(20, (at) => `{k}999:${at}`).join(' ');

    function setRules(...rules: string[]): void {
      const all = hashedRules(['on', '>pw', '+@all', ...rules]);
      gate.users.replace([defaultUser(''), changeUser({ ...newUser('ada'), madeAt: 1 }, all)]);
    }

    beforeEach(() => {
      setRules(...times(1000, (at) => `~{k}${at}:*`), ...times(1000, (at) => `&{k}${at}:*`));
      assert.equal(busy.send('AUTH ada pw'), '+OK');
      slowDown();
    });

    it('pauses, and then takes the command', async () => {
      assert.equal(busy.send(`EXISTS ${keys}`), '');
      assert.equal(gate.reads.length, 0);
      assert((await untilIdle(busy)) >= 5);
      gate.confirm();
      assert.equal(busy.take(), ':0');
    });

    for (const [command, what] of [
      ['EXISTS', 'key'],
      ['SUBSCRIBE', 'channel'],
    ]) {
      it(`pauses, and refuses a last ${what} that no pattern allows`, async () => {
        assert.equal(busy.send(`${command} ${keys} {k}other`), '');
        await untilIdle(busy);
        assert.equal(busy.take(), `-NOPERM No permissions to access a ${what}`);
        assert.equal(gate.reads.length, 0);
      });
    }
  });
});
