import assert from 'node:assert/strict';
import fs from 'node:fs';
import { refusalOf } from '../../../sqlite-sm/index.js';
import { commandRights } from '../../../src/frontend/acl/command-rights.js';
import {
  CommandRights,
  changeUser,
  hashedRules,
  nameProblem,
  newUser,
  permissionsOf,
  rulesProblem,
  userLimits,
  userText,
} from '../../../src/users/index.js';
import { SeededRandom } from '../../sqlite-sm/machine-fixture.js';

const commands = new CommandRights([
  { name: 'get', categories: ['@read', '@string'] },
  { name: 'select', categories: ['@connection'] },
  { name: 'config', categories: ['@slow'] },
  { name: 'config|get', categories: ['@admin'] },
  { name: 'config|set', categories: ['@admin'] },
]);
const hash = 'a'.repeat(64);

describe('rulesProblem', () => {
  function problem(...rules: string[]): string | undefined {
    return rulesProblem(newUser('ada'), rules, commands);
  }

  it('accepts every kind of rule', () => {
    const rules =
      `on off nopass resetpass >pw <pw #${hash} !${hash} ~a %R~b %W~c %RW~d allkeys resetkeys ` +
      '&c allchannels resetchannels +get -get +config|get -config|get +select|0 +@read -@read ' +
      'allcommands nocommands (~a +get) ( ~b &* ) clearselectors reset sanitize-payload ' +
      'skip-sanitize-payload db=0,31 alldbs resetdbs';
    assert.equal(problem(...rules.split(' ')), undefined);
  });

  const cases: [rules: string, expected: RegExp][] = [
    ['perhaps', /^Error in ACL SETUSER modifier 'perhaps': Syntax error$/],
    ['+nothing', /'\+nothing': Unknown command or category name in ACL$/],
    ['+@nothing', /Unknown command or category/],
    ['-config|nothing', /Unknown command or category/],
    ['+config|nothing', /Unknown command or category/],
    ['+select|', /Syntax error$/],
    ['+config|get|x', /Allowing first-arg of a subcommand is not supported$/],
    ['~* ~a', /'~a': Adding a pattern after the \* pattern \(or the 'allkeys' flag\)/],
    ['&* &a', /'&a': Adding a pattern after the \* pattern \(or the 'allchannels' flag\)/],
    ['<pw', /The password you are trying to remove from the user does not exist$/],
    [`!${hash}`, /The password you are trying to remove/],
    ['#A', /The password hash must be exactly 64 characters/],
    ['%~a', /Syntax error$/],
    ['%', /Syntax error$/],
    ['%RR~a', /Syntax error$/],
    ['(~a +get', /^Unmatched parenthesis in acl selector starting at '\(~a'\.$/],
    ['(nothing)', /modifier '\(nothing\)': Syntax error$/],
    ['(&* &a)', /Adding a pattern after/],
    [')', /Syntax error$/],
    ['db=', /Syntax error$/],
    ['db=0,,1', /Syntax error$/],
    ['db=-1', /The provided database ID is out of range$/],
    ['db=32', /out of range$/],
  ];
  for (const [rules, expected] of cases) {
    it(`refuses "${rules}"`, () => assert.match(problem(...rules.split(' ')) ?? '', expected));
  }

  it('refuses a selector whose text would end too early', () => {
    assert.match(problem('(~a) +get)') ?? '', /Syntax error$/);
  });

  it('refuses blanks in patterns', () => {
    assert.match(problem('~a b') ?? '', /Syntax error$/);
    assert.match(problem('&a\0b') ?? '', /Syntax error$/);
  });

  it('refuses what would make users large or their checks long', () => {
    assert.match(
      problem(`~${'a'.repeat(userLimits.patternBytes + 1)}`) ?? '',
      /at most 1024 bytes/,
    );
    const many = Array.from({ length: userLimits.rules + 1 }, (_, at) => `~${at}`);
    assert.match(problem(...many) ?? '', /at most 1024 rules/);
    const long = Array.from({ length: 70 }, (_, at) => `~${at}${'a'.repeat(1000)}`);
    assert.match(problem(...long) ?? '', /at most 65536 bytes/);
    const full = changeUser(newUser('ada'), many.slice(0, 1020));
    assert.match(rulesProblem(full, many.slice(1020).concat('+get'), commands) ?? '', /at most/);
  });

  it('refuses a long text, also when the user would be small', () => {
    assert.match(problem(`(${'+get '.repeat(5000)})`) ?? '', /at most 4096 rules at once/);
    assert.match(problem(...Array(5000).fill('+get')) ?? '', /at most 4096 rules at once/);
    assert.match(problem(`db=0${',0'.repeat(300_000)}`) ?? '', /at most 262144 bytes at once/);
    assert.equal(problem(`>${'a'.repeat(300_000)}`), undefined);
  });

  it('accepts the text of a user with as many selectors as there may be', () => {
    const rules = Array.from({ length: 340 }, (_, at) => `(~${at} +get db=1)`);
    const [, , ...again] = userText(changeUser(newUser('ada'), rules)).split(' ');
    assert.equal(problem(...rules), undefined);
    assert.equal(problem(...again), undefined);
  });
});

