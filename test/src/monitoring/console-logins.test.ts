import assert from 'node:assert/strict';
import { commandRights } from '../../../src/frontend/index.js';
import { Logins } from '../../../src/monitoring/console/logins.js';
import { Users } from '../../../src/users/index.js';

describe('Logins of the console', () => {
  const users = new Users(commandRights, 'pässword');
  let nowMs: number;
  let logins: Logins;
  const logIn = (password: string, address = 'one') =>
    logins.logIn(new URLSearchParams({ password }), address, { users, onWrongPassword: () => {} });

  beforeEach(() => {
    nowMs = 0;
    logins = new Logins('token', () => nowMs);
  });

  it('makes an address wait after ten wrong passwords, whatever succeeds in between', () => {
    for (let count = 0; count < 10; count++) {
      assert.deepEqual([logIn('pässword').status, logIn('wrong').status], [200, 401]);
    }
    nowMs = 59_999;
    assert.equal(logIn('pässword').status, 429);
    assert.equal(logIn('pässword', 'other').status, 200);
    nowMs = 60_000;
    assert.equal(logIn('pässword').status, 200);
  });

  it('keeps the last 32 logins of a user for 12 hours', () => {
    const ids = Array.from({ length: 33 }, () => String(logIn('pässword').body).trim());
    const valid = () => ids.filter((id) => logins.find(id, users));
    nowMs = 12 * 3600_000 - 1;
    assert.deepEqual(valid(), ids.slice(1));
    nowMs += 1;
    assert.deepEqual(valid(), []);
  });
});
