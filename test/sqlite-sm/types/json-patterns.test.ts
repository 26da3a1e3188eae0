import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { recordLimits } from '../../../sqlite-sm/base/budget.js';
import { finish } from '../../../sqlite-sm/base/work.js';
import { findCommand, raiseVersionArgs, versionOfCommand } from '../../../sqlite-sm/index.js';
import { costOf } from '../../../sqlite-sm/types/json/regex/cost.js';
import { Matcher } from '../../../sqlite-sm/types/json/regex/matcher.js';
import { compile } from '../../../sqlite-sm/types/json/regex/program.js';
import { type Argument, SeededRandom, toBuffer, useMachine } from '../machine-fixture.js';
import { definitionOf } from '../search/query-fixture.js';
import { useEngines } from '../search/requests.js';

const { RE2JS } = createRequire(import.meta.url)('re2js') as typeof import('re2js');

const filterOf = (...patterns: string[]): string =>
  `$[?(${patterns.map((each) => `@=~${JSON.stringify(each)}`).join('||')})]`;
const strings = (count: number): string => JSON.stringify(Array(count).fill('abc'));
/** It is expanded, and then discarded because its last class is empty. */
const discarded = (part: string, count = 400): string => `(?:${part.repeat(count)}){1000}[^\\s\\S]`;
const huge = `(?:${'a.'.repeat(500)}){1000}`;
const tooLarge = /the regular expressions are too large/;

