import assert from 'node:assert/strict';
import {
  CommandRights,
  changeUser,
  defaultUser,
  newUser,
  permissionsOf,
  Users,
} from '../../../src/users/index.js';

const rights = new CommandRights([
  { name: 'get', categories: ['@read', '@fast'] },
  { name: 'set', categories: ['@write'] },
  { name: 'select', categories: ['@fast', '@connection'] },
  { name: 'config', categories: ['@slow'] },
  { name: 'config|get', categories: ['@admin'] },
  { name: 'config|set', categories: ['@admin', '@dangerous'] },
]);

describe('CommandRights', () => {
  const cases: [rules: string, expected: string][] = [
    ['-@all', ''],
    ['-@all +get', 'get'],
    ['+@all -get', 'set select config config|get config|set'],
    ['-@all +config', 'config config|get config|set'],
    ['-@all +config -config|set', 'config config|get'],
    ['-@all +config|get', 'config|get'],
    ['-@all +@admin', 'config|get config|set'],
    // A category with a container has its subcommands as well.
    ['+@all -@slow', 'get set select'],
    ['-@all +@fast -get', 'select'],
    ['-@all +select|0', 'select|0'],
    ['-@all +select|0 -select', ''],
    ['-@all +select|0 +@connection', 'select'],
    ['-@all +lost +@lost -lost|x', ''],
  ];
  for (const [rules, expected] of cases) {
    it(`allows "${expected}" by "${rules}"`, () => {
      const allowed = rights.allowedBy(rules.split(' '));
      assert.notEqual(allowed, 'all');
      assert.equal([...allowed].join(' '), expected);
    });
  }

  it('allows all commands by +@all alone, those of the future included', () => {
    assert.equal(rights.allowedBy(['+@all']), 'all');
  });
});

describe('permissionsOf', () => {
  it('gives none to check to who may do everything', () => {
    assert.equal(permissionsOf(defaultUser('pw'), rights), undefined);
    const bySelector = changeUser(newUser('ada'), ['~a', '(~* &* +@all)']);
    assert.equal(permissionsOf(bySelector, rights), undefined);
    const inOneDatabase = changeUser(defaultUser(''), ['db=0']);
    assert.deepEqual(permissionsOf(inOneDatabase, rights)?.[0]?.databases, new Set([0]));
  });

  it('compiles each grant', () => {
    const user = changeUser(newUser('ada'), ['%R~a*', '&c', '+get', '(allkeys +set)']);
    assert.deepEqual(permissionsOf(user, rights), [
      {
        commands: new Set(['get']),
        keys: [{ pattern: Buffer.from('a*'), mayRead: true, mayWrite: false }],
        channels: [Buffer.from('c')],
        databases: 'all',
      },
      { commands: new Set(['set']), keys: 'all', channels: [], databases: 'all' },
    ]);
  });
});

describe('Users', () => {
  it('has the password of the option until the cluster has users', () => {
    const users = new Users(rights, 'one');
    assert.equal(users.default.accepts(Buffer.from('one')), true);
    users.setDefaultPassword('two');
    assert.equal(users.default.accepts(Buffer.from('one')), false);
    assert.equal(users.default.accepts(Buffer.from('two')), true);
    users.setDefaultPassword('');
    assert.equal(users.default.accepts(Buffer.from('any')), true);
    users.replace([defaultUser('three')]);
    users.setDefaultPassword('four');
    assert.equal(users.default.accepts(Buffer.from('three')), true);
    assert.equal(users.default.accepts(Buffer.from('four')), false);
  });

  it('has those of a file until the cluster has users, whatever the option says', () => {
    const ada = changeUser(newUser('ada'), ['on', 'nopass']);
    const users = new Users(rights, 'one', [newUser('default'), ada]);
    users.setDefaultPassword('two');
    assert.deepEqual(users.all, [ada, newUser('default')]);
    assert.deepEqual([users.areOfOption, users.areOfCluster], [false, false]);
    users.replace([defaultUser('three')]);
    assert.deepEqual(users.all, [defaultUser('three')]);
  });

  it('knows a user of the file again in the cluster, unless the passwords are others', () => {
    const ada = changeUser(newUser('ada'), ['on', `#${defaultUser('pw').passwords[0]}`]);
    const known = (user: typeof ada) => new Users(rights, '', [defaultUser(''), user]).find('ada')!;
    const taken = known({ ...ada, madeAt: 4 });
    assert.equal(taken.succeeds(known(ada)), true);
    assert.equal(known({ ...ada, madeAt: 4, passwords: [] }).succeeds(known(ada)), false);
    assert.equal(known({ ...ada, madeAt: 4, passwords: [] }).succeeds(taken), true);
    assert.equal(known({ ...ada, madeAt: 5 }).succeeds(taken), false);
  });

  it('accepts any of several passwords, and none of a disabled user', () => {
    const users = new Users(rights);
    const [one, two] = ['one', 'two'].map((text) => defaultUser(text).passwords[0]!);
    const ada = changeUser(newUser('ada'), ['on', `#${one}`, `#${two}`]);
    users.replace([defaultUser(''), ada, changeUser({ ...ada, name: 'bob' }, ['off'])]);
    assert.equal(users.find('ada')!.accepts(Buffer.from('one')), true);
    assert.equal(users.find('ada')!.accepts(Buffer.from('two')), true);
    assert.equal(users.find('ada')!.accepts(Buffer.from('three')), false);
    assert.equal(users.find('bob')!.accepts(Buffer.from('one')), false);
    assert.equal(users.find('eve'), undefined);
  });

  it('keeps a user that has not changed, and tells of every change', () => {
    const users = new Users(rights);
    let changes = 0;
    const stop = users.onChange(() => changes++);
    const [ada, bob] = ['ada', 'bob'].map(newUser) as [ReturnType<typeof newUser>, never];
    users.replace([defaultUser(''), bob, ada]);
    assert.deepEqual(
      users.all.map(({ name }) => name),
      ['ada', 'bob', 'default'],
    );
    const before = [users.find('ada'), users.find('bob')];
    users.replace([structuredClone(ada), changeUser(bob, ['on']), defaultUser('')]);
    assert.equal(users.find('ada'), before[0]);
    assert.notEqual(users.find('bob'), before[1]);
    assert.equal(changes, 2);
    stop();
    users.replace([defaultUser('')]);
    assert.equal(changes, 2);
  });
});
