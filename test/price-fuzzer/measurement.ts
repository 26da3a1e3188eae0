// What both meters have in common.

import { Buffer } from 'node:buffer';
import type { Words } from './targets.js';

export interface Measurement {
  /** 1 is the limit: the price of a record, or the longest step that a query may take. */
  readonly ratio: number;
  readonly detail: string;
}

/** Above these ratios an input is a finding. A price is an average, and machines differ. */
export const ratiosMax = { price: 5, pause: 1 };

export function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** The clock includes other processes, and the processor time V8's threads, so the lower counts. */
export function startStopwatch(): () => number {
  const [clockMs, usedMs] = [performance.now(), processorMs()];
  return () => Math.min(performance.now() - clockMs, processorMs() - usedMs);
}

const loop = `
  local calls, numbered = tonumber(table.remove(ARGV, 1)), {}
  for at, word in ipairs(ARGV) do
    if word:find('%i', 1, true) then numbered[at] = word end
  end
  local reply
  for i = 1, calls do
    for at, word in pairs(numbered) do ARGV[at] = word:gsub('%%i', i) end
    reply = redis.pcall(unpack(ARGV))
  end
  return type(reply) == 'table' and reply.err and reply`;

export function argumentsOf(words: Words): Buffer[] {
  const all = words[0] === 'LOOP' ? ['EVAL', loop, '0', ...words.slice(1)] : words;
  return all.map((word) => Buffer.from(word, 'latin1'));
}

const writtenBytesMax = 2 * 1024 * 1024;
const callsMax = 2000;

/** The calls of a LOOP, without a script. */
export function unrolled(write: Words): string[][] {
  if (write[0] !== 'LOOP') return [[...write]];
  const fitting = Math.ceil(writtenBytesMax / write.join().length);
  return Array.from({ length: Math.min(Number(write[1]), fitting, callsMax) }, (_, at) =>
    write.slice(2).map((word) => word.replaceAll('%i', `${at + 1}`)),
  );
}
