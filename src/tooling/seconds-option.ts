import { parseDuration } from '../options/index.js';

/** For yargs: seconds, or a duration with a unit. Anything else becomes NaN. */
export function secondsOption(seconds: number, describe: string) {
  const coerce = (given: string | number): number =>
    parseDuration(String(given), 's') ?? Number(given);
  return { type: 'string', default: `${seconds}s`, describe, coerce } as const;
}
