// `holt import`: copies the keys and function libraries of an RDB file or a running server into a
// running cluster, and the search indexes of a running server.
//
// A file is checked first (import-file.ts), so that a damaged one changes nothing. Existing keys
// and libraries are kept unless --replace is given, so an interrupted import can be run again.
// Those that the cluster cannot take are listed at the end.

import { clampFieldTimes, sealPayload } from '../../../sqlite-sm/internal.js';
import { DirectoryError } from '../../disk/index.js';
import { Progress } from '../../tooling/progress.js';
import { withReplica } from '../../tooling/with-replica.js';
import { type SideArguments, withBothSides } from './both-sides.js';
import { runCheck } from './check.js';
import { batchBytes, batchKeys, Endpoint } from './endpoint.js';
import { Exclusion } from './exclusion.js';
import { runFollow } from './follow/follow.js';
import { checkImportFile, recordsOf } from './import-file.js';
import { differencesOf, repairIndex } from './indexes/holt-indexes.js';
import { readIndexes, unlistedNote } from './indexes/source-indexes.js';
import type { SkipArguments } from './replicas.js';
import { isSourceUrl, type Source } from './source.js';
import { clampedNote, foreignNote, type Key, Target } from './target.js';

export interface ImportArguments extends SideArguments, SkipArguments {
  /** A path or a URL. */
  readonly file: string;
  readonly replace: boolean;
  readonly check?: boolean | undefined;
  readonly follow?: boolean | undefined;
  readonly spool?: string | undefined;
}

interface Imported {
  readonly from: string;
  readonly target: Target;
  readonly excludedCount: number;
  readonly notes: readonly string[];
}

const searchDataNote =
  'left out the definitions of search indexes, if the file has any. Create them with FT.CREATE, ' +
  'or import from the running server';

/** Throws `DirectoryError`. When keys, libraries or indexes were left out, the exit code is 1. */
export async function runImport(args: ImportArguments): Promise<void> {
  if (args.check) return runCheck(args.file, args);
  if (args.follow && args.replace) throw new DirectoryError('--follow cannot --replace keys');
  if (args.follow) return runFollow(args);
  const imported = await (isSourceUrl(args.file) ? importServer(args) : importFile(args));
  process.stdout.write(`${summary(args, imported)}\n`);
  if (imported.target.refusals.length > 0) process.exitCode = 1;
}

function importServer(args: ImportArguments): Promise<Imported> {
  return withBothSides(args.file, args, async ({ source, holt, databases, keyCount, progress }) => {
    const target = new Target(holt, args.replace);
    progress.begin(`importing to ${args.to}`, keyCount, 'keys');
    for (const library of (await source.libraries())?.values() ?? []) await target.load(library);
    let excludedCount = 0;
    let foreign: string | undefined;
    for (const db of databases) {
      source.onSkipped = (name, reason) => {
        if (reason === 'excluded') excludedCount++;
        else foreign ??= foreignNote({ db, name });
      };
      if (!(await source.select(db))) throw new DirectoryError(`The source refuses SELECT ${db}`);
      await target.select(args.database ?? db);
      for await (const keys of source.keys(db)) {
        await target.restore(keys);
        progress.add(keys.length);
      }
    }
    await target.flush();
    const notes = [
      ...(await importIndexes(args, source, target)),
      ...(foreign ? [foreign] : []),
      'writes since the start may be missing: `holt compare --repair` copies them',
    ];
    return { from: source.name, target, excludedCount, notes };
  });
}

/** Returns lines for the summary, and adds to the target's refusals. */
async function importIndexes(
  { database, replace }: ImportArguments,
  source: Source,
  { endpoint, refusals }: Target,
): Promise<string[]> {
  const indexes = await readIndexes(source, database);
  refusals.push(...(indexes?.problems ?? []));
  if (!indexes?.definitions.size) return [];
  const created = new Set<string>();
  const kept = new Set([...indexes.definitions].flatMap(([name, args]) => (args ? [name] : [])));
  for (const difference of await differencesOf(endpoint, { ...indexes, covered: [indexes.db] })) {
    const { kind, name } = difference;
    if (kind === 'extra' || !(kind === 'missing' || replace || created.has(name))) continue;
    const refusal = await repairIndex(endpoint, difference);
    kept.delete(name);
    if (refusal !== undefined) refusals.push(refusal);
    else if (kind !== 'missing synonyms') created.add(name);
  }
  const keptLines =
    kept.size > 0 ? [`left ${kept.size} indexes as they are, which were there already`] : [];
  return [`created ${created.size} indexes`, ...keptLines, unlistedNote];
}

async function importFile(args: ImportArguments): Promise<Imported> {
  const progress = new Progress();
  try {
    const fileBytes = await checkImportFile(args.file, args.database, progress);
    return await withReplica({ ...args, connect: args.to }, async (client) => {
      const target = new Target(new Endpoint(client, args.to), args.replace);
      progress.begin(`importing to ${args.to}`, fileBytes);
      return { from: args.file, target, ...(await sendRecords(args, target, progress)) };
    });
  } finally {
    progress.end();
  }
}

async function sendRecords(
  args: ImportArguments,
  target: Target,
  progress: Progress,
): Promise<Pick<Imported, 'excludedCount' | 'notes'>> {
  const exclusion = new Exclusion(args.exclude);
  const keys: Key[] = [];
  let bytes = 0;
  let moduleCount = 0;
  let hasSearchData = false;
  let excludedCount = 0;
  const send = async (): Promise<void> => {
    if (keys.length === 0) return;
    await target.select(args.database ?? keys[0]!.db);
    await target.restore(keys.splice(0));
    bytes = 0;
  };
  for await (const record of recordsOf(args.file, (length) => progress.add(length))) {
    const key = record.kind === 'module' ? record.key : record;
    if (key !== undefined && 'name' in key && exclusion.has(key.name)) excludedCount++;
    else if (record.kind === 'key') {
      if (keys.length === batchKeys || bytes >= batchBytes || record.db !== keys[0]?.db)
        await send();
      const clamped = clampFieldTimes(record.contents, record.version);
      const payload = sealPayload(clamped ?? record.contents, record.version);
      keys.push({ payload, isClamped: clamped !== undefined, ...record });
      bytes += record.name.length + record.contents.length;
    } else if (record.kind === 'functions') await target.load(record.source);
    else if (record.isOfSearch) hasSearchData = true;
    else if (record.key === undefined) moduleCount++;
    else target.refuse(record.key, 'Values of modules are not supported');
  }
  await send();
  await target.flush();
  const notes = hasSearchData ? [searchDataNote] : [];
  if (moduleCount > 0) notes.push(`left out ${moduleCount} records of modules that are not keys`);
  return { excludedCount, notes };
}

function summary(
  { to }: ImportArguments,
  { from, target, excludedCount, notes }: Imported,
): string {
  const { restored, kept, emptyCount, libraries, keptLibraries, refusals } = target;
  const lines = [`imported ${restored} keys from ${from} to ${to}`];
  if (kept > 0) lines.push(`left ${kept} keys as they are, which were there already`);
  if (libraries > 0) lines.push(`loaded ${libraries} libraries of functions`);
  if (keptLibraries > 0) {
    lines.push(
      `left ${keptLibraries} libraries of functions as they are, which were there already`,
    );
  }
  if (emptyCount > 0) lines.push(`left out ${emptyCount} empty collections, as Redis does`);
  if (excludedCount > 0) lines.push(`left out ${excludedCount} keys that match --exclude`);
  if (target.clamped !== undefined) lines.push(clampedNote(target.clamped));
  return [...lines, ...refusals, ...notes].join('\n');
}
