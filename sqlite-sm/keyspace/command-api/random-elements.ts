// HRANDFIELD, SRANDMEMBER and ZRANDMEMBER: elements that are chosen at random.
//
// With a negative count they may repeat, so that three members can have a reply of ten million.
// Each element is then read once, and the reply is put together in slices.

import type { Buffer } from 'node:buffer';
import {
  BulkWriter,
  type ErrorReply,
  errorReply,
  errors,
  pairsReply,
  type Reply,
} from '../../../resp/internal.js';
import { parseInteger } from '../../base/integers.js';
import { featuresAt } from '../../base/versions.js';
import type { Collection, CollectionType } from '../containers/collection-type.js';
import type { Keyspace } from '../keyspace.js';
import { isWord } from './arguments.js';
import { type DataCommand, SlicedRead } from './table.js';

/** A copy of an element, and of what stands beside it in the reply if that is asked for. */
export type ChosenElement = readonly [name: Buffer, beside: Reply];

export interface RandomForm<Value extends Collection> {
  readonly commandName: string;
  readonly type: CollectionType<Value>;
  /** The option that asks for what stands beside an element. */
  readonly option?: string;
  /** By rank, from 0. */
  readonly at: (value: Value, rank: number, hasBeside: boolean) => ChosenElement;
}

const outOfRange = errorReply('ERR value is out of range');
const belowRange = errorReply(
  `ERR value is out of range, value must between -${2n ** 63n - 1n} and ${2n ** 63n - 1n}`,
);
const tooLong = errorReply('ERR the reply is too long');
/** More elements with repetitions are refused. */
const repeatedMax = 10_000_000;
/** Bytes of elements with repetitions. */
const repeatedBytesMax = 256 * 1024 * 1024;
/**
 * The same in an entry of a group with older releases. These have no such limit, and a script may
 * go on with the reply.
 */
const releasedBytesMax = 4 * repeatedBytesMax;
/** So many bytes cost as much as another element. */
const elementBytes = 1024;
/** With repetitions, so many are chosen at a time. */
const sliceLength = 10_000;
/** So many repetitions need no slices. */
const unslicedMax = 1000;

interface Wanted {
  /** Undefined: a single element, and not in an array. */
  readonly count: number | undefined;
  readonly hasBeside: boolean;
}

function parse(
  applyVersion: number,
  args: readonly Buffer[],
  option: string | undefined,
): Wanted | ErrorReply {
  const [, , countText, word] = args;
  if (countText === undefined) return { count: undefined, hasBeside: false };
  if (option === undefined && word !== undefined) return errors.syntax;
  const count = parseInteger(countText);
  if (count === undefined) return errors.notInteger;
  const isCorrected = featuresAt(applyVersion).randomElementLimits;
  if (isCorrected && count === -(2n ** 63n)) return belowRange;
  const hasBeside = word !== undefined;
  if (args.length > 4 || (hasBeside && !isWord(word, option as string))) return errors.syntax;
  if (isCorrected && hasBeside && count > 2n ** 62n - 1n) return outOfRange;
  if (count < -repeatedMax) return outOfRange;
  return { count: Number(count), hasBeside };
}

/** The elements of a reply, one after the other. */
class Chosen {
  readonly #hasBeside: boolean;
  readonly #texts = new BulkWriter();
  readonly #pairs: ChosenElement[] = [];
  #byteLength = 0;

  constructor(hasBeside: boolean) {
    this.#hasBeside = hasBeside;
  }

