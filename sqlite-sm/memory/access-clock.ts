// How recently or how often keys were used, for eviction and OBJECT: 24 bits a key, as in Redis.
//
//   recency     seconds, the lower 24 bits
//   frequency   minutes, the lower 16 bits │ counter, 8 bits
//
// The counter grows with the logarithm of the number of uses, and loses one every `decayMinutes`
// without a use.
//
// This is not part of the state. Each replica knows the writes and the reads that it answered
// itself, so a new leader forgets everything and begins anew (`Databases.forgetUses`).

const timeMask = 0xff_ffff;
const minuteMask = 0xffff;
/** The highest frequency. */
export const frequencyMax = 0xff;
/** The counter of a new key, so that it is not the next to go. */
const counterOfNewKey = 5;

export interface UseMeasure {
  readonly measure: 'recency' | 'frequency';
  /** Only a change counts as a use, for the LRM policies. */
  readonly ignoresReads?: boolean;
  /** The larger, the more uses a counter needs to grow. */
  readonly logFactor: number;
  /** 0: counters never fall. */
  readonly decayMinutes: number;
}

/** The uses of a key, as another server has measured them. */
export interface MeasuredUses {
  readonly idleSeconds?: number;
  readonly frequency?: number;
}

export class AccessClock {
  /** The time of the running command, in milliseconds since the epoch. */
  nowMs = 0;
  /** When the measure changes, all uses have to be forgotten. */
  how: UseMeasure = { measure: 'recency', logFactor: 10, decayMinutes: 1 };
  readonly #random: () => number;

  constructor(random: () => number) {
    this.#random = random;
  }

  /** The 24 bits of a new key. */
  get ofNewKey(): number {
    if (this.how.measure === 'recency') return (this.nowMs / 1000) & timeMask;
    return (this.#minute << 8) | counterOfNewKey;
  }

  /** The 24 bits of a key after one more use. */
  afterUse(bits: number): number {
    if (this.how.measure === 'recency') return (this.nowMs / 1000) & timeMask;
    const counter = this.frequency(bits);
    const above = Math.max(0, counter - counterOfNewKey);
    const grows = counter < frequencyMax && this.#random() * (above * this.how.logFactor + 1) < 1;
    return (this.#minute << 8) | (grows ? counter + 1 : counter);
  }

  /**
   * The 24 bits of a key that another server has measured; undefined when it measured otherwise.
   */
  ofMeasured({ idleSeconds, frequency }: MeasuredUses): number | undefined {
    if (this.how.measure === 'frequency') {
      return frequency === undefined ? undefined : (this.#minute << 8) | frequency;
    }
    if (idleSeconds === undefined) return undefined;
    return (this.nowMs / 1000 - Math.min(idleSeconds, timeMask)) & timeMask;
  }

  /** Seconds since the last use, while recency is measured. */
  idleSeconds(bits: number): number {
    return (this.nowMs / 1000 - bits) & timeMask;
  }

  /** The counter as of now, while frequency is measured. */
  frequency(bits: number): number {
    const { decayMinutes } = this.how;
    const idleMinutes = (this.#minute - (bits >>> 8)) & minuteMask;
    const lost = decayMinutes === 0 ? 0 : Math.floor(idleMinutes / decayMinutes);
    return Math.max(0, (bits & frequencyMax) - lost);
  }

  get #minute(): number {
    return (this.nowMs / 60_000) & minuteMask;
  }
}
