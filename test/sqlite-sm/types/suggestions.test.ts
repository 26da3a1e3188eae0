import assert from 'node:assert/strict';
import {
  EffectLog,
  keyEventsOf,
  modulesAt,
  raiseVersionArgs,
  sealPayload,
} from '../../../sqlite-sm/index.js';
import { MachineHarness, SeededRandom, toBuffer, useMachine } from '../machine-fixture.js';
import { randomText } from './suggestion-commands.js';

/** By RediSearch 1.2: `hello` with 1 and the payload `pp`, `help` with 0.1, and `Hello` with 2. */
const redisDump =
  '\x07\x81\xb6\xb8\x9e\xb7*^\xd0\x01\x02\x03\x05\x06hello\0\x04\0\0\0\0\0\0\xf0?\x05\x03pp\0\x05\x05help\0\x04\0\0\0\xa0\x99\x99\xb9?\x05\x01\0\x05\x06Hello\0\x04\0\0\0\0\0\0\0@\x05\x01\0\0\n\0\x14\xb4\xa6\xac\xbc\x9b\xfbF';
const argsOf = (line: string) => line.split(' ').map((word) => Buffer.from(word));

function beginsWithin(edits: number, text: string[], prefix: string[]): boolean {
  if (edits < 0 || prefix.length === 0) return edits >= 0;
  return (
    beginsWithin(edits - Number(text[0] !== prefix[0]), text.slice(1), prefix.slice(1)) ||
    beginsWithin(edits - 1, text.slice(1), prefix) ||
    beginsWithin(edits - 1, text, prefix.slice(1))
  );
}

/** The matches of a full scan, best first. */
function scan(weights: Map<string, number>, prefix: string, isFuzzy: boolean): string[] {
  const sought = prefix.toLowerCase();
  const hits = [...weights].flatMap(([text, stored]) => {
    const folded = text.toLowerCase();
    let weight = text === sought ? 2 ** 31 : stored;
    if (!folded.startsWith(sought)) {
      if (!isFuzzy || !beginsWithin(1, [...folded], [...sought])) return [];
      weight = Math.fround(weight * Math.exp(-2));
    }
    const divisor = Math.sqrt(1 + Math.abs([...text].length - Buffer.byteLength(prefix)));
    const order = `${folded}\0${text === folded ? '' : text}`;
    return { text, order, score: Math.fround(weight / divisor) };
  });
  hits.sort((a, b) => b.score - a.score || (a.order < b.order ? -1 : 1));
  return hits.map(({ text }) => text);
}

