import assert from 'node:assert/strict';
import {
  commandByteLength,
  encodeCommand,
  encodeNumbered,
  encodeTransaction,
  mayTakeLong,
  numberedByteLength,
  transactionByteLength,
  writeKind,
} from '../../sqlite-sm/index.js';

function command(text: string): Buffer {
  const args = text.split(' ').map((word) => Buffer.from(word));
  const record = Buffer.alloc(commandByteLength(args));
  encodeCommand(record, 0, writeKind, 0, args);
  return record;
}

function numbered(record: Buffer): Buffer {
  const target = Buffer.alloc(numberedByteLength(record.length));
  encodeNumbered(target, 0, { session: 1, number: 2, confirmed: 1 }, record);
  return target;
}

describe('mayTakeLong', () => {
  it('is false for entries of ordinary commands, sent here or by proxies', () => {
    const texts = ['set a 1', 'SET b 2', 'incr a', 'mset a 1 b 2', 'zadd z 1 a', 'lpush l a'];
    assert.equal(mayTakeLong(Buffer.concat(texts.map(command))), false);
    assert.equal(mayTakeLong(Buffer.concat(texts.map((text) => numbered(command(text))))), false);
    assert.equal(mayTakeLong(Buffer.alloc(0)), false);
  });

  it('is true when one command of the entry depends on the size of what is stored', () => {
    for (const text of ['sunionstore d a b', 'eval x 0', 'bitop not d a', 'del a', 'fcall f 0']) {
      const others = [command('set a 1'), command('set b 1')];
      assert(mayTakeLong(Buffer.concat([...others, command(text)])), text);
      assert(mayTakeLong(Buffer.concat([...others, numbered(command(text))])), text);
    }
  });

  it('is true for a fast command with many elements, or a pop with a count', () => {
    for (const text of [`zadd z${' 1 m'.repeat(10_000)}`, 'zpopmin z 1000000', 'lpop l 5']) {
      const others = [command('zadd z 1 a'), command('lpop l')];
      assert.equal(mayTakeLong(Buffer.concat(others)), false);
      assert(mayTakeLong(Buffer.concat([...others, numbered(command(text))])), text.slice(0, 9));
    }
  });

  it('is false for a push and the blocked command that takes its element', () => {
    for (const text of ['blpop l m 0', 'blmove l m left left 0', 'bzpopmin z 0']) {
      const entry = Buffer.concat([command('rpush l a'), numbered(command(text))]);
      assert.equal(mayTakeLong(entry), false, text);
    }
  });

  it('is false for the entries of two-phase commits, unless they bring much', () => {
    for (const step of ['hold', 'decide', 'release']) {
      assert.equal(mayTakeLong(command(`holt|${step} x`)), false, step);
    }
    const releases = ['x', 'x'.repeat(100_000)].map((body) => command(`holt|release ${body}`));
    assert(mayTakeLong(Buffer.concat(releases)));
  });

  it('is true for transactions', () => {
    const commands = command('set a 1');
    const record = Buffer.alloc(transactionByteLength([], commands.length));
    encodeTransaction(record, 0, [], 1, commands);
    assert(mayTakeLong(record));
    assert(mayTakeLong(numbered(record)));
  });

  it('leaves damaged records to those who execute them', () => {
    const record = command('set a 1');
    for (let length = 1; length < record.length; length += 1) {
      assert.doesNotThrow(() => mayTakeLong(record.subarray(0, length)));
    }
  });
});
