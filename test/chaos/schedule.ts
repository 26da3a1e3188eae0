// When what goes wrong, as the seed has it. How it meets the servers is up to them and the machine:
// the same seed gives the same plan, and not the same run.

import { randomInteger, seededRandom } from '../faults/seeded-random.js';
import type { FaultName } from './faults.js';

export interface PlannedFault {
  readonly name: FaultName;
  readonly atMs: number;
  readonly holdMs: number;
  /** Draws what is left open: which server, for instance. */
  readonly seed: number;
}

/** Faults of a round begin within this. */
const roundMs = 8_000;
const holdMsMin = 500;
const holdMsMax = 6_000;
const kindsMin = 2;
const kindsMax = 4;
const faultsMax = 6;

/** These happen in every round where they can, so that everything else meets them. */
const everyRound: readonly FaultName[] = ['moveSlots', 'upgrade'];
/** Damage may cost a server for good. Together with the loss of another, no majority is left. */
const notWithDamage: readonly FaultName[] = ['replace', 'exchange'];

/**
 * Kinds are dealt like cards: none comes again before all others came, so that short runs have all.
 */
export class Schedule {
  readonly #random: () => number;
  readonly #names: readonly FaultName[];
  #deck: FaultName[] = [];

  constructor(seed: number, names: readonly FaultName[]) {
    this.#random = seededRandom(seed);
    this.#names = names;
  }

  /** In the order in which they begin. */
  nextRound(): readonly PlannedFault[] {
    const dealt = Array.from({ length: randomInteger(this.#random, kindsMin, kindsMax) }, () =>
      this.#deal(),
    );
    const kinds = dealt.filter(
      (name) => !(dealt.includes('damage') && notWithDamage.includes(name)),
    );
    kinds.push(...everyRound.filter((name) => this.#names.includes(name) && !kinds.includes(name)));
    const count = randomInteger(this.#random, kinds.length, faultsMax);
    return Array.from({ length: count }, (_, at) => ({
      name: kinds[at % kinds.length]!,
      atMs: Math.round(this.#random() * roundMs),
      holdMs: randomInteger(this.#random, holdMsMin, holdMsMax),
      seed: randomInteger(this.#random, 1, 2 ** 31 - 1),
    })).sort((a, b) => a.atMs - b.atMs);
  }

  #deal(): FaultName {
    if (this.#deck.length === 0) this.#deck = [...this.#names];
    const at = randomInteger(this.#random, 0, this.#deck.length - 1);
    return this.#deck.splice(at, 1)[0]!;
  }
}
