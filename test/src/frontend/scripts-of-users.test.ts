// Scripts of users who may not do everything, from the client's port into the log.

import assert from 'node:assert/strict';
import { commandRights } from '../../../src/frontend/acl/command-rights.js';
import type { Session } from '../../../src/frontend/connection/session.js';
import { changeUser, KnownUser, newUser } from '../../../src/users/index.js';
import { removeDirectories } from '../../sqlite-sm/machine-fixture.js';
import { ScriptedProxy } from './base-port/scripted-groups.js';
import { type Client, Gate } from './scripted-gate.js';

const noKey = '-ERR ACL failure in script: No permissions to access a key';
const script = (command: string): string[] => [command, `return redis.pcall('GET', 'b')`, '0'];

/** The user may only use the key a, or other ones. */
function limit(session: Session, patterns = ['a']): void {
  const rules = ['on', '+@all', ...patterns.map((pattern) => `~${pattern}`)];
  session.user = new KnownUser(changeUser(newUser('ada'), rules), commandRights);
}

describe('The script of a user who may not do everything', () => {
  describe('at a replica', () => {
    let gate: Gate;
    let client: Client;
    beforeEach(() => {
      gate = new Gate();
      gate.harness.raiseVersion();
      client = gate.connect();
      limit(client.connection.session);
    });
    afterEach(() => {
      gate.harness.machine.close();
      removeDirectories();
    });

    it('is checked in an entry, and others are not', () => {
      const other = gate.connect();
      client.sendWords(...script('EVAL'));
      other.sendWords(...script('EVAL'));
      gate.commit();
      assert.equal(client.take(), noKey);
      assert.equal(other.take(), '$-1');
    });

    it('is checked when it only reads, behind a write, too', () => {
      client.sendWords(...script('EVAL_RO'));
      gate.confirm();
      assert.equal(client.take(), noKey);
      client.sendWords('INCR', 'a');
      client.sendWords(...script('EVAL_RO'));
      gate.commit();
      assert.equal(client.take(), `:1 ${noKey}`);
    });

    it('is checked in a transaction, at a follower, too', () => {
      client.sendWords('MULTI');
      client.sendWords(...script('EVAL_RO'));
      client.sendWords('EXEC');
      gate.commit();
      assert.equal(client.take(), `*1 ${noKey}`);
      gate.follow();
      client.sendWords('READONLY');
      client.sendWords('MULTI');
      client.sendWords(...script('EVAL_RO'));
      client.sendWords('EXEC');
      gate.confirm();
      assert.equal(client.take(), `*1 ${noKey}`);
    });

    it('has the rights that the user has when EXEC comes', () => {
      client.sendWords('MULTI');
      client.sendWords(...script('EVAL'));
      limit(client.connection.session, ['a', 'b']);
      client.sendWords('EXEC');
      gate.commit();
      assert.equal(client.take(), '*1 $-1');
    });

    it('is refused when what the user may do is too long', () => {
      const patterns = Array.from({ length: 200 }, (_, at) => at + 'a'.repeat(1000));
      limit(client.connection.session, patterns);
      assert.match(client.sendWords(...script('EVAL')), /^-ERR this user has too many rules/);
      assert.equal(gate.taken.length, 0);
    });
  });

  describe('at a proxy', () => {
    let proxy: ScriptedProxy;
    beforeEach(() => {
      proxy = new ScriptedProxy([0, 16383]);
      proxy.groups[0]!.harness.raiseVersion();
    });
    afterEach(() => {
      proxy.close();
      removeDirectories();
    });

    it('is checked by the group, as a write, as a read and in a transaction', () => {
      const client = proxy.client();
      limit(client.session);
      assert.equal(client.askWords(script('EVAL')), noKey);
      assert.equal(client.askWords(script('EVAL_RO')), noKey);
      assert.equal(client.askWords(['MULTI'], script('EVAL'), ['EXEC']), `+OK +QUEUED *1 ${noKey}`);
      assert.equal(proxy.client().askWords(script('EVAL')), '$-1');
    });

    it('is refused while a server of the group does not know users', () => {
      proxy.groups[0]!.knownVersion = 4;
      const client = proxy.client();
      limit(client.session);
      const refused = /^-ERR this user may not do everything, and can run scripts only when/;
      assert.match(client.askWords(script('EVAL')), refused);
      assert.match(client.askWords(script('EVAL_RO')), refused);
      const exec = client.askWords(['MULTI'], script('EVAL'), ['EXEC']);
      assert.match(exec, /ERR this user may not do everything/);
      assert.equal(client.askWords(['GET', 'a']), '$-1');
      assert.equal(proxy.client().askWords(script('EVAL')), '$-1');
    });
  });
});
