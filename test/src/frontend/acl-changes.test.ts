import assert from 'node:assert/strict';
import { commandRights } from '../../../src/frontend/acl/command-rights.js';
import { removeUsers } from '../../../src/frontend/commands/acl-changes.js';
import { Session } from '../../../src/frontend/connection/session.js';
import type { ServerContext } from '../../../src/frontend/server-context.js';
import type { ClusterRequest, UsersStep } from '../../../src/metadata/index.js';
import { Settings } from '../../../src/options/index.js';
import { Users } from '../../../src/users/index.js';
import { defaultOptions } from '../options/default-options.js';

describe('ACL DELUSER', () => {
  let asked: ClusterRequest[];

  function remove(...names: string[]): unknown {
    const context = {
      users: new Users(commandRights),
      settings: new Settings(defaultOptions),
      cluster: { ask: (request: ClusterRequest) => asked.push(request), audit: () => {} },
    };
    const session = new Session({
      id: 1,
      address: '127.0.0.1:1',
      localAddress: '127.0.0.1:2',
      nowMs: 0,
      isAuthenticated: true,
    });
    const args = ['ACL', 'DELUSER', ...names].map((name) => Buffer.from(name, 'latin1'));
    return removeUsers(context as unknown as ServerContext, session, args);
  }

  beforeEach(() => {
    asked = [];
  });

  it('asks the metadata group for names that users may have', () => {
    remove('ada', 'a b', 'a'.repeat(1025), 'bob');
    const [{ changes }] = asked as [UsersStep];
    assert.deepEqual(changes, [{ name: 'ada' }, { name: 'bob' }]);
  });

  it('refuses more names than fit a message', () => {
    const names = Array.from({ length: 17_000 }, (_, at) => `${at}`.padEnd(1024, 'x'));
    assert.match(JSON.stringify(remove(...names)), /at most 16777216 bytes together/);
    assert.deepEqual(asked, []);
  });
});
