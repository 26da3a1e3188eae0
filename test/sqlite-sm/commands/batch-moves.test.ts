// No server with these commands can be installed, so they are compared with older commands that do
// the same in several steps.

import assert from 'node:assert/strict';
import { recordLimits } from '../../../sqlite-sm/base/budget.js';
import { raiseVersionArgs } from '../../../sqlite-sm/index.js';
import { SeededRandom, useMachine } from '../machine-fixture.js';

describe('Moves of several elements', () => {
  const harness = useMachine();
  const run = (line: string) => harness().run(...line.split(' '));
  const words = (text: string) => (text === '' ? [] : text.split(' '));
  const pick = <Item>(random: SeededRandom, items: readonly Item[]) =>
    items[random.below(items.length)]!;

  it('are unknown to a group of the last release', () => {
    harness().run(...raiseVersionArgs(21));
    for (const line of ['LMOVEM a b LEFT LEFT', 'ZMOVE a b MIN', 'ZMOVEMEMBER a b MEMBERS 1 x']) {
      assert.match(String(run(line)), /^-ERR unknown command/);
    }
  });

  it('pay for each element that LMPOP returns, from apply version 22 on', () => {
    const { bytes } = recordLimits;
    harness().run(...raiseVersionArgs(21));
    harness().run('RPUSH', 'a', ...Array(2000).fill('x'));
    recordLimits.bytes = 10_000;
    try {
      assert.equal((run('LMPOP 1 a LEFT COUNT 1000') as unknown[][])[1]!.length, 1000);
      harness().raiseVersion();
      assert.match(`${run('LMPOP 1 a LEFT COUNT 1000')}`, /^-ERR This takes more time or memory/);
      assert.equal(run('LLEN a'), 1000);
    } finally {
      recordLimits.bytes = bytes;
    }
  });

  describe('between lists', () => {
    beforeEach(() => {
      harness().raiseVersion();
      run('RPUSH a 1 2 3 4');
      run('RPUSH b x');
    });

    for (const [line, reply, source, target] of [
      ['LMOVEM a b LEFT RIGHT', '1', '2 3 4', 'x 1'],
      ['LMOVEM a b LEFT LEFT COUNT 2 OBO', '2 1', '3 4', '2 1 x'],
      ['LMOVEM a b LEFT LEFT COUNT 2 BULK', '1 2', '3 4', '1 2 x'],
      ['LMOVEM a b RIGHT RIGHT EXACTLY 3 OBO', '4 3 2', '1', 'x 4 3 2'],
      ['LMOVEM a b RIGHT RIGHT EXACTLY 3 BULK', '2 3 4', '1', 'x 2 3 4'],
      ['LMOVEM a b RIGHT LEFT COUNT 9223372036854775807 OBO', '1 2 3 4', '', '1 2 3 4 x'],
      ['LMOVEM a a LEFT LEFT EXACTLY 2 OBO', '2 1', '2 1 3 4', 'x'],
      ['LMOVEM a a LEFT RIGHT COUNT 3 BULK', '1 2 3', '4 1 2 3', 'x'],
      ['BLMOVEM a b LEFT RIGHT 0 EXACTLY 2 BULK', '1 2', '3 4', 'x 1 2'],
    ] as const) {
      it(line, () => {
        assert.deepEqual(run(line), words(reply));
        assert.deepEqual([run('LRANGE a 0 -1'), run('LRANGE b 0 -1')], [source, target].map(words));
      });
    }

    it('change nothing if there are too few elements, or an argument or a type is wrong', () => {
      run('SET text 1');
      for (const [line, reply] of [
        ['LMOVEM a b LEFT LEFT EXACTLY 5 BULK', /^null$/],
        ['BLMOVEM a b LEFT LEFT 0 EXACTLY 5 BULK', /^null$/],
        ['LMOVEM missing text LEFT LEFT COUNT 2 BULK', /^null$/],
        ['LMOVEM a text LEFT LEFT', /^-WRONGTYPE/],
        ['LMOVEM text b LEFT LEFT', /^-WRONGTYPE/],
        ['LMOVEM a b LEFT UP', /^-ERR syntax/],
        ['LMOVEM a b LEFT LEFT COUNT 2', /^-ERR syntax/],
        ['LMOVEM a b LEFT LEFT SOME 2 OBO', /^-ERR syntax/],
        ['LMOVEM a b LEFT LEFT COUNT 2 OBO BULK', /^-ERR syntax/],
        ['LMOVEM a b LEFT LEFT COUNT 0 OBO', /^-ERR count should be greater than 0/],
        ['BLMOVEM a b LEFT LEFT -1', /^-ERR timeout is negative/],
      ] as const) {
        assert.match(String(run(line)), reply, line);
      }
      assert.deepEqual([run('LRANGE a 0 -1'), run('LRANGE b 0 -1')], [words('1 2 3 4'), ['x']]);
    });

    it('keep the expiry time of a list that is moved onto itself as a whole', () => {
      run('PEXPIRE a 5000');
      assert.deepEqual(run('LMOVEM a a RIGHT RIGHT COUNT 9 OBO'), words('4 3 2 1'));
      assert.equal(run('PTTL a'), 5000);
    });

    it('do one by one what so many LMOVEs do, in short and long lists', () => {
      const random = new SeededRandom(1);
      const elements = Array.from({ length: 3000 }, (_, at) => `element-${at}`).join(' ');
      for (const key of ['p', 'P']) run(`RPUSH ${key} ${elements}`);
      for (let round = 0; round < 60; round++) {
        const keys = pick(random, ['p q', 'q p']);
        const ends = pick(random, ['LEFT LEFT', 'LEFT RIGHT', 'RIGHT LEFT', 'RIGHT RIGHT']);
        const count = pick(random, [1, 7, 900]);
        run(`LMOVEM ${keys} ${ends} COUNT ${count} OBO`);
        harness().runBatch(Array(count).fill(words(`LMOVE ${keys.toUpperCase()} ${ends}`)));
        assert.deepEqual(run('LRANGE p 0 -1'), run('LRANGE P 0 -1'));
        assert.deepEqual(run('LRANGE q 0 -1'), run('LRANGE Q 0 -1'));
      }
    });
  });

  describe('between sorted sets', () => {
    /** The fixture shows a score with a comma before it. */
    const flat = (pairs: unknown) =>
      Array.isArray(pairs) ? pairs.flat().map((each) => each.replace(',', '')) : [];
    const contents = (key: string) => flat(run(`ZRANGE ${key} 0 -1 WITHSCORES`)).join(' ');
    beforeEach(() => {
      harness().raiseVersion();
      run('ZADD a 1 one 2 two 2 zwei inf all');
      run('ZADD b 9 two 7 kept');
    });

    for (const [line, reply, source, target] of [
      ['ZMOVE a b MIN', 'one 1', 'two 2 zwei 2 all inf', 'one 1 kept 7 two 9'],
      ['ZMOVE a b MAX COUNT 3', 'all inf zwei 2 two 2', 'one 1', 'two 2 zwei 2 kept 7 all inf'],
      ['ZMOVE a b BYSCORE (1 (inf', 'two 2 zwei 2', 'one 1 all inf', 'two 2 zwei 2 kept 7'],
      ['ZMOVE a b BYSCORE 2 +inf COUNT 1', 'two 2', 'one 1 zwei 2 all inf', 'two 2 kept 7'],
      ['BZMOVE a b MIN 0 COUNT 2', 'one 1 two 2', 'zwei 2 all inf', 'one 1 two 2 kept 7'],
      [
        'ZMOVEMEMBER a b MEMBERS 4 zwei none two zwei',
        'zwei 2 two 2',
        'one 1 all inf',
        'two 2 zwei 2 kept 7',
      ],
      [
        'ZMOVEMEMBER a b NX MEMBERS 2 two one',
        'one 1',
        'two 2 zwei 2 all inf',
        'one 1 kept 7 two 9',
      ],
      ['ZMOVEMEMBER a b MEMBERS 3 NX two one XX', 'two 2', 'one 1 zwei 2 all inf', 'two 2 kept 7'],
    ] as const) {
      it(line, () => {
        const pairs = run(line) as string[][];
        assert(pairs.every((pair) => pair.length === 2));
        const found = [flat(pairs).join(' '), contents('a'), contents('b')];
        assert.deepEqual(found, [reply, source, target]);
      });
    }

    it('change nothing if no member is chosen, or an argument or a type is wrong', () => {
      run('SET text 1');
      const before = [contents('a'), contents('b')];
      for (const [line, reply] of [
        ['ZMOVE a a MIN', /^\*-1$/],
        ['ZMOVE a new MIN COUNT 0', /^\*-1$/],
        ['ZMOVE a new BYSCORE 5 3', /^\*-1$/],
        ['ZMOVE missing text MAX', /^\*-1$/],
        ['ZMOVEMEMBER a new XX MEMBERS 1 one', /^\*-1$/],
        ['ZMOVEMEMBER a a MEMBERS 1 one', /^\*-1$/],
        ['ZMOVE a text MIN', /^-WRONGTYPE/],
        ['ZMOVEMEMBER text b MEMBERS 1 one', /^-WRONGTYPE/],
        ['ZMOVE a b BYSCORE 1', /^-ERR syntax/],
        ['ZMOVE a b BYSCORE 1 x', /^-ERR min or max/],
        ['ZMOVE a b MIN COUNT', /^-ERR syntax/],
        ['ZMOVE a b MIN COUNT -1', /^-ERR value is out of range/],
        ['BZMOVE a b BYSCORE 1 2 0', /^-ERR syntax/],
        ['BZMOVE a b MIN 0 COUNT 0', /^-ERR count should be greater than 0/],
        ['ZMOVEMEMBER a b MEMBERS 2 one', /^-ERR syntax/],
        ['ZMOVEMEMBER a b MEMBERS 1 one two', /^-ERR syntax/],
        ['ZMOVEMEMBER a b MEMBERS 0 one', /^-ERR num-members/],
        ['ZMOVEMEMBER a b NX NX MEMBERS', /^-ERR syntax/],
        ['ZMOVEMEMBER a b NX MEMBERS 1 one XX', /^-ERR XX and NX/],
      ] as const) {
        assert.match(String(run(line)), reply, line);
      }
      assert.deepEqual([contents('a'), contents('b'), run('EXISTS new')], [...before, 0]);
    });

    it('do what a pop and ZADD do, in small and large sorted sets', () => {
      const random = new SeededRandom(1);
      const pairs = Array.from({ length: 3000 }, (_, at) => `${at % 700} member-${at}`).join(' ');
      for (const key of ['p', 'P']) run(`ZADD ${key} ${pairs}`);
      for (let round = 0; round < 60; round++) {
        const [source, target] = words(pick(random, ['p q', 'q p'])) as [string, string];
        const [end, count] = [pick(random, ['MIN', 'MAX']), pick(random, [1, 7, 900])];
        const moved = flat(run(`ZMOVE ${source} ${target} ${end} COUNT ${count}`));
        const popped = flat(run(`ZPOP${end} ${source.toUpperCase()} ${count}`));
        assert.deepEqual(moved, popped);
        if (popped.length > 0) run(`ZADD ${target.toUpperCase()} ${popped.reverse().join(' ')}`);
        assert.deepEqual([contents('p'), contents('q')], [contents('P'), contents('Q')]);
      }
    });
  });
});
