// The idempotent ids that a stream remembers, so that a producer can repeat XADD IDMP.
//
//   element                          value             used to
//   `N`                              `ProducerFacts`
//   `I` producer, idempotent id      entry id          find a duplicate
//   `O` producer, entry id, that id                    evict a producer's oldest id
//   `T` entry id, producer, that id                    expire the oldest ids of all producers
//
// The names are netstrings (netstrings.ts), except for entry ids. An id expires by the time in its
// entry id. From then on it is ignored, and later additions delete it.

import { Buffer } from 'node:buffer';
import type { Budget } from '../budget.js';
import { packTexts, unpackTexts } from './netstrings.js';
import { headPart, type PartedElements } from './parted-elements.js';
import { makeId, type StreamId } from './stream-ids.js';

export interface ProducerFacts {
  readonly durationSeconds: number;
  /** For each producer. */
  readonly idsMax: number;
  readonly addedCount: number;
  readonly duplicateCount: number;
  /** Includes those whose ids have expired but are not deleted yet. */
  readonly producerCount: number;
}

export const defaultFacts: ProducerFacts = {
  durationSeconds: 100,
  idsMax: 100,
  addedCount: 0,
  duplicateCount: 0,
  producerCount: 0,
};
export const factLimits = { durationSeconds: 86_400, idsMax: 10_000 } as const;

export interface Produced {
  readonly producer: Buffer;
  readonly idempotentId: Buffer;
  readonly id: StreamId;
}

/** More than one, so that expired ids are deleted faster than new ones come. */
const expiredPerAddition = 3;
const changeSteps = 2000;
const factsName = Buffer.from('N');
const expiryPrefix = Buffer.from('T');
const nothing = Buffer.alloc(0);

export class StreamProducers {
  readonly #parts: PartedElements;
  readonly #budget: Budget;
  #facts: ProducerFacts | undefined;

  constructor(parts: PartedElements, budget: Budget) {
    this.#parts = parts;
    this.#budget = budget;
  }

  /** Undefined for a stream that has never used idempotent ids or XCFGSET. */
  get storedFacts(): ProducerFacts | undefined {
    const value = this.#parts.get(factsName);
    return value && factsOf(value);
  }

  get facts(): ProducerFacts {
    this.#facts ??= this.storedFacts ?? defaultFacts;
    return this.#facts;
  }

  change(changes: Partial<ProducerFacts>): void {
    this.#facts = { ...this.facts, ...changes };
    const numbers = Object.values(this.#facts);
    this.#parts.put(headPart, factsName, Buffer.from(numbers.join(' ')));
  }

  find(producer: Buffer, idempotentId: Buffer, nowMs: number): StreamId | undefined {
    this.#parts.chargeReleasedSearch();
    const id = this.#parts.get(join('I', [producer, idempotentId]))?.toString();
    return id !== undefined && id >= this.#firstLiveId(nowMs) ? id : undefined;
  }

  /** Replaces an equal idempotent id of the producer. */
  add(produced: Produced, nowMs: number): void {
    const parts = this.#parts;
    const [lookup, ...others] = namesOf(produced);
    const id = parts.get(lookup)?.toString();
    if (id !== undefined) this.#remove({ ...produced, id });
    this.#expire(nowMs);
    const [first, end] = this.#ranksOf(produced.producer);
    const isFull = end - first >= this.facts.idsMax;
    const [oldest] = isFull ? parts.slice(first, first + 1) : [];
    this.#budget.spend(changeSteps);
    parts.put(headPart, lookup, Buffer.from(produced.id));
    for (const name of others) parts.put(headPart, name, nothing);
    const { addedCount, producerCount } = this.facts;
    this.change({
      addedCount: addedCount + 1,
      producerCount: producerCount + Number(first === end),
    });
    if (oldest !== undefined) this.#remove(producedOf(oldest.name as Buffer));
  }

  clear(): void {
    for (const letter of 'IOT') {
      const [first, end] = this.#parts.ranksOf(headPart, Buffer.from(letter));
      this.#budget.change(end - first);
      this.#parts.removeRanks(first, end);
    }
    this.change({ producerCount: 0 });
  }

  /** Of the ids that have not expired. */
  count(nowMs: number): number {
    return this.#parts.ranksOf(headPart, expiryPrefix)[1] - this.#firstLiveRank(nowMs);
  }

  /** By producer, and the oldest first. Includes expired ids. */
  get all(): Produced[] {
    const [first, end] = this.#parts.ranksOf(headPart, Buffer.from('O'));
    this.#budget.copy(0, 4 * (end - first));
    return this.#parts.slice(first, end).map(({ name }) => producedOf(name as Buffer));
  }

  #expire(nowMs: number): void {
    const first = this.#parts.rankOf(headPart, expiryPrefix);
    const end = Math.min(this.#firstLiveRank(nowMs), first + expiredPerAddition);
    for (const element of this.#parts.slice(first, end)) {
      const name = element.name as Buffer;
      const idEnd = name.indexOf(' ');
      const [producer, idempotentId] = unpackTexts(name, idEnd + 1) as [Buffer, Buffer];
      this.#remove({ producer, idempotentId, id: name.toString('latin1', 1, idEnd) });
    }
  }

  #remove(produced: Produced): void {
    this.#budget.spend(changeSteps);
    for (const name of namesOf(produced)) this.#parts.delete(name);
    const [first, end] = this.#ranksOf(produced.producer);
    if (first === end) this.change({ producerCount: this.facts.producerCount - 1 });
  }

  #ranksOf(producer: Buffer): [first: number, end: number] {
    return this.#parts.ranksOf(headPart, join('O', [producer]));
  }

  #firstLiveId(nowMs: number): StreamId {
    return makeId(Math.max(0, nowMs - 1000 * this.facts.durationSeconds), 0);
  }

  #firstLiveRank(nowMs: number): number {
    return this.#parts.rankOf(headPart, Buffer.from(`T${this.#firstLiveId(nowMs)}`));
  }
}

export function factsOf(value: Buffer): ProducerFacts {
  const [durationSeconds = 0, idsMax = 0, addedCount = 0, duplicateCount = 0, producerCount = 0] =
    String(value).split(' ').map(Number);
  return { durationSeconds, idsMax, addedCount, duplicateCount, producerCount };
}

/** From the name of an `O` element. */
export function producedOf(name: Buffer): Produced {
  const start = name.indexOf(':') + 1;
  const end = start + Number(name.toString('latin1', 1, start - 1));
  const idEnd = name.indexOf(' ', end);
  return {
    producer: name.subarray(start, end),
    idempotentId: unpackTexts(name, idEnd + 1)[0]!,
    id: name.toString('latin1', end + 1, idEnd),
  };
}

function namesOf({ producer, idempotentId, id }: Produced): [Buffer, Buffer, Buffer] {
  return [
    join('I', [producer, idempotentId]),
    Buffer.concat([join('O', [producer]), join(`${id} `, [idempotentId])]),
    join(`T${id} `, [producer, idempotentId]),
  ];
}

function join(prefix: string, texts: readonly Buffer[]): Buffer {
  return packTexts(texts, prefix);
}
