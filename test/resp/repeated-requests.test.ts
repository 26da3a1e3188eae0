import assert from 'node:assert/strict';
import { RepeatedRequests, RequestParser } from '../../resp/index.js';
import { encodeRequest } from '../interop/resp-connection.js';

const bytesOf = (...lines: string[]) =>
  Buffer.concat(lines.map((line) => encodeRequest(line.split(' '))));

describe('RepeatedRequests', () => {
  it('splits a view that starts in the middle of its memory', () => {
    const view = bytesOf('PING', 'GET a', 'GET b').subarray(bytesOf('PING').length);
    const requests = RepeatedRequests.of(view)!;
    const split = [requests.next()?.join(), requests.next()?.join(), requests.next()];
    assert.deepEqual(split, ['GET,a', 'GET,b', undefined]);
    assert.deepEqual(requests.bytesAfter(1), bytesOf('GET b'));
  });

  it('keeps copies intact while their source is overwritten and more are made', () => {
    const lines = Array.from({ length: 600 }, (_, at) => `GET ${'k'.repeat(at)}${at}`);
    const source = Buffer.alloc(1024);
    const copies = lines.map((line) =>
      RepeatedRequests.copyOf(source, bytesOf(line).copy(source), 1),
    );
    assert.deepEqual(
      copies.map((copy) => copy!.next()!.join(' ')),
      lines,
    );
  });

  it('agrees with the parser on whatever it takes, after any change of one byte', () => {
    const valid = bytesOf('HGET a f', 'HGET bb g', 'HGET c hh');
    let taken = 0;
    for (let at = 0; at < valid.length; at++) {
      for (const byte of Buffer.from('*$0129-\r\nx')) {
        const bytes = Buffer.from(valid).fill(byte, at, at + 1);
        const requests = RepeatedRequests.of(bytes);
        if (requests === undefined) continue;
        taken += 1;
        const parser = new RequestParser();
        parser.feed(bytes);
        for (let i = 0; i <= requests.count; i++) assert.deepEqual(requests.next(), parser.next());
      }
    }
    assert(taken > 0);
  });

  it('takes no incomplete request, although old bytes would complete it', () => {
    const bytes = bytesOf('GET a');
    assert.equal(RepeatedRequests.copyOf(bytes, bytes.length - 1, 1), undefined);
    assert.equal(RepeatedRequests.firstName(bytes, bytes.length - 1), undefined);
  });
});
