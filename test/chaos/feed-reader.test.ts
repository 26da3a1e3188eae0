import assert from 'node:assert/strict';
import { Mirror } from './feed-reader.js';

describe('The mirror of a change feed', () => {
  const faultOf = (event: string): string | undefined => {
    const mirror = new Mirror();
    assert.equal(mirror.apply('seq 1 event incrby key a new 1'.split(' ')), undefined);
    return mirror.apply(event.split(' '));
  };

  it('takes the next increment', () => {
    assert.equal(faultOf('seq 2 event incrby key a old 1 new 2'), undefined);
  });

  it('finds a missing change, a repeated one, a missing entry and a gap', () => {
    assert(faultOf('seq 2 event incrby key a old 2 new 3'));
    assert(faultOf('seq 2 event incrby key a new 1'));
    assert(faultOf('seq 3 event incrby key a old 1 new 2'));
    assert(faultOf('seq 2 event gap reason overflow'));
  });
});
