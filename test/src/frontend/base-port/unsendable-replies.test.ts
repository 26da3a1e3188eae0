// Replies that cannot come to the proxy: an error says so, once, and the link stays.

import assert from 'node:assert/strict';
import type { Connection } from '../../../../raft/index.js';
import { type Reply, unpackReply } from '../../../../resp/index.js';
import { commandByteLength, encodeCommand, readKind } from '../../../../sqlite-sm/index.js';
import { FrameReader } from '../../../../src/link/frame-reader.js';
import { frameHeadBytes, numberedFrames, writeFrameHead } from '../../../../src/link/frames.js';
import { connectInProcess } from '../../../../src/link/in-process.js';
import { frameKind, openFrame } from '../../../../src/link/messages.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, ScriptedProxy } from './scripted-groups.js';

const MiB = 1024 * 1024;

describe('A proxy that cannot be sent a reply', () => {
  let proxy: ScriptedProxy;
  let client: PlainClient;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 16383]);
    client = proxy.client();
    assert.equal(client.ask('SET a 1'), '+OK');
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  function assertLinkStayed(): void {
    assert.deepEqual(
      proxy.events.filter((text) => text.startsWith('lost')),
      [],
    );
  }

  it('says so of one that is too long for a frame', () => {
    const [group] = proxy.groups;
    const value = Buffer.alloc(MiB);
    // It takes no memory: all elements are the same bytes.
    group!.replyWith = () => Array.from({ length: 1100 }, () => value);
    assert.match(client.ask('GET a'), /^-ERR The reply is too long/);
    assert.match(client.ask('INCR a'), /^-UNCERTAIN The reply is too long/);
    group!.replyWith = (reply) => reply;
    assert.equal(client.ask('GET a'), '$1 2');
    assertLinkStayed();
  });

  it('says so of one that it cannot read', () => {
    proxy.toProxy = (bytes) => {
      const reply = bytes.indexOf('VALUE');
      // The tag of a bulk string, before its length.
      return reply < 0 ? bytes : Buffer.from(bytes).fill(99, reply - 5, reply - 4);
    };
    assert.equal(client.ask('SET a VALUE'), '+OK');
    assert.match(client.ask('GET a', 'EXISTS a'), /^-UNCERTAIN The reply cannot be read.* :1$/);
    assert.match(
      client.ask('SET a 1 GET', 'GET a'),
      /^-UNCERTAIN The reply cannot be read.* \$1 1$/,
    );
    assertLinkStayed();
  });

  /** Connects to the leader, and returns what sends it so many reads of `a`. */
  function connect(onData: (bytes: Buffer) => void, onReply?: (reply: Reply) => void) {
    const [proxyEnd, groupEnd] = connectInProcess((callback) => proxy.world.after(0, callback));
    const overSocket: Connection = {
      write: (buffers, sent) => groupEnd.write(buffers, sent),
      onData: (callback) => groupEnd.onData(callback),
      onClose: (callback) => groupEnd.onClose(callback),
      destroy: () => groupEnd.destroy(),
    };
    proxy.groups[0]!.leader!.port.accept('proxy', onReply === undefined ? overSocket : groupEnd);
    proxyEnd.onData((bytes) => onData(bytes));
    proxyEnd.ends!.onReplies = (frames, replies) => {
      for (const each of [...frames, ...replies]) {
        if ('reply' in each) onReply!(each.reply);
        else onData(each);
      }
    };
    proxyEnd.write([openFrame(1, Buffer.alloc(16, 1), Buffer.alloc(16, 2))], () => {});
    proxy.world.run(10);
    return (...names: string[]): void => {
      const frames = names.map((name, at) => {
        const args = [Buffer.from('GET'), Buffer.from(name)];
        const record = Buffer.alloc(commandByteLength(args));
        encodeCommand(record, 0, readKind, 0, args);
        const head = Buffer.alloc(frameHeadBytes);
        writeFrameHead(head, 0, frameKind.read, at + 1, record.length);
        return Buffer.concat([head, record]);
      });
      proxyEnd.write([Buffer.concat(frames)], () => {});
      proxy.world.run(100);
    };
  }

  it('has a long one without copies of its strings', () => {
    client.ask(`SET a ${'x'.repeat(9 * MiB)}`);
    const pieces: Buffer[] = [];
    const read = connect((bytes) => pieces.push(bytes));
    pieces.length = 0;
    read('a', 'a');
    const long = pieces.filter(({ length }) => length > 1000);
    assert.deepEqual(
      long.map(({ length }) => length / MiB),
      [9, 9],
    );
    assert.equal(long[0]!.buffer, long[1]!.buffer, 'There is a copy');
    const reader = new FrameReader(numberedFrames);
    const replies: string[] = [];
    for (const piece of pieces) {
      reader.feed(piece, ({ body }) => replies.push(String(unpackReply(body))));
    }
    assert.deepEqual(replies, new Array(2).fill('x'.repeat(9 * MiB)));
  });

  it('gets replies without frames within its process, in order', () => {
    client.ask(`SET a ${'x'.repeat(9 * MiB)}`);
    client.ask('SET short 1');
    const got: string[] = [];
    const read = connect(
      (bytes) => got.push(`${bytes.length} bytes`),
      (reply) => got.push(`a reply of ${(reply as Buffer).length} bytes`),
    );
    got.length = 0;
    read('short', 'a', 'short', 'short', 'a');
    const lengths = [1, 9 * MiB, 1, 1, 9 * MiB];
    assert.deepEqual(
      got,
      lengths.map((length) => `a reply of ${length} bytes`),
    );
  });
});