describe('Suggestions', () => {
  const harness = useMachine();
  const run = (line: string) => harness().run(...argsOf(line));
  const get = (line: string) =>
    (run(`FT.SUGGET ${line}`) as string[]).map((text) => String(toBuffer(text)));
  const scores = (line: string) =>
    (run(`FT.SUGGET ${line} WITHSCORES`) as string[])
      .filter((_, at) => at % 2 === 1)
      .map((shown) => Number(shown.slice(1)));
  beforeEach(() => harness().raiseVersion());

  it('have the dump and the scores of RediSearch', () => {
    assert.equal(harness().run('RESTORE', 'k', '0', redisDump), '+OK');
    assert.equal((run('DUMP k') as string).slice(0, -10), redisDump.slice(0, -10));
    assert.equal(run('TYPE k'), '+trietype0');
    assert.deepEqual(run('FT.SUGGET k HE WITHPAYLOADS MAX 2'), ['Hello', null, 'hello', 'pp']);
    assert.deepEqual(scores('k he'), [1, 0.5, 0.057735029608011246]);
    assert.deepEqual(scores('k Hello'), [2147483648, 2]);
    assert.equal(run('FT.SUGADD k héllö 1'), 4);
    assert.deepEqual(scores('k HÉ'), [0.5773502588272095]);
    assert.deepEqual(scores('k hel FUZZY').slice(2), [0.07813586294651031, 0.0707106813788414]);
  });

  it('keep their payload in an update, and delete the key with the last one', () => {
    const events: string[] = [];
    harness().machine.onKeyChanges = (executed) => {
      for (const { eventClass, event } of keyEventsOf(executed))
        events.push(`${eventClass} ${event}`);
    };
    run('FT.SUGADD k abcd 1 PAYLOAD p');
    assert.equal(run('FT.SUGADD k abcd 5 INCR'), 1);
    assert.deepEqual([scores('k a'), get('k a WITHPAYLOADS')], [[3], ['abcd', 'p']]);
    const lines = [
      'FT.SUGDEL k ABCD',
      'FT.SUGDEL k abcd',
      'FT.SUGDEL k abcd',
      'EXISTS k',
      'FT.SUGLEN k',
      'FT.SUGGET k a',
    ];
    assert.deepEqual(lines.map(run), [0, 1, 0, 0, 0, []]);
    assert.deepEqual(events, ['n new', 'd ft.sugadd', 'd ft.sugadd', 'd ft.sugdel', 'g del']);
  });

  it('ignore case in all scripts', () => {
    for (const [text, prefix] of Object.entries({
      ΟΔΟΣ: 'οδος',
      ёлка: 'ЁЛ',
      Łódź: 'łÓ',
      '\u{16ea0}': '\u{16ebb}',
    })) {
      run(`FT.SUGADD k ${text} 1`);
      assert.deepEqual(get(`k ${prefix}`), [text]);
    }
  });

  for (const batch of [5, 600]) {
    it(`agree with a full scan between batches of ${batch} changes${batch > 5 ? ' [slow]' : ''}`, () => {
      const random = new SeededRandom(batch);
      const weights = new Map<string, number>();
      for (let round = 0; round < 24; round++) {
        // Deleting the best ones makes cached summaries wrong.
        const deleted = scan(weights, '', false).slice(0, round < 16 ? 1 : batch);
        for (const text of deleted) weights.delete(text);
        const additions = Array.from({ length: round < 16 ? batch : 1 }, () => {
          const text = randomText(random, 1 + random.below(9));
          const weight = random.pick([1, 0, -3, -Infinity, random.below(1000) * round]);
          weights.set(text, weight);
          return `FT.SUGADD k ${text} ${weight}`;
        });
        harness().runBatch(
          [...deleted.map((text) => `FT.SUGDEL k ${text}`), ...additions].map(argsOf),
        );
        const script = `for i = 1, ${2 * batch} do redis.call('FT.SUGADD', 'k', 'a' .. i, 1e9) end
          redis.call('FT.SUGGET', 'k', '') error('undone')`;
        if (round % 5 === 0) assert.match(String(harness().run('EVAL', script, '0')), /undone/);
        for (let length = 0; length < 6; length++) {
          const [prefix, isFuzzy] = [randomText(random, length), random.below(2) === 0];
          const max = random.pick([1, 20, 2000]);
          const line = `k ${prefix} MAX ${max}${isFuzzy ? ' FUZZY' : ''}`;
          assert.deepEqual(get(line), scan(weights, prefix, isFuzzy).slice(0, max), line);
        }
      }
    });
  }

  it('tell apart long names that begin alike, between changes', () => {
    const weights = new Map<string, number>();
    for (let at = 0; at < 200; at++) {
      const text = `${'x'.repeat(5 + (at % 5))}${(at * 37) % 1000}`;
      weights.set(text, at);
      run(`FT.SUGADD k ${text} ${at}`);
      assert.deepEqual(get(`k ${text} MAX 200 FUZZY`), scan(weights, text, true), text);
    }
  });

  it('refuse bad arguments, and change nothing', () => {
    run('FT.SUGADD k a inf');
    run('SET text x');
    const before = run('DUMP k');
    for (const [pattern, ...lines] of [
      [/invalid score/, 'ADD k b nan', 'ADD k b x', 'ADD k a -inf INCR PAYLOAD p'],
      [/syntax/, 'ADD k b 1 PAYLOAD', 'ADD k b 1 X', 'GET k a MAX', 'GET k a TRIM'],
      [/must be UTF-8/, 'ADD k  1', 'ADD k a\0 1', 'ADD k \xff 1', 'GET k \xc3', 'GET k a\0'],
      [/254 characters/, `ADD k ${'a'.repeat(255)} 1`, `GET k ${'a'.repeat(1e6)} FUZZY`],
      [/positive integer/, 'GET k a MAX 0', 'GET k a MAX 1.5'],
      [/WRONGTYPE/, 'ADD text a 1', 'GET text a', 'DEL text a', 'LEN text'],
    ] as const) {
      for (const line of lines)
        assert.match(String(harness().run(...`FT.SUG${line}`.split(' '))), pattern);
    }
    assert.equal(run('DUMP k'), before);
  });

  it('refuse queries that would delay other clients [slow]', () => {
    const lines = Array.from(
      { length: 70_000 },
      (_, at) => `FT.SUGADD k ${String.fromCodePoint(0x20000 + at)}b 1`,
    );
    harness().runBatch(lines.map(argsOf));
    assert.equal(get('k  MAX 5000').length, 5000);
    assert.match(String(run('FT.SUGGET k  MAX 5001')), /at most 5000/);
    assert.deepEqual(get('k \u{20000} MAX 9223372036854775807'), ['\u{20000}b']);
    assert.match(String(run('FT.SUGGET k ab FUZZY')), /too many different characters/);
  });

  it('restore a damaged payload only if it is a usable dictionary', () => {
    const contents = toBuffer(redisDump).subarray(0, -10);
    for (let at = 0; at < contents.length; at++) {
      for (const byte of [0, 0x68, 0x81, 0xff]) {
        const payload = sealPayload(Buffer.from(contents).fill(byte, at, at + 1), 10);
        const reply = harness().run('RESTORE', 'k', '0', payload, 'REPLACE');
        if (reply === '+OK') assert.equal(get('k h FUZZY').length, 3);
        else assert.match(String(reply), /^-ERR (?!internal)/);
      }
    }
  });

  it('never reach a Redis without its modules', () => {
    const failures: string[] = [];
    const log = new EffectLog(
      { format: 'redis-8.8', hasAllDatabases: false },
      { onEntry: assert.fail, onLoss: assert.fail, onFailure: (text) => failures.push(text) },
    );
    harness().machine.propagateTo(log);
    run('FT.SUGADD k a 1');
    assert.match(String(failures), /module search.*follower-modules yes/);
  });

  it('leave the modules and the scripts of apply version 19 as they were', () => {
    assert.deepEqual(modulesAt(20), modulesAt(19));
    const older = new MachineHarness();
    older.run(...raiseVersionArgs(19));
    const reply = older.run('EVAL', "return redis.call('FT.SUGLEN', 'k')", '0');
    older.machine.close();
    assert.match(String(reply), /A script cannot use search commands/);
  });
});
