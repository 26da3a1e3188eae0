// Runs every form of every command on the shapes of its type, and compares cost and price.

import assert from 'node:assert/strict';
import { dataCommands } from '../../sqlite-sm/apply/commands.js';
import type { DataCommand } from '../../sqlite-sm/index.js';
import { definitions } from '../../sqlite-sm/types/registry.js';
import type { Argument } from '../sqlite-sm/machine-fixture.js';
import { type Shape, samplesOfTypes } from '../sqlite-sm/types/samples.js';
import { extents, fill, formsOf, titleOf } from './forms.js';
import type { Meter } from './meters.js';
import { type Measurement, type Mode, modes, Subject } from './subject.js';

export const ratioMax = 10;

/**
 * The budget does not count what a client has sent, because the length of a record limits it. So a
 * command, its arguments and their bytes add to the price. A script can repeat a call without
 * sending more, so its arguments add nothing.
 */
const sent = { commandSteps: 300, argumentSteps: 30, bytesPerStep: 8, commandBytes: 64 };

export interface Result {
  /** The sums of all prices. */
  steps: number;
  bytes: number;
  /** The highest ratio of cost to price, and where it was seen. */
  ratio: number;
  worst: string;
  /** Remains set if the form has never succeeded, so that nothing was audited. */
  error: string | undefined;
}

const typed = new Set(definitions.flatMap(({ commands }) => commands.map(({ name }) => name)));
/** Scripts have tests of their own prices, imports are charged as they are, and digests run in slices. */
const generic = dataCommands.filter(
  ({ name, group }) => !typed.has(name) && group !== 'scripting' && !/^(holt|debug)\|/.test(name),
);

/** The commands and subcommands that work on a key of this type. */
export function commandsFor(type: string): DataCommand[] {
  const own = definitions.find((each) => each.type.name === type)!.commands;
  return [...own, ...generic].flatMap((each) => each.subcommands ?? each);
}

/** `size`: the number of elements of a large shape. Returns the results by the titles of forms. */
export function audit(
  meter: Meter,
  size: number,
  only: RegExp,
  hasFeed = false,
): Map<string, Result> {
  const results = new Map<string, Result>();
  for (const { type, shapes } of samplesOfTypes) {
    const commands = commandsFor(type).filter(({ flags }) => !hasFeed || flags.includes('write'));
    for (const shape of shapes(size)) {
      const chosen = commands.filter(({ name }) => only.test(`${name} on ${shape.title}`));
      if (chosen.length > 0) auditShape(shape, chosen, meter, results, hasFeed);
    }
  }
  return results;
}

function auditShape(
  shape: Shape,
  commands: DataCommand[],
  meter: Meter,
  results: Map<string, Result>,
  hasFeed: boolean,
) {
  const subject = new Subject(shape, meter);
  const indexed = subject.isPacked ? new Subject(shape, meter, true) : undefined;
  if (hasFeed) for (const each of [subject, indexed]) each?.addFeed();
  const payload = subject.dump();
  for (const { name, arguments: documented = [] } of commands) {
    const forms = formsOf(documented);
    for (const form of forms) {
      const title = `${name} ${titleOf(form)}`.trim();
      const result = results.get(title) ?? { steps: 0, bytes: 0, ratio: 0, worst: '', error: '' };
      results.set(title, result);
      const calls = extents.map((extent) => fill(form, { command: name, shape, extent, payload }));
      for (const [at, call] of calls.entries()) {
        if (calls.slice(0, at).some((other) => areEqual(other, call))) continue;
        // The mode matters in the same way for each option.
        const isThorough = meter.isThorough || form === forms[0];
        for (const mode of isThorough ? modes : modes.slice(1, 2)) {
          const args = [...wordsOf(name, mode), ...call];
          const { ratio, measured } = lowestRatio(subject, args, mode, meter);
          const where = `${shape.title}, ${extents[at]}, ${mode}`;
          const other = (mode === 'in a transaction' && indexed?.measure(args, mode)) || measured;
          const isSame = other.steps === measured.steps && other.bytes === measured.bytes;
          assert(isSame, `The price depends on the memory layout: ${title} on ${where}`);
          result.steps += measured.steps;
          result.bytes += measured.bytes;
          if (mode === 'in a transaction' && result.error !== undefined)
            result.error = measured.error;
          if (ratio > result.ratio)
            Object.assign(result, { ratio, worst: `${where}: ${describe(measured)}` });
        }
      }
    }
  }
}

/** In the log, a subcommand such as MEMORY USAGE has a name of its own. */
function wordsOf(name: string, mode: Mode): string[] {
  const [first, second] = name.split('|') as [string, string?];
  if (second === undefined) return [name];
  const isOwn = mode !== 'in a failing script' && dataCommands.some((each) => each.name === name);
  return [isOwn ? name : first, second];
}

/** The first runs of a command also pay for compiling it, and any run for the machine's noise. */
function lowestRatio(subject: Subject, args: Argument[], mode: Mode, meter: Meter) {
  let lowest: { ratio: number; measured: Measurement } | undefined;
  const start = meter.now();
  for (let attempts = 0; meter.mayRetry(attempts, meter.now() - start); attempts++) {
    const measured = subject.measure(args, mode);
    const ratio = ratioOf(measured, mode === 'in a failing script' ? [] : args);
    if (lowest === undefined || ratio < lowest.ratio) lowest = { ratio, measured };
    if (ratio < 0.8 * ratioMax) break;
  }
  return lowest!;
}

function ratioOf(measured: Measurement, args: readonly Argument[]): number {
  const sentBytes = args.reduce((sum, { length }) => sum + length, 0);
  const sentSteps =
    sent.commandSteps + sent.argumentSteps * args.length + sentBytes / sent.bytesPerStep;
  return Math.max(
    measured.usedSteps / (measured.steps + sentSteps),
    measured.storedBytes / (measured.bytes + sent.commandBytes + sentBytes),
  );
}

function areEqual(a: readonly Argument[], b: readonly Argument[]): boolean {
  return a.length === b.length && a.every((each, at) => each === b[at]);
}

function describe({ steps, bytes, usedSteps, storedBytes }: Measurement): string {
  const used = `${Math.round(usedSteps)} steps for ${Math.round(steps)}`;
  return storedBytes === 0 ? used : `${used}, ${storedBytes} bytes for ${bytes}`;
}
