import assert from 'node:assert/strict';
import type { Connection } from '../../../raft/index.js';
import { Channel, encodeMessage } from '../../../src/metadata/channel.js';

class FakeConnection implements Connection {
  receive: (chunk: Buffer) => void = () => {};
  #close: (reason: string) => void = () => {};

  write(_buffers: readonly Buffer[], sent: () => void): void {
    sent();
  }
  onData(callback: (chunk: Buffer) => void): void {
    this.receive = callback;
  }
  onClose(callback: (reason: string) => void): void {
    this.#close = callback;
  }
  destroy(): void {
    this.#close('closed from this side');
  }
}

describe('Messages between a server and the directory', () => {
  let connection: FakeConnection;
  let received: unknown[];
  let closed: string[];

  beforeEach(() => {
    connection = new FakeConnection();
    received = [];
    closed = [];
    new Channel<unknown, unknown>(connection).start({
      onMessage: (message) => received.push(message),
      onClose: (reason) => closed.push(reason),
    });
  });

  it('come whole, however the stream is cut', () => {
    const messages = [{ kind: 'ping' }, { text: 'é'.repeat(1000) }, {}, { kind: 'pong' }];
    const bytes = Buffer.concat(messages.map(encodeMessage));
    for (const size of [1, 3, 7, 1000, bytes.length]) {
      received = [];
      for (let at = 0; at < bytes.length; at += size) {
        connection.receive(bytes.subarray(at, at + size));
      }
      assert.deepEqual(received, messages, `chunks of ${size}`);
    }
    assert.deepEqual(closed, []);
  });

  for (const [what, bytes, reason] of [
    ['no JSON', Buffer.from('\x02\0\0\0{]'), /^it sent a malformed message/],
    ['no object', Buffer.from('\x01\0\0\x007'), /^it sent a malformed message/],
    [
      'too much',
      Buffer.from('\xff\xff\xff\xff', 'latin1'),
      /^it announced a message of 4294967295/,
    ],
  ] as const) {
    it(`one that is ${what} ends the connection`, () => {
      connection.receive(bytes);
      connection.receive(encodeMessage({ kind: 'ping' }));
      assert.deepEqual(received, []);
      assert.equal(closed.length, 1);
      assert.match(closed[0]!, reason);
    });
  }
});
