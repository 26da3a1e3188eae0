import assert from 'node:assert/strict';
import { findCommand, shortages } from '../../../../sqlite-sm/index.js';
import { Capacity, type HandingOver } from '../../../../src/group/capacity/capacity.js';

const MiB = 1024 * 1024;

describe('Capacity', () => {
  const disk = { isLow: false };
  const data: { isFull: boolean; fullServer: number | undefined } = {
    isFull: false,
    fullServer: undefined,
  };
  const memory = { isExhausted: false };
  const voters: { fullServer: number | undefined } = { fullServer: undefined };
  let handingOver: HandingOver = 'no';
  const lengthOf = (): number => 60 * MiB;
  const capacity = new Capacity({
    disk,
    data,
    memory,
    voters,
    lengthOf,
    handingOver: () => handingOver,
  });
  const ask = (name: string, ...args: (string | Buffer)[]): string | undefined => {
    const words = [name, ...args].map((word) => Buffer.from(word));
    return capacity.refusalOf(findCommand(words[0]!)!, 0, words)?.text;
  };

  beforeEach(() => {
    disk.isLow = false;
    data.isFull = false;
    data.fullServer = undefined;
    memory.isExhausted = false;
    voters.fullServer = undefined;
    handingOver = 'no';
  });

  it('is there for what needs more, unless the disk is low or memory exhausted', () => {
    assert.equal(ask('SET', 'a', '1'), undefined);
    memory.isExhausted = true;
    assert.match(ask('SET', 'a', '1')!, /^OOM /);
    assert.equal(ask('DEL', 'a'), undefined);
    disk.isLow = true;
    assert.match(ask('SET', 'a', '1')!, /^MISCONF /);
  });

  it('ends at `maxmemory`, with the words of Redis', () => {
    data.isFull = true;
    assert.equal(ask('SET', 'a', '1'), "OOM command not allowed when used memory > 'maxmemory'.");
    assert.equal(ask('DEL', 'a'), undefined);
    assert.equal(ask('GET', 'a'), undefined);
    data.fullServer = 2;
    assert.match(ask('SET', 'a', '1')!, /^OOM .*'maxmemory' at server 2\.$/);
  });

  it('tells scripts what there is none for, and takes them', () => {
    assert.equal(capacity.shortage, shortages.none);
    data.isFull = true;
    assert.equal(capacity.shortage, shortages.maxmemory);
    assert.equal(ask('EVAL', 'return 1', '0'), undefined);
    disk.isLow = true;
    assert.equal(capacity.shortage, shortages.everything);
    assert.equal(ask('EVALSHA', 'f', '0'), undefined);
    disk.isLow = false;
    voters.fullServer = 2;
    assert.equal(capacity.shortage, shortages.everything);
  });

  it('ends with the memory of another voter, too', () => {
    voters.fullServer = 3;
    assert.match(
      ask('SET', 'a', '1')!,
      /^OOM command not allowed: .* at server 3 \(value-memory\)/,
    );
    assert.equal(ask('DEL', 'a'), undefined);
  });

  it('ends where a string could not be sent back', () => {
    const tooLong = 'ERR string exceeds maximum allowed size (proto-max-bulk-len)';
    assert.equal(ask('APPEND', 'a', Buffer.alloc(4 * MiB)), undefined);
    assert.equal(ask('APPEND', 'a', Buffer.alloc(4 * MiB + 1)), tooLong);
    assert.equal(ask('SETRANGE', 'a', '1000', 'x'), undefined);
    assert.equal(ask('SETRANGE', 'a', '270000000', 'x'), tooLong);
    assert.equal(ask('SETRANGE', 'a', '270000000', ''), undefined);
  });

  it('has writes about all keys wait while slots are handed over, but not for long', () => {
    assert.equal(capacity.isHandingOver, false);
    handingOver = 'briefly';
    assert.equal(capacity.isHandingOver, true);
    assert.equal(ask('FLUSHALL'), undefined);
    handingOver = 'long';
    assert.equal(capacity.isHandingOver, false);
    assert.match(ask('FLUSHALL')!, /^TRYAGAIN /);
    assert.equal(ask('SET', 'a', '1'), undefined);
  });
});
