import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { keepUsers, usersIn } from '../../../../../src/backup/offline/past/users.js';
import { changeUser, defaultUser, newUser, type User } from '../../../../../src/users/index.js';

describe('The users of a backup', () => {
  const ada = changeUser(newUser('ada'), ['on', `#${'a'.repeat(64)}`, '%R~a*', '(~b db=1)']);
  let directory: string;

  function kept(...users: readonly object[]): readonly User[] | undefined {
    keepUsers(directory, JSON.stringify({ format: 1, users }));
    return usersIn([directory]);
  }

  beforeEach(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-users-'));
  });
  afterEach(() => fs.rmSync(directory, { recursive: true }));

  it('are those that were kept', () => {
    const users = [ada, defaultUser('secret')];
    assert.deepEqual(kept(...users), users);
  });

  it('are refused when a server could not check their logins or keys', () => {
    const [root] = ada.grants;
    const damaged = [
      { ...ada, passwords: ['secret'] },
      { ...ada, grants: [{ ...root, keys: ['a*'] }] },
      { ...ada, grants: [] },
    ];
    for (const user of damaged) assert.throws(() => kept(user), /users\.json": it is damaged/);
  });
});
