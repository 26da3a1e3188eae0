// What the measurements of scaling share: their settings, clusters and table cells.

import fs from 'node:fs';
import { join } from 'node:path';
import { type GroupSetup, RunningGroup } from '../group/running-group.js';
import { median } from '../median.js';

export interface ScalingRun {
  readonly directory: string;
  readonly basePort: number;
  /** The `holt` command. */
  readonly program: string;
  readonly rounds: number;
  /** Multiplies all durations. Below 1, the run only shows that everything works. */
  readonly timeScale: number;
}

/** Resolves when the leaders are spread over the servers. */
export async function startCluster(
  { directory, basePort, program }: ScalingRun,
  setup: Partial<GroupSetup> & Pick<GroupSetup, 'groups'>,
): Promise<RunningGroup> {
  const own = fs.mkdtempSync(join(directory, 'cluster-'));
  const usual = { directory: own, basePort, program, options: [] };
  const cluster = await RunningGroup.start({ ...usual, ...setup });
  await cluster.settledLeader();
  return cluster;
}

/** The median and the range of the ratios within each round. */
export function ratioText(values: readonly number[], bases: readonly number[]): string {
  const ratios = values.map((value, round) => value / bases[round]!);
  if (ratios.length === 1) return ratios[0]!.toFixed(2);
  const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
  return `${median(ratios).toFixed(2)} (${range})`;
}

export function tableText(titles: readonly string[], rows: readonly string[][]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  return [line(titles), `|---|${'--:|'.repeat(titles.length - 1)}`, ...rows.map(line)].join('\n');
}
