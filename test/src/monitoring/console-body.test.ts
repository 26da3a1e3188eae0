import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { readBody } from '../../../src/monitoring/console/request-body.js';

describe('The body of a console request', () => {
  it('is read up to its limit, without keeping the chunks', async () => {
    const request = new Readable({ read() {} });
    const bodies = [100, 10, 9].map((bytesMax) => readBody(request, bytesMax));
    const reused = Buffer.alloc(1);
    for (const digit of '0123456789') request.emit('data', reused.fill(digit));
    request.push(null);
    const texts = (await Promise.all(bodies)).map((body) => body?.toString());
    assert.deepEqual(texts, ['0123456789', '0123456789', undefined]);
  });
});
