// How writes to sorted sets reach a Redis replica.

import { parseDouble } from '../../base/doubles.js';
import {
  type Applied,
  type EffectRule,
  type EffectWriter,
  popMany,
  rewrite,
  withNotes,
  withoutBlocking,
} from '../shared/effects.js';
import { moveEffects } from './commands/moves.js';
import type { RemovalNote } from './sorted-set.js';

export const sortedSetEffectRules = {
  'bzpopmax bzpopmin': withoutBlocking,
  'bzmove zmove zmovemember': moveEffects,
  'bzmpop zmpop': popMany({ min: 'ZPOPMIN', max: 'ZPOPMAX' }),
  'zadd zincrby': withPlainNumbers(1),
  geoadd: withPlainNumbers(2),
  'zremrangebylex zremrangebyscore': withNotes(removeRanks),
};

/** Not all servers read a number such as `0x10`. A member follows each `count` numbers. */
function withPlainNumbers(count: number): EffectRule {
  return rewrite(({ args }) => {
    const first = args.findIndex((each, at) => at > 1 && parseDouble(each) !== undefined);
    const isNumber = (at: number): boolean => at >= first && (at - first) % (count + 1) < count;
    return args.map((each, at) => (isNumber(at) ? parseDouble(each)! : each));
  });
}

/** Servers differ in how they read bounds, and in lexicographical ranges over different scores. */
function removeRanks(log: EffectWriter, applied: Applied, notes: readonly RemovalNote[]): void {
  const [key] = applied.keys;
  if (key === undefined) return;
  const { first, end } = notes[0]!;
  log.add(key.db, ['ZREMRANGEBYRANK', key.name, first, end - 1]);
}
