// The parts of `holt undo` that need no server. test/interop/undo.test.ts has the rest.

import assert from 'node:assert/strict';
import { batchesOf } from '../../../../src/backup/undo/batches.js';
import { readPresent } from '../../../../src/backup/undo/present-keys.js';
import { Report } from '../../../../src/backup/undo/report.js';
import { Scope } from '../../../../src/backup/undo/scope.js';
import { AdminReplyError } from '../../../../src/cluster/index.js';
import { Endpoint, type Result, type Words } from '../../../../src/migration/import/endpoint.js';

function scripted(replies: Readonly<Record<string, Result>>) {
  const sent: string[] = [];
  const pipeline = async (commands: readonly Words[]) =>
    commands.map(([name]) => {
      sent.push(String(name));
      return replies[String(name)] ?? Buffer.from('OK');
    });
  return { sent, holt: new Endpoint({ pipeline, close: () => {} }, 'holt') };
}

describe('An undo', () => {
  it('refuses a database that does not exist', () => {
    for (const db of [-1, 32, 0.5, Number.NaN]) {
      assert.throws(() => new Scope({ database: [0, db] }), /from 0 to 31/);
    }
  });

  it('takes the keys that match any pattern, but not its temporary ones', () => {
    const scope = new Scope({ match: ['a?', 'h*'] });
    const names = ['a', 'ab', 'holt', 'holt-undo-staging:{1}:2'];
    assert.deepEqual(
      names.filter((name) => scope.hasKey(Buffer.from(name))),
      ['ab', 'holt'],
    );
  });

  it('reads no values beyond one batch', () => {
    for (const [bytes, expected] of [
      [1, 1000],
      [2 ** 20, 8],
      [2 ** 30, 1],
    ] as const) {
      let count = 0;
      function* values() {
        while (count < 5000) yield count++;
      }
      const [first] = batchesOf(values(), () => bytes);
      assert.deepEqual([first!.length, count], [expected, expected]);
    }
  });

  it('shows ten examples of each kind', () => {
    const report = new Report();
    for (let db = 0; db < 12; db++)
      report.add('delete', { kind: 'key', db, name: Buffer.from('a\n') });
    report.add('delete', { kind: 'library', db: 0, name: Buffer.from('code') });
    assert.deepEqual(report.planLines.toSpliced(1, 9), [
      'delete 12 keys, 1 library that did not exist then',
      '  key "a\\n" of database 9',
      '  library "code"',
      '  and 2 more',
    ]);
  });

  it('does not ask for a value whose reply would close the connection', async () => {
    const { holt, sent } = scripted({ MEMORY: 2 ** 28 });
    const found: string[] = [];
    for await (const [, each] of readPresent(holt, [{ name: Buffer.from('a') }]))
      found.push(`${each}`);
    assert.match(String(found), /over 200 MiB/);
    assert.deepEqual(sent, ['MEMORY']);
  });

  it('sends no write of a transaction whose MULTI is refused', async () => {
    const { holt, sent } = scripted({ MULTI: new AdminReplyError('NOPERM multi') });
    await assert.rejects(holt.transact([['UNLINK', 'a']]), /NOPERM/);
    assert.deepEqual(sent, ['MULTI']);
  });
});
