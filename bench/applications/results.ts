// What was measured for the loads of applications, and its table.

import { median } from '../median.js';
import { grouped, threeDigits } from '../number-text.js';

/** One load on one contestant. */
export interface Turn {
  /** For each operation, at the server to which the clients are connected. */
  readonly cpuMicros: number;
  readonly perSecond: number;
}

export interface LoadResult {
  readonly name: string;
  /** Each round has a turn for each contestant. The last contestant is Redis. */
  readonly rounds: readonly (readonly Turn[])[];
}

/** The median of a contestant's processor time ÷ that of Redis in the same round. */
export function ratioOf({ rounds }: LoadResult, contestant: number): number {
  return median(rounds.map((turns) => turns[contestant]!.cpuMicros / turns.at(-1)!.cpuMicros));
}

export function tableOf(titles: readonly string[], results: readonly LoadResult[]): string {
  const isRedis = (at: number): boolean => at === titles.length - 1;
  const rows = results.map((result) => [
    result.name,
    ...titles.flatMap((_, at) => {
      const turns = result.rounds.map((each) => each[at]!);
      const time = `${threeDigits(median(turns.map(({ cpuMicros }) => cpuMicros)))} µs`;
      const rate = grouped(median(turns.map(({ perSecond }) => perSecond)));
      return [isRedis(at) ? time : `${time} (${ratioOf(result, at).toFixed(1)})`, rate];
    }),
  ]);
  const means = titles.flatMap((_, at) => {
    const mean = geometricMean(results.map((result) => ratioOf(result, at)));
    return [isRedis(at) ? '' : `(${mean.toFixed(1)})`, ''];
  });
  const head = ['operation', ...titles.flatMap((title) => [title, 'per second'])];
  const lineOf = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  const body = [...rows, ['geometric mean', ...means]].map(lineOf);
  return [lineOf(head), `|---|${'--:|'.repeat(head.length - 1)}`, ...body].join('\n');
}

function geometricMean(values: readonly number[]): number {
  return Math.exp(values.reduce((sum, value) => sum + Math.log(value), 0) / values.length);
}
