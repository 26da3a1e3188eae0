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
import type { Budget } from '../../base/budget.js';
import { streamPrices } from '../../base/prices/types.js';
import { packedLength, putText, unpackTexts } from './netstrings.js';
import { headPart, type PartedElements } from './parted-elements.js';
import { makeId, type StreamId } from './stream-ids.js';
import { putAscii, ReusedBuffer, WordReader } from './stream-texts.js';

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
const factsName = Buffer.from('N');
const expiryPrefix = Buffer.from('T');
const colon = 0x3a;
const space = 0x20;
const nothing = Buffer.alloc(0);
const names = new ReusedBuffer();
const values = new ReusedBuffer();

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
    const before = this.facts;
    const {
      durationSeconds = before.durationSeconds,
      idsMax = before.idsMax,
      addedCount = before.addedCount,
      duplicateCount = before.duplicateCount,
      producerCount = before.producerCount,
    } = changes;
    this.#facts = { durationSeconds, idsMax, addedCount, duplicateCount, producerCount };
    const text = `${durationSeconds} ${idsMax} ${addedCount} ${duplicateCount} ${producerCount}`;
    this.#parts.put(headPart, factsName, values.ofText(text));
  }

  find(producer: Buffer, idempotentId: Buffer, nowMs: number): StreamId | undefined {
    this.#parts.chargeReleasedSearch();
    const id = this.#parts.get(nameOf('I', producer, '', idempotentId))?.toString();
    return id !== undefined && id >= this.#firstLiveId(nowMs) ? id : undefined;
  }

  /** Replaces an equal idempotent id of the producer. */
  add(produced: Produced, nowMs: number): void {
    const parts = this.#parts;
    const id = parts.get(lookupName(produced))?.toString();
    if (id !== undefined) this.#remove({ ...produced, id });
    this.#expire(nowMs);
    const [first, end] = this.#ranksOf(produced.producer);
    const isFull = end - first >= this.facts.idsMax;
    const [oldest] = isFull ? parts.slice(first, first + 1) : [];
    this.#budget.spend(streamPrices.producerChange);
    parts.put(headPart, lookupName(produced), values.ofText(produced.id));
    parts.put(headPart, orderName(produced), nothing);
    parts.put(headPart, expiryName(produced), nothing);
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
      const idEnd = name.indexOf(space);
      const [producer, idempotentId] = unpackTexts(name, idEnd + 1) as [Buffer, Buffer];
      this.#remove({ producer, idempotentId, id: name.toString('latin1', 1, idEnd) });
    }
  }

  #remove(produced: Produced): void {
    this.#budget.spend(streamPrices.producerChange);
    this.#parts.delete(lookupName(produced));
    this.#parts.delete(orderName(produced));
    this.#parts.delete(expiryName(produced));
    const [first, end] = this.#ranksOf(produced.producer);
    if (first === end) this.change({ producerCount: this.facts.producerCount - 1 });
  }

  #ranksOf(producer: Buffer): [first: number, end: number] {
    return this.#parts.ranksOf(headPart, nameOf('O', producer));
  }

  #firstLiveId(nowMs: number): StreamId {
    return makeId(Math.max(0, nowMs - 1000 * this.facts.durationSeconds), 0);
  }

  #firstLiveRank(nowMs: number): number {
    return this.#parts.rankOf(headPart, names.ofText(`T${this.#firstLiveId(nowMs)}`));
  }
}

export function factsOf(value: Buffer): ProducerFacts {
  const words = new WordReader(value);
  return {
    durationSeconds: words.number(),
    idsMax: words.number(),
    addedCount: words.number(),
    duplicateCount: words.number(),
    producerCount: words.number(),
  };
}

/** From the name of an `O` element. */
export function producedOf(name: Buffer): Produced {
  const start = name.indexOf(colon) + 1;
  const end = start + Number(name.toString('latin1', 1, start - 1));
  const idEnd = name.indexOf(space, end);
  return {
    producer: name.subarray(start, end),
    idempotentId: unpackTexts(name, idEnd + 1)[0]!,
    id: name.toString('latin1', end + 1, idEnd),
  };
}

function lookupName({ producer, idempotentId }: Produced): Buffer {
  return nameOf('I', producer, '', idempotentId);
}

function orderName({ producer, idempotentId, id }: Produced): Buffer {
  return nameOf('O', producer, `${id} `, idempotentId);
}

function expiryName({ producer, idempotentId, id }: Produced): Buffer {
  return nameOf(`T${id} `, producer, '', idempotentId);
}

/** Valid until the next call. */
function nameOf(prefix: string, producer: Buffer, infix = '', idempotentId?: Buffer): Buffer {
  const idLength = idempotentId === undefined ? 0 : packedLength(idempotentId);
  const name = names.take(prefix.length + packedLength(producer) + infix.length + idLength);
  const at = putAscii(name, putText(name, putAscii(name, 0, prefix), producer), infix);
  if (idempotentId !== undefined) putText(name, at, idempotentId);
  return name;
}
