import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { parseUserFile, readUserFile } from '../../../../src/frontend/acl/user-file.js';
import { CommandRights, changeUser, newUser, userText } from '../../../../src/users/index.js';

const hash = (password: string) => createHash('sha256').update(password).digest('hex');
const commands = new CommandRights([{ name: 'get', categories: ['@read'] }]);

describe('A file of users', () => {
  function problem(text: string): string {
    const read = parseUserFile(Buffer.from(text), 'users.acl', commands);
    return 'problem' in read ? read.problem : 'none';
  }

  it('has a user in each line, as ACL LIST shows it or as ACL SETUSER takes it', () => {
    const text = [
      'user default on nopass sanitize-payload ~* &* +@all',
      '',
      '  user ada on >"pass word" ~a:* (%R~b +get) ( ~c )\r',
      '# a comment',
    ].join('\n');
    const read = parseUserFile(Buffer.from(text), 'users.acl', commands);
    assert('users' in read);
    assert(!JSON.stringify(read).includes('pass word'));
    const users = read.users.map(({ name, rules }) => changeUser(newUser(name), rules));
    const [everybody, ada] = users.map(userText);
    assert.equal(everybody, 'user default on nopass sanitize-payload ~* &* +@all');
    assert.match(
      ada!,
      /^user ada on sanitize-payload #\w{64} ~a:\* resetchannels -@all \(%R~b .*\+get\) \(~c .*\)$/,
    );
  });

  function loaded(text: string | Buffer) {
    const read = parseUserFile(Buffer.from(text), 'users.acl', commands);
    assert('users' in read, JSON.stringify(read));
    const users = read.users.map(({ name, rules }) => changeUser(newUser(name), rules));
    return { users, user: users[0]!, warnings: read.warnings };
  }

  it('has passwords and patterns with any characters but blanks', () => {
    for (const word of ["it's", 'a"b', '"a"b', 'voilà', 'à-à', 'back\\slash', '#1', 'Ġ']) {
      for (const line of [`user ada ~${word} >${word}`, `user ada >${word} ~${word}\r\n`]) {
        const { user, warnings } = loaded(line);
        assert.deepEqual(user.passwords, [hash(word)], line);
        assert.deepEqual(user.grants[0].keys, [Buffer.from(`~${word}`).toString('latin1')], line);
        assert.deepEqual(warnings, []);
      }
    }
  });

  it('accepts a quoted password with and without its quotes, and warns', () => {
    for (const [rule, passwords] of [
      ['>"pw"', ['"pw"', 'pw']],
      [">'pw' >other", ["'pw'", 'other', 'pw']],
      ['>"pass word"', ['pass word']],
      ['">pw"', ['pw']],
      ['>"old" resetpass >new', ['new']],
    ] as const) {
      const { user, warnings } = loaded(`# users\nuser ada on ${rule}`);
      assert.deepEqual(user.passwords, passwords.map(hash), rule);
      assert.match(warnings.join(), /^users\.acl:2: .*quotes/);
      assert.doesNotMatch(warnings.join(), /pw|pass word/);
    }
  });

  it('gives no more access because of quotes', () => {
    assert.deepEqual(loaded('user ada ~a:"*"').user.grants[0].keys, ['~a:"*"']);
    assert.equal(loaded('user "default" off').user.name, 'default');
  });

  it('keeps rules for commands of Redis and Valkey that Holt lacks', () => {
    const rules = '-arset -pfdebug +client|capa -@array +json.get +@timeseries -commandlog|get';
    const { user } = loaded(`user ada +get ${rules} (+ARGET)`);
    assert(userText(user).endsWith(`+get ${rules} (resetchannels -@all +arget)`));
    assert.deepEqual(commands.allowedBy(user.grants[0].commands), new Set(['get']));
    for (const misspelt of ['-delx', '-@arrays', '+jsn.get']) {
      assert.match(problem(`user ada ${misspelt}`), /Unknown command or category/);
    }
  });

  it('is read as editors save it', () => {
    const text = '# users\nuser default off\n\tuser ada on\t>größer \n';
    const utf16 = Buffer.from(`\uFEFF${text}`, 'utf16le');
    const { users } = loaded(text);
    assert.deepEqual(users[1]?.passwords, [hash('größer')]);
    for (const saved of [
      `\uFEFF${text.slice('# users\n'.length)}`,
      text.replaceAll('\n', '\r\n'),
      text.replaceAll('\n', '\r'),
      utf16,
      Buffer.from(utf16).swap16(),
    ]) {
      assert.deepEqual(loaded(saved).users, users);
    }
  });

  it('is refused when it defines no user', () => {
    for (const text of ['', ' \n\t\r\n', '\uFEFF', '# user default off\n']) {
      assert.equal(problem(text), 'users.acl: the file defines no user');
    }
  });

  it('is refused as a whole, with what is wrong in each line', () => {
    assert.equal(
      problem('user ada +get\nada on\nuser bob +nothing\nuser ada\nuser zoe "on'),
      'users.acl:2: line should start with user keyword followed by the username. ' +
        "users.acl:3: Error in ACL SETUSER modifier '+nothing': " +
        'Unknown command or category name in ACL. ' +
        "users.acl:4: Duplicate user 'ada' found. " +
        `users.acl:5: Error in ACL SETUSER modifier '"on': Syntax error`,
    );
    assert.match(problem('user a\0b on'), /username 'a.b' contains invalid characters$/);
  });

  it('lets nobody in without a password where other machines can connect', () => {
    const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-users-'));
    try {
      const path = join(directory, 'users.acl');
      fs.writeFileSync(path, 'user default on nopass +@all\nuser guest on nopass +get\n');
      assert('users' in readUserFile(path, '127.0.0.1', commands));
      const read = readUserFile(path, '0.0.0.0', commands);
      assert.match('problem' in read ? read.problem : '', /needs a password for the user default$/);
      const missing = readUserFile(join(directory, 'none'), '127.0.0.1', commands);
      assert.match(
        'problem' in missing ? missing.problem : '',
        /^Error loading ACLs, opening file/,
      );
    } finally {
      fs.rmSync(directory, { recursive: true });
    }
  });
});
