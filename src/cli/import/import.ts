// `holt import`: copies the keys and function libraries of an RDB file or a running server into a
// running cluster.
//
// A file is checked first (import-file.ts), so that a damaged one changes nothing. Existing keys
// and libraries are kept unless --replace is given, so an interrupted import can be run again.
// Those that the cluster cannot take are listed at the end.

import { sealPayload } from '../../../sqlite-sm/index.js';
import { DirectoryError } from '../../disk/index.js';
import { Progress } from '../progress.js';
import { withReplica } from '../snapshot.js';
import { type SideArguments, withBothSides } from './both-sides.js';
import { runCheck } from './check.js';
import { batchBytes, batchKeys, Endpoint } from './endpoint.js';
import { runFollow } from './follow/follow.js';
import { checkImportFile, recordsOf } from './import-file.js';
import type { SkipArguments } from './replicas.js';
import { isSourceUrl } from './source.js';
import { type Key, Target } from './target.js';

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
  readonly notes: readonly string[];
}

/** Throws `DirectoryError`. When keys or libraries were left out, the exit code is 1. */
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
    for (const db of databases) {
      if (!(await source.select(db))) throw new DirectoryError(`The source refuses SELECT ${db}`);
      await target.select(args.database ?? db);
      for await (const keys of source.keys(db)) {
        await target.restore(keys);
        progress.add(keys.length);
      }
    }
    await target.flush();
    const note = 'writes since the start may be missing: `holt compare --repair` copies them';
    return { from: source.name, target, notes: [note] };
  });
}

async function importFile(args: ImportArguments): Promise<Imported> {
  const progress = new Progress();
  try {
    const fileBytes = await checkImportFile(args.file, args.database, progress);
    return await withReplica({ ...args, connect: args.to }, async (client) => {
      const target = new Target(new Endpoint(client, args.to), args.replace);
      progress.begin(`importing to ${args.to}`, fileBytes);
      const count = await sendRecords(args, target, progress);
      const notes = count > 0 ? [`left out ${count} records of modules that are not keys`] : [];
      return { from: args.file, target, notes };
    });
  } finally {
    progress.end();
  }
}

/** Returns how many records belong to a module and not to a key. */
async function sendRecords(
  args: ImportArguments,
  target: Target,
  progress: Progress,
): Promise<number> {
  const keys: Key[] = [];
  let bytes = 0;
  let moduleCount = 0;
  const send = async (): Promise<void> => {
    if (keys.length === 0) return;
    await target.select(args.database ?? keys[0]!.db);
    await target.restore(keys.splice(0));
    bytes = 0;
  };
  for await (const record of recordsOf(args.file, (length) => progress.add(length))) {
    if (record.kind === 'key') {
      if (keys.length === batchKeys || bytes >= batchBytes || record.db !== keys[0]?.db)
        await send();
      keys.push({ payload: sealPayload(record.contents, record.version), ...record });
      bytes += record.name.length + record.contents.length;
    } else if (record.kind === 'functions') await target.load(record.source);
    else if (record.key === undefined) moduleCount++;
    else target.refuse(record.key, 'Values of modules are not supported');
  }
  await send();
  await target.flush();
  return moduleCount;
}

function summary({ to }: ImportArguments, { from, target, notes }: Imported): string {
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
  return [...lines, ...refusals, ...notes].join('\n');
}
