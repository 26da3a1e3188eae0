// The most expensive inputs of one target. It keeps one for each class of inputs, so that a single
// finding does not displace the search for others.

import type { SeededRandom } from '../sqlite-sm/machine-fixture.js';
import { type Grammar, nodesOf, TooLongError, type Tree, textOf } from './grammar.js';
import { ratiosMax } from './measurement.js';
import type { Outcome, Request } from './runner.js';
import type { Input, Target } from './targets.js';

export interface Candidate {
  readonly tree: Tree;
  readonly input: Input;
  readonly class: string;
}

export interface Kept extends Candidate, Outcome {}

const nodesMax = 150;
// Most inputs are short and get a small budget, so that many can be tried.
const lengthLimits = [2 ** 16, 2 ** 18, 2 ** 18, 2 ** 20, 2 ** 22];
const budgetShares = [0.001, 0.001, 0.001, 0.001, 0.001, 0.003, 0.003, 0.02];

export function isFinding({ input, ratio }: Kept): boolean {
  return ratio > ratiosMax[input.meter];
}

export class Population {
  readonly target: Target;
  readonly kept = new Map<string, Kept>();
  usedMs = 0;
  inputCount = 0;
  readonly #grammar: Grammar;
  readonly #random: SeededRandom;

  constructor(target: Target, grammar: Grammar, random: SeededRandom) {
    this.target = target;
    this.#grammar = grammar;
    this.#random = random;
  }

  /** Tries one input. Returns it if it is the best of its class so far. */
  async advance(run: (request: Request) => Promise<Outcome>): Promise<Kept | undefined> {
    const candidate = this.#nextCandidate();
    const ratioToBeat = this.kept.get(candidate.class)?.ratio ?? 0;
    const outcome = await run({ input: candidate.input, ratioToBeat });
    this.usedMs += outcome.usedMs;
    this.inputCount++;
    if (outcome.ratio <= ratioToBeat) return undefined;
    const kept = { ...candidate, ...outcome };
    this.kept.set(candidate.class, kept);
    return kept;
  }

  #nextCandidate(): Candidate {
    for (;;) {
      const tree = this.#nextTree();
      const nodes = nodesOf(tree);
      if (nodes.length > nodesMax) continue;
      try {
        const text = textOf(tree, this.#random.pick(lengthLimits));
        const input = {
          ...this.target.inputOf(text),
          budgetShare: this.#random.pick(budgetShares),
        };
        const choice = nodes.find(({ rule }) => rule === this.target.classRule);
        return { tree, input, class: input.class ?? choice?.alternative.source ?? '' };
      } catch (error) {
        if (!(error instanceof TooLongError)) throw error;
      }
    }
  }

  #nextTree(): Tree {
    const random = this.#random;
    // Variants of an input that hangs would take the time of all others.
    const parents = [...this.kept.values()].filter(({ ratio }) => Number.isFinite(ratio));
    if (parents.length === 0 || random.below(3) === 0)
      return this.#grammar.generate(this.target.name);
    const [first, second] = [random.pick(parents), random.pick(parents)];
    let { tree } = first.ratio > second.ratio ? first : second;
    do tree = this.#grammar.mutate(tree, random.pick(parents).tree);
    while (random.below(3) > 0);
    return tree;
  }
}
