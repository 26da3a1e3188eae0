// Loads the rows of a CSV or JSON file, or only checks them.

import { DirectoryError } from '../../disk/index.js';
import { limits } from '../../options/index.js';
import type { Endpoint } from '../import/endpoint.js';
import { restoreBytesMax } from '../import/in-pieces.js';
import type { Chunks } from './chunks.js';
import type { KeyFilter } from './key-filter.js';
import type { LoadArguments } from './options.js';
import { type Report, shortened } from './report.js';
import type { Counts, Row } from './rows.js';
import { RowWriter } from './writer.js';

const previewRows = 3;
/** The length of a string in a payload takes at most this much. */
const lengthBytes = 5;

/** `holt`: undefined in a dry run. Throws `DirectoryError`. */
export async function loadRows(
  batches: Chunks<Row[]>,
  holt: Endpoint | undefined,
  filter: KeyFilter,
  args: LoadArguments,
  report: Report,
): Promise<Counts> {
  const writer = holt && new RowWriter(holt, args.replace ?? false, report);
  const admits = (row: Row): boolean => {
    const problem = problemOf(row);
    if (problem !== undefined) report.badRow(row.line, problem);
    if (problem !== undefined || !filter.admits(row.key, row.line)) return false;
    if (writer === undefined && filter.admittedCount <= previewRows) report.print(previewOf(row));
    return true;
  };
  try {
    try {
      for await (const batch of batches) {
        const rows = batch.filter(admits);
        await writer?.write(rows);
        await report.drained();
      }
    } finally {
      await writer?.flush();
    }
  } catch (cause) {
    if (writer === undefined || !(cause instanceof DirectoryError)) throw cause;
    const done = writer.lastLine === 0 ? '' : ` after line ${writer.lastLine}`;
    const kept = args.replace ? '' : ' to continue: existing keys are left as they are';
    throw new DirectoryError(
      `${cause.message.replace(/\.$/, '')}. The import stopped${done}. Run it again${kept}`,
      { cause },
    );
  }
  return writer ?? { storedCount: 0, keptCount: 0 };
}

function problemOf(row: Row): string | undefined {
  if (row.value.length === 0) return 'it has no values, and a hash cannot be empty';
  const { keyBytesMax } = limits;
  if (3 * row.key.length > keyBytesMax && Buffer.byteLength(row.key) > keyBytesMax) {
    return `its key is longer than ${keyBytesMax} bytes`;
  }
  // A server closes the connection when a command is too long. Counting bytes is rarely needed.
  const mayBeTooLong = sizeOf(row, (text) => 3 * text.length) > restoreBytesMax;
  const isTooLong = mayBeTooLong && sizeOf(row, Buffer.byteLength) > restoreBytesMax;
  return isTooLong ? 'it does not fit into a command of 64 MiB' : undefined;
}

function sizeOf({ key, value }: Row, bytesOf: (text: string) => number): number {
  if (typeof value === 'string') return bytesOf(key) + bytesOf(value);
  return value.reduce((sum, text) => sum + lengthBytes + bytesOf(text), bytesOf(key));
}

function previewOf({ key, value }: Row): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return `${shortened(key, 200)} ${shortened(text, 1000).replace(/[\n\t]\s*/g, '')}`;
}
