// The bytes that follow SYNC, and what `holt export` makes of them.

import assert from 'node:assert/strict';
import { Crc64, fileEnd, fileHead } from '../../../sqlite-sm/index.js';
import { AdminReplyError } from '../../../src/cluster/index.js';
import { stalledSecondsMax, transferRdb } from '../../../src/frontend/rdb-transfer.js';
import type { Exports } from '../../../src/migration/export/index.js';
import { receiveRdbFile } from '../../../src/migration/export-file/rdb-receiver.js';
import { SimWorld } from '../../faults/sim-world.js';

const file = Buffer.concat([fileHead(6), fileEnd(new Crc64().add(fileHead(6)))]);
const summary = { keys: 0, libraries: 0, version: 6, byteLength: file.length, warnings: [] };

interface Course {
  readonly wantsSummary?: boolean;
  /** The export fails after so many bytes. */
  readonly failsAfter?: number;
  /** How long the client needs for each write. */
  readonly writeMs?: number;
}

async function transfer({ wantsSummary = false, failsAfter, writeMs = 1 }: Course) {
  const world = new SimWorld(1);
  const timers = world.timersFor(() => true);
  let sent = '';
  let isClosed = false;
  let failure: unknown;
  const run: Exports['run'] = async (_request, write) => {
    await new Promise<void>((resolve) => timers.after(2500, resolve));
    for (const byte of file.subarray(0, failsAfter)) await write(Buffer.of(byte));
    if (failsAfter !== undefined) throw new Error('a replica is lost');
    return summary;
  };
  void transferRdb({
    exports: {
      run: (...args) =>
        run(...args).catch((error) => {
          failure = error;
          throw error;
        }),
    },
    request: { group: 1, format: 'redis-7.2', isOnlyLibraries: false, user: '', address: '' },
    stream: {
      isClosed: () => isClosed,
      write(bytes, done) {
        sent += bytes.toString('latin1');
        timers.after(writeMs, done);
      },
      destroy() {
        isClosed = true;
      },
    },
    wantsSummary,
    timers,
    whyToStop: () => undefined,
  });
  assert(await world.runWithPromises(3_600_000, () => isClosed));
  return { sent, failure };
}

async function receive(sent: string, pieceBytes: number): Promise<unknown[]> {
  const chunks: Buffer[] = [];
  async function* stream(): AsyncIterable<Buffer> {
    for (let at = 0; at < sent.length; at += pieceBytes) {
      yield Buffer.from(sent.slice(at, at + pieceBytes), 'latin1');
    }
  }
  const write = async (chunk: Buffer): Promise<void> => void chunks.push(chunk);
  const told = await receiveRdbFile({ command: async () => 'OK', stream }, 'redis-7.2', write);
  return [told, Buffer.concat(chunks)];
}

describe('The transfer of an RDB file', () => {
  it('has signs of life, and the file between two marks', async () => {
    const { sent } = await transfer({});
    const [, , contents] = /^\n+\$EOF:(\w{40})\r\n(.*)\1$/s.exec(sent) ?? [];
    assert.equal(contents, file.toString('latin1'));
  });

  it('has an error instead, or no second mark, when the export fails', async () => {
    const early = await transfer({ failsAfter: 0 });
    assert.equal(early.sent.trimStart(), '-ERR Cannot export: a replica is lost\r\n');
    assert.match((await transfer({ failsAfter: 5 })).sent, /^\n+\$EOF:\w{40}\r\nREDIS$/);
  });

  it('waits for a slow client, and not for one that hangs', async () => {
    const slow = await transfer({ writeMs: (stalledSecondsMax - 1) * 1000 });
    assert.equal(slow.failure, undefined);
    const hanging = await transfer({ writeMs: 3_000_000 });
    assert.match(String(hanging.failure), /the client has read nothing for 60 s/);
    assert.match(hanging.sent, /\r\nR$/);
  });

  it('is understood by holt export in pieces of any length', async () => {
    const { sent } = await transfer({ wantsSummary: true });
    for (let length = 1; length <= sent.length; length++) {
      assert.deepEqual(await receive(sent, length), [summary, file]);
    }
  });

  it('is refused by holt export when it has failed, was cut or was changed', async () => {
    const failed = await transfer({ wantsSummary: true, failsAfter: 5 });
    await assert.rejects(receive(failed.sent, 7), /Cannot export: a replica is lost/);
    const { sent } = await transfer({ wantsSummary: true });
    for (let end = 0; end < sent.length; end++) {
      await assert.rejects(receive(sent.slice(0, end), 7), /closed before the file was complete/);
    }
    await assert.rejects(receive(sent.replace('REDIS', 'RADIS'), 7), /its checksum is wrong/);
  });

  it('is not asked of an earlier release', async () => {
    const command = () => Promise.reject(new AdminReplyError('ERR REPLCONF is not supported: …'));
    const received = receiveRdbFile({ command, stream: () => assert.fail() }, 'redis-7.2', () =>
      assert.fail(),
    );
    await assert.rejects(received, /earlier release.*holt backup/);
  });
});
