import assert from 'node:assert/strict';
import { SeededRandom } from '../sqlite-sm/machine-fixture.js';
import { Grammar } from './grammar.js';
import { measurePauses } from './pause-meter.js';
import { Population } from './population.js';
import { measurePrice } from './price-meter.js';
import { Runner } from './runner.js';
import { readGrammars, targets } from './targets.js';

describe('The fuzzer of prices', () => {
  it('develops ever more expensive inputs for each target', async () => {
    const random = new SeededRandom(1);
    const grammar = new Grammar(readGrammars(), random);
    for (const target of targets) {
      const population = new Population(target, grammar, random);
      let improvements = 0;
      for (let tries = 0; tries < 100 && improvements === population.kept.size; tries++) {
        const kept = await population.advance(async ({ input }) => {
          return { ratio: Math.log(input.commands.join().length) / 20, detail: '', usedMs: 0 };
        });
        if (kept !== undefined) improvements++;
      }
      assert(improvements > population.kept.size, target.name);
    }
  });

  it('applies synonyms and dictionaries before it measures [slow]', () => {
    const inputOf = (name: string, text: string) =>
      targets.find((each) => each.name === name)!.inputOf(text);
    const price = (count: number) =>
      measurePrice(inputOf('word-lists', `LOOP ${count} FT.DICTADD d%i a ; FT.SYNUPDATE i g a`));
    assert.match(price(1000).detail, /at most 1000 dictionaries/);
    assert.match(price(1).detail, /for a price of [\d.]+ ms$/);
    const text =
      'FT.CREATE i SCHEMA t TEXT ; HSET d t word ; FT.DICTADD d ward ; FT.SPELLCHECK i wurd';
    const check = (name: string) =>
      measurePauses(inputOf('spelling', `${text} TERMS INCLUDE ${name}`));
    assert.match(check('d').detail, /while \w*$/);
    assert.match(check('other').detail, /, .*dict/i);
  });

  it('reports an input that hangs, and measures the next ones [slow]', async () => {
    const runner = new Runner(1500);
    const run = async (name: string, text: string) => {
      const given = targets.find((each) => each.name === name)!.inputOf(text);
      const input = { ...given, budgetShare: 100 };
      return (await runner.run({ input, ratioToBeat: Number.POSITIVE_INFINITY })).detail;
    };
    try {
      const endless = `LOOP 1000000 VADD k REDUCE 4096 FP32 ${'>>>>'.repeat(4096)} e`;
      assert.match(await run('vectors', endless), /^hangs/);
      assert.match(await run('scripts', 'return 1'), /for a price of [\d.]+ ms$/);
      const query = 'FT.CREATE i SCHEMA t TEXT ; LOOP 2 HSET d%i t word ; FT.SEARCH i word';
      assert.match(await run('queries', query), /^a step of [\d.]+ ms while \w*$/);
    } finally {
      runner.stop();
    }
  });
});
