// Starts a server from a simple command line without yargs, which takes 0.2 s to load. Everything
// else, including help and usage errors, is left to `main.ts`.

import { commandLineOptions, exitWith, runServer, runStart, startOptions } from './cli/index.js';

/** The options, if the words are `start` or `server` and pairs of a string option and its value. */
export function simpleOptions(words: readonly string[]): Record<string, string> | undefined {
  const [command] = words;
  if (command !== 'start' && command !== 'server') return undefined;
  const known = { ...commandLineOptions(), ...(command === 'start' && startOptions) };
  const flags = Object.entries(known).map(([name, { type }]) => type === 'string' && `--${name}`);
  const options: Record<string, string> = {};
  for (let at = 1; at < words.length; at += 2) {
    const [flag = '', value = ''] = words.slice(at, at + 2);
    const name = flag.slice(2);
    if (!flags.includes(flag) || name in options || !/^[^-]/.test(value)) return undefined;
    options[name] = value;
  }
  return options;
}

/** Returns whether the command line was simple. */
export function startIfSimple(words: readonly string[]): boolean {
  const options = simpleOptions(words);
  if (options === undefined) return false;
  (words[0] === 'start' ? runStart : runServer)(options).catch(exitWith);
  return true;
}
