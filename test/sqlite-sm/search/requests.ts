// What the tests of the engine need besides single queries.

import assert from 'node:assert/strict';
import { isErrorReply, packedReply, type Reply, unpackReply } from '../../../resp/index.js';
import {
  type CatalogEntry,
  packSearchRequest,
  readQueryAnswer,
  type SearchRequest,
} from '../../../sqlite-sm/index.js';
import { packRelease, twoPhaseArgs } from '../../../sqlite-sm/internal.js';
import {
  type Argument,
  encodeBatch,
  encodeTransactionRecord,
  removeDirectories,
  type ShownReply,
  show,
  toBuffer,
} from '../machine-fixture.js';
import { EngineHarness } from './engine-fixture.js';

/** Call it inside `describe`. The engines that the result opens are closed after each test. */
export function useEngines() {
  const opened: EngineHarness[] = [];
  afterEach(() => {
    for (const harness of opened.splice(0)) harness.close();
    removeDirectories();
  });
  return (...options: ConstructorParameters<typeof EngineHarness>): EngineHarness => {
    opened.push(new EngineHarness(...options));
    return opened.at(-1)!;
  };
}

export interface Served {
  /** Undefined until it is answered. */
  answer: Reply | undefined;
}

export function serve(
  { engine }: EngineHarness,
  request: SearchRequest,
  args: readonly Buffer[] = [],
): Served {
  const served: Served = { answer: undefined };
  engine.serve(packSearchRequest(request, args), 0, { isClosed: false }, (answer) => {
    served.answer = answer;
  });
  return served;
}

/** Begins the searches of a transaction. */
export function serveCalls(harness: EngineHarness, calls: readonly string[][], isAlone = true) {
  const request: SearchRequest = {
    kind: 'query',
    token: 'token',
    timeoutMs: 1000,
    dialect: 2,
    calls: calls.map(({ length }) => ({ db: 0, argumentCount: length, isAlone })),
  };
  return serve(harness, request, calls.flat().map(toBuffer));
}

/** For each call: the text of its error, or undefined. */
export function errorsOf({ answer }: Served): (string | undefined)[] {
  return readQueryAnswer(answer!).results.map(({ part }) =>
    isErrorReply(part) ? part.text : undefined,
  );
}

export function shownAnswer({ answer }: Served): ShownReply | undefined {
  return answer === undefined ? undefined : show(unpackReply(packedReply(answer)));
}

export function turnUntil(harness: EngineHarness, isReached: () => boolean): void {
  while (!isReached()) assert(harness.turn(), 'Nothing is left to do');
}

/** Writes the hashes `doc:0` and so on, in one entry. */
export function fill(
  harness: EngineHarness,
  count: number,
  fieldsOf = (at: number): string[] => ['n', String(at)],
): void {
  harness.runBatch(
    Array.from({ length: count }, (_, at) => ['HSET', `doc:${at}`, ...fieldsOf(at)]),
  );
}

export function totalOf(harness: EngineHarness, query = '*', db = 0): ShownReply {
  const asked = harness.ask(['FT.SEARCH', 'index', query, 'LIMIT', '0', '0'], { db });
  turnUntil(harness, () => asked.reply !== undefined);
  return Array.isArray(asked.reply) ? asked.reply[0]! : asked.reply!;
}

export function catalogOf({ machine }: EngineHarness): CatalogEntry[] {
  return JSON.parse(String(machine.packIndexes() ?? '[]')) as CatalogEntry[];
}

/** Prepares a two-phase commit. The result commits it. */
export function prepare(harness: EngineHarness, slots: number[], command: Argument[]): () => void {
  const parts = [encodeTransactionRecord([encodeBatch([command])])];
  const lock = harness.run(...twoPhaseArgs.hold({ batchId: 'r', coordinator: 1, slots, parts }));
  assert(typeof lock === 'number' && lock > 0);
  return () => void harness.run(...twoPhaseArgs.release(packRelease({ lock, parts: [0] })));
}
