import assert from 'node:assert/strict';
import { raiseVersionArgs } from '../../../sqlite-sm/index.js';
import { payloadVersion } from '../../../sqlite-sm/rdb/footer.js';
import { redis88FixesApplyVersion } from '../apply-versions.js';
import { useMachine } from '../machine-fixture.js';

describe('DUMP of a stream entry that versions of Redis encode differently', () => {
  const harness = useMachine();

  for (const [length, short, long] of [
    [16_378, '7fff', '00ffff'],
    [2_097_146, '7fffff', '00ffffff'],
  ] as const) {
    it(`has the encoding and version of Redis 8.8 for ${length} bytes, except in old logs`, () => {
      const value = Buffer.alloc(length, 'x');
      const check = (applyVersion: number, version: number, backLength: string) => {
        harness().run(...raiseVersionArgs(applyVersion));
        harness().run('XADD', 's', '1-1', 'f', value);
        const payload = Buffer.from(harness().run('DUMP', 's') as string, 'latin1');
        const end = payload.indexOf(value) + length;
        assert.equal(payload.toString('hex', end, end + backLength.length / 2), backLength);
        assert.equal(payloadVersion(payload), version);
        assert.equal(harness().run('RESTORE', 's', '0', payload, 'REPLACE'), '+OK');
        assert.deepEqual(harness().run('XRANGE', 's', '-', '+'), [['1-1', ['f', `${value}`]]]);
      };
      check(redis88FixesApplyVersion - 1, 9, long);
      check(redis88FixesApplyVersion, 14, short);
    });
  }
});
