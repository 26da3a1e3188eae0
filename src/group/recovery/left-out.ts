// The records of this log that no replica executes, as operators decide with `holt cluster
// leave-out`.
//
// The decision comes with the cluster's map. It is kept beside the log, and is durable before
// anything else is applied. So the next start has it, and so have programs that read the directory
// without a cluster. A replica that has executed such a record holds another state than the others,
// and gets theirs (`heldIndex` in raft/state-machine.ts).

import { join } from 'node:path';
import { type Files, readText, replaceText } from '../../../raft/internal.js';
import type { RecordPlace, SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import type { ClusterMap } from '../../cluster/index.js';

export interface LeftOutOptions {
  readonly files: Files;
  /** The directory of the replica. */
  readonly directory: string;
  readonly group: number;
  readonly machine: Pick<SqliteStateMachine, 'leaveOut' | 'missedRecords'>;
  /** The record at which the replica waits. */
  readonly held: () => Partial<RecordPlace> | undefined;
  /** The entry may be applied now. */
  readonly release: (index: number) => void;
  readonly onEvent: (level: 'warn' | 'error', fields: object, text: string) => void;
}

export class LeftOut {
  readonly #options: LeftOutOptions;
  #known: readonly RecordPlace[];

  constructor(options: LeftOutOptions) {
    this.#options = options;
    this.#known = readLeftOut(options.files, options.directory);
    options.machine.leaveOut(this.#known);
  }

  /** To be called before anything is applied, and when there is a newer map. */
  onMap({ groups }: ClusterMap): void {
    this.#releaseKnown();
    const { files, directory, group, machine, release, onEvent } = this.#options;
    const decided = groups.find((each) => each.group === group)?.leftOut ?? [];
    const fresh = decided.filter(
      ({ index, position }) =>
        !this.#known.some((known) => known.index === index && known.position === position),
    );
    if (fresh.length === 0) return;
    this.#known = [...this.#known, ...fresh];
    replaceText(files, pathIn(directory), JSON.stringify({ format, records: this.#known }));
    machine.leaveOut(this.#known);
    for (const record of fresh) {
      onEvent('warn', record, 'skipping this record of the log, as an operator requested');
      release(record.index);
    }
    for (const record of machine.missedRecords) {
      onEvent('error', record, 'it was executed here: this replica takes the state of another one');
    }
  }

  /**
   * The last process may have stopped between a decision and the entry, or a power cut has brought
   * back an older note of where to wait.
   */
  #releaseKnown(): void {
    const { held, release } = this.#options;
    for (const { index, position } of this.#known) {
      const place = held();
      if (place?.index === index && place.position === position) release(index);
    }
  }
}

const format = 1;

function pathIn(directory: string): string {
  return join(directory, 'left-out.json');
}

/** The records that are left out of the log in the directory of a replica. */
export function readLeftOut(files: Files, directory: string): readonly RecordPlace[] {
  const text = readText(files, pathIn(directory));
  if (text === undefined) return [];
  try {
    return (JSON.parse(text) as { readonly records: readonly RecordPlace[] }).records;
  } catch (error) {
    // The map has them as well.
    if (!(error instanceof SyntaxError)) throw error;
    return [];
  }
}
