// Asks a server for the data of its cluster as an RDB file. `src/frontend/rdb-transfer.ts` is the
// other side.

import { Crc64, type RdbFormat } from '../../../sqlite-sm/internal.js';
import { type AdminClient, AdminReplyError } from '../../cluster/index.js';
import { DirectoryError } from '../../disk/index.js';
import type { ExportSummary, WriteChunk } from '../export/index.js';
import { ByteInput } from '../import/byte-input.js';

const checksumBytes = 8;

/** Throws `AdminReplyError`, `DirectoryError`, or the error of the connection. */
export async function receiveRdbFile(
  client: Pick<AdminClient, 'command' | 'stream'>,
  format: RdbFormat,
  write: WriteChunk,
  hasModules = false,
): Promise<ExportSummary> {
  try {
    await client.command('REPLCONF', 'capa', 'eof', 'rdb-only', '1', 'holt-export', format);
    if (hasModules) await client.command('REPLCONF', 'capa', 'holt-modules');
  } catch (cause) {
    if (!(cause instanceof AdminReplyError) || cause.code !== 'ERR') throw cause;
    if (!/REPLCONF/.test(cause.message)) throw cause;
    throw new DirectoryError(
      'Cannot export: the server runs an earlier release, or is not Holt. Take a backup ' +
        'with `holt backup`, and give that as --from',
      { cause },
    );
  }
  const input = new ByteInput(client.stream('SYNC'));
  const head = await input.line();
  if (!/^\$EOF:\w{40}$/.test(head)) throw errorOf(head);
  const mark = Buffer.from(head.slice('$EOF:'.length));
  const checksum = new Crc64();
  // The last bytes may turn out to be the checksum and the mark.
  const keptBytes = checksumBytes + mark.length;
  while (!input.bytes.includes(mark)) {
    const chunk = input.take(Math.max(0, input.bytes.length - keptBytes));
    checksum.add(chunk);
    await write(chunk);
    await input.fill();
  }
  const last = input.take(input.bytes.indexOf(mark));
  input.take(mark.length);
  const outcome = await input.line();
  if (!outcome.startsWith('+')) throw errorOf(outcome);
  checksum.add(last.subarray(0, -checksumBytes));
  if (!checksum.bytes.equals(last.subarray(-checksumBytes))) {
    throw new DirectoryError(
      'Cannot export: the file was corrupted in transit: its checksum is wrong',
    );
  }
  await write(last);
  return JSON.parse(outcome.slice(1)) as ExportSummary;
}

function errorOf(line: string): Error {
  return line.startsWith('-') ? new AdminReplyError(line.slice(1)) : new Error('it sends no file');
}
