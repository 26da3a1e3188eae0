import assert from 'node:assert/strict';
import {
  addPermissions,
  encodeCommand,
  encodeNumbered,
  encodePermissions,
  encodeTransaction,
  expireDueCommand,
  writeKind,
} from '../../../../sqlite-sm/index.js';
import { summaryOf } from '../../../../src/group/recovery/record-summary.js';

const stamp = 1_700_000_000_000;
const storedAt = '2023-11-14T22:13:20.000Z';

function command(...words: string[]): Buffer {
  const target = Buffer.alloc(10_000);
  const args = words.map((word) => Buffer.from(word));
  return target.subarray(0, encodeCommand(target, 0, writeKind, 0, args));
}

function numbered(record: Buffer): Buffer {
  const target = Buffer.alloc(10_000);
  const numbers = { session: 1, number: 2, confirmed: 0 };
  return target.subarray(0, encodeNumbered(target, 0, numbers, record));
}

function transaction(commands: readonly Buffer[]): Buffer {
  const target = Buffer.alloc(10_000);
  const length = encodeTransaction(target, 0, [], commands.length, Buffer.concat(commands));
  return target.subarray(0, length);
}

describe('The summary of a record', () => {
  it('names commands and keys, of whatever form the record is', () => {
    const payload = Buffer.concat([
      command('append', 'k"', 'a value'),
      numbered(command('rename', 'from', 'to')),
      transaction([command('sadd', 's', 'a'), command('append', 's', 'b')]),
    ]);
    assert.deepEqual(summaryOf({ payload, stamp }, 0), {
      storedAt,
      text: 'APPEND "k\\"" "a value"',
      keys: ['"k\\""'],
      source: 'client',
    });
    assert.deepEqual(summaryOf({ payload, stamp }, 1), {
      storedAt,
      text: 'RENAME "from" "to"',
      keys: ['"from"', '"to"'],
      source: 'client',
    });
    assert.deepEqual(summaryOf({ payload, stamp }, 2), {
      storedAt,
      text: 'MULTI; SADD "s" "a"; APPEND "s" "b"; EXEC',
      keys: ['"s"'],
      source: 'client',
    });
    assert.equal(summaryOf({ payload, stamp }, 3), undefined);
  });

  it('names the user of scripts who may not do everything', () => {
    const permissions = encodePermissions({ name: 'a"', permissions: [] });
    const script = command('eval', 'return 1', '0');
    const limited = Buffer.concat([script, permissions]);
    addPermissions(limited, 0, permissions);
    const textOf = (payload: Buffer) => summaryOf({ payload, stamp }, 0)!.text;
    assert.equal(textOf(script), 'EVAL "return 1" "0"');
    assert.equal(textOf(numbered(limited)), 'EVAL "return 1" "0" (by the user "a\\"")');
  });

  it('says which were answered when they were committed, and which are no client’s', () => {
    assert.equal(summaryOf({ payload: command('set', 'k', 'v'), stamp }, 0)!.source, 'answered');
    assert.equal(
      summaryOf({ payload: command('set', 'k', 'v', 'nx'), stamp }, 0)!.source,
      'client',
    );
    assert.equal(
      summaryOf({ payload: numbered(command('mset', 'k', 'v')), stamp }, 0)!.source,
      'answered',
    );
    assert.equal(
      summaryOf({ payload: command(expireDueCommand.name), stamp }, 0)!.source,
      'internal',
    );
  });

  it('has the name of a damaged record, if that can be read, and says no more than is known', () => {
    const damaged = (...words: string[]): Buffer => {
      const record = command(...words);
      // The length of the last argument.
      record.writeUInt32LE(0xffffffff, record.length - 5);
      return record;
    };
    const payload = Buffer.concat([
      damaged('append', 'k', 'v'),
      numbered(damaged('set', 'k', 'v')),
      damaged('nosuch', 'k', 'v'),
      transaction([damaged('append', 'k', 'v')]),
      command('append', 'k', 'v'),
      Buffer.alloc(20, 0xff),
    ]);
    const shown = [0, 1, 2, 3, 4, 5, 6].map((position) => {
      const { text, source } = summaryOf({ payload, stamp }, position) ?? {};
      return [text, source];
    });
    const unknown = ['a record that cannot be read', 'unknown'];
    assert.deepEqual(shown, [
      ['APPEND with arguments that cannot be read', 'client'],
      ['SET with arguments that cannot be read', 'answered'],
      unknown,
      unknown,
      ['APPEND "k" "v"', 'client'],
      unknown,
      [undefined, undefined],
    ]);
  });

  it('is short, however long the command is', () => {
    const keys = Array.from({ length: 300 }, (_, at) => `k${at}`);
    const summary = summaryOf(
      { payload: command('sunionstore', 'x'.repeat(900), ...keys), stamp },
      0,
    )!;
    assert(summary.text.length < 300, summary.text);
    assert.match(summary.text, /^SUNIONSTORE "x{64}"… \(900 bytes\) "k0".* … \(301 in all\)$/);
    assert.equal(summary.keys.length, 101);
  });
});
