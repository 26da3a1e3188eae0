import assert from 'node:assert/strict';
import { serverCommands } from '../../../src/frontend/commands/index.js';
import { applyChange, type ChangeResult } from '../../../src/metadata/changes.js';
import { emptyState, type MetadataState } from '../../../src/metadata/metadata-state.js';
import { planRequest } from '../../../src/metadata/requests.js';
import {
  replacingUsers,
  type UserChange,
  type UsersStep,
} from '../../../src/metadata/users-step.js';
import {
  CommandRights,
  changeUser,
  defaultUser,
  hashedRules,
  mayChangeUsers,
  newUser,
  userText,
} from '../../../src/users/index.js';

const first = defaultUser('of the options');
const step = (changes: readonly UserChange[], more: Partial<UsersStep> = {}): UsersStep => ({
  kind: 'changeUsers',
  first,
  changes,
  ...more,
});

describe('Changes of users', () => {
  let state: MetadataState;

  beforeEach(() => {
    state = { ...emptyState, map: { ...emptyState.map, clusterId: 'c'.repeat(32), revision: 1 } };
  });

  function take(...steps: UsersStep[]): ChangeResult {
    const changed = applyChange(state, { steps });
    state = changed.state;
    return changed.result;
  }

  const texts = (): string[] => state.map.users!.map(userText);
  const names = (): string[] => state.map.users!.map(({ name }) => name);

  it('begin with the default user as it was, and keep users in order', () => {
    take(step([{ name: 'zoe', rules: ['on', '+get'] }]));
    take({ ...step([{ name: 'ada', rules: ['nopass'] }]), first: defaultUser('another') });
    const allRights = `on sanitize-payload #${first.passwords[0]} ~* &* +@all`;
    assert.deepEqual(texts(), [
      'user ada off nopass sanitize-payload resetchannels -@all',
      `user default ${allRights}`,
      'user zoe on sanitize-payload resetchannels -@all +get',
    ]);
  });

  it('add up, whoever asked for them, and share the users that stay', () => {
    take(step([{ name: 'ada', rules: ['~a'] }]));
    const [, other] = state.map.users!;
    take(step([{ name: 'ada', rules: ['~b'] }]), step([{ name: 'ada', rules: ['+get'] }]));
    assert.match(texts()[0]!, /~a ~b .*\+get$/);
    assert.equal(state.map.users![1], other);
  });

  it('are no change when nothing is different', () => {
    take(step([{ name: 'ada', rules: ['on', '~a'] }]));
    const { map } = state;
    const result = take(step([{ name: 'ada', rules: ['on'] }, { name: 'bob' }]));
    assert.deepEqual(result, { kind: 'done', revision: map.revision });
    assert.equal(state.map, map);
  });

  it('say how many users were removed', () => {
    take(
      step([
        { name: 'ada', rules: [] },
        { name: 'bob', rules: [] },
      ]),
    );
    const result = take(step([{ name: 'ada' }, { name: 'nobody' }, { name: 'bob' }]));
    assert.deepEqual(result, { kind: 'done', revision: 3, removedUsers: 2 });
    assert.deepEqual(names(), ['default']);
  });

  it('tell a user from an earlier one of the same name', () => {
    const madeAt = (): number | undefined => state.map.users![0]!.madeAt;
    take(step([{ name: 'ada', rules: ['on'] }]));
    const before = madeAt();
    take(step([{ name: 'ada', rules: ['reset', '~a'] }]));
    assert.equal(madeAt(), before);
    take(step([{ name: 'ada' }]));
    take(step([{ name: 'ada', rules: ['on'] }]));
    assert.notEqual(madeAt(), before);
  });

  it('may replace all users, but for the default one', () => {
    take(
      step([
        { name: 'ada', rules: ['~a'] },
        { name: 'bob', rules: [] },
      ]),
    );
    take(step([{ name: 'ada', rules: ['reset', '~b'] }], { removesOthers: true }));
    assert.deepEqual(names(), ['ada', 'default']);
    assert.match(texts()[0]!, /payload ~b/);
  });

  it('never take the last one who may change users, and then none of them is made', () => {
    const weaker = [
      ['off'],
      ['resetpass'],
      ['-@all'],
      ['-acl'],
      ['-acl|setuser'],
      ['-@dangerous', '+acl|list'],
      ['reset'],
    ];
    for (const rules of weaker) {
      const before = state;
      const result = take(
        step([
          { name: 'ada', rules: ['on'] },
          { name: 'default', rules },
        ]),
      );
      assert.equal(result.kind === 'refused' && result.code, 'lastAdministrator', rules.join());
      assert.equal(state, before);
    }
    const ada = { name: 'ada', rules: ['on', 'nopass', '+@admin', '-@slow', '+acl'] };
    assert.equal(take(step([ada, { name: 'default', rules: ['off'] }])).kind, 'done');
    assert.equal(take(step([{ name: 'ada' }])).kind, 'refused');
  });

  it('that change nothing give a cluster no users, and first ones come once', () => {
    assert.equal(take(step([{ name: 'nobody' }])).kind, 'done');
    assert.equal(state.map.users, undefined);
    const listed = replacingUsers(first, [{ name: 'ada', rules: ['on'] }]);
    take({ ...listed, areFirst: true });
    take({ ...replacingUsers(first, [{ name: 'bob', rules: [] }]), areFirst: true });
    assert.deepEqual(names(), ['ada', 'default']);
  });

  it('find who may change users as the present commands do', () => {
    const rows = serverCommands.flatMap(({ name, categories, subcommands = {} }) => [
      { name, categories },
      ...Object.entries(subcommands).map(([word, row]) => ({
        name: `${name}|${word}`,
        categories: row.categories ?? categories,
      })),
    ]);
    const rights = new CommandRights(rows);
    const rules = ['+@all', '-@all', '+@admin', '-@admin', '+@slow', '-@slow', '-@dangerous'];
    rules.push('+acl', '-acl', '+acl|setuser', '-acl|setuser', '+acl|list', '+@read', '-get');
    for (const one of rules) {
      for (const other of rules) {
        const user = changeUser(newUser('ada'), ['on', 'nopass', one, other]);
        const allowed = rights.allowedBy(user.grants[0].commands);
        const isAllowed = allowed === 'all' || allowed.has('acl|setuser');
        assert.equal(mayChangeUsers(user), isAllowed, `${one} ${other}`);
      }
    }
  });

  it('are refused by the leader when the users would be too large to be sent', () => {
    const rules = hashedRules(Array.from({ length: 60 }, (_, at) => `~${at}${'k'.repeat(1000)}`));
    const changes = Array.from({ length: 150 }, (_, at) => ({ name: `user-${at}`, rules }));
    const planned = () => planRequest(state, step(changes), () => '', true);
    for (let at = 0; at < 2; at += 1) assert('change' in planned());
    take(step(changes.map(({ name }) => ({ name: `other-${name}`, rules }))));
    const refused = planned();
    assert.match('refusal' in refused ? refused.refusal : '', /at most 16777216 bytes together/);
  });
});
