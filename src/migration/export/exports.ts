// The exports of a server: each asks a replica of every group for a snapshot, and passes the
// records on as one RDB file. Nothing of it is written to a disk but the snapshots.

import type { RdbFormat } from '../../../sqlite-sm/internal.js';
import { type ExportsOptions, Gathering } from './gathering.js';
import { type ExportSummary, type WriteChunk, writeRdbFile } from './rdb-file.js';

export interface ExportRequest {
  /** Undefined: all groups. */
  readonly group: number | undefined;
  readonly format: RdbFormat;
  readonly isOnlyLibraries: boolean;
  /** As in `RdbTarget`. */
  readonly hasModules?: boolean | undefined;
  /** Who asks, for the log. */
  readonly user: string;
  readonly address: string;
}

/** Each takes a snapshot of every group, and may keep it for long. */
export const exportsMax = 4;

export class Exports {
  readonly #options: ExportsOptions;
  #count = 0;

  constructor(options: ExportsOptions) {
    this.#options = options;
  }

  /** No other export may begin now. */
  get isFull(): boolean {
    return this.#count >= exportsMax;
  }

  /** Rejects with a sentence. `signal` ends it early, and has an error as its reason. */
  async run(
    request: ExportRequest,
    write: WriteChunk,
    signal: AbortSignal,
  ): Promise<ExportSummary> {
    const { nowMs, onEvent } = this.#options;
    const { group, format, isOnlyLibraries, hasModules, user, address } = request;
    const options = { format, isOnlyLibraries, nowMs: nowMs() };
    const gathering = new Gathering(this.#options, options, signal);
    const who = { user, address, ofGroup: group };
    this.#count += 1;
    onEvent('info', 'an export begins', who);
    try {
      const parts = group === undefined ? await gathering.all() : [await gathering.one(group)];
      const written = await writeRdbFile(parts, write, {
        isValkey: format === 'valkey-9',
        hasModules,
      });
      const summary = { ...written, warnings: [...gathering.warnings, ...written.warnings] };
      const { warnings, keys, byteLength } = summary;
      for (const text of warnings) onEvent('warn', `in an export, ${text}`, who);
      onEvent('info', 'an export is complete', { ...who, keys, bytes: byteLength });
      return summary;
    } catch (cause) {
      const error = (signal.aborted ? signal.reason : cause) as Error;
      onEvent('warn', `an export has failed: ${error.message}`, who);
      throw error;
    } finally {
      this.#count -= 1;
      gathering.close();
    }
  }
}
