import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import type { Answer, ClusterRequest } from '../../../src/metadata/index.js';
import { replacingUsers, usersAfter } from '../../../src/metadata/users-step.js';
import { askAfterFirstUsers, readFirstUsers } from '../../../src/server/first-users.js';
import { defaultUser, restoredUsersName } from '../../../src/users/index.js';

describe('The users of aclfile', () => {
  let directory: string;

  before(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-first-users-'));
  });
  after(() => fs.rmSync(directory, { recursive: true }));

  function read(text: string) {
    const aclfile = join(directory, 'users.acl');
    fs.writeFileSync(aclfile, text);
    return readFirstUsers({ aclfile, bind: '127.0.0.1', requirepass: 'option' }, {});
  }

  it('are the same at this server as in the cluster later', () => {
    for (const text of ['user ada on >pw ~a* +get', 'user ada on\nuser default on >pw +ping']) {
      const { users, step } = read(text)!;
      const later = usersAfter(undefined, step, 7)!.map(({ madeAt: _, ...user }) => user);
      assert.deepEqual(users, later);
    }
  });

  it('must be at least one', () => {
    assert.throws(() => read('# nobody\n'), { name: 'DirectoryError', message: /defines no user/ });
  });

  it('are none when the file changes nothing', () => {
    assert.equal(read('user default on >option ~* &* +@all\n'), undefined);
  });

  it('are those that a restore has left, as far as the options give no others', () => {
    const dir = fs.mkdtempSync(join(directory, 'server-'));
    const options = { dir, aclfile: '', bind: '127.0.0.1', requirepass: '' };
    const restored = (text: string, given: Partial<typeof options> = {}) => {
      fs.writeFileSync(join(dir, restoredUsersName), text);
      return readFirstUsers({ ...options, ...given }, {})?.users;
    };
    const oldPassword = 'user default on >old ~* &* +@all\n';
    assert.deepEqual(restored(oldPassword)?.[0]?.passwords, defaultUser('old').passwords);
    assert.equal(restored(oldPassword, { requirepass: 'new' }), undefined);
    assert.equal(restored('user default off\n', { requirepass: 'new' })?.[0]?.isOn, false);
    const aclfile = join(dir, 'other.acl');
    fs.writeFileSync(aclfile, 'user bob on');
    const names = restored('user ada on', { aclfile })?.map(({ name }) => name);
    assert.deepEqual(names, ['bob', 'default']);
  });

  describe('and a change that a client asks for', () => {
    const first = defaultUser('');
    const change = { kind: 'changeUsers', first, changes: [{ name: 'bob', rules: [] }] } as const;
    const made: Answer = { kind: 'done', value: {} };

    function ask(request: ClusterRequest, answer: Answer, hasUsers = false) {
      const ofFile = read('user ada on')!;
      const events: unknown[] = [];
      const cluster = {
        ask(asked: ClusterRequest, done: (answer: Answer) => void): void {
          events.push(asked === ofFile.step ? 'file' : asked);
          done(answer);
        },
      };
      const known = { cluster, hasUsers: () => hasUsers };
      askAfterFirstUsers(ofFile, known, request, (told) => events.push(told));
      return events;
    }

    it('reach the cluster in this order', () => {
      assert.deepEqual(ask(change, made), ['file', change, made]);
    });

    it('are refused together', () => {
      const refused: Answer = { kind: 'refused', code: 'noLeader', text: 'no leader' };
      assert.deepEqual(ask(change, refused), ['file', refused]);
    });

    it('are independent when the cluster has users, for ACL LOAD, and for other changes', () => {
      assert.deepEqual(ask(change, made, true), [change, made]);
      for (const request of [replacingUsers(first, []), { kind: 'status' } as const]) {
        assert.deepEqual(ask(request, made), [request, made]);
      }
    });
  });
});
