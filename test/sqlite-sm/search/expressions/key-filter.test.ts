import assert from 'node:assert/strict';
import { compileKeyFilter } from '../../../../sqlite-sm/search/expressions/key-filter.js';
import { hash, hashIndex, json, jsonIndex } from '../aggregate/documents.js';

const filterOf = (filter: string, index = hashIndex) => compileKeyFilter({ ...index, filter })!;

describe('FILTER of an index', () => {
  it('is left out if the index has none', () => {
    assert.equal(compileKeyFilter(hashIndex), undefined);
  });

  it('sees the key, fields by their names, and fields that the schema lacks', () => {
    const holds = filterOf('startswith(@__key, "a:") && @title == "Go" && @n > "9" && @other == 1');
    const fields = { heading: 'Go', n: '10', other: '1' };
    assert(holds(hash('a:1', fields)));
    assert(!holds(hash('b:1', fields)));
    assert(!holds(hash('a:1', { ...fields, heading: 'go' })));
  });

  it('sees the values of JSON documents', () => {
    const holds = filterOf('@n >= 2 && @tag == "a\\"b"', jsonIndex);
    assert(holds(json('1', { n: 2, tag: 'a"b' })));
    assert(!holds(json('1', { n: 1, tag: 'a"b' })));
  });

  it('does not hold if a value is missing or of another type', () => {
    assert(!filterOf('@n != 1')(hash('1', {})));
    assert(!filterOf('!(@n > 1)')(hash('1', { n: 'many' })));
    assert(filterOf('!exists(@n) || @n > 1')(hash('1', {})));
  });

  it('fails for a document that exceeds a limit, and not for the next one', () => {
    const holds = filterOf('contains(@tag, "x")');
    assert.throws(() => holds(hash('1', { tag: 'x'.repeat(2e6) })), /at most 1048576 bytes/);
    assert.throws(() => holds(hash('1', { tag: 'x'.repeat(5e6) })), /at most 4194304 bytes/);
    assert(holds(hash('1', { tag: 'x' })));
  });

  it('limits the conditions on missing fields', () => {
    const holds = filterOf(`${'@n||'.repeat(2000)}1`);
    assert.throws(() => holds(hash('1', {})), /at most 1048576 bytes/);
  });

  it('is checked when it is compiled', () => {
    assert.throws(() => filterOf('@n >'), /Syntax error/);
    assert.throws(() => filterOf('sin(@n)'), /Unknown function/);
    const many = Array.from({ length: 101 }, (_, at) => `@f${at}`).join('+');
    assert.throws(() => filterOf(many), /at most 100 fields/);
  });
});
