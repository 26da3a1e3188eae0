// Pops from the first of several keys that exists: LMPOP, BLMPOP and BLPOP, and the same for sorted
// sets. The exported functions return the part of a row that both types have in common.

import { Buffer } from 'node:buffer';
import {
  type ErrorReply,
  errorReply,
  errors,
  nullArrayReply,
  type Reply,
} from '../../../resp/internal.js';
import { parseInteger } from '../../base/integers.js';
import type { Collection, CollectionType } from '../containers/collection-type.js';
import type { Keyspace } from '../keyspace.js';
import * as arg from './argument-docs.js';
import { isWord } from './arguments.js';
import { blockingRow, withTimeout } from './blocking.js';
import { eventsOfEach, type KeyEvents } from './event-rules.js';
import { allKeys, countedKeys, type DataCommand } from './table.js';

export const noKeys = errorReply('ERR numkeys should be greater than 0');
export const noCount = errorReply('ERR count should be greater than 0');

export interface PopForm<Value extends Collection = Collection, End extends string = string> {
  readonly type: CollectionType<Value>;
  /** The words for the two ends, in lower case. */
  readonly ends: readonly End[];
  /** Removes up to `count` elements. Returns a reply for each, the outermost first. */
  take(value: Value, end: End, count: number): readonly Reply[];
  eventOf(end: End): string;
}

type PopRow = Pick<
  DataCommand,
  'arity' | 'arguments' | 'flags' | 'keySpecs' | 'run' | 'awaits' | 'keyEvents'
>;

interface WantedPop {
  readonly names: readonly Buffer[];
  readonly end: string;
  readonly count: number;
}

/** `numkeys key [key …] end [COUNT count]`. */
export function multiplePop(form: PopForm): PopRow {
  return {
    arity: -4,
    arguments: multiplePopArguments(form),
    flags: ['write'],
    keySpecs: [countedKeys(1, 'RW', 'access', 'delete')],
    run: (keyspace, args) => {
      const wanted = parseMultiplePop(form, args, 1);
      return 'kind' in wanted ? wanted : popFromFirst(keyspace, form, wanted);
    },
    keyEvents: multiplePopEvents(form, 1),
  };
}

/** `timeout numkeys key [key …] end [COUNT count]`. */
export function blockingMultiplePop(form: PopForm): PopRow {
  return {
    arity: -5,
    arguments: [arg.double('timeout'), ...multiplePopArguments(form)],
    flags: ['write', 'blocking'],
    keySpecs: [countedKeys(2, 'RW', 'access', 'delete')],
    ...blockingRow((args) => {
      const wanted = parseMultiplePop(form, args, 2);
      if ('kind' in wanted) return wanted;
      return withTimeout(args[1]!, wanted.names, form.type.name, (keyspace) =>
        popFromFirst(keyspace, form, wanted),
      );
    }),
    keyEvents: multiplePopEvents(form, 2),
  };
}

/** `key [key …] timeout`. */
export function blockingPop<End extends string>(
  form: PopForm<Collection, End>,
  end: NoInfer<End>,
): PopRow {
  return {
    arity: -3,
    arguments: [arg.key('key', arg.multiple), arg.double('timeout')],
    flags: ['write', 'blocking'],
    keySpecs: [{ ...allKeys(1, 'RW', 'access', 'delete'), lastKey: -2 }],
    ...blockingRow((args) => {
      const names = args.slice(1, -1);
      return withTimeout(args.at(-1)!, names, form.type.name, (keyspace) => {
        const popped = popFromFirst(keyspace, form, { names, end, count: 1 });
        if ('kind' in popped) return popped;
        const [name, [element]] = popped;
        // A member and its score are not in a pair of their own.
        return Array.isArray(element) ? [name, ...element] : [name, element!];
      });
    }),
    keyEvents: [form.eventOf(end)],
  };
}

/** A null array if none of the keys exists. */
function popFromFirst(
  keyspace: Keyspace,
  form: PopForm,
  { names, end, count }: WantedPop,
): [name: Buffer, elements: readonly Reply[]] | ErrorReply | typeof nullArrayReply {
  for (const name of names) {
    const value = keyspace.edit(name, form.type);
    if (value === null) return errors.wrongType;
    if (value.count === 0) continue;
    const elements = form.take(value, end, count);
    keyspace.save(value);
    return [Buffer.from(name), elements];
  }
  return nullArrayReply;
}

/** `at`: the position of `numkeys`. */
function parseMultiplePop(
  { ends }: PopForm,
  args: readonly Buffer[],
  at: number,
): WantedPop | ErrorReply {
  const keyCount = parseInteger(args[at] as Buffer);
  if (keyCount === undefined || keyCount < 1) return noKeys;
  const endAt = at + 1 + Number(keyCount);
  const [where, word, countText, ...more] = args.slice(endAt);
  const end = where && ends.find((each) => isWord(where, each));
  if (end === undefined) return errors.syntax;
  const names = args.slice(at + 1, endAt);
  if (word === undefined) return { names, end, count: 1 };
  if (!isWord(word, 'count') || countText === undefined) return errors.syntax;
  const count = parseInteger(countText);
  if (count === undefined || count < 1) return noCount;
  return more.length > 0 ? errors.syntax : { names, end, count: Number(count) };
}

function multiplePopEvents(form: PopForm, at: number): KeyEvents {
  return eventsOfEach(({ args }) => {
    const { end } = parseMultiplePop(form, args, at) as WantedPop;
    return [form.eventOf(end)];
  });
}

function multiplePopArguments({ ends }: PopForm): readonly arg.Argument[] {
  return [
    arg.integer('numkeys'),
    arg.key('key', arg.multiple),
    arg.oneOfTokens('where', ends),
    arg.integer('count', { token: 'COUNT', ...arg.optional }),
  ];
}
