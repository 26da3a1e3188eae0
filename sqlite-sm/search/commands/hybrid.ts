// FT.HYBRID, and how its coordinator fuses the hits of the groups.
//
//   hits of SEARCH ─▶ the best of all groups ─┬─▶ fused scores ─▶ rows, best first ─▶ pipeline
//   hits of VSIM ─▶ the nearest of all groups ┘

import type { Buffer } from 'node:buffer';
import { double, mapReply, simpleString } from '../../../resp/internal.js';
import type { Work } from '../../base/work.js';
import type { HeldMemory } from '../aggregate/limits.js';
import { type Choice, mergeParts } from '../aggregate/merge.js';
import { readRows } from '../aggregate/reply.js';
import { compareForSort, type Row, sizeOfRow } from '../aggregate/rows.js';
import type { Bytes } from '../base/bytes.js';
import { EncodedElements } from '../base/encoded-elements.js';
import { sortInSlices } from '../base/sorting.js';
import { objectBytes, sizeOf } from '../expressions/values.js';
import { prepareQueries } from '../query/parser.js';
import type { ContentsCall } from './call.js';
import { hitOrder, mergedHits } from './hits.js';
import { type HybridRequest, parseHybrid, type ScoreKind } from './hybrid-arguments.js';
import { type HybridPart, HybridPlan } from './hybrid-plan.js';
import { noSuchIndex } from './search.js';

/** The chunks of one group. */
type Chunks = Record<'text' | 'vector' | 'rows', readonly Buffer[]>;

/** A hit lacks the scores of a search that has not found it within the window. */
type Scores = Partial<Record<ScoreKind, number>> & { fused: number };

export function hybridCall(args: readonly Bytes[], dialect: number): ContentsCall {
  const request = parseHybrid(args, dialect);
  return {
    kind: 'contents',
    index: request.index,
    missing: noSuchIndex(request.index),
    timeoutMs: request.options.timeoutMs,
    prepare(definition) {
      const texts = [request.query, request.vectorSearch.filter];
      return prepareQueries(texts, definition, request.options, this.group?.synonyms);
    },
    plan: (_, { definition }) => new HybridPlan(request, definition),
    *merge(given, protocol, elapsedMs) {
      const parts = (given as readonly HybridPart[]).map(chunksOf);
      const ofRows = parts.map(({ rows }) => rows);
      const { total, rows } = yield* mergeParts(
        request,
        ofRows,
        fusedRows(request, parts),
        this.onMemory,
      );
      const results = new EncodedElements(protocol);
      yield* readRows(rows, protocol, (row) => results.add(row));
      return mapReply([
        [simpleString('total_results'), total],
        [simpleString('results'), results.reply('array')],
        [simpleString('warnings'), []],
        [simpleString('execution_time'), double(elapsedMs())],
      ]);
    },
  };
}

function chunksOf([textCount, vectorCount, ...chunks]: HybridPart): Chunks {
  return { text: chunks.splice(0, textCount), vector: chunks.splice(0, vectorCount), rows: chunks };
}

/** The rows of the hits within the windows, with their scores filled in, the best first. */
function fusedRows(request: HybridRequest, parts: readonly Chunks[]): Choice {
  return function* (rows, memory, columns) {
    const scoresByKey = yield* fuse(request, parts, memory);
    const scoreColumns = columns.flatMap((name, position) => {
      const source = request.loads.find((load) => load.name === name)?.identifier ?? name;
      const kind = source === null ? undefined : request.scores.get(source);
      return kind === undefined ? [] : [{ position, kind }];
    });
    const chosen: { readonly row: Row; readonly fused: number }[] = [];
    for (const row of rows) {
      yield;
      const scores = row && scoresByKey.get(row.order as Bytes);
      if (!row || !scores) continue;
      for (const { position, kind } of scoreColumns) row.cells[position] = scores[kind];
      memory.add(sizeOfRow(row));
      chosen.push({ row, fused: scores.fused });
    }
    const sorted = yield* sortInSlices(
      chosen,
      (a, b) => compareForSort(a.fused, b.fused, true) || (a.row.order < b.row.order ? -1 : 1),
    );
    for (const { row } of sorted) yield row;
  };
}

function* fuse(
  { fusion, window, vectorSearch }: HybridRequest,
  parts: readonly Chunks[],
  memory: HeldMemory,
): Work<Map<Bytes, Scores>> {
  const all = new Map<Bytes, Scores>();
  for (const list of ['text', 'vector'] as const) {
    const isText = list === 'text';
    const count = isText ? window : vectorSearch.count;
    const chunks = parts.map((part) => part[list]);
    let rank = 0;
    for (const { key, score, distances } of mergedHits(chunks, hitOrder(isText))) {
      if (++rank > count) break;
      if (!all.has(key)) {
        memory.add(sizeOf(key) + 4 * objectBytes);
        all.set(key, { fused: 0 });
      }
      const scores = all.get(key)!;
      if (fusion.kind === 'rrf') scores.fused += 1 / (fusion.constant + rank);
      else scores.fused += score * (isText ? fusion.alpha : fusion.beta);
      Object.assign(
        scores,
        isText ? { text: score } : { similarity: score, distance: distances[0] },
      );
      yield;
    }
  }
  return all;
}
