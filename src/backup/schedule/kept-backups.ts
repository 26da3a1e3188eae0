// The backups that a schedule has made, in `backup-dir`.
//
//   backup-20260301T020000Z-3f9a1c2e/   backup.json, and what `holt backup` makes
//   .holt-schedule-CLUSTER/             lock, hook.json, and unfinished work
//
// A directory belongs to the schedule only if its `backup.json` has the directory's name and the id
// of this cluster. So a backup that was renamed, copied or made by hand is left alone.

import fs from 'node:fs';
import { join } from 'node:path';
import { isObject, writeFileDurably } from '../../disk/index.js';

export interface BackupRecord {
  readonly format: 1;
  /** That of its directory. */
  readonly name: string;
  readonly clusterId: string;
  /**
   * Higher than that of every earlier backup in the directory, whatever the clocks say. It is at
   * least `begunMs`, so that backups which were elsewhere meanwhile find their places.
   */
  readonly sequence: number;
  /** Since 1970. */
  readonly begunMs: number;
  readonly durationMs: number;
  /** The size of each of its other files, by path. */
  readonly files: Readonly<Record<string, number>>;
}

/** How the last run of the hook ended. */
export interface HookOutcome {
  /** The backup that it was given. */
  readonly name: string;
  /** Omitted: it succeeded. */
  readonly trouble?: string;
}

export interface BackupPlace {
  readonly directory: string;
  readonly clusterId: string;
}

const recordName = 'backup.json';
const hookName = 'hook.json';
const namePattern = /^backup-\d{8}T\d{6}Z-[0-9a-f]{8}$/;

/** `suffix`, 8 hexadecimal digits, keeps apart the backups of servers that a hook collects. */
export function backupName(begunMs: number, suffix: string): string {
  return `backup-${new Date(begunMs).toISOString().replace(/[-:]|\.\d+/g, '')}-${suffix}`;
}

export function isBackupName(name: string): boolean {
  return namePattern.test(name);
}

export function isRecordOf(found: unknown, name: string, clusterId: string): found is BackupRecord {
  return isObject(found) && isRecord(found) && found.name === name && found.clusterId === clusterId;
}

export function workDirectory({ directory, clusterId }: BackupPlace): string {
  return join(directory, `.holt-schedule-${clusterId}`);
}

/** For `BackupRecord.files`. */
export function filesOf(backup: string): Record<string, number> {
  const paths = fs.readdirSync(backup, { recursive: true, encoding: 'utf8' }).sort();
  return Object.fromEntries(
    paths.flatMap((path) => {
      const stat = fs.statSync(join(backup, path));
      return stat.isFile() ? [[path, stat.size]] : [];
    }),
  );
}

export function bytesOf({ files }: BackupRecord): number {
  return Object.values(files).reduce((sum, byteLength) => sum + byteLength, 0);
}

export function writeRecord(backup: string, record: BackupRecord): void {
  const text = `${JSON.stringify(record, undefined, 2)}\n`;
  writeFileDurably(join(backup, recordName), Buffer.from(text));
}

/** Newest first. Throws the errors of the disk. */
export async function listBackups({ directory, clusterId }: BackupPlace): Promise<BackupRecord[]> {
  const entries = await unlessMissing(fs.promises.readdir(directory, { withFileTypes: true }));
  const records: BackupRecord[] = [];
  for (const entry of entries ?? []) {
    if (!entry.isDirectory() || !isBackupName(entry.name)) continue;
    // Those of another cluster may belong to another user.
    const found = await readJson(join(directory, entry.name, recordName), ['EACCES']);
    if (isRecordOf(found, entry.name, clusterId)) records.push(found);
  }
  return records.sort((one, other) => other.sequence - one.sequence);
}

/** Whether its files are still there, with their sizes. Their bytes are not read again. */
export async function isWhole(directory: string, { name, files }: BackupRecord): Promise<boolean> {
  return (await lackingIn(join(directory, name), files)).length === 0;
}

/** The same for a backup anywhere: the paths that fail. None if it has no `backup.json`. */
export async function missingFiles(backup: string): Promise<string[]> {
  const found = await readJson(join(backup, recordName));
  return isRecord(found) ? lackingIn(backup, found.files) : [];
}

async function lackingIn(backup: string, files: BackupRecord['files']): Promise<string[]> {
  const paths: string[] = [];
  for (const [path, byteLength] of Object.entries(files)) {
    const stat = await unlessMissing(fs.promises.stat(join(backup, path)));
    if (stat?.size !== byteLength) paths.push(path);
  }
  return paths;
}

/** `records` as `listBackups` returns them. */
export async function newestWhole(
  records: readonly BackupRecord[],
  isWhole: (record: BackupRecord) => Promise<boolean>,
): Promise<BackupRecord | undefined> {
  for (const record of records) if (await isWhole(record)) return record;
  return undefined;
}

export async function readHookOutcome(place: BackupPlace): Promise<HookOutcome | undefined> {
  return hookOutcomeOf(await readJson(join(workDirectory(place), hookName)));
}

export function hookOutcomeOf(found: Fields | undefined): HookOutcome | undefined {
  if (typeof found?.name !== 'string') return undefined;
  const { name, trouble: problem } = found;
  return problem === undefined ? { name } : { name, trouble: String(problem) };
}

export function writeHookOutcome(place: BackupPlace, outcome: HookOutcome): void {
  writeFileDurably(join(workDirectory(place), hookName), Buffer.from(JSON.stringify(outcome)));
}

type Fields = Readonly<Record<string, unknown>>;

/** Undefined when the file is missing or damaged. */
async function readJson(
  path: string,
  ignored: readonly string[] = [],
): Promise<Fields | undefined> {
  const text = await unlessMissing(fs.promises.readFile(path, 'utf8'), ignored);
  try {
    const found: unknown = JSON.parse(text ?? 'null');
    return isObject(found) ? found : undefined;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return undefined;
  }
}

async function unlessMissing<Result>(
  reading: Promise<Result>,
  ignored: readonly string[] = [],
): Promise<Result | undefined> {
  try {
    return await reading;
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (['ENOENT', 'ENOTDIR', 'EISDIR', ...ignored].includes(code)) return undefined;
    throw error;
  }
}

function isRecord(found: Fields | undefined): found is Fields & BackupRecord {
  if (found?.format !== 1 || !isObject(found.files)) return false;
  const numbers = [found.sequence, found.begunMs, found.durationMs, ...Object.values(found.files)];
  return numbers.every((each) => Number.isSafeInteger(each) && (each as number) >= 0);
}
