// FT.HYBRID over several engines, each of which is a group.

import assert from 'node:assert/strict';
import { isErrorReply, packedReply, type Reply, unpackReply } from '../../../resp/index.js';
import { finish } from '../../../sqlite-sm/base/work.js';
import { parseCall, readQueryAnswer, SearchError } from '../../../sqlite-sm/index.js';
import { type ShownReply, show, toBuffer } from '../machine-fixture.js';
import { decoded } from './decoded.js';
import type { EngineHarness } from './engine-fixture.js';
import { serve, turnUntil } from './requests.js';

export interface HybridResult {
  readonly total: number;
  readonly rows: readonly Record<string, string>[];
}

export function floats(...elements: number[]): string {
  return Buffer.from(Float32Array.from(elements).buffer).toString('latin1');
}

/** Does what a coordinator does. `given` follows the index. An error is returned as its text. */
export function hybrid(
  groups: readonly EngineHarness[],
  given: readonly string[],
): HybridResult | string {
  const args = ['FT.HYBRID', 'index', ...given].map(toBuffer);
  const askAll = (counts?: number[]) =>
    groups.map((group) => {
      const calls = [{ db: 0, argumentCount: args.length, isAlone: groups.length === 1, counts }];
      const request = { kind: 'query', token: 't', timeoutMs: 1000, dialect: 1, calls } as const;
      const served = serve(group, request, args);
      turnUntil(group, () => served.answer !== undefined);
      return readQueryAnswer(unpackReply(packedReply(served.answer!))).results[0]!;
    });
  try {
    const call = parseCall(args, 1);
    const first = askAll();
    const sums = first[0]!.counts?.map((_, at) =>
      first.reduce((sum, { counts }) => sum + counts![at]!, 0),
    );
    const parts = (sums === undefined ? first : askAll(sums)).map(({ part }) => part);
    const failure = parts.find(isErrorReply);
    return failure?.text ?? resultOf(show(decoded(finish(call.merge(parts, 2, () => 0)) as Reply)));
  } catch (error) {
    if (error instanceof SearchError) return error.message;
    throw error;
  }
}

export function resultOf(reply: ShownReply): HybridResult {
  const [, total, , rows] = reply as [string, number, string, string[][]];
  assert.deepEqual(reply, [
    ...['total_results', total, 'results', rows],
    ...['warnings', [], 'execution_time', '0'],
  ]);
  const objectOf = (row: string[]) =>
    Object.fromEntries(row.flatMap((name, at) => (at % 2 === 0 ? [[name, row[at + 1]!]] : [])));
  return { total, rows: rows.map(objectOf) };
}
