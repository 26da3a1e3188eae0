import type { InferredOptionType, Options } from 'yargs';
import type { CamelCase } from '../options/index.js';

/** What yargs makes of a table of options. All are optional, as for a caller without yargs. */
export type ArgumentsOf<Table extends Record<string, Options>> = {
  readonly [Name in keyof Table & string as CamelCase<Name>]?:
    | Readonly<InferredOptionType<Table[Name]>>
    | undefined;
};
