// What a `PipelineClient` sends: a write and a blocking command with a short timeout, on keys that
// nobody else uses, or reads and writes of a few keys that all such clients cache.

import type { Step } from '../checkers/pipeline-order.js';

export interface CacheStep extends Step {
  /** The reply is the value of this key. */
  readonly reads?: string;
  /** It changes these keys unless it is refused. */
  readonly writes?: readonly string[];
}

type Keys = readonly [string, string];

const seconds = '0.001';
const element = /\bx\b/;
const wrongType = /^-WRONGTYPE /;

function step(line: string, more: Omit<CacheStep, 'command'> = {}): CacheStep {
  return { command: line.split(' '), ...more };
}

/** Neither key exists. */
export function blockingPipelines([key, other]: Keys): readonly (readonly CacheStep[])[] {
  const pipelines: readonly (readonly [write: string, blocking: string, expected: RegExp])[] = [
    [`RPUSH ${key} x`, `BLPOP ${key} ${seconds}`, element],
    [`RPUSH ${key} x`, `BRPOP ${other} ${key} ${seconds}`, element],
    [`RPUSH ${key} x`, `BLMOVE ${key} ${other} LEFT LEFT ${seconds}`, element],
    [`ZADD ${key} 1 x`, `BZPOPMIN ${key} ${seconds}`, element],
    [`SET ${key} x`, `BLPOP ${key} ${seconds}`, wrongType],
    [`MSET ${key} x ${other} x`, `BLPOP ${other} ${seconds}`, wrongType],
    [`XADD ${key} 1-1 f x`, `XREAD BLOCK 1 STREAMS ${other} ${key} 0 0`, element],
    [`DEL ${key}`, `XREADGROUP GROUP g c BLOCK 1 STREAMS ${key} >`, /^-NOGROUP /],
  ];
  return pipelines.map(([write, blocking, expected]) => [
    step(write),
    step(blocking, { expected }),
    step(`DEL ${key} ${other}`),
  ]);
}

/** Each is one command or transaction. */
export function cachedCommands([key, other]: Keys, value: string): readonly CacheStep[][] {
  const reads = [key, other].map((each) => [step(`GET ${each}`, { reads: each })]);
  const script = 'return(redis.call("set",KEYS[1],ARGV[1]))';
  return [
    ...reads,
    ...reads,
    ...reads,
    [step(`SET ${key} ${value}`, { writes: [key] })],
    [step(`GETSET ${other} ${value}`, { writes: [other] })],
    [step(`MSET ${key} ${value} ${other} ${value}`, { writes: [key, other] })],
    [step(`EVAL ${script} 2 ${other} ${key} ${value}`, { writes: [other] })],
    [
      ...['MULTI', `STRLEN ${other}`, `SET ${key} ${value}`].map((line) => step(line)),
      step('EXEC', { writes: [key] }),
    ],
  ];
}
