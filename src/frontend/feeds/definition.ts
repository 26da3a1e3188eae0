// The arguments of HOLT FEED CREATE.

import { type ErrorReply, errorReply } from '../../../resp/internal.js';
import type { FeedDefinition } from '../../../sqlite-sm/internal.js';

/** These keep a definition short: each write-back and each slot move has all of them. */
const nameBytesMax = 256;
const listLengthMax = 32;
const argumentsMax = 256;

const valueChoices = ['none', 'new', 'old', 'both'];

class DefinitionError extends Error {}

/** `args` begins with the name. */
export function parseDefinition(
  id: string,
  db: number,
  args: readonly Buffer[],
): FeedDefinition | ErrorReply {
  if (args.length > argumentsMax) return errorReply('ERR A feed cannot have so many options');
  if (args.some(({ length }) => length > nameBytesMax)) {
    return errorReply(`ERR An argument of a feed can have at most ${nameBytesMax} bytes`);
  }
  const [name, ...words] = args.map((arg) => arg.toString('latin1'));
  try {
    return { id, db, name: name!, ...parseOptions(words) };
  } catch (error) {
    if (!(error instanceof DefinitionError)) throw error;
    return errorReply(`ERR ${error.message}`);
  }
}

function parseOptions(words: string[]): Omit<FeedDefinition, 'id' | 'db' | 'name'> {
  const prefixes: string[] = [];
  const events: string[] = [];
  const rest = { maxLength: 0, maxAgeMs: 0, isInitial: false, refusesWrites: false };
  let values = 'none';
  while (words.length > 0) {
    const word = words.shift()!;
    const option = word.toUpperCase();
    const next = (): string => words.shift() ?? fail(`${option} needs a value`);
    if (option === 'PREFIX') prefixes.push(next());
    else if (option === 'EVENTS') events.push(...next().split(',').map(eventOf));
    else if (option === 'VALUES') values = choiceOf(option, next(), valueChoices);
    else if (option === 'MAXLEN') rest.maxLength = countOf(option, next());
    else if (option === 'MAXAGE') rest.maxAgeMs = 1000 * countOf(option, next());
    else if (option === 'INITIAL') rest.isInitial = true;
    else if (option === 'OVERFLOW') {
      rest.refusesWrites = choiceOf(option, next(), ['gap', 'refuse']) === 'refuse';
    } else fail(`Unknown option ${JSON.stringify(word)} of a feed. Try HOLT HELP`);
  }
  if (Math.max(prefixes.length, events.length) > listLengthMax) {
    fail(`A feed can have at most ${listLengthMax} prefixes, and as many events`);
  }
  return {
    prefixes: prefixes.length === 0 ? [''] : shortest(prefixes),
    events: [...new Set(events)],
    wantsOld: values === 'old' || values === 'both',
    wantsNew: values === 'new' || values === 'both',
    ...rest,
  };
}

/** Without those that another one covers, so that no key matches twice. */
function shortest(prefixes: readonly string[]): string[] {
  const all = [...new Set(prefixes)];
  return all.filter((one) => !all.some((other) => other !== one && one.startsWith(other)));
}

function eventOf(word: string): string {
  if (/^[\w.-]{1,32}$/.test(word)) return word.toLowerCase();
  return fail('EVENTS takes names with commas between them, such as del,expired');
}

function choiceOf(option: string, word: string, choices: readonly string[]): string {
  if (choices.includes(word.toLowerCase())) return word.toLowerCase();
  return fail(`${option} takes one of ${choices.join(', ').toUpperCase()}`);
}

function countOf(option: string, word: string): number {
  return /^[1-9]\d{0,11}$/.test(word) ? Number(word) : fail(`${option} takes a positive integer`);
}

function fail(message: string): never {
  throw new DefinitionError(message);
}

export function valuesOf({ wantsOld, wantsNew }: FeedDefinition): string {
  return valueChoices[2 * Number(wantsOld) + Number(wantsNew)]!;
}
