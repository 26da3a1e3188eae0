// The bytes of a file or of standard input, decompressed.

import fs from 'node:fs';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { DirectoryError } from '../../disk/index.js';
import type { Progress } from '../../tooling/progress.js';
import { type Chunks, peek } from './chunks.js';
import { printable } from './report.js';

const magicBytes = 16;
/** By the first bytes, in hex. */
const otherFormats: readonly (readonly [RegExp, string])[] = [
  [/^(504b0304|d0cf11e0)/, 'it is a spreadsheet or a ZIP archive. Save it as CSV, or unpack it'],
  [/^(28b52ffd|fd377a58|425a683.3141)/, 'only gzip is decompressed. Unpack it first'],
  [/^5041523115/, 'it is a Parquet file. Convert it to CSV or JSON Lines'],
  [
    /^(5245444953|56414c4b4559)303.3./,
    'it is an RDB file. Import it from an uncompressed file, without options for CSV and JSON',
  ],
];

export function inputName(file: string): string {
  return file === '-' ? 'standard input' : file;
}

/** Throws `DirectoryError`. */
export async function* readBytes(file: string, progress: Progress): Chunks<Buffer> {
  try {
    let [first, all] = await peek(readStored(file, progress), magicBytes);
    if (hexOf(first).startsWith('1f8b')) {
      // An error of any stage also reaches the reader of the last one.
      const unzipped = pipeline(all, createGunzip({ chunkSize: 64 * 1024 }), () => {});
      [first, all] = await peek(unzipped[Symbol.asyncIterator]() as Chunks<Buffer>, magicBytes);
    }
    const other = otherFormats.find(([magic]) => magic.test(hexOf(first)));
    if (other !== undefined) throw new Error(other[1]);
    yield* all;
  } catch (cause) {
    const { message } = cause as Error;
    throw new DirectoryError(`Cannot read ${inputName(file)}: ${message}`, { cause });
  }
}

async function* readStored(file: string, progress: Progress): Chunks<Buffer> {
  const stat = file === '-' ? fs.fstatSync(0) : fs.statSync(file);
  progress.begin(`reading ${printable(inputName(file))}`, stat.isFile() ? stat.size : 0);
  for await (const chunk of file === '-' ? process.stdin : fs.createReadStream(file)) {
    progress.add(chunk.length);
    yield chunk;
  }
}

function hexOf(chunks: readonly Buffer[]): string {
  return Buffer.concat(chunks).toString('hex', 0, magicBytes);
}