describe('The rules in docs/security.md', () => {
  const page = fs.readFileSync(new URL('../../../../docs/security.md', import.meta.url), 'utf8');
  const found = [...page.matchAll(/`(on >PASSWORD [^`]+)`/g)].map(([, rules]) =>
    rules!.replaceAll('\\|', '|').split(' '),
  );

  it('are accepted, and only administrators may move slots', () => {
    assert(found.length >= 5);
    const setslot = { name: 'cluster|setslot', keySpecs: [] };
    for (const rules of found) {
      const user = newUser('ada');
      assert.equal(rulesProblem(user, rules, commandRights), undefined, rules.join(' '));
      const permissions = permissionsOf(changeUser(user, hashedRules(rules)), commandRights);
      const mayMove = permissions === undefined || !refusalOf(permissions, setslot, [], 0);
      assert.equal(mayMove, rules.at(-1) === '+@all', rules.join(' '));
    }
  });
});

describe('Random rules', () => {
  const words = [
    'on',
    'off',
    'nopass',
    `#${hash}`,
    '~*',
    '~a',
    '~b)',
    '~(',
    '%R~a',
    '%W~a',
    '%RW~c',
    '%R',
    '&*',
    '&a',
    '&(b',
    '+@all',
    '-@all',
    '+get',
    '-get',
    '+@read',
    '+config|get',
    '+select|0',
    'db=1,3',
    'alldbs',
    'resetdbs',
    'resetkeys',
    'resetchannels',
    'clearselectors',
    'reset',
    '(',
    ')',
    '(~a',
    '(+get)',
    '()',
    '(~b) +get)',
    '',
    ' ',
    '\0',
    'db=x',
    '%',
    '+',
    '-',
    '~\xff',
  ];

  it('make users that their own texts make again, and never throw', () => {
    const random = new SeededRandom(1);
    let taken = 0;
    for (let i = 0; i < 3000; i++) {
      const rules = Array.from({ length: random.below(8) }, () => random.pick(words));
      const changed = changeUser(newUser('ada'), hashedRules(rules));
      permissionsOf(changed, commands);
      if (rulesProblem(newUser('ada'), rules, commands) !== undefined) continue;
      taken += 1;
      const [, , ...again] = userText(changed).split(' ');
      const context = JSON.stringify(rules);
      assert.equal(rulesProblem(newUser('ada'), again, commands), undefined, context);
      assert.deepEqual(changeUser(newUser('ada'), again), changed, context);
    }
    assert(taken > 300, `only ${taken} were taken`);
  });
});

describe('nameProblem', () => {
  it('refuses blanks and very long names', () => {
    assert.equal(nameProblem('ada'), undefined);
    assert.match(nameProblem('a b') ?? '', /can't contain spaces or null characters/);
    assert.match(nameProblem('a\0') ?? '', /can't contain/);
    assert.match(nameProblem('a'.repeat(1025)) ?? '', /at most 1024 bytes/);
  });
});

describe('hashedRules', () => {
  it('replaces passwords, and nothing else', () => {
    const pw = '30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4';
    assert.deepEqual(hashedRules(['on', '>pw', '<pw', '~>a']), ['on', `#${pw}`, `!${pw}`, '~>a']);
  });
});
