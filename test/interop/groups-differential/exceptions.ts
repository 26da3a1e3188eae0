// What is not compared, and why.

import { findCommand } from '../../../sqlite-sm/index.js';
import { toBuffer } from '../../sqlite-sm/machine-fixture.js';
import { keysOf, type Words } from './commands.js';
import type { Observation } from './observed-server.js';
import type { Call, Pipeline, Step } from './steps.js';

/**
 * All but `keymiss`, which follows Holt's own lookups: a key that a command names twice is looked up
 * once, and a blocking pop looks before it pops.
 */
export const eventClasses = 'EAn';

const commands: readonly (readonly [pattern: RegExp, reason: string])[] = [
  [/^object /, 'encodings and help texts are compared in redis-differential.test.ts'],
  [/^scan /, 'the cursor of a base port goes through the groups one after another'],
  [/^set .* (?:ex|px)at 5(?: |$)/s, 'Redis stores the key, and expires it at a random time'],
  [/^pfcount \S+$/, 'Redis stores the estimate in the key, which is a change'],
  [/^bitfield .*overflow fail/, 'Redis tells nobody when the string only becomes longer'],
];

export function isComparable(words: Words): boolean {
  const line = words.join(' ').toLowerCase();
  return !commands.some(([pattern]) => pattern.test(line));
}

/** Returns both observations, without what may differ. */
export function withoutKnownDifferences(
  { pipelines }: Step,
  redis: Observation,
  holt: Observation,
): [Observation, Observation] {
  const ofSecond = pipelines.filter(({ client }) => client === 1);
  // Holt also invalidates a stream when its consumer groups or its last id change, because a client
  // may have cached XINFO or XPENDING.
  const streams = keysIn(pipelines, ({ words }) => changesStreamMetadata.test(words[0]!));
  // Holt tells a client at once to forget what it has read in a two-phase commit.
  const mayBeRead = (call: Call): boolean => call.inner !== undefined || !isWrite(call.words);
  const additional: Readonly<Record<string, readonly string[]>> = {
    own: keysIn(pipelines, mayBeRead),
    noLoop: keysIn(ofSecond, mayBeRead),
  };
  // For NOLOOP, Redis 7.0 does not count the writes of a script as those of its client.
  const ofScripts = keysIn(ofSecond, ({ inner }) => inner !== undefined);

  const [theirs, ours]: Record<string, string[]>[] = [{}, {}];
  for (const [who, told] of Object.entries(redis.invalidations)) {
    const isCompared = (key: string): boolean => who !== 'noLoop' || !ofScripts.includes(key);
    const isExcused = (key: string): boolean =>
      !told.includes(key) && [...streams, ...(additional[who] ?? [])].includes(key);
    theirs![who] = told.filter(isCompared);
    ours![who] = holt.invalidations[who]!.filter((key) => isCompared(key) && !isExcused(key));
  }
  return [
    { ...redis, invalidations: theirs! },
    { ...holt, invalidations: ours! },
  ];
}

const changesStreamMetadata = /^x(?:group|readgroup|ack|claim|autoclaim|setid)$/i;

function isWrite([name]: Words): boolean {
  return findCommand(toBuffer(name!))?.isWrite === true;
}

/** Also of the calls within transactions and scripts. */
function keysIn(pipelines: readonly Pipeline[], isWanted: (call: Call) => boolean): string[] {
  const withInner = (call: Call): Call[] => [call, ...(call.inner ?? []).flatMap(withInner)];
  const calls = pipelines.flatMap((pipeline) => pipeline.calls.flatMap(withInner));
  return calls.filter(isWanted).flatMap(({ words }) => keysOf(words));
}
