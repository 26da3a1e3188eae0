import assert from 'node:assert/strict';
import { commandByteLength, encodeCommand, writeKind } from '../../../../sqlite-sm/index.js';
import { decodeOwn, versionOf } from '../../../../src/link/records.js';
import { singleShardApplyVersion } from '../../../sqlite-sm/apply-versions.js';

function versionOfWrite(text: string): number {
  const args = text.split(' ').map((word) => Buffer.from(word));
  const record = Buffer.alloc(commandByteLength(args));
  encodeCommand(record, 0, writeKind, 0, args);
  return versionOf(decodeOwn(record), record.length);
}

describe('The apply version that a record needs', () => {
  it('is that of single-shard databases when MOVE or COPY names one', () => {
    assert.equal(versionOfWrite('MOVE k 17'), singleShardApplyVersion);
    assert.equal(versionOfWrite('COPY k other DB 17'), singleShardApplyVersion);
    assert(versionOfWrite('MOVE k 1') < singleShardApplyVersion);
  });
});
