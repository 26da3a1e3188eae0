// What the parts of the search benchmark share.

import { join } from 'node:path';
import { median } from '../median.js';
import type { Command, MeasuredServer } from './measured-server.js';

export const port = Number(process.argv[2]);
export const checkout = join(import.meta.dirname, '../../..');
export const create = ['FT.CREATE', 'index', 'PREFIX', '1', 'doc:', 'SCHEMA'];

export function report(title: string, unit: string, value: number, other?: number): void {
  const ratio = other === undefined ? '' : ` ÷ ${other.toFixed(1)} = ${(value / other).toFixed(2)}`;
  console.log(`${title}: ${value.toFixed(1)}${ratio} (${unit})`);
}

/** The medians of two measurements that alternate. */
export async function inTurn(
  count: number,
  ...both: (() => Promise<number>)[]
): Promise<[number, number]> {
  const all = both.map((): number[] => []);
  for (let round = 0; round < count; round++) {
    for (const [at, measure] of both.entries()) all[at]!.push(await measure());
  }
  return all.map(median) as [number, number];
}

export async function timeOfEach(
  server: MeasuredServer,
  commands: readonly Command[],
): Promise<number> {
  const time = await server.processorTime(async () => {
    for (const command of commands) await server.client.call(...command);
  });
  return time / commands.length;
}

/** V8 takes some thousand queries to compile their code. */
export async function warmUp(
  { client }: MeasuredServer,
  commands: readonly Command[],
): Promise<void> {
  for (let count = 0; count < 5000; count += commands.length) await client.pipeline(commands);
}
