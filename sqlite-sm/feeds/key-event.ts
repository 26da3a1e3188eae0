// The fields of an event about one key. docs/feeds.md describes them for readers.

import { stringType } from '../base/type-codes.js';
import type { FeedDefinition } from '../keyspace/group-state/feed-catalog.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Expiry } from '../memory/entries.js';
import { packItem } from './items.js';
import { feedLimits } from './limits.js';
import { type Fields, type Value, valueBytes } from './values.js';

export interface KeyEventFacts {
  readonly key: string;
  readonly type: string;
  readonly op: 'create' | 'update' | 'delete';
  readonly timeMs: number;
  readonly expiry: Expiry;
  /** The values have only the changed fields of a hash. */
  readonly isPartial: boolean;
  /** Each is null if the key did not exist at that time, and undefined if it is left out. */
  readonly before: Value | null;
  readonly after: Value | null;
}

export function typeName({ collections }: Keyspace, storedType: number): string {
  return storedType === stringType ? 'string' : collections.typeOf(storedType).name;
}

export function keyEventItem(
  { wantsOld, wantsNew }: FeedDefinition,
  event: string,
  { key, type, op, timeMs, expiry, isPartial, before, after }: KeyEventFacts,
): string {
  const texts = ['event', event, 'key', key, 'type', type, 'op', op, 'time', `${timeMs}`];
  if (expiry !== null) texts.push('expires', `${expiry}`);
  if (isPartial && (wantsOld || wantsNew)) texts.push('partial', '1');
  const omitted: string[] = [];
  if (wantsOld) {
    if (before === undefined) omitted.push('old');
    else addValue(texts, 'old', before);
  }
  if (wantsNew) {
    if (after === undefined) omitted.push('new');
    else addValue(texts, 'new', after);
  }
  if (omitted.length > 0) texts.push('omitted', omitted.join());
  return packItem(texts);
}

export function withoutLongValues(facts: KeyEventFacts): KeyEventFacts {
  const ifShort = (value: Value | null) =>
    valueBytes(value ?? '') <= feedLimits.shortValueBytes ? value : undefined;
  return { ...facts, before: ifShort(facts.before), after: ifShort(facts.after) };
}

function addValue(texts: string[], side: 'old' | 'new', value: string | Fields | null): void {
  if (typeof value === 'string') texts.push(side, value);
  else if (value) {
    for (const [name, text] of value) {
      if (text !== null) texts.push(`${side}:${name}`, text);
      else if (side === 'new') texts.push(`removed:${name}`, '');
    }
  }
}
