// The coordinator's part of an aggregation: it merges what the Raft groups have sent, and runs the
// remaining steps.

import assert from 'node:assert/strict';
import type { Work } from '../../base/work.js';
import { SearchError } from '../base/errors.js';
import { Columns } from './columns.js';
import { Groups } from './groups.js';
import { HeldMemory } from './limits.js';
import { type PackedRows, RowPacker } from './packed-rows.js';
import { type PartHeader, unpackHeader, unpackRows } from './part.js';
import { type LimitStage, planOf, type Stage, type Transform } from './plan.js';
import type { AggregateRequest } from './request.js';
import type { Rows } from './rows.js';
import { Sorter } from './sorter.js';

/** Decides which rows of all groups enter the pipeline, and in which order. */
export type Choice = (rows: Rows, memory: HeldMemory, columns: PartHeader['columns']) => Rows;

/**
 * There is at least one part. `choice` is for parts that have kept all rows.
 *
 * The total is the number of rows before the first SORTBY or LIMIT after the last GROUPBY. A LIMIT
 * that ends the search caps it.
 */
export function* mergeParts(
  request: AggregateRequest,
  parts: readonly (readonly Buffer[])[],
  choice: Choice | undefined,
  onMemory?: (bytes: number) => void,
): Work<{ total: number; rows: PackedRows }> {
  assert(parts.length > 0, 'There is no part to merge');
  const header = commonHeader(parts);
  assert(choice === undefined || !header.hasRunSteps, 'A choice needs all rows');
  const { leading, stages, columns } = planOf(request, new Columns(header.columns));
  const chunks = parts.flatMap((part) => part.slice(1));
  const memory = new HeldMemory(onMemory);

  let rows: Rows;
  let next = 0;
  const [first] = stages;
  if (!header.hasRunSteps) {
    rows = unpackRows(chunks);
    if (choice !== undefined) rows = choice(rows, memory, header.columns);
    rows = transformed(rows, leading);
  } else if (first?.kind === 'group') {
    const groups = new Groups(first, memory, header.groupsByArrays);
    yield* groups.merge(chunks);
    rows = transformed(groups.rows(), first.following);
    next = 1;
  } else rows = unpackRows(chunks);

  const countedAt = stages.findLastIndex(({ kind }) => kind === 'group') + 1;
  const counter = { count: countedAt === 0 ? header.droppedCount : 0 };
  for (const stage of stages.slice(next, countedAt)) rows = after(rows, stage, memory, header);
  rows = counted(rows, counter);
  for (const stage of stages.slice(countedAt)) rows = after(rows, stage, memory, header);

  const packer = new RowPacker(columns);
  for (const row of rows) {
    const { byteLength } = packer;
    if (row !== undefined) yield* packer.add(row);
    // The reply is a second copy.
    if (packer.byteLength > byteLength) onMemory?.(2 * (packer.byteLength - byteLength));
    yield;
  }
  return { total: counter.count, rows: packer.finish() };
}

function commonHeader(parts: readonly (readonly Buffer[])[]): PartHeader {
  const headers = parts.map((part) => unpackHeader(part[0]!));
  const { columns, hasRunSteps } = headers[0]!;
  let droppedCount = 0;
  for (const header of headers) {
    assert.equal(header.hasRunSteps, hasRunSteps);
    if (JSON.stringify(header.columns) !== JSON.stringify(columns)) {
      throw new SearchError('The index has changed during the query');
    }
    droppedCount += header.droppedCount;
  }
  const groupsByArrays = headers.every((header) => header.groupsByArrays);
  return { columns, hasRunSteps, droppedCount, groupsByArrays };
}

function after(rows: Rows, stage: Stage, memory: HeldMemory, header: PartHeader): Rows {
  if (stage.kind === 'limit') rows = limited(rows, stage);
  else if (stage.kind === 'sort') rows = ranked(collected(rows, new Sorter(stage, memory)));
  else rows = collected(rows, new Groups(stage, memory, header.groupsByArrays));
  return transformed(rows, stage.following);
}

/** For KNN, whose distance is the first column. */
export function nearestRows(count: number): Choice {
  const keys = [{ position: 0, isDescending: false }];
  return (rows, memory) => collected(rows, new Sorter({ kind: 'sort', keys, count }, memory));
}

function* collected(rows: Rows, collector: Groups | Sorter): Rows {
  for (const row of rows) {
    if (row !== undefined) collector.add(row);
    yield;
  }
  yield* collector.rows();
}

function* ranked(rows: Rows): Rows {
  let rank = 0;
  for (const row of rows) {
    if (row !== undefined) row.order = rank++;
    yield row;
  }
}

function* limited(rows: Rows, { start, end, endsSearch }: LimitStage): Rows {
  let count = 0;
  for (const row of rows) {
    if (row !== undefined) count++;
    yield count > start && count <= end ? row : undefined;
    if (endsSearch && count === end) return;
  }
}

function* counted(rows: Rows, counter: { count: number }): Rows {
  for (const row of rows) {
    if (row !== undefined) counter.count++;
    yield row;
  }
}

function transformed(rows: Rows, transform: Transform): Rows {
  return transform.isEmpty ? rows : passing(rows, transform);
}

function* passing(rows: Rows, transform: Transform): Rows {
  for (const row of rows) {
    const passes = row !== undefined && transform.run(row);
    // Without this pause, the times of all stages for one row would add up.
    yield;
    if (passes) yield row;
  }
}