describe('Regular expressions in JSON paths', () => {
  const harness = useMachine();
  const open = useEngines();
  const run = (...args: Argument[]) => harness().run(...args);
  const { steps } = recordLimits;
  const original = RE2JS.compile;
  let compiledCount = 0;
  beforeEach(() => {
    compiledCount = 0;
    RE2JS.compile = (source) => {
      compiledCount++;
      return original(source);
    };
  });
  afterEach(() => {
    RE2JS.compile = original;
    recordLimits.steps = steps;
  });

  it('are refused by their text, without being compiled', () => {
    harness().raiseVersion();
    const inner = 'a.'.repeat(200);
    for (const pattern of [
      discarded('a.'),
      `(?:(?:(?:${inner}){10}){10}){10,}\\P{Any}`,
      `(?:${inner}[)][]()]\\))(?i)\\Q\\E{1000}`,
    ]) {
      run('JSON.SET', 'k', '$', JSON.stringify([pattern]));
      assert.match(String(run('JSON.DEL', 'k', filterOf(pattern, discarded('b.')))), tooLarge);
      assert.match(String(run('JSON.DEL', 'k', '$[?(@=~@)]')), tooLarge);
    }
    assert.equal(compiledCount, 0);
  });

  it('are paid for once in a command, whatever an earlier one has compiled', () => {
    harness().raiseVersion();
    run('JSON.SET', 'k', '$', strings(20));
    const path = filterOf('x{500}', 'y{500}');
    recordLimits.steps = 400_000;
    assert.deepEqual(run('JSON.MGET', 'k', 'k', 'k', path), ['[]', '[]', '[]']);
    assert.match(String(run('JSON.GET', 'k', path, `${path}.a`, `${path}.b`)), /^\{/);
    recordLimits.steps = 200_000;
    assert.match(String(run('JSON.DEL', 'k', path)), /takes more time/);
  });

  it('keep their prices in old entries, but are compiled once', () => {
    run(...raiseVersionArgs(15));
    run('JSON.SET', 'k', '$', strings(20));
    const path = filterOf(discarded('c.', 60), discarded('d.', 60));
    assert.equal(run('JSON.DEL', 'k', path), 0);
    assert.equal(compiledCount, 2);
    run('JSON.SET', 'long', '$', `["${'a'.repeat(100_000)}b"]`);
    assert.match(String(run('JSON.DEL', 'long', filterOf('a{1000}'.repeat(11)))), /takes more/);
    recordLimits.steps = 1_600_000;
    assert.match(String(run('JSON.DEL', 'k', path)), /takes more time/);
  });

  it('are kept from a group with the old prices if they may be large', () => {
    const versionOf = (...args: string[]) =>
      versionOfCommand(findCommand(toBuffer(args[0]!))!, 0, args.map(toBuffer));
    assert.equal(versionOf('JSON.DEL', 'k', filterOf('^a.{1,255}$')), 14);
    assert.equal(versionOf('JSON.SET', 'k', '$', JSON.stringify(filterOf(huge))), 14);
    assert.equal(versionOf('JSON.DEL', 'k', filterOf('a', huge)), 16);
    assert.equal(versionOf('JSON.MSET', 'k', '$', '1', 'k', '$[?(@[?(@=~$.p)])]', '1'), 16);
    run(...raiseVersionArgs(15));
    run('JSON.SET', 'k', '$', strings(1));
    assert.match(String(harness().read('JSON.GET', 'k', filterOf(huge))), tooLarge);
  });

  it('have the classes of Unicode from version 16 on', () => {
    const cases = [
      ['^\\w+$', 'Müller', true],
      ['^[\\w-]+$', 'Ζωή-李', true],
      ['(?i)^[^\\W\\d_]+$', 'Éva', true],
      ['^\\d\\s[\\d]$', '٣\u00a0४', true],
      ['\\bÉva\\b', 'an Éva', true],
      ['\\bller', 'Müller', false],
      ['\\W', 'é', false],
      ['\\D', '٣', false],
      ['[\\S]', '\u2003', false],
    ] as const;
    for (const version of [15, 16]) {
      run(...raiseVersionArgs(version));
      for (const [pattern, subject, isMatch] of cases) {
        run('JSON.SET', 'k', '$', Buffer.from(JSON.stringify([subject])));
        const count = run('JSON.DEL', 'k', Buffer.from(filterOf(pattern)));
        assert.equal(count, Number(isMatch === (version === 16)), `${pattern} at ${version}`);
      }
    }
  });

  it('match as in RE2JS, and have no more instructions than their text says [slow]', () => {
    const random = new SeededRandom(Number(process.env.HOLT_SEED ?? 1));
    const parts =
      String.raw`a a b K é 😀 . . ( ) ) (?: (?P<n> (?i) (?m) (?s: | | * + ? {2} {0} {0,3}
      {7,} {02} { [ ] ] [^ - [:alpha:] ^ $ \A \z \b \B \w \W \d \s \S \pL \Q \E \\ \ \x61 \x{62} \n
      \141 (a|) (?:b*) [a-c]`.split(/\s+/);
    const join = (from: readonly string[], countMax: number) =>
      Array.from({ length: random.below(countMax) }, () => from[random.below(from.length)]).join(
        '',
      );
    for (let count = 0; count < 10_000; count++) {
      const source = join(parts, 9);
      const programs = [false, true].map((isUnicode) => compile(source, isUnicode));
      assert.equal(programs[0] === undefined, programs[1] === undefined, source);
      if (programs[0] === undefined) continue;
      const expected = original(source);
      for (const [at, program] of programs.entries()) {
        const isUnicode = at === 1;
        assert(program!.inst.length <= costOf(source, isUnicode).instructions + 3, source);
        const matcher = new Matcher(program!, isUnicode);
        for (let tries = 0; tries < 8; tries++) {
          const text = join([...`aaabk1 -]\n😀${isUnicode ? '' : 'éÉ'}`], 6);
          assert.equal(
            finish(matcher.test(text, () => {})),
            expected.test(text),
            `${source} on ${text}`,
          );
        }
      }
    }
  });

  it('are paid for once for each document of an index', () => {
    const engine = open();
    for (const [at, patterns] of [
      ['^foo.*x', '^bar.*x'],
      ['^\\d+$', '(?i)^FOO\\w+', '\\pL{9}'],
      Array.from({ length: 20 }, (_, count) => `^fo{${count}}x`),
    ].entries()) {
      engine.create(`i${at}`, `ON JSON SCHEMA ${filterOf(...patterns)} AS t TAG`);
      engine.run('JSON.SET', 'k', '$', JSON.stringify([...Array(500).fill('abc'), 'foox']));
      assert.deepEqual(engine.keysOf(`i${at}`, '@t:{foox}'), ['k']);
    }
  });

  it('are refused in schemas and queries, also if only their sum is too large', () => {
    const engine = open();
    engine.create('i', 'ON JSON SCHEMA $[0] AS t TAG');
    engine.run('JSON.SET', 'k', '$', strings(1));
    for (const path of [huge, discarded('a.', 10), '[\\W]'.repeat(99)].map((it) => filterOf(it))) {
      assert.throws(() => definitionOf(`ON JSON SCHEMA ${path} AS t TAG`), tooLarge);
      assert.throws(() => definitionOf(`ON JSON SCORE_FIELD ${path} SCHEMA $.a TAG`), tooLarge);
      assert.match(String(engine.query('FT.SEARCH', 'i', '*', 'RETURN', '1', path)), tooLarge);
      assert.match(String(engine.query('FT.AGGREGATE', 'i', '*', 'LOAD', '1', path)), tooLarge);
    }
    const fields = [...'abcde'].map((name) => `${filterOf(`${name}{1000}`)} AS ${name} TAG`);
    assert.throws(() => definitionOf(`ON JSON SCHEMA ${fields.join(' ')}`), tooLarge);
    assert.equal(compiledCount, 0);
  });
});
