// Makes the calls of a command from its arguments in COMMAND DOCS, so that a new command or option
// is audited without further work.

import type { Argument as Documented } from '../../sqlite-sm/keyspace/command-api/argument-docs.js';
import type { Argument } from '../sqlite-sm/machine-fixture.js';
import type { Shape } from '../sqlite-sm/types/samples.js';

/** A keyword, an argument that needs a value, or a sequence that may be repeated. */
export type Form = (string | Documented | Form)[];

/**
 * - `one`: the last element, and the shortest range.
 * - `all`: many elements from the middle, and the widest range.
 * - `missing`: many elements that do not exist, and a range or pattern that has none.
 */
export const extents = ['one', 'all', 'missing'] as const;
export type Extent = (typeof extents)[number];

/** The shortest form, and one for each option and each choice. */
export function formsOf(sequence: readonly Documented[]): Form[] {
  const variants = sequence.map(variantsOf);
  const shortest = variants.map(([first]) => first!);
  const others = variants.flatMap((each, at) =>
    each.slice(1).map((variant) => shortest.with(at, variant).flat()),
  );
  return [shortest.flat(), ...others];
}

function variantsOf(argument: Documented): Form[] {
  const { type, token, flags = [], arguments: inner = [] } = argument;
  let forms: Form[] = type === 'pure-token' ? [[]] : [[argument]];
  if (type === 'oneof') forms = inner.flatMap(variantsOf);
  if (type === 'block') forms = formsOf(inner);
  const prefix = token === undefined ? [] : [token];
  forms = forms.map((form) => {
    if (flags.includes('multiple_token')) return [[...prefix, ...form]];
    return flags.includes('multiple') ? [...prefix, form] : [...prefix, ...form];
  });
  return flags.includes('optional') ? [[], ...forms] : forms;
}

export function titleOf(form: Form): string {
  const parts = form.map((part) => {
    if (Array.isArray(part)) return `${titleOf(part)}…`;
    return typeof part === 'string' ? part : part.name;
  });
  return parts.join(' ');
}

/** By names of arguments or by their types: one value, or one for each extent. */
const usualValues: Record<string, string> = {
  'key in ^restore(?!.*REPLACE)': 'new',
  'key source src key1': 'k',
  'key2 sourcekey': 'other',
  'destination destkey dst newkey storekey storedistkey': 'new',
  'count num-matches limit': '1 1000000 -100',
  'start min': '-1 0 1000000',
  'end stop max': '-1',
  'pattern by-pattern get-pattern': '* * *a*b*c*d',
  'seconds milliseconds': '1000000',
  'unix-time': '4000000000 4000000000 1',
  'cursor timeout ttl index1': '0',
  'ifdeq-digest ifdne-digest': '0000000000000000',
  'integer double': '1',
};

export interface Filling {
  readonly command: string;
  readonly shape: Shape;
  readonly extent: Extent;
  /** Of the shape, for RESTORE. */
  readonly payload: Buffer;
}

export function fill(form: Form, filling: Filling): Argument[] {
  const { command, shape, extent, payload } = filling;
  const isKey = (part: Form[number]) => (part as Documented).type === 'key';
  const repeatsKeys = form.some((part) => Array.isArray(part) && part.some(isKey));
  const repeats = extent === 'one' ? 1 : repeatsKeys ? 4 : Math.min(32, shape.count);
  const context = `${command} ${titleOf(form)}`;

  // The values of the shape replace the usual ones. Within a table, the first that fits counts.
  const values = new Map<string, string>();
  for (const table of [usualValues, shape.values ?? {}]) {
    for (const [key, value] of Object.entries(table).reverse()) {
      const [names, where] = key.split(' in ');
      if (where !== undefined && !new RegExp(where).test(context)) continue;
      const choices = value.split(' ');
      for (const name of names!.split(' '))
        values.set(name, choices[extents.indexOf(extent)] ?? choices[0]!);
    }
  }

  const valueFor = ({ name, type }: Documented, at: number): Argument => {
    if (name === 'serialized-value') return payload;
    if (/^num(keys|fields|ids|members)$/.test(name)) return `${repeats}`;
    const { count } = shape;
    const index = { one: count - 1, all: ((count >> 1) + at) % count, missing: count + at }[extent];
    const value = values.get(name) ?? values.get(type);
    if (value === 'k' && at % 2 === 1) return 'other';
    return (value ?? '$').replace('$', () => shape.element(index));
  };

  const expand = (parts: Form, at: number): Argument[] =>
    parts.flatMap((part) => {
      if (typeof part === 'string') return [part];
      if (!Array.isArray(part)) return [valueFor(part, at)];
      return Array.from({ length: repeats }, (_, each) => expand(part, each)).flat();
    });
  return expand(form, 0);
}
