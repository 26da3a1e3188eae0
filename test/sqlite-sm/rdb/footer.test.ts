import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { Crc64 } from '../../../sqlite-sm/rdb/crc64.js';
import { openPayload, sealPayload } from '../../../sqlite-sm/rdb/footer.js';

/** What Redis 7.0 answers to DUMP of the string `10`. */
const payloadOfRedis = Buffer.from('00c00a0a006e9f57450eae63bb', 'hex');

describe('Footer of DUMP', () => {
  it('the checksum is that of the catalogue of CRCs', () => {
    // The check value of CRC-64/REDIS.
    const checksum = new Crc64().add(Buffer.from('123456789')).bytes;
    assert.equal(checksum.readBigUInt64LE().toString(16), 'e9c6d914c4b8d9ca');
  });

  it('the checksum of pieces is that of the whole', () => {
    const bytes = Buffer.from(Array.from({ length: 100 }, (_, at) => (at * 37 + 11) & 255));
    const whole = new Crc64().add(bytes).bytes;
    for (let cut = 0; cut <= bytes.length; cut++) {
      const pieces = new Crc64().add(bytes.subarray(0, cut)).add(bytes.subarray(cut));
      assert.deepEqual(pieces.bytes, whole);
    }
  });

  it('a payload of Redis is opened, and made to the byte', () => {
    const contents = openPayload(payloadOfRedis);
    assert.deepEqual(contents, Buffer.from([0, 0xc0, 10]));
    assert.deepEqual(sealPayload(contents as Buffer, 10), payloadOfRedis);
  });

  it('a payload that is cut or altered is refused', () => {
    for (let length = 0; length < payloadOfRedis.length; length++) {
      assert.equal(openPayload(payloadOfRedis.subarray(0, length)), undefined);
    }
    for (let at = 0; at < payloadOfRedis.length; at++) {
      const altered = Buffer.from(payloadOfRedis);
      altered[at] = (altered[at] as number) ^ 1;
      assert.equal(openPayload(altered), undefined);
    }
  });

  it('a payload of a later version is refused', () => {
    assert.notEqual(openPayload(sealPayload(Buffer.from('x'), 15)), undefined);
    assert.equal(openPayload(sealPayload(Buffer.from('x'), 16)), undefined);
    // Valkey 9 has a number of its own.
    assert.notEqual(openPayload(sealPayload(Buffer.from('x'), 80)), undefined);
  });

  it('a payload whose checksum is zero has none', () => {
    const payload = sealPayload(Buffer.from('x'), 9);
    payload.fill(0, payload.length - 8);
    assert.deepEqual(openPayload(payload), Buffer.from('x'));
    assert.equal(openPayload(Buffer.alloc(9)), undefined);
  });
});
