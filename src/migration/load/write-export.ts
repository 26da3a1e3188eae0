// `holt export --format jsonl` converts the RDB file of an ordinary export. So it is as consistent
// as that, and also works for backups.

import fs from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { matchesGlob } from '../../../sqlite-sm/internal.js';
import type { Progress } from '../../tooling/progress.js';
import { ExportRefusal, type ExportSummary } from '../export/index.js';
import { recordsOf } from '../import/import-file.js';
import { keyText } from '../import/target.js';
import { exportValueBytesMax, keyLine, libraryLine } from './export-lines.js';
import { printable } from './report.js';

const chunkCharacters = 64 * 1024;

/** With `patterns`, it writes only the keys that match one, and no libraries. */
export async function writeJsonLines(
  rdbPath: string,
  path: string,
  patterns: readonly string[] | undefined,
  progress: Progress,
): Promise<Pick<ExportSummary, 'keys' | 'libraries' | 'byteLength'>> {
  const globs = patterns?.map((pattern) => Buffer.from(pattern));
  let keys = 0;
  let libraries = 0;
  async function* chunks(): AsyncGenerator<string, void, void> {
    let chunk = '';
    for await (const record of recordsOf(rdbPath, (length) => progress.add(length))) {
      if (record.kind === 'module') {
        throw new ExportRefusal('the server has an unknown data type. Use its release of `holt`');
      }
      if (record.kind === 'functions') {
        if (globs !== undefined) continue;
        libraries++;
        chunk += `${libraryLine(record.source)}\n`;
      } else if (globs?.some((glob) => matchesGlob(glob, record.name)) ?? true) {
        if (record.contents.length > exportValueBytesMax) {
          throw new ExportRefusal(
            `the key ${printable(keyText(record))} has over 256 MiB, which is too much for a ` +
              'line. Export an RDB file, or choose other keys with --match',
          );
        }
        keys++;
        chunk += `${keyLine(record)}\n`;
      }
      if (chunk.length < chunkCharacters) continue;
      yield chunk;
      chunk = '';
    }
    yield chunk;
  }
  progress.begin('converting to JSON Lines', fs.statSync(rdbPath).size);
  await pipeline(chunks, fs.createWriteStream(path, { flags: 'wx', mode: 0o600, flush: true }));
  return { keys, libraries, byteLength: fs.statSync(path).size };
}