  add(element: ChosenElement, { budget }: Keyspace): void {
    const [name, beside] = element;
    const byteLength = name.length + (beside instanceof Uint8Array ? beside.length : 0);
    budget.spend(budget.prices.randomElement * (1 + byteLength / elementBytes));
    this.#byteLength += byteLength;
    if (this.#hasBeside) this.#pairs.push(element);
    else this.#texts.add(name);
  }

  isTooLong({ applyVersion, isOutsideLog }: Keyspace): boolean {
    const isLimited = isOutsideLog || featuresAt(applyVersion).randomElementLimits;
    return this.#byteLength > (isLimited ? repeatedBytesMax : releasedBytesMax);
  }

  get reply(): Reply {
    return this.#hasBeside ? pairsReply(this.#pairs) : this.#texts.reply('array');
  }
}

class RandomRead<Value extends Collection> extends SlicedRead {
  readonly #form: RandomForm<Value>;
  readonly #args: readonly Buffer[];
  /** All elements, as they were when the read began. */
  #elements: readonly ChosenElement[] | undefined;
  #chosen: Chosen | undefined;
  #left = 0;

  constructor(form: RandomForm<Value>, args: readonly Buffer[]) {
    super();
    this.#form = form;
    this.#args = args;
  }

  override get commandName(): string {
    return this.#form.commandName;
  }

  override step(keyspace: Keyspace): Reply | undefined {
    const [elements, chosen] = [this.#elements, this.#chosen];
    if (elements === undefined || chosen === undefined) return this.#begin(keyspace);
    const end = Math.max(0, this.#left - sliceLength);
    for (; this.#left > end; this.#left--) {
      const rank = Math.floor(keyspace.random() * elements.length);
      chosen.add(elements[rank] as ChosenElement, keyspace);
      if (chosen.isTooLong(keyspace)) return tooLong;
    }
    return this.#left === 0 ? chosen.reply : undefined;
  }

  #begin(keyspace: Keyspace): Reply | undefined {
    const { type, option, at } = this.#form;
    const wanted = parse(keyspace.applyVersion, this.#args, option);
    if ('kind' in wanted) return wanted;
    const value = keyspace.read(this.#args[1] as Buffer, type);
    const count = -(wanted.count as number);
    // Without repetitions by number, to look at each is no more than the reply needs.
    if (!value || count <= value.count) return answer(keyspace, value, wanted, this.#form);
    const elements = Array.from({ length: value.count }, (_, rank) => {
      const element = at(value, rank, wanted.hasBeside);
      keyspace.budget.copy(element[0].length);
      return element;
    });
    if (keyspace.needsNewerStamp) return undefined;
    this.#elements = elements;
    this.#chosen = new Chosen(wanted.hasBeside);
    this.#left = count;
    return undefined;
  }
}

function answer<Value extends Collection>(
  keyspace: Keyspace,
  value: Value | null | undefined,
  { count, hasBeside }: Wanted,
  { at }: RandomForm<Value>,
): Reply {
  if (value === null) return errors.wrongType;
  if (value === undefined) return count === undefined ? null : [];
  const ranks = keyspace.chooseRanks(value.count, count ?? 1);
  if (count === undefined) return at(value, ranks[0] as number, false)[0];
  const chosen = new Chosen(hasBeside);
  for (const rank of ranks) {
    chosen.add(at(value, rank, hasBeside), keyspace);
    if (count < 0 && chosen.isTooLong(keyspace)) return tooLong;
  }
  return chosen.reply;
}

/** The part of a row that runs the command. */
export function randomElements<Value extends Collection>(
  form: RandomForm<Value>,
): Required<Pick<DataCommand, 'run' | 'begin'>> {
  const begin = (args: readonly Buffer[]): SlicedRead | undefined => {
    const count = args[2] && parseInteger(args[2]);
    return count !== undefined && count < -unslicedMax ? new RandomRead(form, args) : undefined;
  };
  return {
    begin,
    run: (keyspace, args): Reply => {
      const sliced = begin(args);
      if (sliced !== undefined) return sliced.finish(keyspace);
      const wanted = parse(keyspace.applyVersion, args, form.option);
      if ('kind' in wanted) return wanted;
      return answer(keyspace, keyspace.read(args[1] as Buffer, form.type), wanted, form);
    },
  };
}
