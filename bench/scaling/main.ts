// `npm run bench -- --rows scaling`: what more servers give, and what more groups cost.

import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { UsageError } from '../../cluster-scripts/failure.js';
import { holtProgram } from '../../cluster-scripts/local-cluster.js';
import { commitText } from '../commit.js';
import { say } from '../contest.js';
import { makeDirectory } from '../directory.js';
import { describeMachine } from '../machine.js';
import { programOf } from '../peers/holt.js';
import { withTable } from '../report.js';
import { measureDisks } from './disks.js';
import { measureGroups } from './groups.js';
import { measureGrowth } from './growth.js';
import { measureLatency } from './latency.js';
import { pictureOf } from './picture.js';

const root = resolve(import.meta.dirname, '../../..');
const page = join(root, 'docs/benchmarks.md');
const tables = { disks: measureDisks, groups: measureGroups };

export interface ScalingArguments {
  readonly port: number;
  readonly quick: boolean;
  readonly rounds: number | undefined;
  /** Another checkout, which is measured too. */
  readonly holt: string | undefined;
}

/** Measures one part, or all. Unless it is quick or a comparison, it updates the manual. */
export async function measureScaling(
  part: string | undefined,
  args: ScalingArguments,
): Promise<void> {
  const { port, quick, rounds = quick ? 1 : 5, holt } = args;
  const other = holt === undefined ? undefined : programOf(holt);
  const known = [...Object.keys(tables), other === undefined ? 'growth' : 'latency'];
  if (part !== undefined && !known.includes(part)) {
    throw new UsageError(
      '--rows: the parts of scaling are disks, groups, growth (without --holt) ' +
        'and latency (with --holt)',
    );
  }
  const parts = part === undefined ? known : [part];
  const directory = makeDirectory(root);
  const run = {
    directory,
    basePort: port,
    program: holtProgram,
    rounds,
    timeScale: quick ? 0.1 : 1,
  };
  const date = new Date().toISOString().slice(0, 10);
  const count = rounds === 1 ? 'one round' : `medians of ${rounds} rounds`;
  // The lines of the manual have at most 100 columns.
  const machine = describeMachine(directory).replace(', Node.js', ',\nNode.js');
  const caption = (tree: string): string =>
    `Measured on ${date}, ${commitText(tree)}: ${count}.\n${machine}.`;
  const ownCaption = caption(root);
  for (const [name, measure] of Object.entries(tables)) {
    if (!parts.includes(name)) continue;
    const text = `${await measure(run)}\n\n${ownCaption}`;
    print(text);
    if (other !== undefined) {
      print(`${await measure({ ...run, program: other })}\n\n${caption(holt!)}`);
    } else if (!quick) {
      fs.writeFileSync(page, withTable(fs.readFileSync(page, 'utf8'), text, `scaling-${name}`));
      say('wrote the table into docs/benchmarks.md');
    }
  }
  if (parts.includes('latency')) print(await measureLatency(run, other!));
  if (!parts.includes('growth')) return;
  const picture = pictureOf(await measureGrowth(run));
  if (quick) return;
  fs.writeFileSync(join(root, 'docs/scaling.svg'), picture);
  say('wrote docs/scaling.svg');
}

function print(text: string): void {
  process.stdout.write(`${text}\n\n`);
}
