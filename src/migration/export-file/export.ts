// `holt export`: writes all data as an RDB file, which Redis and Valkey load, or as JSON Lines or
// CSV.
//
// A running cluster makes the file itself, as for `redis-cli --rdb`. From a backup or a stopped
// server it is made here. The file gets its name only when it is complete and on the disk.

import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { nodeFiles } from '../../../raft/internal.js';
import {
  countSlots,
  type RdbFormat,
  type RecordCounts,
  rdbFormats,
  readSnapshotSlots,
  SnapshotRecords,
  slotCount,
} from '../../../sqlite-sm/internal.js';
import {
  checkOneCluster,
  endTwoPhaseCommits,
  furthestOfEach,
  type OpenSource,
  openSources,
  type PastGroup,
  warningsOf,
  writeGroup,
} from '../../backup/offline/index.js';
import { findArchive } from '../../backup/restore/find-archive.js';
import { intactSources } from '../../backup/restore/intact-sources.js';
import { DirectoryError, makeScratch } from '../../disk/index.js';
import { type ArgumentsOf, repeatable } from '../../tooling/arguments.js';
import {
  decryptionOptions,
  encryptionOptions,
  fileUploader,
  localSources,
} from '../../tooling/buckets.js';
import { fullDiskError, onDisk } from '../../tooling/disk-error.js';
import { UsageError } from '../../tooling/exit.js';
import type { ServerArguments } from '../../tooling/find-server.js';
import { bytesToRead, inMebibytes, Progress } from '../../tooling/progress.js';
import { withReplica } from '../../tooling/with-replica.js';
import {
  counted,
  ExportRefusal,
  type ExportSummary,
  type Part,
  slotsLackedBy,
  type WriteChunk,
  writeRdbFile,
} from '../export/index.js';
import { writeCsv } from '../load/write-csv.js';
import { writeJsonLines } from '../load/write-export.js';
import { receiveRdbFile } from './rdb-receiver.js';

export interface ExportArguments extends ServerArguments, ArgumentsOf<typeof exportOptions> {
  /** Does not exist yet. */
  readonly to: string;
  readonly for: RdbFormat;
}

/** For yargs, with `connectOptions`. */
export const exportOptions = {
  to: {
    type: 'string',
    demandOption: true,
    describe: 'The file to create, such as dump.rdb or s3://bucket/dump.rdb',
  },
  from: {
    type: 'string',
    array: true,
    describe:
      'A backup, also at s3://bucket/path, or the directory of a stopped server. Several, if ' +
      'each has a part',
  },
  format: {
    choices: ['rdb', 'jsonl', 'csv'],
    describe:
      'An RDB file, JSON Lines for `holt import` and other programs, or CSV for spreadsheets',
    defaultDescription: 'rdb',
  },
  match: repeatable('For JSON Lines and CSV: only the keys that match a pattern. Repeatable'),
  for: {
    choices: rdbFormats,
    default: rdbFormats[0],
    describe: 'The server that will load the file. Redis 7.2 cannot load hash field expiry',
  },
  'with-modules': {
    type: 'boolean',
    describe:
      'The server has the modules of Redis 8, for JSON, suggestions, Bloom filters and vector sets',
  },
  ...encryptionOptions,
  ...decryptionOptions,
} as const;

/** Throws `DirectoryError` or `RaftError`, each with what is wrong. */
export async function runExport(args: ExportArguments): Promise<void> {
  const { connect, from = [] } = args;
  if ((connect === undefined) === (from.length === 0)) {
    throw new DirectoryError(
      'Give either --connect for a running cluster, or --from for a backup or a stopped server',
    );
  }
  const isText = args.format === 'jsonl' || args.format === 'csv';
  if (args.match !== undefined && !isText) {
    throw new UsageError('--match needs --format jsonl or --format csv');
  }
  // The lines are made from the kind of RDB file that holds everything.
  if (isText) args = { ...args, for: 'redis-8.8', withModules: true };
  else if (args.format === undefined && /\.(json|jsonl|ndjson)$/i.test(args.to)) {
    process.stderr.write('warning: this writes an RDB file. For JSON Lines, give --format jsonl\n');
  } else if (args.format === undefined && /\.csv$/i.test(args.to)) {
    process.stderr.write('warning: this writes an RDB file. For CSV, give --format csv\n');
  }
  const progress = new Progress();
  const upload = await fileUploader(args, progress);
  const target = resolve(args.to);
  if (upload === undefined) checkIsFree(args.to);
  const parent = upload === undefined ? dirname(target) : tmpdir();
  const scratch = onDisk(parent, () =>
    makeScratch({ parent, purpose: 'export', heedsSignals: true }),
  );
  try {
    let path = join(scratch.path, 'export.rdb');
    const descriptor = onDisk(parent, () => fs.openSync(path, 'wx', 0o600));
    let isFirst = true;
    const write: WriteChunk = async (chunk) => {
      if (isFirst) progress.begin(`writing ${args.to}`);
      isFirst = false;
      onDisk(parent, () => fs.writeFileSync(descriptor, chunk));
      progress.add(chunk.length);
    };
    let summary: ExportSummary;
    try {
      if (connect === undefined) {
        if (await findArchive(args.from ?? [], args)) {
          throw new ExportRefusal('that is an archive. Restore it, and export the new directories');
        }
        const paths = await localSources(args, () => scratch.path);
        summary = await exportSources(paths, args, scratch.path, write, progress);
      } else {
        progress.begin('the groups take snapshots');
        summary = await withReplica({ ...args, connect }, (client) =>
          receiveRdbFile(client, args.for, write, args.withModules),
        );
      }
      onDisk(parent, () => fs.fsyncSync(descriptor));
    } finally {
      fs.closeSync(descriptor);
    }
    if (isText) {
      const lines = join(scratch.path, 'export.txt');
      const convert = args.format === 'csv' ? writeCsv : writeJsonLines;
      const converted = { warnings: [], ...(await convert(path, lines, args.match, progress)) };
      // No Redis will load this file.
      const warnings = summary.warnings.filter((text) => !text.includes('Redis and Valkey load'));
      summary = { ...summary, ...converted, warnings: [...warnings, ...converted.warnings] };
      path = lines;
    }
    if (upload !== undefined) await upload(path);
    else {
      checkIsFree(args.to);
      onDisk(parent, () => {
        fs.renameSync(path, target);
        nodeFiles.syncDirectorySync(parent);
      });
    }
    progress.end();
    report(summary, args);
  } catch (error) {
    if (error instanceof ExportRefusal) throw new DirectoryError(`Cannot export: ${error.message}`);
    throw fullDiskError(parent, error) ?? error;
  } finally {
    progress.end();
    scratch.remove();
  }
}

