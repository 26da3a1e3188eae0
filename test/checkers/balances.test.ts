import assert from 'node:assert/strict';
import { findWrongSums } from './balances.js';
import type { Operation } from './operation.js';

function did(text: string, at: number, reply: unknown, client = 1): Operation {
  return { client, invokedAt: at, returnedAt: at + 1, command: text.split(' '), reply };
}

function countOf(...history: readonly Operation[]): number {
  return findWrongSums(history, ['a', 'b', 'c']).length;
}

describe('The checker of balances', () => {
  it('finds a read of all accounts with another sum than 0', () => {
    assert.equal(countOf(did('MGET a b c', 1, ['-3', '3', null])), 0);
    assert.equal(countOf(did('MGET a b c', 1, ['-3', null, null])), 1);
    assert.equal(countOf(did('MGET a b', 1, ['-3', null])), 0);
  });

  it('counts the balances that a transaction leaves', () => {
    const text = 'MULTI | GET a | DECRBY a 2 | INCRBY b 2 | GET c | EXEC';
    assert.equal(countOf(did(text, 1, ['1', -1, 2, '-1'])), 0);
    assert.equal(countOf(did(text, 1, ['1', -1, 2, null])), 1);
  });

  it('says nothing of reads after a flush, but of those after a DEL of a client', () => {
    const read = did('MGET a b c', 5, ['-3', null, null]);
    assert.equal(countOf(did('DEL b', 1, 1, 0), read), 0);
    assert.equal(countOf(did('DEL b', 7, 1, 0), read), 1);
    assert.equal(countOf(did('DEL a b c', 1, 2), read), 1);
  });
});
