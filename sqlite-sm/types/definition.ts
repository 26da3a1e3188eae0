// Everything that the rest of the state machine knows of a data type. No member has a default, so
// the compiler lists what a new type lacks. README.md has the steps.

import type { Buffer } from 'node:buffer';
import type { ColdData } from '../base/cold-data.js';
import type { Element } from '../base/element.js';
import type { NamedKey } from '../base/named-key.js';
import type { DataCommand } from '../keyspace/command-api/table.js';
import type { Collection, CollectionType } from '../keyspace/containers/collection-type.js';
import type { RdbWriter } from '../rdb/writer.js';
import type { Digest } from './shared/digest.js';
import type { EffectRule, EffectWriter } from './shared/effects.js';
import type { ExportedValue, ExportSource } from './shared/export.js';
import type { Rebuild } from './shared/rebuild.js';
import type { ValueReader } from './shared/value-reader.js';

/** A string is stored in its key, as a `Buffer`. Every other type has a `CollectionDefinition`. */
export interface TypeDefinition<Value = Buffer | Collection> {
  readonly type: Pick<CollectionType, 'code' | 'name'>;
  /** Undefined for the types that Redis has built in. */
  readonly module: Module | undefined;
  /** In the order in which COMMAND lists them. */
  readonly commands: readonly DataCommand[];

  // DUMP, RESTORE and imports

  /** The types in RDB files that `load` reads. Empty for a module, whose values name their type. */
  readonly rdbTypes: readonly number[];
  /**
   * Reads what follows the type. For a module, `rdbType` is the version of its encoding. Throws the
   * errors of rdb/rdb-errors.ts.
   */
  load(reader: ValueReader, rdbType: number): Value;
  /** Writes the RDB type and the value. Returns the oldest RDB version that has this form. */
  dump(writer: RdbWriter, value: Value, style: DumpStyle): number;
  /**
   * Parts that are equal for equal values, whichever server has dumped them. It leaves out what has
   * expired by `nowMs`, and with `isReplicated` what Redis does not keep equal on its replicas. It
   * may change the value.
   */
  comparedParts(value: Value, nowMs: number, isReplicated: boolean): Buffer[];
  /**
   * For a module: a command that returns the whole value of a key. A comparison uses its reply
   * instead of the server's payload, so that it also finds what `load` has misread.
   */
  readonly valueRead?: { readonly command: string; payloadOf(reply: Buffer): Buffer };
  /** For a module: whether an import must read the result of this write from its source. */
  dependsOnServer?(name: string, args: readonly Buffer[]): boolean;

  // Redis replicas

  /**
   * The writes that a replica gets as they are, separated by spaces. Every server that may follow
   * has them with all their options. They depend on neither the clock nor chance, and they delete
   * the expired keys that they meet. Every command with `beginRun` must be here. A module has none.
   */
  readonly verbatimWrites: string;
  /** By names of commands, separated by spaces. Any other write sends the whole new value. */
  readonly effectRules: Readonly<Record<string, EffectRule>>;
}

export interface CollectionDefinition<Value extends Collection = Collection>
  extends TypeDefinition<Value> {
  readonly type: CollectionType<Value>;
  /** The lowest apply version at which another group can store these elements of a value. */
  applyVersionOf(elements: readonly Element[], form: number): number;
  /** For a type with `Collection.patch`: the lowest apply version of a group that can take one. */
  readonly patchVersion?: number;
  /** Redis' number for the type in DEBUG DIGEST. */
  readonly digestNumber: number;
  /** Adds an element for DEBUG DIGEST. Returns false if it has expired by `stampMs`. */
  addToDigest(digest: Digest, element: Element, stampMs: number): boolean;
  /**
   * Returns a function that finds a collection in the rows of a snapshot, by its number. Undefined
   * means that all its elements have expired.
   */
  exporter(source: ExportSource): (collection: number) => ExportedValue | undefined;
  /** For an import of a value that is too large for one RESTORE. Each call of `load` has a copy. */
  rebuild(load: () => Value): Rebuild;
  /** For a type whose RDB form lacks something: false if only `rebuild` gives this value. */
  isDumpExact?(value: Value): boolean;
  /** The cold parts of a value that a command is likely to read. `args` are not validated yet. */
  coldData?(value: Value, args: readonly Buffer[], key: Buffer): Iterable<ColdData>;
  /**
   * Roughly how many scattered reads a command needs for a value with `Large.isPaged`. `args` are
   * not validated yet.
   */
  coldReads?(value: Value, args: readonly Buffer[], key: Buffer): number;
  /**
   * The bytes that a command passes in its search for an element, or infinity if they exceed
   * `bytesMax`. It may read that much to find out. Only the number of the arguments is validated.
   */
  searchedBytes?(value: Value, args: readonly Buffer[], bytesMax: number): number;
  /** Replaces the key at a Redis replica by this value, without an expiry. */
  replicate(log: EffectWriter, key: NamedKey, value: Value): void;
}

/**
 * The module that has the type in Redis. Its values go to a Redis only if the operator says that it
 * has its modules.
 */
export interface Module {
  /** As in MODULE LIST. */
  readonly name: string;
  readonly version: number;
  /** From which apply version of a group on the type exists. */
  readonly applyVersion: number;
}

/**
 * - `whole`: the oldest form that has everything.
 * - `reduced`: a form that Redis 7.0 loads, even if it lacks something.
 * - `legacy`: the form of groups without the feature `wholeStreamDumps`.
 */
export type DumpStyle = 'whole' | 'reduced' | 'legacy';
