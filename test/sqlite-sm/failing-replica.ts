// A replica with injected failures, which is restarted after each and compared with a healthy one.

import assert from 'node:assert/strict';
import type { Reply } from '../../resp/internal.js';
import { FatalMachineError, type MachineEntry } from '../../sqlite-sm/internal.js';
import { withFailingAllocations, withLittleStack } from './injected-failures.js';
import {
  type Argument,
  encodeBatch,
  MachineHarness,
  removeDirectories,
  type ShownReply,
  show,
} from './machine-fixture.js';

/** Runs `apply` with a failure. `attempt` counts from 0 for each entry. */
type Injection = (apply: () => void, attempt: number) => void;

/** Two replicas of one log. */
export class Pair {
  readonly healthy = new MachineHarness();
  readonly #failing = new MachineHarness();
  readonly #inject: Injection;
  stopCount = 0;

  constructor(inject: Injection) {
    this.#inject = inject;
    this.healthy.raiseVersion();
    this.#failing.raiseVersion();
  }

  run(...commands: Argument[][]): ShownReply[] {
    return this.apply(encodeBatch(commands));
  }

  apply(payload: Buffer): ShownReply[] {
    const entry = this.healthy.entry(payload);
    const expected: Reply[] = [];
    this.healthy.machine.apply(entry, { reply: (_position, reply) => expected.push(reply) });
    this.#failing.machine.save();
    const title = JSON.stringify(payload.toString('latin1', 0, 300));
    // Some reads choose at random, or depend on the layout of memory.
    const isLocal = /rand|scan|memory/i.test(title);
    for (let attempt = 0, isDone = false; !isDone; attempt++) {
      const replies: Reply[] = [];
      isDone = this.#attempt(entry, attempt, replies);
      const wanted = isDone ? expected : expected.slice(0, replies.length);
      if (!isLocal) assert.deepEqual(replies.map(show), wanted.map(show), title);
      isDone ||= this.#failing.machine.appliedIndex === entry.index;
    }
    assert.equal(this.#failing.machine.digest(), this.healthy.machine.digest(), title);
    return expected.map(show);
  }

  #attempt(entry: MachineEntry, attempt: number, replies: Reply[]): boolean {
    const { machine } = this.#failing;
    const sink = { reply: (_position: number, reply: Reply) => replies.push(reply) };
    try {
      this.#inject(() => machine.apply(entry, sink), attempt);
      return true;
    } catch (error) {
      if (!(error instanceof FatalMachineError || error instanceof RangeError)) throw error;
      this.stopCount += 1;
      this.#failing.reopen();
      return false;
    }
  }

  restoreAndCopy(key: string): void {
    const payload = this.healthy.read('DUMP', key);
    if (typeof payload !== 'string') return;
    this.run(['RESTORE', 'r', '0', payload, 'REPLACE'], ['COPY', key, 'c', 'REPLACE']);
  }

  close(): void {
    this.healthy.machine.close();
    this.#failing.machine.close();
    removeDirectories();
  }
}

/** Each attempt finds a call stack that has not failed yet, and fails whenever it gets there. */
export function atEachAllocation(): Injection {
  const seen = new Set<string>();
  return (apply) => {
    let failing: string | undefined;
    withFailingAllocations(() => {
      const place = callers();
      if (failing === undefined && !seen.has(place)) {
        failing = place;
        seen.add(place);
      }
      return place === failing;
    }, apply);
  };
}

function callers(): string {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Error.stackTraceLimit = 7;
  Error.prepareStackTrace = (_error, sites) =>
    sites.map((site) => `${site.getFileName()}:${site.getLineNumber()}`).join();
  const { stack } = new Error();
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return stack!;
}

export const withGrowingStack: Injection = (apply, attempt) =>
  withLittleStack(Math.ceil(16 * 1.7 ** attempt), apply);

const nested = `${'['.repeat(100)}1${']'.repeat(100)}`;
export const protectedCall = 'return {pcall(redis.pcall, unpack(ARGV))}';
/** Each has a handler for the mistakes of clients on its way. */
const catchingCommands: readonly Argument[][] = [
  ['JSON.SET', 'j', '$', `{"a":["abc","xyz"],"n":${nested}}`],
  ['JSON.DEL', 'j', `$.a[?(@=~"${'('.repeat(50)}b${')'.repeat(50)}")]`],
  ['JSON.NUMINCRBY', 'j', '$..*', '1'],
  ['JSON.MERGE', 'j', '$', '{"m":{"k":{"l":null}}}'],
  ['PFADD', 'p', 'a', 'b'],
  ['PFMERGE', 'q', 'p'],
  ['GEOADD', 'g', '1', '2', 'a'],
  ['SORT', 'g', 'ALPHA', 'STORE', 'sorted'],
  ['VADD', 'v', 'REDUCE', '2', 'VALUES', '3', '1', '2', '3', 'a', 'SETATTR', '{"n":1}'],
  ['EVAL', protectedCall, '0', 'VSIM', 'v', 'ELE', 'a', 'FILTER', '((((.n)))) == 1'],
  ...[
    `pcall(cjson.decode, '${nested}')`,
    `pcall(function() return cmsgpack.unpack(cmsgpack.pack(cjson.decode('${nested}'))) end)`,
    "pcall(struct.pack, 'd', 1.5)",
    "pcall(redis.sha1hex, 'a')",
    `type(loadstring('return ${'('.repeat(60)}1${')'.repeat(60)}'))`,
    "xpcall(function() return string.gsub('aaa', '(a?)(a?)a-', string.upper) end, tostring)",
    "coroutine.resume(coroutine.create(function() redis.call('rpush', 'l', 'a') end))",
  ].map((code) => ['EVAL', `return redis.call('append', 'out', tostring((${code})))`, '0']),
  [
    'function|load',
    'LOAD',
    "#!lua name=l\nredis.register_function('f', function() return redis.pcall('incr', 'n') end)",
  ],
  ['FCALL', 'f', '0'],
];

export function runCatchingCommands(injection: Injection): void {
  const pair = new Pair(injection);
  for (const command of catchingCommands) pair.run(command);
  pair.restoreAndCopy('j');
  const [libraries] = pair.run(['function|dump', 'DUMP']);
  assert.deepEqual(pair.run(['function|restore', 'RESTORE', libraries as string, 'REPLACE']), [
    '+OK',
  ]);
  assert.deepEqual(pair.run(['FCALL', 'f', '0']), [2]);
  assert(pair.stopCount > catchingCommands.length);
  pair.close();
}
