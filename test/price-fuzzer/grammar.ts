// Generates, mutates and prints derivation trees of the grammars in grammars/. README.md has their
// notation. A repetition is one node with a count, so a small tree can stand for a large input.

import assert from 'node:assert/strict';
import type { SeededRandom } from '../sqlite-sm/machine-fixture.js';

interface Reference {
  readonly rule: string;
  /** `*` repeats the rule, and `^` the text before and after it. */
  readonly operator: string;
}

interface Alternative {
  readonly source: string;
  /** One more than `references`, which stand between them. */
  readonly texts: readonly string[];
  readonly references: readonly Reference[];
}

export interface Tree extends Reference {
  readonly alternative: Alternative;
  readonly children: readonly Tree[];
  /** The number of repetitions, or the value of `<n>` and `<any>`. */
  readonly count: number;
}

export class TooLongError extends Error {}

const builtIn = ['n', 'any', '#'];
const usualLimits = [100, 127, 500, 1000, 1024, 4096, 7000, 16_384, 65_536];
/** From this depth on, the first alternative of a rule is taken, so it must not be recursive. */
const depthMax = 14;
const countMax = 2 ** 24;

export class Grammar {
  readonly #rules = new Map(builtIn.map((rule) => [rule, [parseAlternative('')]]));
  readonly #random: SeededRandom;

  constructor(source: string, random: SeededRandom) {
    this.#random = random;
    const definitions = source.replace(/^#.*\n/gm, '').trim();
    for (const definition of definitions.split(/\n+(?=\S)/)) {
      const [, rule, body] = /^(\S+) =\s+(.*)$/s.exec(definition)!;
      assert(!this.#rules.has(rule!), `The rule ${rule} is defined twice`);
      this.#rules.set(rule!, body!.split(/\s+\| /).map(parseAlternative));
    }
    for (const { rule } of [...this.#rules.values()].flat().flatMap((each) => each.references))
      assert(this.#rules.has(rule), `The rule ${rule} is not defined`);
  }

  generate(rule: string, operator = '', depth = 0): Tree {
    const random = this.#random;
    const alternatives = this.#rules.get(rule)!;
    const alternative = depth < depthMax ? random.pick(alternatives) : alternatives[0]!;
    const children = alternative.references.map((each) =>
      this.generate(each.rule, each.operator, depth + (each.rule === rule ? 3 : 1)),
    );
    const count = rule === 'any' ? random.below(countMax) : this.#count();
    return { rule, operator, alternative, children, count };
  }

  /** Changes one node. It may become a copy of another node of `tree`, or of one of `donor`. */
  mutate(tree: Tree, donor: Tree): Tree {
    const random = this.#random;
    const nodes = nodesOf(tree);
    const counted = nodes.filter(({ rule, operator }) => rule === 'n' || operator !== '');
    if (counted.length > 0 && random.below(5) < 2) {
      const node = random.pick(counted);
      const scaled = Math.ceil(node.count * random.pick([0.1, 0.5, 1.3, 2, 4, 16]));
      const count = random.below(4) === 0 ? this.#count() : Math.min(scaled, countMax);
      return replace(tree, node, { ...node, count });
    }
    const node = random.pick(nodes);
    const { rule, operator } = node;
    const copyFrom = (candidates: readonly Tree[], otherwise: Tree): Tree => {
      const fitting = candidates.filter((each) => each.rule === otherwise.rule);
      if (fitting.length === 0) return otherwise;
      return { ...copyOf(random.pick(fitting)), operator: otherwise.operator };
    };
    let other = this.generate(rule, operator, random.below(depthMax));
    const method = random.below(3);
    if (method === 0) other = copyFrom([...nodes, ...nodesOf(donor)], other);
    if (method === 1) {
      const parts = [node, ...node.children];
      other = { ...other, children: other.children.map((each) => copyFrom(parts, each)) };
    }
    return replace(tree, node, operator === '' ? other : { ...other, count: node.count });
  }

  #count(): number {
    const random = this.#random;
    if (random.below(5) === 0) return random.pick(usualLimits);
    return 1 + random.below(2 ** random.below(random.pick([4, 10, 19])));
  }
}

function parseAlternative(source: string): Alternative {
  const pieces = source.replace('ε', '').split(/<([a-z-]+|#)([*^]?)>/);
  const texts = pieces.filter((_, at) => at % 3 === 0);
  const references = texts
    .slice(1)
    .map((_, at) => ({ rule: pieces[3 * at + 1]!, operator: pieces[3 * at + 2]! }));
  return { source, texts, references };
}

export function nodesOf(tree: Tree): Tree[] {
  return [tree, ...tree.children.flatMap(nodesOf)];
}

function copyOf(tree: Tree): Tree {
  return { ...tree, children: tree.children.map(copyOf) };
}

function replace(tree: Tree, node: Tree, other: Tree): Tree {
  if (tree === node) return other;
  return { ...tree, children: tree.children.map((each) => replace(each, node, other)) };
}

/** Throws `TooLongError`. `index`: that of the innermost repetition. */
export function textOf(tree: Tree, lengthMax: number, index = 0): string {
  if (builtIn.includes(tree.rule)) return `${tree.rule === '#' ? index : tree.count}`;
  const { texts } = tree.alternative;
  let text = texts[0]!;
  for (const [at, child] of tree.children.entries()) {
    const { operator, count } = child;
    const after = texts[at + 1]!;
    const inner = textOf(child, lengthMax, operator === '*' ? 0 : index);
    const repeated = { '*': inner.length, '^': text.length + after.length }[operator] ?? 0;
    if (text.length + inner.length + repeated * (count - 1) > lengthMax) throw new TooLongError();
    if (operator === '^') text = text.repeat(count) + inner + after.repeat(count);
    else if (operator === '') text += inner + after;
    else if (!usesIndex(child)) text += inner.repeat(count) + after;
    else {
      for (let each = 0; each < count; each++) text += textOf(child, lengthMax, each);
      text += after;
    }
  }
  return text;
}

function usesIndex({ rule, children }: Tree): boolean {
  return rule === '#' || children.some((each) => each.operator !== '*' && usesIndex(each));
}

/** For reports: the text with its repetitions written as `«text»×count`. */
export function summaryOf(tree: Tree): string {
  if (builtIn.includes(tree.rule)) return tree.rule === '#' ? '<#>' : `${tree.count}`;
  const { texts } = tree.alternative;
  return tree.children.reduce((text, child, at) => {
    const times = (part: string) => `«${part}»×${child.count} `;
    const [inner, after] = [summaryOf(child), texts[at + 1]!];
    if (child.operator === '^') return times(text) + inner + times(after);
    return text + (child.operator === '*' ? times(inner) : inner) + after;
  }, texts[0]!);
}
