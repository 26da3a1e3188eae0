// What a Raft group sends to the coordinator: a chunk with the header, and then rows or groups.

import type { Bytes } from '../base/bytes.js';
import { Packer, Unpacker } from './packing.js';
import type { Row, Rows } from './rows.js';

export interface PartHeader {
  /**
   * Of the rows before the first GROUPBY. They depend on the schema, which the coordinator lacks.
   */
  readonly columns: readonly (Bytes | null)[];
  /** False: no step has run on its rows. */
  readonly hasRunSteps: boolean;
  /** The rows that SORTBY or LIMIT has left out. They count in the total. */
  readonly droppedCount: number;
  /** As in `Groups`. Parts of release 0.14 end before it. */
  readonly groupsByArrays: boolean;
}

export function packHeader({
  columns,
  hasRunSteps,
  droppedCount,
  groupsByArrays,
}: PartHeader): Buffer {
  const packer = new Packer();
  packer.cells(columns);
  packer.count(Number(hasRunSteps));
  packer.count(droppedCount);
  packer.count(Number(groupsByArrays));
  return packer.finish()[0]!;
}

export function unpackHeader(chunk: Buffer): PartHeader {
  const unpacker = new Unpacker(chunk);
  return {
    columns: unpacker.cells() as (Bytes | null)[],
    hasRunSteps: unpacker.count() === 1,
    droppedCount: unpacker.count(),
    groupsByArrays: !unpacker.isAtEnd && unpacker.count() === 1,
  };
}

export function packRow(packer: Packer, { cells, order }: Row): void {
  packer.cells(cells);
  packer.text(order as Bytes);
  packer.endRecord();
}

export function* unpackRows(chunks: readonly Buffer[]): Rows {
  for (const chunk of chunks) {
    for (const unpacker = new Unpacker(chunk); !unpacker.isAtEnd;) {
      yield { cells: unpacker.cells(), order: unpacker.text() };
    }
  }
}
