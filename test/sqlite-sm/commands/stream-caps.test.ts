// MAXCOUNT and MAXSIZE of XREAD and XREADGROUP.

import assert from 'node:assert/strict';
import { raiseVersionArgs } from '../../../sqlite-sm/index.js';
import { useMachine } from '../machine-fixture.js';

describe('The caps of a reply from streams', () => {
  const harness = useMachine();
  const run = (line: string) => harness().run(...line.split(' '));

  /** The ids of each stream in a reply. */
  function idsOf(line: string): string {
    return JSON.stringify(run(line))
      .match(/"([a-c]|\d-0)"/g)!
      .join(' ')
      .replaceAll(/"|-0/g, '');
  }

  function fill(): void {
    for (const key of ['a', 'b', 'c']) {
      for (const id of [1, 2, 3]) run(`XADD ${key} ${id}-0 field ${'v'.repeat(1000)}`);
      run(`XGROUP CREATE ${key} g 0`);
    }
  }

  it('are unknown options below apply version 22', () => {
    harness().run(...raiseVersionArgs(21));
    fill();
    assert.equal(run('XREAD MAXCOUNT 1 STREAMS a 0'), '-ERR syntax error');
    assert.equal(run('XREADGROUP GROUP g x MAXSIZE 0 STREAMS a >'), '-ERR syntax error');
    assert.equal(idsOf('XREADGROUP GROUP g maxcount COUNT 1 STREAMS a >'), 'a 1');
  });

  describe('from that version on', () => {
    beforeEach(() => {
      harness().raiseVersion();
      fill();
    });

    it('count the entries of all streams, in the order of the command', () => {
      assert.equal(idsOf('XREAD MAXCOUNT 4 STREAMS b a c 0 0 0'), 'b 1 2 3 a 1');
      assert.equal(idsOf('XREAD COUNT 2 MAXCOUNT 5 STREAMS a b c 0 0 0'), 'a 1 2 b 1 2 c 1');
      assert.equal(idsOf('XREAD MAXCOUNT 4 STREAMS a a 0 0'), 'a 1 2 3 a 1');
      assert.equal(idsOf('XREAD MAXCOUNT 9223372036854775807 STREAMS a no 1 0'), 'a 2 3');
    });

    it('end a reply with the entry that reaches the size, even if that is the first', () => {
      assert.equal(idsOf('XREAD MAXSIZE 1 STREAMS a b 0 0'), 'a 1');
      assert.equal(idsOf('XREAD MAXSIZE 3500 STREAMS a b c 0 0 0'), 'a 1 2 3 b 1');
      assert.equal(idsOf('XREAD MAXSIZE 3500 MAXCOUNT 2 STREAMS a b 0 0'), 'a 1 2');
    });

    it('deliver to a consumer only what the reply has', () => {
      assert.equal(idsOf('XREADGROUP GROUP g x MAXSIZE 1500 STREAMS a b > >'), 'a 1 2');
      assert.equal(idsOf('XREADGROUP GROUP g x MAXCOUNT 2 STREAMS a b c > > >'), 'a 3 b 1');
      const pending = ['a', 'b', 'c'].map((key) => (run(`XPENDING ${key} g`) as unknown[])[0]);
      assert.deepEqual(pending, [3, 1, 0]);
    });

    it('also limit entries that are delivered again, or claimed', () => {
      run('XREADGROUP GROUP g x COUNT 2 STREAMS a b > >');
      assert.equal(idsOf('XREADGROUP GROUP g x MAXCOUNT 3 STREAMS a b 0 0'), 'a 1 2 b 1');
      assert.equal(idsOf('XREADGROUP GROUP g y MAXSIZE 1 CLAIM 0 STREAMS b a > >'), 'b 1');
      assert.equal(idsOf('XREADGROUP GROUP g y STREAMS b 0'), 'b 1');
      assert.equal(idsOf('XREADGROUP GROUP g z MAXCOUNT 4 CLAIM 0 STREAMS a b > >').length, 11);
    });

    it('must be positive, and not below COUNT', () => {
      for (const bad of ['MAXCOUNT 0', 'MAXCOUNT -1', 'MAXSIZE 0', 'MAXSIZE big']) {
        assert.match(`${run(`XREAD ${bad} STREAMS a 0`)}`, /^-ERR MAX\w+ must be a positive/);
      }
      assert.match(`${run('XREAD MAXCOUNT 1 COUNT 2 STREAMS a 0')}`, /greater than or equal/);
    });
  });
});
