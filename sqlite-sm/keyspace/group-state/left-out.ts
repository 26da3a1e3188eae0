// Records of the log that are not executed, because they would end every replica. An operator
// decides that (docs/operations.md), and all replicas know it before they come to the record.
//
// The records that were passed over are part of the state: a replica that lacks such a record here
// has executed it, and its state is not that of the others.

import { errorReply, type Reply } from '../../../resp/internal.js';
import type { RecordPlace } from '../../base/command-codec.js';

/** Whether the client sends the command again is for a person to decide. */
export const leftOutReply: Reply = errorReply(
  'UNCERTAIN An operator has left the command out, because it ended all servers of its group',
);

export class LeftOutRecords {
  #decided: readonly RecordPlace[] = [];
  #passed: readonly RecordPlace[] = [];

  /** Replaces the earlier decisions. */
  decide(records: readonly RecordPlace[]): void {
    this.#decided = records;
  }

  /** Ascending. */
  get passed(): readonly RecordPlace[] {
    return this.#passed;
  }

  /** Whether a record of this entry is left out. */
  concerns(index: number): boolean {
    return this.#decided.some((record) => record.index === index);
  }

  /** Whether the next record is left out. */
  passes(index: number, position: number): boolean {
    if (this.#decided.length === 0 || !isIn(this.#decided, { index, position })) return false;
    this.#passed = [...this.#passed, { index, position }];
    return true;
  }

  /** Decisions that came too late: up to `appliedIndex` these records were executed. */
  missed(appliedIndex: number): readonly RecordPlace[] {
    // Asked for every entry.
    if (this.#decided.length === 0) return this.#decided;
    return this.#decided.filter(
      (record) => record.index <= appliedIndex && !isIn(this.#passed, record),
    );
  }

  /** As the file has them. */
  load(passed: readonly RecordPlace[]): void {
    this.#passed = passed;
  }
}

function isIn(records: readonly RecordPlace[], { index, position }: RecordPlace): boolean {
  return records.some((record) => record.index === index && record.position === position);
}
