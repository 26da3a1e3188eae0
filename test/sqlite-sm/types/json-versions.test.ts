// Results that differ between apply versions, or between the versions of Redis.

import assert from 'node:assert/strict';
import { RequestParser } from '../../../resp/index.js';
import { EffectLog, raiseVersionArgs } from '../../../sqlite-sm/index.js';
import { Exclusion } from '../../../src/migration/import/exclusion.js';
import { callOf } from '../../../src/migration/import/follow/calls.js';
import { StaleKeys } from '../../../src/migration/import/follow/stale-keys.js';
import { useMachine } from '../machine-fixture.js';
import { useEngines } from '../search/requests.js';

type Expected = string | RegExp;

describe('JSON commands', () => {
  const harness = useMachine();
  const open = useEngines();
  const run = (line: string) => harness().run(...line.split(' '));

  /** Each line runs on a new document, and has its replies at apply versions 15 and 16. */
  function assertReplies(document: string, cases: Record<string, [Expected, Expected]>): void {
    for (const [at, version] of [15, 16].entries()) {
      harness().run(...raiseVersionArgs(version));
      for (const [line, replies] of Object.entries(cases)) {
        run(`JSON.SET k $ ${document}`);
        const [reply, expected] = [String(run(line)), replies[at]!];
        if (expected instanceof RegExp) assert.match(reply, expected, `${line} at ${version}`);
        else assert.equal(reply, expected, `${line} at ${version}`);
      }
    }
  }

  it('negate == with !=, and let any of several values match', () => {
    assertReplies('[{"id":1,"s":"done","t":["a"]},{"id":2,"t":["a","b"]}]', {
      'JSON.GET k $[?(@.s!="done")].id': ['[]', '[2]'],
      'JSON.GET k $[?("done"!=@.s)].id': ['[]', '[2]'],
      'JSON.GET k $[?(@.s<"z")].id': ['[1]', '[1]'],
      'JSON.GET k $[?(@.t[*]=="a")].id': ['[1]', '[1,2]'],
      'JSON.GET k $[?(@.t[*]!="b")].id': ['[1]', '[1]'],
      'JSON.GET k $[?(@.t[*])].id': ['[1]', '[1,2]'],
      'JSON.GET k $[?(@.t[*]=~"b")].id': ['[]', '[2]'],
      'JSON.GET k $[?(@.id<$..id)].id': ['[]', '[1]'],
    });
  });

  it('take + and ~ in names, and FORMAT STRING', () => {
    assertReplies('{"a+b":1,"a~":{"c++":2},"format":3,"$a":4}', {
      'JSON.GET k $.a+b': [/invalid path/, '[1]'],
      'JSON.GET k $.a~': [/invalid path/, '[{"c++":2}]'],
      'JSON.GET k $[?(@.c++==2)].*': [/invalid path/, '[2]'],
      'JSON.GET k FORMAT STRING $.format': [/^\{"FORMAT"/, '[3]'],
      'JSON.GET k FORMAT EXPAND $': [/^\{"FORMAT"/, /only FORMAT STRING/],
      'JSON.GET k format': ['3', '3'],
      'JSON.GET k $a': ['4', '4'],
    });
  });

  it('calculate exactly with all integers, and raise to powers', () => {
    const unknown = /^-ERR/;
    assertReplies('[9223372036854775808,2,-1]', {
      'JSON.NUMINCRBY k [0] 1': ['9.223372036854776e18', '9223372036854775809'],
      'JSON.NUMINCRBY k [2] 9223372036854775808': [/e18/, '9223372036854775807'],
      'JSON.NUMMULTBY k [0] 2': [/e19/, /overflow/],
      'JSON.NUMPOWBY k $[1:] 62': [unknown, '[4611686018427387904,1]'],
      'JSON.NUMPOWBY k [1] 63': [unknown, /overflow/],
      'JSON.NUMPOWBY k [1] 999999999999': [unknown, /overflow/],
      'JSON.NUMPOWBY k [2] 999999999999': [unknown, '-1'],
      'JSON.NUMPOWBY k [1] -1': [unknown, /overflow/],
      'JSON.NUMPOWBY k [1] -1.0': [unknown, '0.5'],
      'JSON.NUMPOWBY k [2] 0.5': [unknown, /not a number/],
    });
  });

  it('keep the numbers that the format of FPHA holds exactly', () => {
    assertReplies('[8192.0,8193,65504,300.25,0.1] FPHA FP16', {
      'JSON.GET k': ['[8190.0,8190.0,65500.0,300.3,0.1]', '[8192.0,8192.0,65504.0,300.25,0.1]'],
    });
  });

  it('have $name for $.name in a search', () => {
    const engine = open();
    engine.create('i', 'ON JSON SCHEMA $name AS name TAG');
    engine.run('JSON.SET', 'k', '$', '{"name":"ada","a":{"b":1}}');
    const reply = engine.query('FT.SEARCH', 'i', '@name:{ada}', 'RETURN', '1', '$a.b');
    assert.deepEqual(reply, [1, 'k', ['$a.b', '1']]);
  });

  it('reach a Redis replica as their result if its version may give another', () => {
    const log = new EffectLog(
      { format: 'redis-8.8', hasAllDatabases: true, hasModules: true },
      { onEntry() {}, onLoss: assert.fail, onFailure: assert.fail },
    );
    const expiry = 'PEXPIREAT k 9000000000000';
    harness().raiseVersion();
    run('JSON.SET k $ {"a":[{"s":1},{}],"n":9223372036854775808}');
    run(expiry);
    harness().machine.propagateTo(log);
    for (const [line, result] of [
      ['JSON.DEL k $.a[?(@.s!=1)]', '{"a":[{"s":1}],"n":9223372036854775808}'],
      ['JSON.NUMINCRBY k $.n 1', '{"a":[{"s":1}],"n":9223372036854775809}'],
      ['JSON.DEL k $.n'],
      ['JSON.NUMINCRBY k $.a[*].s 1'],
      ['JSON.NUMPOWBY k $.a[0].s 3', '{"a":[{"s":8}]}'],
      ['JSON.MSET k $.a[0].s 1 k $.a[?(@.*)] 2', '{"a":[2]}'],
      ['JSON.FORGET k a', '{}'],
      ['JSON.DEL k'],
    ]) {
      run(line!);
      const parser = new RequestParser();
      parser.feed(log.take().bytes);
      const sent: string[] = [];
      for (let args = parser.next(); args !== undefined; args = parser.next()) {
        if (String(args[1]) === 'k') sent.push(args.join(' '));
      }
      assert.deepEqual(sent, result ? [`JSON.SET k $ ${result}`, expiry] : [line]);
    }
  });

  it('are not repeated by an import if the result depends on the version of its source', () => {
    const rules = { exclusion: new Exclusion([]), readsLexRanges: false, namesBytesMax: 1000 };
    for (const [line, isRead] of Object.entries({
      'json.del k $.x': true,
      'json.forget k $[*]': true,
      'json.set k $[?(@.s!=1)].t 1': true,
      'json.mset k $ [] k $[?(@.t[*])] 1': true,
      'json.clear k $[?(!@.a)]': true,
      'json.del k': false,
      'json.del k $': false,
      'json.del k $.x.y': false,
      'json.strappend k "?"': false,
      'json.numincrby k $["a"][*].n 1': false,
    })) {
      const stale = new StaleKeys(rules, 0, undefined);
      const executed = stale.filter([callOf(0, line.split(' '))], 0, 1);
      assert.deepEqual([executed.length, stale.oldest(9).length], isRead ? [0, 1] : [1, 0], line);
    }
  });
});