function checkIsFree(path: string): void {
  if (fs.lstatSync(path, { throwIfNoEntry: false }) === undefined) return;
  throw new DirectoryError(`Cannot export to "${path}": it exists, and nothing is overwritten`);
}

function report(
  { keys, libraries, version, byteLength, warnings }: ExportSummary,
  { to, format }: ExportArguments,
): void {
  const forms = {
    jsonl: 'as JSON Lines',
    csv: 'as CSV',
    rdb: `in version ${version} of the format`,
  };
  const form = forms[format ?? 'rdb'];
  const others = libraries === 0 ? '' : ` and ${counted(libraries, 'library', 'libraries')}`;
  process.stdout.write(
    `exported ${counted(keys, 'key')}${others}, ${inMebibytes(byteLength)} MiB, ` +
      `${form}, to ${to}\n`,
  );
  for (const text of warnings) process.stderr.write(`warning: ${text}\n`);
}

async function exportSources(
  from: readonly string[],
  { for: format, withModules: hasModules }: ExportArguments,
  scratch: string,
  write: WriteChunk,
  progress: Progress,
): Promise<ExportSummary> {
  const opened: OpenSource[] = [];
  const snapshots: SnapshotRecords[] = [];
  try {
    for (const path of from) {
      progress.begin(`reading "${path}"`, bytesToRead(path));
      opened.push(...openForExport(path, progress));
    }
    checkOneCluster(opened, 'export');
    const options = { format, nowMs: Date.now(), isOnlyLibraries: false };
    const sources = furthestOfEach(await intactSources(opened, 'export', () => scratch, progress));
    const states: PastGroup[] = [];
    for (const source of sources) states.push(await stateOf(source, scratch, progress));
    const groups = await endTwoPhaseCommits(sources, states, scratch, progress);
    const parts = groups.map(({ group, files }) => {
      const records = new SnapshotRecords(files, options);
      snapshots.push(records);
      return partOf(group, records);
    });
    checkWhole(parts);
    const summary = await writeRdbFile(parts, write, {
      isValkey: format === 'valkey-9',
      hasModules,
    });
    return { ...summary, warnings: [...warningsOf(groups), ...summary.warnings] };
  } finally {
    for (const each of [...snapshots, ...opened]) each.close();
  }
}

function openForExport(path: string, progress: Progress): OpenSource[] {
  try {
    return openSources(path, progress.reading(nodeFiles));
  } catch (cause) {
    if (!(cause instanceof DirectoryError)) throw cause;
    throw new DirectoryError(cause.message.replace(/^Cannot restore/, 'Cannot export'), { cause });
  }
}

/** All that the source has. A backup is read where it is. */
async function stateOf(
  source: OpenSource,
  scratch: string,
  progress: Progress,
): Promise<PastGroup> {
  const newest = source.snapshots.at(-1);
  if (newest === undefined || source.log !== undefined) {
    return writeGroup(source, { kind: 'all' }, scratch, progress);
  }
  const { index, term, stamp } = newest.manifest;
  const at = { index, term, stamp, ...readSnapshotSlots(newest.path) };
  return { group: source.group, title: source.title, at, sourceIndex: index, files: newest.path };
}

function partOf(group: number, records: SnapshotRecords): Part {
  return {
    group,
    survey: records.survey(),
    async read(selection, write) {
      const chunks: Iterator<Buffer, RecordCounts> = records.records(selection);
      try {
        for (;;) {
          const step = chunks.next();
          if (step.done === true) return step.value;
          await write(step.value);
          // Signals are handled only between two turns of the loop.
          await nextTurn();
        }
      } finally {
        chunks.return?.();
      }
    },
  };
}

function checkWhole(parts: readonly Part[]): void {
  const lacked = countSlots(slotsLackedBy(parts));
  if (lacked === 0) return;
  throw new DirectoryError(
    `Cannot export: the sources have ${slotCount - lacked} of ${slotCount} slots. ` +
      'The rest is on other servers or in other backups of that cluster: give --from once for each',
  );
}
