// Finds the changes of exports that break a program of an earlier release.
//
// The compiler cannot do that: to it, two builds of a class with private members are unrelated.

import { textOf } from './report.js';
import type { Call, Exports, Shape } from './shapes.js';

/** Who makes a value of the type. */
type Maker = 'library' | 'program';

/** A sentence for each break. */
export function breaksBetween(released: Exports, present: Exports): string[] {
  const comparison = new Comparison();
  for (const [name, old] of released) {
    const now = present.get(name);
    if (now === undefined) comparison.breaks.add(`${name} is gone`);
    // A constant such as `applyVersionMax` may get another value.
    else if (old.widened === undefined || old.widened !== (now.widened ?? now.name)) {
      comparison.compare(old, now, 'library', name.split(' ')[2]!);
    }
  }
  return [...comparison.breaks].sort();
}

class Comparison {
  readonly breaks = new Set<string>();
  readonly #seen = { library: new Map<Shape, Set<Shape>>(), program: new Map<Shape, Set<Shape>>() };

  compare(old: Shape, now: Shape, maker: Maker, path: string): void {
    const [given, taken] = maker === 'library' ? [now, old] : [old, now];
    if (/^(any|unknown|void|object|T)$/.test(taken.name) || /^(any|never|T)$/.test(given.name))
      return;
    const place = old.kind === 'union' && old.name !== '' ? old.name : path;
    for (const part of alternativesOf(given)) {
      const match = bestMatch(part, alternativesOf(taken));
      if (match === undefined) {
        const verb = maker === 'library' ? 'may be' : 'does not take';
        // Like an enumeration, a union may get more cases.
        const isNewCase = maker === 'library' && old.kind === 'union' && isCase(part, old);
        if (!isNewCase) this.breaks.add(`${place} ${verb} ${textOf(part)}`);
      } else if (maker === 'library') this.#compareParts(match, part, maker, place);
      else this.#compareParts(part, match, maker, place);
    }
  }

  #compareParts(old: Shape, now: Shape, madeBy: Maker, outerPath: string): void {
    const maker = old.kind === 'class' && now.kind === 'class' ? 'library' : madeBy;
    const seen = this.#seen[maker].get(old) ?? new Set();
    if (seen.has(now)) return;
    this.#seen[maker].set(old, seen.add(now));
    const path = (old.kind !== 'leaf' && old.name) || outerPath;
    for (const [at, part] of old.parts.slice(0, now.parts.length).entries()) {
      this.compare(part, now.parts[at]!, maker, `${path}[]`);
    }
    for (const { name, shape } of old.members) {
      const member = now.members.find((each) => each.name === name);
      if (member !== undefined) this.compare(shape, member.shape, maker, `${path}.${name}`);
      else if (maker === 'library' || old.name === now.name) {
        this.breaks.add(`${path}.${name} is gone`);
      }
    }
    for (const { name, isOptional } of maker === 'program' ? now.members : []) {
      if (!isOptional && !old.members.some((each) => each.name === name && !each.isOptional)) {
        this.breaks.add(`${path}.${name} is required`);
      }
    }
    for (const kind of ['calls', 'constructs'] as const) {
      for (const [at, call] of old[kind].entries()) {
        // The overloads of sqlite-sm/compat/ come last, and include the others.
        this.#compareCalls(call, now[kind].at(at - old[kind].length), maker, path);
      }
    }
  }

  #compareCalls(old: Call, now: Call | undefined, maker: Maker, path: string): void {
    if (now === undefined) return void this.breaks.add(`${path}() is gone`);
    const caller = maker === 'library' ? 'program' : 'library';
    for (const [at, { name, shape }] of old.parameters.entries()) {
      const parameter = now.parameters[at];
      if (parameter === undefined) this.breaks.add(`${path}(${name}) is gone`);
      else this.compare(shape, parameter.shape, caller, `${path}(${name})`);
    }
    for (const [at, { name, isOptional }] of now.parameters.entries()) {
      if (caller === 'program' && !isOptional && old.parameters[at]?.isOptional !== false) {
        this.breaks.add(`${path}(${name}) is required`);
      }
    }
    this.compare(old.result, now.result, maker, `${path}()`);
  }
}

const alternativesOf = (shape: Shape): Shape[] => (shape.kind === 'union' ? shape.parts : [shape]);

/** Whether `union` has literals like `part`, or objects that a literal tells apart. */
function isCase(part: Shape, union: Shape): boolean {
  const kindOf = (shape: Shape) => shape.widened ?? tagsOf(shape)[0]?.name;
  return kindOf(part) !== undefined && union.parts.some((each) => kindOf(each) === kindOf(part));
}

const tagsOf = ({ members }: Shape) => members.filter(({ shape }) => shape.widened !== undefined);

const supertypes: Readonly<Record<string, readonly string[]>> = {
  Array: ['ReadonlyArray', 'Iterable'],
  ReadonlyArray: ['Iterable'],
  Buffer: ['Uint8Array'],
  Map: ['ReadonlyMap'],
  Set: ['ReadonlySet', 'Iterable'],
};

/** The alternative that takes values of `given`. For an object, it has most members in common. */
function bestMatch(given: Shape, alternatives: readonly Shape[]): Shape | undefined {
  if (given.kind === 'leaf') {
    const names = [given.name, given.widened, ...(supertypes[given.name] ?? [])];
    const fitting = alternatives.filter(
      ({ kind, name }) => kind === 'leaf' && names.includes(name),
    );
    return fitting.find((each) => textOf(each) === textOf(given)) ?? fitting[0];
  }
  const memberOf = (shape: Shape, name: string) => shape.members.find((each) => each.name === name);
  const takesTags = (taken: Shape): boolean =>
    tagsOf(given).every(({ name, shape }) => {
      const tag = memberOf(taken, name)?.shape;
      return tag !== undefined && bestMatch(shape, alternativesOf(tag)) !== undefined;
    });
  const likeness = (taken: Shape): number =>
    3 * given.members.filter(({ name }) => memberOf(taken, name)).length - taken.members.length;
  return alternatives
    .filter((each) => each.kind !== 'leaf' && (alternatives.length === 1 || takesTags(each)))
    .sort((a, b) => likeness(b) - likeness(a))[0];
}
