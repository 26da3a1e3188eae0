// Random commands on suggestion dictionaries, now and then malformed.

import type { Argument, SeededRandom } from '../machine-fixture.js';

/** Of few letters, so that many strings share a prefix. */
export function randomText(random: SeededRandom, length: number): string {
  return Array.from({ length }, () => random.pick([...'aaabbAéÉ中😀'])).join('');
}

export function randomSuggestionCommand(random: SeededRandom, key: string): Argument[] {
  const text = Buffer.from(randomText(random, random.pick([0, 1, 1, 1, 2, 2, 3, 100])));
  const maybe = (...words: string[]) => random.pick([[], words]);
  const score = random.pick(['1', '1', '0.1', '70', '0', '-2', 'inf', '-inf', 'nan']);
  const payload = 'p'.repeat(random.pick([0, 1, 5, 300, 17_000]));
  const add = ['FT.SUGADD', key, text, score, ...maybe('INCR'), ...maybe('PAYLOAD', payload)];
  const get = ['FT.SUGGET', key, text, 'WITHSCORES', ...maybe('FUZZY')];
  return random.pick([
    add,
    add,
    add,
    [...get, ...maybe('WITHPAYLOADS')],
    [...get, 'MAX', random.pick(['0', '1', '100'])],
    ['FT.SUGDEL', key, text],
    ['FT.SUGLEN', key],
  ]);
}
