// Which cold data belongs to a key.

import type { Buffer } from 'node:buffer';
import type { ColdData } from '../base/cold-data.js';
import { stringType } from '../base/type-codes.js';
import type { Keys } from '../memory/keys.js';

/** `args` and `name` as in `Large.coldData`. */
export function coldDataOf(
  keys: Keys,
  entry: number,
  args?: readonly Buffer[],
  name?: Buffer,
): Iterable<ColdData> {
  const whole = keys.blocks.coldData(entry);
  if (whole !== undefined) return [whole];
  if (keys.type(entry) === stringType) return [];
  return keys.large.get(keys.collection(entry))?.coldData?.(args, name) ?? [];
}
