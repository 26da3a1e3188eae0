// Keeps the past state until an undo has succeeded. The undo's own writes may push that state out
// of the servers' history, so after an interruption this can be the only copy.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { type SlotRange, snapshotPath } from '../../../sqlite-sm/internal.js';
import { DirectoryError, machineFiles, writeFileDurably } from '../../disk/index.js';
import type { Past } from './undo.js';

export interface SavedPast extends Past {
  readonly clusterId: string;
}

interface Manifest {
  readonly format: number;
  readonly clusterId: string;
  readonly reachedMs: number;
  /** The slots of each snapshot. The snapshot at position N is in the subdirectory `N`. */
  readonly slots: readonly (readonly SlotRange[])[];
}

const format = 1;
const manifestName = 'undo.json';

/**
 * Moves the snapshots to a new directory in `parent`, and returns its path. They are renamed, so
 * they may be open, and `parent` must be on their file system.
 */
export function savePast({ clusterId, reachedMs, groups }: SavedPast, parent: string): string {
  assert(machineFiles.makeDurable !== undefined, 'Files on a real disk can be synced');
  const directory = fs.mkdtempSync(join(parent, 'holt-undo-'));
  for (const [position, { files }] of groups.entries()) {
    machineFiles.makeDurable(snapshotPath(files));
    fs.renameSync(files, join(directory, String(position)));
  }
  const slots = groups.map(({ at }) => at.slots);
  const manifest: Manifest = { format, clusterId, reachedMs, slots };
  writeFileDurably(join(directory, manifestName), Buffer.from(JSON.stringify(manifest)));
  return directory;
}

export function isSavedPast(directory: string): boolean {
  return fs.existsSync(join(directory, manifestName));
}

/** Throws `DirectoryError`. */
export function readSavedPast(directory: string): SavedPast {
  try {
    const manifest = JSON.parse(fs.readFileSync(join(directory, manifestName), 'utf8')) as Manifest;
    if (manifest.format !== format) throw new Error('another release of Holt has written it');
    const groups = manifest.slots.map((slots, position) => {
      const files = join(directory, String(position));
      fs.accessSync(snapshotPath(files));
      return { files, at: { slots } };
    });
    return { ...manifest, groups };
  } catch (cause) {
    throw new DirectoryError(`Cannot read "${directory}": ${(cause as Error).message}`, { cause });
  }
}
