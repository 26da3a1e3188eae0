import assert from 'node:assert/strict';

const unexpected = (): never => assert.fail('This port has no coordinator of searches');

export const noSearch = {
  query: unexpected,
  change: unexpected,
  cursor: unexpected,
  run: unexpected,
};
