// What users may not do at a port, and what happens to their connections when that changes.

import assert from 'node:assert/strict';
import { takeUser } from '../../../src/frontend/acl/user-changes.js';
import { changeUser, defaultUser, hashedRules, newUser } from '../../../src/users/index.js';
import { type Client, Gate } from './scripted-gate.js';

describe('Users at a port', () => {
  let gate: Gate;

  /** Replaces all users but `default`: `name rule …` for each. */
  function setUsers(...lines: string[]): void {
    const users = lines.map((line) => {
      const [name, ...rules] = line.split(' ') as [string, ...string[]];
      // Without `madeAt` it would be a user of `aclfile`, and not of the cluster.
      return changeUser({ ...newUser(name), madeAt: 1 }, hashedRules(['on', '>pw', ...rules]));
    });
    gate.users.replace([defaultUser(''), ...users]);
    for (const { connection } of gate.clients) {
      takeUser(connection, gate);
    }
  }

  function login(name: string): Client {
    const client = gate.connect();
    assert.equal(client.send(`AUTH ${name} pw`), '+OK');
    return client;
  }

  beforeEach(() => {
    gate = new Gate();
  });

  it('are refused what they may not do, in the words of Redis', () => {
    setUsers('ada ~a* %R~r* &news +@all -del -config|set db=0,1');
    const ada = login('ada');
    assert.equal(ada.send('ACL WHOAMI'), '$3 ada');
    assert.equal(ada.send('DEL a'), "-NOPERM User ada has no permissions to run the 'del' command");
    assert.equal(
      ada.send('CONFIG SET timeout 0'),
      "-NOPERM User ada has no permissions to run the 'config|set' command",
    );
    assert.equal(ada.send('GET b'), '-NOPERM No permissions to access a key');
    assert.equal(ada.send('SET r x'), '-NOPERM No permissions to access a key');
    assert.equal(ada.send('WATCH b'), '-NOPERM No permissions to access a key');
    assert.equal(ada.send('PUBLISH other x'), '-NOPERM No permissions to access a channel');
    assert.equal(ada.send('SUBSCRIBE news other'), '-NOPERM No permissions to access a channel');
    assert.equal(ada.send('SELECT 2'), '-NOPERM No permissions to access database');
    assert.equal(
      ada.send('SORT a BY w*'),
      '-ERR BY option of SORT denied due to insufficient ACL permissions.',
    );
    assert.equal(ada.send('SELECT 1'), '+OK');
    assert.equal(ada.send('PUBLISH news x'), ':0');
    assert.equal(gate.taken.length + gate.reads.length, 0, 'nothing has come to the log');
    assert.equal(ada.send('SET a x'), '');
    assert.equal(gate.taken.length, 1);
  });

  it('are told of a key that is missing', () => {
    setUsers('ada ~a* +@all');
    const wrongArity = "-ERR wrong number of arguments for 'memory|usage' command";
    const ada = login('ada');
    assert.equal(ada.send('MEMORY USAGE'), wrongArity);
    assert.equal(ada.send('MULTI', 'MEMORY USAGE'), `+OK ${wrongArity}`);
    assert.match(ada.send('EXEC'), /^-EXECABORT/);
  });

  it('are not told of the keys of database 0 without the right to it', () => {
    setUsers('ada ~* +@all db=1', 'bob ~* +@all db=0');
    const refusal = '-NOPERM No permissions to access database';
    for (const line of ['CLUSTER GETKEYSINSLOT 1 9', 'CLUSTER COUNTKEYSINSLOT 1']) {
      assert.equal(gate.connect().send(`ACL DRYRUN bob ${line}`), '+OK');
      assert.equal(login('ada').send('SELECT 1', line), `+OK ${refusal}`);
    }
    assert.deepEqual([gate.accessLog.latest(1)[0]?.object], ['0']);
  });

  it('change functions only in one of their databases, and use shard channels in any', () => {
    setUsers('ada ~* &* +@all db=1');
    gate.harness.raiseVersion();
    const ada = login('ada');
    for (const words of ['FLUSH', 'DELETE lib', 'LOAD code', 'RESTORE bytes']) {
      assert.equal(ada.send(`FUNCTION ${words}`), '-NOPERM No permissions to access database');
    }
    for (const line of ['FUNCTION LIST', 'SCRIPT FLUSH', 'SPUBLISH c x', 'SSUBSCRIBE c']) {
      assert.equal(gate.connect().send(`ACL DRYRUN ada ${line}`), '+OK', line);
    }
    ada.send('SELECT 1', 'FUNCTION FLUSH');
    gate.commit();
    assert.equal(ada.take(), '+OK');
  });

  it('without @blocking may not use WAIT and WAITAOF', () => {
    setUsers('ada +@all -@blocking');
    for (const line of ['WAIT 0 0', 'WAITAOF 0 0 0']) {
      assert.match(login('ada').send(line), /^-NOPERM User ada has no permissions to run/);
    }
  });

  it('without rights may still log in, reset and leave', () => {
    setUsers('eve -@all');
    const eve = login('eve');
    assert.match(eve.send('PING'), /^-NOPERM User eve has no permissions to run the 'ping'/);
    assert.match(eve.send('HELLO 2 AUTH eve pw'), /^\*14/);
    assert.equal(eve.send('RESET'), '+RESET');
    assert.equal(eve.send('ACL WHOAMI'), '$7 default');
  });

  it('need the right to read the keys in the conditions of EXEC', () => {
    setUsers('ada ~a %W~{a}secret +@all');
    const ada = login('ada');
    assert.equal(
      ada.send('MULTI', 'EXEC XX a IFEQ {a}secret guess'),
      '+OK -EXECABORT Transaction discarded because of: NOPERM No permissions to access a key',
    );
    assert.equal(gate.taken.length + gate.reads.length, 0, 'nothing has come to the log');
  });

  it('are refused when they queue, and again at EXEC', () => {
    setUsers('ada ~a ~{a}* +@all');
    const ada = login('ada');
    ada.send('MULTI');
    assert.match(ada.send('SET b x'), /^-NOPERM/);
    assert.match(ada.send('EXEC'), /^-EXECABORT Transaction discarded because of previous errors/);

    assert.equal(ada.send('MULTI', 'SET a x', 'GET {a}2'), '+OK +QUEUED +QUEUED');
    setUsers('ada ~a +@all');
    assert.equal(
      ada.send('EXEC'),
      '-EXECABORT Transaction discarded because of: NOPERM No permissions to access a key',
    );
    assert.equal(
      ada.send('MULTI', 'SET a x', 'PUBLISH c x'),
      '+OK +QUEUED -NOPERM No permissions to access a channel',
    );
    ada.send('DISCARD');

    setUsers('ada ~a* &c +@all');
    assert.equal(ada.send('MULTI', 'SET a x', 'PUBLISH c x'), '+OK +QUEUED +QUEUED');
    assert.equal(ada.send('EXEC'), '');
    setUsers('ada ~a* +@all');
    gate.commit();
    assert.equal(ada.take(), '*2 +OK -NOPERM No permissions to access a channel');
  });

  it('may not run EXEC without the right to it', () => {
    setUsers('ada ~a* +@all -exec');
    const ada = login('ada');
    ada.send('MULTI', 'SET a x');
    assert.match(ada.send('EXEC'), /^-EXECABORT Transaction discarded because of: NOPERM User ada/);
    assert.match(ada.send('EXEC'), /^-NOPERM|^-EXECABORT/);
    assert.equal(gate.taken.length, 0);
  });

  it('stay logged in when they are switched off, and leave when they are removed', () => {
    setUsers('ada +@all ~*', 'bob +@all ~*');
    const [ada, bob] = [login('ada'), login('bob')];
    setUsers('ada +@all ~* off');
    assert.equal(ada.send('PING'), '+PONG');
    assert.match(gate.connect().send('AUTH ada pw'), /^-WRONGPASS/);
    assert.equal(bob.socket.isDestroyed, true);
    assert.equal(ada.socket.isDestroyed, false);
  });

  it('leave when another user of the same name has come at the same time', () => {
    setUsers('ada ~a +@all');
    const [ada, other] = [login('ada'), gate.connect()];
    gate.users.replace(gate.users.all.map((user) => ({ ...user, isOn: true })));
    for (const { connection } of gate.clients) takeUser(connection, gate);
    assert.equal(ada.socket.isDestroyed, false);
    const made = { ...gate.users.find('ada')!.user, madeAt: 7 };
    gate.users.replace([defaultUser(''), made]);
    for (const { connection } of gate.clients) takeUser(connection, gate);
    assert.deepEqual([ada.socket.isDestroyed, other.socket.isDestroyed], [true, false]);
  });

  it('that are removed still get the replies to their commands', () => {
    setUsers('ada +@all ~*');
    const ada = login('ada');
    ada.send('SET a x');
    setUsers();
    assert.equal(ada.socket.isDestroyed, false);
    gate.commit();
    assert.equal(ada.take(), '+OK');
    assert.equal(ada.socket.isDestroyed, true);
  });

  it('lose subscriptions and MONITOR with the right to them', () => {
    setUsers('ada &* +@all', 'bob &news* +@all', 'eve +@all');
    const [ada, bob, eve, other] = [login('ada'), login('bob'), login('eve'), login('bob')];
    ada.send('PSUBSCRIBE news*');
    bob.send('SUBSCRIBE news1');
    other.send('SUBSCRIBE news2');
    eve.send('MONITOR');
    setUsers('ada &news +@all', 'bob &news1 +@all', 'eve +@all -monitor');
    assert.equal(ada.socket.isDestroyed, true);
    assert.equal(bob.socket.isDestroyed, false);
    assert.equal(other.socket.isDestroyed, true);
    assert.equal(eve.socket.isDestroyed, true);
  });

  it('are admitted when the password of default goes away', () => {
    gate = new Gate('secret');
    const client = gate.connect();
    assert.match(client.send('GET a'), /^-NOAUTH/);
    setUsers();
    assert.equal(client.send('PING'), '+PONG');
  });

  it('do not hear of keys that they may not read, and forget those that they had read', async () => {
    setUsers('ada ~a* +@all');
    const ada = login('ada');
    ada.send('HELLO 3');
    ada.send('CLIENT TRACKING ON BCAST');
    gate.tracking.onChanged(['a1', 'b1'], undefined);
    gate.tracking.onChanged(['b2'], undefined);
    await new Promise(setImmediate);
    assert.equal(ada.take(), '>2 $10 invalidate *1 $2 a1');
    setUsers('ada ~b* +@all');
    await new Promise(setImmediate);
    assert.equal(ada.take(), '>2 $10 invalidate _');
    gate.tracking.onChanged(['a1', 'b1'], undefined);
    await new Promise(setImmediate);
    assert.equal(ada.take(), '>2 $10 invalidate *1 $2 b1');
  });

  for (const login of ['AUTH ada pw', 'HELLO 3 AUTH ada pw']) {
    it(`forget the keys that they have read as another user before ${login}`, () => {
      setUsers('ada ~a* +@all');
      const client = gate.connect();
      client.send('HELLO 3', 'CLIENT TRACKING ON');
      assert.match(client.send(login), />2 \$10 invalidate _$/);
      assert.doesNotMatch(client.send(login), /invalidate/);
    });
  }

  it('log in only after their earlier writes, whose invalidations need the earlier rights', () => {
    setUsers('ada ~a* +@all');
    const client = gate.connect();
    client.send('SET b 1', 'AUTH ada pw');
    assert.equal(client.connection.session.userName, 'default');
    gate.commit();
    assert.equal(client.take(), '+OK +OK');
    assert.equal(client.connection.session.userName, 'ada');
  });

  it('hear of keys that they may only write, and have asked for their length', async () => {
    setUsers('ada %W~a* +@all');
    const ada = login('ada');
    ada.send('HELLO 3');
    ada.send('CLIENT TRACKING ON BCAST');
    gate.tracking.onChanged(['a1', 'b1'], undefined);
    await new Promise(setImmediate);
    assert.equal(ada.take(), '>2 $10 invalidate *1 $2 a1');
  });

  it('are in ACL LOG with what they were refused', () => {
    setUsers('ada ~a +@all');
    const ada = login('ada');
    ada.send('GET b');
    ada.send('GET b');
    ada.send('MULTI', 'GET b');
    gate.connect().send('AUTH eve x');
    const log = gate.accessLog.latest(9);
    assert.deepEqual(
      log.map((each) => [each.reason, each.context, each.object, each.userName, each.count]),
      [
        ['auth', 'toplevel', 'AUTH', 'eve', 1],
        ['key', 'multi', 'b', 'ada', 1],
        ['key', 'toplevel', 'b', 'ada', 2],
      ],
    );
    assert.match(log[2]!.clientLine, /^id=1 addr=127.0.0.1:50000 .* cmd=get user=ada /);
  });

  it('cannot fill the memory with what they were refused', () => {
    setUsers('ada ~a +@all');
    const ada = login('ada');
    const long = 'b'.repeat(10_000);
    ada.send(`GET ${long}`);
    ada.send(`PUBLISH ${long} x`);
    ada.send(`AUTH ${long} x`);
    assert.deepEqual(
      gate.accessLog.latest(9).map((each) => [each.reason, each.object.length, each.userName]),
      [
        ['auth', 4, long.slice(0, 1024)],
        ['channel', 1024, 'ada'],
        ['key', 1024, 'ada'],
      ],
    );
  });
});
