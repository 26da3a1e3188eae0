import type { InferredOptionType, Options } from 'yargs';
import type { CamelCase } from '../options/index.js';

/** What yargs makes of a table of options. All are optional, as for a caller without yargs. */
export type ArgumentsOf<Table extends Record<string, Options>> = {
  readonly [Name in keyof Table & string as CamelCase<Name>]?:
    | Readonly<InferredOptionType<Table[Name]>>
    | undefined;
};

/** An option without a value, which is false unless it is given. */
export function flag(describe: string) {
  return { type: 'boolean', default: false, describe } as const;
}

/** An option that takes one text each time it is given. */
export function repeatable(describe: string) {
  return { type: 'string', array: true, nargs: 1, describe } as const;
}
