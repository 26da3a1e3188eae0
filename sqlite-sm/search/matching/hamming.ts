// The scorer HAMMING counts the bits in which the payloads of a document and the query differ.

import { bitCount } from '../../base/bit-count.js';
import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import type { Documents } from './document-sets.js';
import type { Matcher } from './matcher.js';

/** A step is a byte, and a document adds some for its lookup. */
const stepsPerYield = 65_536;
const documentSteps = 64;

export class HammingScorer {
  readonly #payload: Bytes;

  constructor(payload: Bytes = '') {
    this.#payload = payload;
  }

  competitive(_: Matcher, documents: Documents): Documents {
    return documents;
  }

  *scores({ segment }: Matcher, documents: Documents): Work<Float64Array> {
    const scores = new Float64Array(documents.length);
    for (let at = 0; at < documents.length; yield) {
      for (let steps = 0; at < documents.length && steps < stepsPerYield; at++) {
        const payload = segment.payloadOf(documents[at]!) ?? '';
        scores[at] = 1 / (1 + this.#distanceTo(payload));
        steps += documentSteps + payload.length;
      }
    }
    return scores;
  }

  *explain({ segment }: Matcher, document: number): Work<Bytes> {
    yield;
    const distance = this.#distanceTo(segment.payloadOf(document) ?? '');
    if (!Number.isFinite(distance))
      return '0 = HAMMING: a payload is missing or has another length';
    return `${1 / (1 + distance)} = HAMMING: 1 / (1 + distance ${distance})`;
  }

  #distanceTo(other: Bytes): number {
    const own = this.#payload;
    if (own === '' || own.length !== other.length) return Number.POSITIVE_INFINITY;
    let distance = 0;
    for (let at = 0; at < own.length; at++) {
      distance += bitCount(own.charCodeAt(at) ^ other.charCodeAt(at));
    }
    return distance;
  }
}
