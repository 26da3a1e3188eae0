import assert from 'node:assert/strict';
import { commandByteLength, encodeCommand, readKind } from '../../../../sqlite-sm/index.js';
import { KeyWaits } from '../../../../src/frontend/base-port/key-waits.js';
import type { GroupLink } from '../../../../src/link/group-link.js';

describe('A wait for streams of two groups', () => {
  it('is called again when a group has called during its read', () => {
    const links = [1, 2].map(() => ({ wait: () => {}, leaveWait: () => {} }));
    const waits = new KeyWaits((slot) => links[slot < 8192 ? 0 : 1] as unknown as GroupLink);
    const args = 'XREAD BLOCK 0 STREAMS a b 0 0'.split(' ').map((word) => Buffer.from(word));
    const record = Buffer.alloc(commandByteLength(args));
    encodeCommand(record, 0, readKind, 0, args);
    const stream = { group: undefined, newestAt: [] };
    let calls = 0;
    const waiter = waits.join(
      { database: 0, names: args.slice(4, 6), type: 'stream', stream, record },
      () => {
        calls += 1;
      },
    );
    waits.onCall(1);
    waits.onCall(1);
    waiter.waitOn();
    assert.equal(calls, 3);
    waiter.waitOn();
    assert.equal(calls, 3, 'that read has seen everything');
  });
});
