import assert from 'node:assert/strict';
import { releasedPayloadBytesMax } from '../../../raft/index.js';
import {
  correctedApplyVersion,
  decodeCommand,
  numberedByteLength,
  sealPayload,
} from '../../../sqlite-sm/index.js';
import { versionOf } from '../../../src/link/records.js';
import { encodeBatch } from '../../sqlite-sm/machine-fixture.js';

describe('A record for the log of a group', () => {
  it('is as long as followers of release 0.1.0 take, unless there are none', () => {
    const command = decodeCommand(encodeBatch([['SET', 'k', 'v']]), 0);
    const most = releasedPayloadBytesMax - numberedByteLength(0);
    assert.equal(versionOf(command, most), 1);
    assert.equal(versionOf(command, most + 1), correctedApplyVersion);
  });

  it('needs apply version 7 for a payload of Redis 8.6 or later', () => {
    const versions = [12, 13, 15, 80].map((format) => {
      const payload = sealPayload(Buffer.from('\0\x01v'), format);
      return versionOf(decodeCommand(encodeBatch([['RESTORE', 'k', '0', payload]]), 0), 100);
    });
    assert.deepEqual(versions, [3, 7, 7, 3]);
  });
});
