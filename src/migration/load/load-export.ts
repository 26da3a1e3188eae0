// Loads the JSON Lines of `holt export`, whose lines have their own keys and types.

import { counted } from '../export/index.js';
import type { Endpoint } from '../import/endpoint.js';
import { type Key, Target } from '../import/target.js';
import type { Chunks } from './chunks.js';
import { exportLineMax, parseExportLine } from './export-lines.js';
import { splitLines } from './json/records.js';
import type { KeyFilter } from './key-filter.js';
import type { LoadArguments } from './options.js';
import { BadRow, type Report } from './report.js';
import type { Counts } from './rows.js';

/** `holt`: undefined in a dry run. Throws `DirectoryError`. */
export async function loadExport(
  text: Chunks<string>,
  holt: Endpoint | undefined,
  filter: KeyFilter,
  args: LoadArguments,
  report: Report,
): Promise<Counts> {
  const target = holt && new Target(holt, args.replace ?? false);
  const keys: Key[] = [];
  const send = async (): Promise<void> => {
    const batch = keys.splice(0);
    if (target === undefined || batch.length === 0) return;
    await target.select(batch[0]!.db);
    await target.restore(batch);
  };
  const reportRefusals = (): void => {
    for (const refusal of target?.refusals.splice(0) ?? []) report.leftOut(refusal);
  };
  for await (const records of splitLines(text, exportLineMax)) {
    for (const { line, text } of records) {
      const parsed = parseExportLine(text);
      if (parsed instanceof BadRow) report.badRow(line, parsed.reason);
      else if (Buffer.isBuffer(parsed)) await target?.load(parsed);
      else {
        const db = args.database ?? parsed.db;
        if (!filter.admits(parsed.name, line, `${db}:${parsed.name.toString('latin1')}`)) continue;
        if (db !== keys[0]?.db) await send();
        keys.push({ ...parsed, db });
      }
    }
    await send();
    reportRefusals();
    await report.drained();
  }
  await target?.flush();
  reportRefusals();
  const { restored = 0, kept = 0, libraries = 0, keptLibraries = 0 } = target ?? {};
  if (libraries + keptLibraries > 0) {
    const existing = keptLibraries > 0 ? `, and left ${keptLibraries} as they are` : '';
    report.print(`loaded ${counted(libraries, 'library', 'libraries')} of functions${existing}`);
  }
  return { storedCount: restored, keptCount: kept };
}
