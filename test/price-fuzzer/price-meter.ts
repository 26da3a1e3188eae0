// Compares the processor time of a record with what its budget was charged.

import { Buffer } from 'node:buffer';
import { isErrorReply, type Reply } from '../../resp/index.js';
import { dataCommands } from '../../sqlite-sm/apply/commands.js';
import { decodePermissions } from '../../sqlite-sm/apply/permissions-codec.js';
import { BeyondBudgetError, beyondBudget, recordLimits } from '../../sqlite-sm/base/budget.js';
import { applyVersionMax } from '../../sqlite-sm/base/versions.js';
import { CommandTable } from '../../sqlite-sm/keyspace/command-api/table.js';
import type { Keyspace } from '../../sqlite-sm/keyspace/keyspace.js';
import { ScriptRunner } from '../../sqlite-sm/scripts/script-runner.js';
import { searchLinkCommands } from '../../sqlite-sm/search/log-commands.js';
import { makeKeyspace } from '../sqlite-sm/keyspace-fixture.js';
import { toBuffer } from '../sqlite-sm/machine-fixture.js';
import { argumentsOf, type Measurement, startStopwatch } from './measurement.js';
import { type Input, payloadWord, shapes } from './targets.js';

const stepsPerMs = 100_000;
/** Added to each price, so that the noise of a short run does not look like a finding. */
const noiseMs = 1;
/** The length of a record limits what a client sends, so the budget does not count it. */
const sentByteSteps = 1;
/** What RESP adds to the shortest argument. */
const framingBytes = 6;
const [madeAtMs, nowMs] = [1_000_000, 2_000_000];
/** Undone changes stay in the log of the next write-back, which never comes. */
const usesMax = 100;

const table = new CommandTable([...dataCommands, ...searchLinkCommands]);
const prepared = new Map<string | undefined, { keyspace: Keyspace; uses: number }>();

export function measurePrice({ shape, commands, budgetShare = 1 }: Input): Measurement {
  const keyspace = keyspaceWith(shape);
  const counter = keyspace.numbers.last;
  const dump = () => execute(keyspace, argumentsOf(['DUMP', 'k']), nowMs);
  const hasPayload = commands.some((words) => words.includes(payloadWord));
  const payload = hasPayload ? Buffer.from(dump() as Buffer).toString('latin1') : '';
  let last: Measurement | undefined;
  for (const words of commands) {
    const args = argumentsOf(words.map((word) => (word === payloadWord ? payload : word)));
    last = measureRecord(keyspace, args, counter, budgetShare);
  }
  keyspace.rollBack(counter);
  return last!;
}

function measureRecord(
  keyspace: Keyspace,
  args: readonly Buffer[],
  counter: number,
  budgetShare: number,
): Measurement {
  const { budget } = keyspace;
  budget.stepsMax = budgetShare * recordLimits.steps;
  budget.abortedScripts = 0;
  budget.begin(budgetShare * recordLimits.bytes);
  budget.limitCheapChanges();
  const elapsedMs = startStopwatch();
  const reply = execute(keyspace, args, nowMs);
  if (reply === beyondBudget) keyspace.rollBack(counter);
  const usedMs = elapsedMs();
  // What a script earns by deleting keys is no part of a price.
  const { bytes, earnedSteps = 0 } = budget.left;
  const steps = budget.left.steps - earnedSteps;
  budget.end();
  // A record ends when either its steps or its bytes run out.
  const leftShare = Math.max(0, Math.min(steps / recordLimits.steps, bytes / recordLimits.bytes));
  const sentSteps =
    sentByteSteps * args.reduce((sum, { length }) => sum + length + framingBytes, 0);
  const priceMs = ((budgetShare - leftShare) * recordLimits.steps + sentSteps) / stepsPerMs;
  const error = isErrorReply(reply) ? `, ${reply.text.slice(0, 60)}` : '';
  return {
    ratio: usedMs / (priceMs + noiseMs),
    detail: `${usedMs.toFixed(1)} ms for a price of ${priceMs.toFixed(1)} ms${error}`,
  };
}

function execute(keyspace: Keyspace, args: readonly Buffer[], atMs: number): Reply {
  keyspace.enter(0, atMs, atMs);
  keyspace.budget.beginCommand();
  try {
    return keyspace.execute(table.find(args[0]!)!, args);
  } catch (error) {
    if (error instanceof BeyondBudgetError) return beyondBudget;
    throw error;
  }
}

function keyspaceWith(title: string | undefined): Keyspace {
  const known = prepared.get(title);
  if (known !== undefined && ++known.uses < usesMax) return known.keyspace;
  const keyspace = makeKeyspace();
  keyspace.applyVersion = applyVersionMax;
  const ignore = () => {};
  keyspace.scriptRunner = new ScriptRunner(table, decodePermissions, {
    publish: ignore,
    onRefusal: ignore,
  });
  const shape = shapes.find((each) => each.title === title);
  for (const args of ['k', 'other'].flatMap((key) => shape?.make(key) ?? [])) {
    execute(keyspace, args.map(toBuffer), madeAtMs);
    keyspace.settle();
  }
  prepared.set(title, { keyspace, uses: 0 });
  return keyspace;
}
