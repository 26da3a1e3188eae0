import assert from 'node:assert/strict';
import { LargeValue } from '../../sqlite-sm/index.js';
import { openPayload, payloadVersion } from '../../sqlite-sm/rdb/footer.js';
import { toBuffer, useMachine } from './machine-fixture.js';
import { payloadOf, redisForms } from './rdb/redis-forms.js';

describe('A value in pieces', () => {
  const harness = useMachine();
  const run = (...lines: string[]) => harness().runBatch(lines.map((line) => line.split(' ')));
  const open = (payload: Buffer) =>
    LargeValue.open(openPayload(payload)!, payloadVersion(payload), Math.random);
  const dumpOf = (key: string) => toBuffer(harness().run('dump', key) as string);
  beforeEach(() => harness().raiseVersion());

  /** Checks that the pieces give what RESTORE gives, and returns their number. */
  function rebuild(payload: Buffer): number {
    const value = open(payload)!;
    const key = Buffer.from('copy');
    const pieces = [...value.elements(key)];
    run('del copy');
    for (const piece of pieces) harness().runBatch(piece);
    assert.equal(harness().run(value.lengthCommand, key), value.length);
    for (const piece of value.fieldTimes(key)) harness().runBatch(piece);
    assert.equal(harness().run('restore', 'whole', '0', payload, 'replace'), '+OK');
    assert(dumpOf('copy').equals(dumpOf('whole')));
    return pieces.length;
  }

  for (const form of redisForms.filter(({ contents }) => contents[0] !== 0)) {
    it(`equals RESTORE for ${form.name}`, () => void rebuild(payloadOf(form)));
  }

  for (const add of ['rpush k #', 'sadd k #', 'zadd k -0.1 #', 'hset k f# #', 'xadd k * f #']) {
    it(`divides the elements of ${add.split(' ')[0]!.toUpperCase()}`, () => {
      run(...Array.from({ length: 130 }, (_, at) => add.replace('#', `${at}`.padEnd(9000, 'x'))));
      assert(rebuild(dumpOf('k')) >= 3);
    });
  }

  it('keeps the groups, counters and idempotent ids of a stream', () => {
    run('xadd k idmp me a * f 1', 'xadd k * f 2', 'xadd k * f 3', 'xadd k * f 4');
    run('xgroup create k g 0', 'xreadgroup group g c count 3 streams k >');
    run('xnack k g fail ids 1 1000000-2', 'xdel k 1000000-1 1000000-3');
    rebuild(dumpOf('k'));
    assert.equal(run('xadd copy idmp me a * f 1')[0], '1000000-0');
  });

  it('is not made of a string, or of a damaged payload', () => {
    run('set s v', 'rpush l a b');
    assert.equal(open(dumpOf('s')), undefined);
    assert.equal(LargeValue.open(dumpOf('l').subarray(0, 4), 6, Math.random), undefined);
  });
});
