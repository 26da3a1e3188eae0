import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { applyVersionMax, keySlot, raiseVersionArgs } from '../../../../sqlite-sm/index.js';
import { packRelease, twoPhaseArgs } from '../../../../sqlite-sm/internal.js';
import { ReadBatcher } from '../../../../src/frontend/read-batcher.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, type ScriptedGroup, ScriptedProxy } from './scripted-groups.js';

describe('A base port with the leader in its process', () => {
  let proxy: ScriptedProxy;
  let group: ScriptedGroup;
  let client: PlainClient;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 16383]);
    proxy.isLocal = true;
    group = proxy.groups[0]!;
    group.harness.run(...raiseVersionArgs(applyVersionMax));
    client = proxy.client();
    assert.equal(client.ask('MSET a 1 b 2 c 3', 'RPUSH list x'), '+OK :1');
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  function later(): string {
    proxy.world.run(1000);
    return client.take();
  }

  /** Returns the function that unlocks the slot. */
  function lock(name: string): () => void {
    const slots = [keySlot(Buffer.from(name))];
    const hold = twoPhaseArgs.hold({ batchId: 'r', coordinator: 1, slots, parts: [] });
    const slotLock = group.harness.run(...hold) as number;
    return () =>
      group.harness.run(...twoPhaseArgs.release(packRelease({ lock: slotLock, parts: [] })));
  }

  for (const fate of ['kept', 'lost'] as const) {
    it(`executes writes once when they are ${fate} by a remote successor`, () => {
      group.leader!.isStalled = true;
      assert.equal(client.ask('INCR a', 'GET a', 'INCR a'), '');
      proxy.isLocal = false;
      group.lead(1, fate);
      assert.equal(later(), ':2 $1 2 :3');
      assert.equal(client.ask('GET a'), '$1 3');
    });
  }

  it('sends unanswered reads to a remote successor', () => {
    client.send('GET a', 'GET b', 'GET c');
    proxy.world.run(0);
    assert.equal(group.leader!.readCount, 1);
    proxy.isLocal = false;
    group.lead(1);
    assert.equal(later(), '$1 1 $1 2 $1 3');
  });

  it('appends a write at once, unless an earlier command waits for the end of the turn', () => {
    client.send('INCR a', 'MSET a 7 b 7', 'INCR a');
    assert.equal(group.leader!.taken.length, 1);
    assert.equal(later(), ':2 +OK :8');
  });

  it('resends writes to a local successor before one that has waited for it', () => {
    group.leader!.isStalled = true;
    client.ask('INCR a');
    group.leader!.pendingBytes = Number.POSITIVE_INFINITY;
    client.ask('INCR a');
    group.lead(1, 'kept');
    client.send('INCR a');
    assert.equal(later(), ':2 :3 :4');
  });

  it('refuses writes that add data on a full disk', () => {
    group.leader!.disk.isLow = true;
    assert.match(client.ask('SET a 5', 'LPOP list', 'GET a'), /^-MISCONF .* \$1 x \$1 1$/);
  });

  it('does not log a write for a slot that the group has given away', () => {
    group.owns = () => false;
    assert.equal(client.ask('SET a 5'), '');
    assert.equal(String(group.harness.run('GET', 'a')), '1');
  });

  it('keeps writes in order behind a locked slot', () => {
    const unlock = lock('a');
    assert.equal(client.ask('INCR a', 'INCR b'), '');
    assert.equal(String(group.harness.run('GET', 'b')), '2');
    unlock();
    assert.equal(later(), ':2 :3');
  });

  describe('and reads of several clients', () => {
    let clients: PlainClient[];

    beforeEach(() => {
      clients = Array.from({ length: 40 }, () => proxy.client());
    });

    /** One line for each client, while another read is waiting. */
    function send(...lines: string[]): void {
      client.send('STRLEN a');
      for (const [at, line] of lines.entries()) clients[at]!.send(line);
    }

    function replies(milliseconds = 1000): string[] {
      proxy.world.run(milliseconds);
      return clients.map((each) => each.take()).filter((text) => text !== '');
    }

    it('confirms them together, and answers each client', () => {
      send(...clients.map((_, at) => ['GET b', 'LLEN list', 'GET d', 'GET c'][at % 4]!));
      assert.deepEqual(replies(), Array(10).fill(['$1 2', ':1', '$-1', '$1 3']).flat());
      assert.equal(group.leader!.readCount, 2);
      assert.equal(proxy.statistics.of('get').calls, 30);
      assert.equal(proxy.statistics.of('llen').calls, 10);
    });

    it('does not add a read to a batch whose confirmation is under way', () => {
      send('GET a');
      proxy.world.run(1);
      clients[1]!.send('GET b');
      assert.deepEqual(replies(), ['$1 1', '$1 2']);
      assert.equal(group.leader!.readCount, 3);
    });

    it('keeps the database and the protocol of each client', () => {
      clients[0]!.ask('SELECT 1');
      clients[1]!.session.protocol = 3;
      send('GET a', 'GET d', 'GET a');
      assert.deepEqual(replies(), ['$-1', '_', '$1 1']);
    });

    it('answers the others while one waits for a lock, or has left', () => {
      const unlock = lock('b');
      send('GET b', 'GET a', 'GET c');
      clients[1]!.socket.emit('close');
      assert.deepEqual(replies(100), ['$1 3']);
      unlock();
      assert.deepEqual(replies(), ['$1 2']);
    });

    it('answers them before it closes their connections, even if they have to wait', () => {
      const unlock = lock('b');
      send('GET b', 'GET c');
      for (const { session } of clients) session.isClosing = true;
      clients[0]!.send('GET a');
      assert.deepEqual(replies(100), ['$1 3']);
      unlock();
      assert.deepEqual(replies(), ['$1 2']);
      assert(clients[0]!.socket.isDestroyed && clients[1]!.socket.isDestroyed);
    });

    for (const isSent of [false, true]) {
      it(`asks the next leader ${isSent ? 'after' : 'before'} the batch is sent`, () => {
        send('GET b', 'GET c');
        if (isSent) proxy.world.run(0);
        proxy.isLocal = false;
        group.lead(1);
        assert.deepEqual(replies(), ['$1 2', '$1 3']);
      });
    }

    it('reads nothing for a client that is not authenticated', () => {
      clients[1]!.session.isAuthenticated = false;
      send('GET a', 'GET a');
      assert.match(replies().join(), /^\$1 1,-NOAUTH/);
    });

    it('names the client of a slow read', () => {
      group.leader!.readMicroseconds = 20_000;
      clients[1]!.session.name = 'second';
      send('GET b', 'GET c');
      replies();
      const { clientName, args } = proxy.slowLog.latest(1)[0]!;
      assert.deepEqual([clientName, args.join(' ')], ['second', 'GET c']);
    });
  });

  describe('and a pipeline that repeats a read', () => {
    it('confirms it once, and counts every read', () => {
      const lines = Array.from({ length: 40 }, (_, at) => `GET ${'abcd'[at % 4]}`);
      assert.equal(client.ask(...lines), Array(10).fill('$1 1 $1 2 $1 3 $-1').join(' '));
      assert.equal(group.leader!.readCount, 1);
      assert.equal(proxy.statistics.of('get').calls, 40);
    });

    it('answers and counts errors at any position', () => {
      const replies = client.ask('GET a', 'GET list', 'GET b');
      assert.match(replies, /^\$1 1 -WRONGTYPE [^$]* \$1 2$/);
      assert.match(client.ask('GET list', 'GET b'), /^-WRONGTYPE [^$]* \$1 2$/);
      assert.match(client.ask('GET a b', 'GET b c'), /^-ERR wrong number.* -ERR wrong number/);
      const { calls, failedCalls, rejectedCalls } = proxy.statistics.of('get');
      assert.deepEqual([calls, failedCalls, rejectedCalls], [5, 2, 2]);
    });

    it('batches it unless it always runs in slices', () => {
      const isBatched = (line: string): boolean => {
        const add = mock.method(ReadBatcher.prototype, 'add');
        client.ask(line, line);
        const isTaken = add.mock.calls.some(({ result }) => result !== undefined);
        add.mock.restore();
        return isTaken;
      };
      for (const name of ['SRANDMEMBER', 'HRANDFIELD', 'ZRANDMEMBER', 'VRANDMEMBER'])
        assert(isBatched(`${name} d`), name);
      for (const line of ['VSIM d ELE e', 'VLINKS d e']) assert(!isBatched(line), line);
    });

    it('takes no other command for a repetition', () => {
      assert.equal(client.ask('GET a', 'GET b', 'DEL a', 'GET a'), '$1 1 $1 2 :1 $-1');
    });

    it('answers it before commands that arrive later', () => {
      client.send('GET a', 'GET b');
      assert.equal(client.ask('SET b 9', 'GET b'), '$1 1 $1 2 +OK $1 9');
    });

    it('answers it after the client has closed its side', () => {
      client.send('GET a', 'GET b', 'GET c');
      client.socket.emit('end');
      assert.equal(later(), '$1 1 $1 2 $1 3');
      assert(client.socket.isDestroyed);
    });

    it('answers each read once if the link is lost after the batch has run', () => {
      group.replyWith = (reply) => {
        group.replyWith = (each) => each;
        group.leader!.port.stop();
        return reply;
      };
      client.send('GET a', 'GET b', 'GET c');
      assert.equal(later(), '$1 1 $1 2 $1 3');
      assert.equal(client.ask('GET b'), '$1 2');
    });

    it('waits at a locked slot', () => {
      const unlock = lock('b');
      assert.equal(client.ask('GET a', 'GET b', 'GET c'), '$1 1');
      unlock();
      assert.equal(later(), '$1 2 $1 3');
    });

    it('commits a newer stamp before it reports that a key has expired', () => {
      client.ask('PEXPIRE b 10');
      group.harness.nowMs += 20;
      assert.equal(client.ask('GET a', 'GET b', 'GET c'), '$1 1 $-1 $1 3');
      assert.equal(group.harness.machine.lastStamp, group.harness.nowMs);
    });

    it('ends the batch when it has a megabyte of replies', () => {
      const value = 'x'.repeat(600_000);
      client.ask(`SET a ${value}`);
      assert.equal(client.ask('GET a', 'GET a', 'GET b'), `${`$600000 ${value} `.repeat(2)}$1 2`);
      assert.equal(group.leader!.readCount, 2);
    });

    it('ends the batch after 4 ms of reads', () => {
      group.leader!.readMicroseconds = 3000;
      assert.equal(client.ask('GET a', 'GET b', 'GET c'), '$1 1 $1 2 $1 3');
      assert.equal(group.leader!.readCount, 2);
    });

    it('holds it during CLIENT PAUSE ALL', () => {
      const other = proxy.client();
      assert.equal(other.ask('CLIENT PAUSE 5000 ALL'), '+OK');
      client.send('GET a', 'GET b');
      assert.equal(later(), '');
      assert.equal(group.leader!.readCount, 0);
    });

    it('shows it to a monitor', () => {
      const monitor = proxy.client();
      assert.equal(monitor.ask('MONITOR'), '+OK');
      assert.equal(client.ask('GET a', 'GET b'), '$1 1 $1 2');
      monitor.session.client!.sendPushes!();
      assert.match(monitor.take(), /"a".*"b"/);
    });

    it('counts no use of the keys after CLIENT NO-TOUCH', () => {
      group.harness.machine.usage.measureUses({
        measure: 'frequency',
        logFactor: 0,
        decayMinutes: 0,
      });
      const usesAfterReads = (): unknown => {
        client.ask('GET a', 'GET a');
        return group.harness.read('OBJECT', 'FREQ', 'a');
      };
      const uses = usesAfterReads();
      assert.notEqual(usesAfterReads(), uses);
      assert.equal(client.ask('CLIENT NO-TOUCH ON'), '+OK');
      assert.equal(usesAfterReads(), usesAfterReads());
    });

    it('skips one reply after CLIENT REPLY SKIP', () => {
      client.ask('CLIENT REPLY SKIP');
      assert.equal(client.ask('GET a', 'GET b'), '$1 2');
    });
  });
});
