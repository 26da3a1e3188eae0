// Measures the longest step without a pause: of the query with which an input ends, or of indexing
// if it has no query.

import { isErrorReply, type Reply } from '../../resp/index.js';
import {
  applyVersionMax,
  packSearchRequest,
  parseCall,
  readQueryAnswer,
  SearchError,
} from '../../sqlite-sm/internal.js';
import { removeDirectories } from '../sqlite-sm/machine-fixture.js';
import { EngineHarness } from '../sqlite-sm/search/engine-fixture.js';
import { definitionOf } from '../sqlite-sm/search/query-fixture.js';
import { argumentsOf, type Measurement, startStopwatch, unrolled } from './measurement.js';
import type { Input, Words } from './targets.js';
import { wordChangeOf } from './word-changes.js';

const stepMsMax = 50;
/** Work that pauses often enough may be long. It is abandoned after this time. */
const totalMsMax = 150;

class Steps {
  longestMs = 0;
  phase = '';
  #totalMs = 0;

  get isOver(): boolean {
    return this.#totalMs > totalMsMax;
  }

  run<Result>(phase: string, step: () => Result): Result {
    const elapsedMs = startStopwatch();
    try {
      return step();
    } finally {
      const ms = elapsedMs();
      this.#totalMs += ms;
      if (ms > this.longestMs) [this.longestMs, this.phase] = [ms, phase];
    }
  }
}

export function measurePauses({ commands }: Input): Measurement {
  const [create, write, ...wordChanges] = commands as [Words, Words, ...Words[]];
  const query = wordChanges.pop();
  const harness = new EngineHarness({ monotonicMs: () => performance.now() });
  const indexing = new Steps();
  const measured = query === undefined ? indexing : new Steps();
  let refusal = '';
  try {
    const parsed = indexing.run('parsing', () => definitionOf(create.slice(2)));
    const definition = JSON.stringify(parsed);
    indexing.run('creating', () =>
      harness.change({ kind: 'create', id: 'i', name: 'i', definition }),
    );
    harness.runBatch(unrolled(write));
    for (const words of wordChanges.flatMap(unrolled)) harness.run(...wordChangeOf(words)!);
    ask(harness, ['FT.SEARCH', 'i', '*', 'LIMIT', '0', '0'], indexing);
    if (query !== undefined && !indexing.isOver) ask(harness, query, measured);
  } catch (error) {
    if (!(error instanceof SearchError)) throw error;
    refusal = `, ${error.message.slice(0, 60)}`;
  } finally {
    harness.close();
    removeDirectories();
  }
  const { longestMs, phase } = measured;
  const detail = `a step of ${longestMs.toFixed(1)} ms while ${phase}${refusal}`;
  return { ratio: longestMs / stepMsMax, detail };
}

/** Does what a coordinator with one group does. */
function ask(harness: EngineHarness, words: Words, steps: Steps): void {
  const args = argumentsOf(words);
  const call = steps.run('parsing', () => parseCall(args, 1));
  const calls = [{ db: 0, argumentCount: args.length, isAlone: true }];
  const request = {
    kind: 'query',
    token: '1',
    timeoutMs: 600_000,
    dialect: 1,
    applyVersionMax,
    calls,
  } as const;
  let answer: Reply | undefined;
  steps.run('starting', () =>
    harness.engine.serve(packSearchRequest(request, args), 0, { isClosed: false }, (given) => {
      answer = given;
    }),
  );
  while (answer === undefined && !steps.isOver)
    steps.run('running', () => harness.turn() || harness.advance(100));
  if (answer === undefined) return;
  const part = isErrorReply(answer) ? answer : readQueryAnswer(answer).results[0]!.part;
  if (isErrorReply(part)) throw new SearchError(part.text);
  const merging = call.merge([part], 2, () => 0);
  while (!steps.isOver && !steps.run('merging', () => merging.next().done));
}
