import assert from 'node:assert/strict';
import { runProcedure } from '../../../../src/group/procedure.js';
import { Batches, MoveFailed } from '../../../../src/group/slots/move-batches.js';

/** Sends batches that weigh a quarter, with a window of one. */
function startSending(count: number) {
  const answers: ((problem?: MoveFailed) => void)[] = [];
  const nextTurn: (() => void)[] = [];
  const ends: (Error | undefined)[] = [];
  const batches = new Batches((_number, _keys, done) => answers.push(done));
  function* sendAll() {
    for (let at = 0; at < count; at++) yield* batches.send(Buffer.alloc(10), 1 / 4, 1);
    yield* batches.done();
  }
  runProcedure(sendAll(), { atTurnEnd: (work) => nextTurn.push(work) }, (end) => ends.push(end));
  /** Returns how many batches have been sent after each of these turns. */
  const turns = (length: number): number[] =>
    Array.from({ length }, () => {
      for (const work of nextTurn.splice(0)) work();
      return batches.count;
    });
  return { batches, answers, ends, turns };
}

describe('The batches of a slot move', () => {
  it('leave one in each turn, until the window is full', () => {
    const { batches, answers, turns } = startSending(6);
    assert.equal(batches.count, 1);
    assert.deepEqual(turns(5), [2, 3, 4, 4, 4]);
    answers[0]!();
    assert.deepEqual(turns(2), [5, 5]);
  });

  it('stop at the first one that the target refuses', () => {
    const { batches, answers, ends, turns } = startSending(6);
    const problem = new MoveFailed('refused');
    answers[0]!(problem);
    assert.deepEqual(turns(2), [1, 1]);
    assert.deepEqual([ends, batches.areAcknowledged], [[problem], false]);
  });
});
