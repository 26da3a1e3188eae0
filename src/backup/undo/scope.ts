// What an undo may touch, as its options say.

import { databaseCount, matchesGlob, stagedKeyPrefix } from '../../../sqlite-sm/internal.js';
import { UsageError } from '../../tooling/exit.js';
import type { UndoArguments } from './options.js';

export type ScopeArguments = Pick<UndoArguments, 'match' | 'database' | 'replace' | 'delete'>;

export class Scope {
  readonly databases: readonly number[];
  /** Function libraries belong to no database. */
  readonly hasLibraries: boolean;
  readonly replaces: boolean;
  readonly deletes: boolean;
  readonly #patterns: readonly Buffer[] | undefined;

  /** Throws `UsageError`. */
  constructor(args: ScopeArguments) {
    const all = [...Array(databaseCount).keys()];
    if (args.database?.some((db) => !all.includes(db))) {
      throw new UsageError(`--database takes a number from 0 to ${databaseCount - 1}`);
    }
    this.databases = all.filter((db) => args.database?.includes(db) ?? true);
    this.hasLibraries = args.database === undefined;
    this.replaces = args.replace === true;
    this.deletes = args.delete === true;
    this.#patterns = args.match?.map((pattern) => Buffer.from(pattern));
  }

  matches(name: Buffer): boolean {
    return this.#patterns?.some((pattern) => matchesGlob(pattern, name)) ?? true;
  }

  /** The temporary keys of another undo are neither restored nor deleted. */
  hasKey(name: Buffer): boolean {
    return (
      this.matches(name) && name.toString('latin1', 0, stagedKeyPrefix.length) !== stagedKeyPrefix
    );
  }
}
