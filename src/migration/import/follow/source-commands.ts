// Where the source's commands have their keys. With `--exclude`, a command that Holt lacks is
// skipped if all its keys are excluded.

import type { Endpoint } from '../endpoint.js';

type Row = [
  name: Buffer,
  arity: number,
  flags: Buffer[],
  first: number,
  last: number,
  step: number,
];

export class SourceCommands {
  readonly #rows: ReadonlyMap<string, Row>;

  static async read(shard: Endpoint): Promise<SourceCommands> {
    return new SourceCommands((await shard.call('COMMAND')) as Row[]);
  }

  constructor(rows: readonly Row[]) {
    this.#rows = new Map(rows.map((row) => [String(row[0]).toLowerCase(), row]));
  }

  /** None if they are not at fixed places. */
  keysOf(name: string, args: readonly Buffer[]): Buffer[] {
    const [, , flags = [], first = 0, last = 0, step = 0] = this.#rows.get(name) ?? [];
    if (first < 1 || flags.some((flag) => String(flag) === 'movablekeys')) return [];
    const end = last < 0 ? args.length + last : last;
    return args.filter((_, at) => at >= first && at <= end && (at - first) % step === 0);
  }
}
