// The expected lengths are those of Redis.

import assert from 'node:assert/strict';
import { raiseVersionArgs } from '../../../sqlite-sm/index.js';
import { recordBudgetApplyVersion } from '../apply-versions.js';
import { useMachine } from '../machine-fixture.js';

describe('Approximate trimming of streams', () => {
  const harness = useMachine();
  const run = (command: string) => harness().run(...command.split(' '));

  function add(first: number, last: number): void {
    const ids = Array.from({ length: last - first + 1 }, (_, at) => String(first + at));
    harness().runBatch(ids.map((id) => ['XADD', 's', id, 'f', 'v']));
  }

  function lengthAfter(command: string): unknown {
    run(command);
    return run('XLEN s');
  }

  it('removes the rest of a node that an exact trim has cut, also after a restart', () => {
    harness().raiseVersion();
    add(1, 1000);
    assert.equal(lengthAfter('XTRIM s MAXLEN 666'), 666);
    assert.equal(lengthAfter('XTRIM s MAXLEN = 555'), 555);
    harness().reopen();
    assert.equal(lengthAfter('XTRIM s MAXLEN ~ 501'), 555);
    assert.equal(lengthAfter('XTRIM s MAXLEN ~ 444'), 500);
    assert.equal(lengthAfter('XTRIM s MAXLEN ~ 400'), 400);
  });

  it('does so for XADD, MINID and LIMIT', () => {
    harness().raiseVersion();
    add(1, 400);
    run('XTRIM s MINID 71');
    assert.equal(lengthAfter('XTRIM s MAXLEN ~ 0 LIMIT 29'), 330);
    assert.equal(lengthAfter('XTRIM s MAXLEN ~ 0 LIMIT 30'), 300);
    run('XTRIM s MINID 191');
    assert.equal(lengthAfter('XADD s MINID ~ 250 401 f v'), 201);
  });

  it('counts entries that XDEL removes from the first node, and no others', () => {
    harness().raiseVersion();
    add(1, 300);
    run('XDEL s 1 1 50 100 250 999');
    assert.equal(run('XTRIM s MAXLEN ~ 150'), 97);
  });

  for (const command of ['XTRIM s MAXLEN 0', 'XDEL s 3 4']) {
    it(`begins a new node when ${command} has emptied the stream`, () => {
      harness().raiseVersion();
      add(1, 4);
      run('XTRIM s MAXLEN 2');
      run(command);
      add(5, 204);
      assert.equal(run('XTRIM s MAXLEN ~ 50'), 100);
    });
  }

  function addLong(options: string): unknown {
    const args = ['XADD', 's', ...options.split(' '), 'f', 'v'.repeat(5000)];
    harness().runBatch(Array.from({ length: 100 }, () => args));
    return run('XLEN s');
  }

  it('removes single entries that fill a node each', () => {
    harness().raiseVersion();
    assert.equal(addLong('MAXLEN ~ 5 *'), 5);
    assert.equal(addLong('*'), 105);
    assert.equal(lengthAfter('XTRIM s MAXLEN ~ 7'), 7);
  });

  it('removes as many entries at a time as fit into a node', () => {
    harness().raiseVersion();
    for (let id = 1; id <= 100; id++) run(`XADD s ${id} f ${'v'.repeat(900)}`);
    assert.equal(lengthAfter('XTRIM s MAXLEN ~ 50'), 52);
  });

  it('ignores the size of entries at the apply version of 0.23.2', () => {
    harness().run(...raiseVersionArgs(21));
    assert.equal(addLong('MAXLEN ~ 5 *'), 100);
  });

  it('removes multiples of 100 under earlier apply versions', () => {
    harness().run(...raiseVersionArgs(recordBudgetApplyVersion - 1));
    add(1, 600);
    run('XDEL s 1');
    run('XTRIM s MAXLEN 555');
    assert.equal(lengthAfter('XTRIM s MAXLEN ~ 444'), 455);
  });
});
