import assert from 'node:assert/strict';
import { changeUser, defaultUser, newUser, userText } from '../../../src/users/index.js';

const hash = 'a'.repeat(64);
const otherHash = 'b'.repeat(64);

/** The user after these rules, without its name and the word that all have. */
function made(...rules: string[]): string {
  return userText(changeUser(newUser('ada'), rules))
    .replace('user ada ', '')
    .replace('sanitize-payload ', '');
}

describe('changeUser', () => {
  const cases: [rules: string, expected: string][] = [
    ['', 'off resetchannels -@all'],
    ['on nopass', 'on nopass resetchannels -@all'],
    ['ON NoPass', 'on nopass resetchannels -@all'],
    ['nopass resetpass', 'off resetchannels -@all'],
    [`nopass #${hash} #${hash}`, `off #${hash} resetchannels -@all`],
    [`#${hash} #${otherHash} !${hash}`, `off #${otherHash} resetchannels -@all`],
    [`#${hash} nopass`, 'off nopass resetchannels -@all'],
    ['~a* %R~b %W~c', 'off ~a* %R~b %W~c resetchannels -@all'],
    ['%R~a %W~a %rw~b', 'off ~a ~b resetchannels -@all'],
    ['%R', 'off %R~ resetchannels -@all'],
    ['~a allkeys', 'off ~* resetchannels -@all'],
    ['~* ~a', 'off ~* resetchannels -@all'],
    ['~* resetkeys ~a', 'off ~a resetchannels -@all'],
    ['&a &b &a', 'off resetchannels &a &b -@all'],
    ['&a allchannels', 'off &* -@all'],
    ['allchannels resetchannels', 'off resetchannels -@all'],
    ['+@all', 'off resetchannels +@all'],
    ['allcommands -GET +config|get', 'off resetchannels +@all -get +config|get'],
    ['+get -@read +get', 'off resetchannels -@all -@read +get'],
    ['+config|get +config|set -config', 'off resetchannels -@all -config'],
    ['+configx +config|get +config', 'off resetchannels -@all +configx +config'],
    ['+get +@all nocommands', 'off resetchannels -@all'],
    ['db=2,0,2', 'off resetchannels db=0,2 -@all'],
    ['db=1 db=2', 'off resetchannels db=2 -@all'],
    ['resetdbs', 'off resetchannels resetdbs -@all'],
    ['resetdbs alldbs', 'off resetchannels -@all'],
    ['(~a +get)', 'off resetchannels -@all (~a resetchannels -@all +get)'],
    [
      '( ~a +get ) () +set',
      'off resetchannels -@all +set (~a resetchannels -@all +get) (resetchannels -@all)',
    ],
    // "voilà:*" in UTF-8.
    ['(~voil\xc3\xa0:*)', 'off resetchannels -@all (~voil\xc3\xa0:* resetchannels -@all)'],
    ['(~a) clearselectors', 'off resetchannels -@all'],
    ['on nopass ~a &b +c db=1 (~a) reset', 'off resetchannels -@all'],
  ];
  for (const [rules, expected] of cases) {
    it(`makes "${expected}" of "${rules}"`, () => {
      assert.equal(made(...rules.split(' ').filter((rule) => rule !== '')), expected);
    });
  }

  it('makes the same user from its own text', () => {
    const rules = `on #${hash} ~a %R~b &c db=1 -@all +@read -get (~* &* +@all -@write) (db=0 +get)`;
    const user = changeUser(newUser('ada'), rules.split(' '));
    const [, , ...again] = userText(user).split(' ');
    assert.deepEqual(changeUser(newUser('ada'), again), user);
  });

  it('leaves a user as it is for rules that mean nothing', () => {
    const user = changeUser(newUser('ada'), ['on', '~a']);
    const rules = ['', 'perhaps', '%x~a', '#short', `!${hash}`, 'db=', 'db=-1', ')', '(~a'];
    assert.deepEqual(changeUser(user, rules), user);
  });

  it('shows the skipped check of payloads', () => {
    const skipping = changeUser(newUser('ada'), ['skip-sanitize-payload']);
    assert.match(userText(skipping), /^user ada off skip-sanitize-payload /);
    assert.deepEqual(changeUser(skipping, ['sanitize-payload']), newUser('ada'));
  });
});

describe('defaultUser', () => {
  it('may do everything, with the password if there is one', () => {
    assert.equal(userText(defaultUser('')), 'user default on nopass sanitize-payload ~* &* +@all');
    assert.match(
      userText(defaultUser('pw')),
      /^user default on sanitize-payload #30c952fab122c3f9[0-9a-f]{48} ~\* &\* \+@all$/,
    );
  });
});
