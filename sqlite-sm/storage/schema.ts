// The tables of live.db. They are simple, so that a snapshot can be read with the sqlite3 shell,
// and the comments in their definitions are for readers of `.schema` (docs/snapshots.md).
//
//   meta         one row: the last entry, and the counters that later entries continue
//   keys         one row per key; `value` has the bytes of a string, and for other types the number
//                that the rows of its elements have; later a view (string-schema.ts)
//   databases    the space of each database that was flushed; for others it is their number
//   owned_slots  the hash slots that the group serves
//   slot_moves   what is remembered of slots that move to or from another group
//                (keyspace/group-state/slot-moves.ts)
//   rounds       open two-phase commits (keyspace/group-state/two-phase-state.ts);
//                `rounds_overflow` continues its row (storage/disk/two-phase-table.ts)
//   import       how far a running import has come (keyspace/group-state/import-mode.ts)
//   work_budget  what HOLT SET-WORK-BUDGET has set (keyspace/group-state/work-budget.ts)
//   left_out     records of the log that were not executed, from the first one on (left-out.ts)
//   doors        sessions of the proxies that send to the group, with the replies that are kept for
//                them (proxy-sessions.ts)
//   scripts      what EVALSHA can run, from the first script on (storage/disk/script-table.ts)
//   libraries    what FCALL can call, from the first library on (storage/disk/library-table.ts)
//   dead_spaces  what FLUSHDB left in `keys`: not state, deleted in slices (disk/dead-rows.ts)
//   dead_N       a `keys` table that FLUSHALL put aside: the same
//   hash_fields  and others: the elements of collections (element-schema.ts)
//
// Choices that matter:
//
// - `keys` is a rowid table, because its values may be pages long. A WITHOUT ROWID table keeps them
//   in its b-tree, and an update of a 4 KiB value costs three times as much.
// - `value` is the last column: SQLite then reads the other columns without following the overflow
//   pages of a long value.
// - Ids come from the replicated counter, not from SQLite, which reuses the highest rowid after its
//   row is deleted. SCAN's cursors and the tables of composite types rely on that.
// - A row names its database by a space: a number that FLUSHDB replaces by a new one. The rows of
//   the old space cannot be reached any more, and none of them conflicts with a new key.
// - A new table has the indexes that release 0.1.0 needs. They are soon replaced
//   (storage/disk/key-indexes.ts).
//
// The schema version changes when an older program could not read the file. `applyVersion` is the
// group's agreement on the meaning of commands, and is in the file only because it is state.

import { FatalMachineError, IncompleteDatabaseError } from '../base/errors.js';
import { firstSingleShardDatabase } from '../base/slot.js';
import { applyVersionMax } from '../base/versions.js';
import type { Database } from './database.js';

export const schemaVersion = 3;
/**
 * The schema version of live.db between two parts of a write-back. Every release takes it for an
 * outdated one, and rebuilds the file.
 */
const incompleteVersion = 0;

export interface Meta {
  /** Index and term of the last applied entry; 0 and 0 when there was none. */
  readonly appliedIndex: number;
  readonly appliedTerm: number;
  /**
   * The stamp of the last applied entry, in milliseconds since the epoch; 0 when there was none.
   */
  readonly stamp: number;
  /** The last number drawn. Ids and versions are drawn from it. */
  readonly counter: number;
  readonly applyVersion: number;
}

/**
 * The space of a database that was never flushed. Those from 16 on are below zero, because a
 * flushed database may have any number above 15.
 */
export function firstSpaceOf(db: number): number {
  return db < firstSingleShardDatabase ? db : -db;
}

export function createSchema(database: Database): void {
  database.execute(metaTable);
  database.execute(`INSERT INTO meta VALUES (1, ${schemaVersion}, 1, 0, 0, 0, 0)`);
  database.execute(databasesTable);
  database.execute(ownedSlotsTable);
  database.execute(sessionsTable);
  database.execute(deadSpacesTable);
  createKeysTable(database, 0);
}

/** Index names are unique in a file, so each generation of the table brings its own. */
export function createKeysTable(database: Database, generation: number): void {
  database.execute(keysTable);
  database.execute(`
    CREATE UNIQUE INDEX keys_by_name_${generation} ON keys (space, slot, name);
    CREATE INDEX keys_by_expiry_${generation} ON keys (space, expires_ms)
      WHERE expires_ms IS NOT NULL;
  `);
}

// SQLite stores these texts unchanged in the file.

const metaTable = `CREATE TABLE meta (
  id INTEGER PRIMARY KEY CHECK (id = 1), -- there is one row
  schema_version INTEGER NOT NULL, -- of these tables
  apply_version INTEGER NOT NULL, -- of what commands mean
  applied_index INTEGER NOT NULL, -- the last log entry that is in here
  applied_term INTEGER NOT NULL, -- its term
  stamp INTEGER NOT NULL, -- its time, ms since 1970; a key is expired when it is due by then
  counter INTEGER NOT NULL -- the last number given out as an id, a version or a space
)`;

const databasesTable = `CREATE TABLE databases ( -- only after FLUSHDB or SWAPDB
  db INTEGER PRIMARY KEY, -- 0 to 31, as in SELECT
  space INTEGER NOT NULL -- what its keys have as space; for other databases, see there
)`;

const ownedSlotsTable = `CREATE TABLE owned_slots ( -- only keys of these are served
  first INTEGER PRIMARY KEY, -- 0 to 16383
  last INTEGER NOT NULL -- included
)`;

/** Made when the first slot moves. */
export const slotMovesTable = `CREATE TABLE IF NOT EXISTS slot_moves (
  id INTEGER PRIMARY KEY CHECK (id = 1), -- there is one row
  state TEXT NOT NULL -- JSON: moves of slots to and from other groups
)`;

/** Made for the first import. */
export const importTable = `CREATE TABLE IF NOT EXISTS import ( -- holt import --follow
  id INTEGER PRIMARY KEY CHECK (id = 1), -- there is one row
  state TEXT NOT NULL -- JSON: its owner and position; empty when it has ended
)`;

/** Made when the budget is first raised. */
export const workBudgetTable = `CREATE TABLE IF NOT EXISTS work_budget ( -- HOLT SET-WORK-BUDGET
  id INTEGER PRIMARY KEY CHECK (id = 1), -- there is one row
  factor TEXT NOT NULL -- how many times the usual work a command may do; empty means 1
)`;

/** Created with the first index. */
export const indexesTable = `CREATE TABLE IF NOT EXISTS indexes ( -- FT.CREATE
  id INTEGER PRIMARY KEY CHECK (id = 1), -- there is one row
  catalog TEXT NOT NULL -- JSON: the names and definitions; empty when there are none
)`;

/** Created by the first write-back during which a two-phase commit is open. */
export const twoPhaseTable = `CREATE TABLE IF NOT EXISTS rounds ( -- commands over several groups
  id INTEGER PRIMARY KEY CHECK (id = 1), -- there is one row
  state BLOB NOT NULL -- slots that are lent and releases that are owed; empty when there are none
)`;

/** Made when the state is first too long for the row of `rounds`. */
export const twoPhaseOverflowTable = `CREATE TABLE IF NOT EXISTS rounds_overflow (
  start INTEGER PRIMARY KEY, -- offset in the state that begins in the table rounds
  state BLOB NOT NULL -- the bytes from there on
)`;

/** Made for the first record. */
export const leftOutTable = `CREATE TABLE IF NOT EXISTS left_out ( -- commands not executed
  entry INTEGER NOT NULL, -- of the log
  position INTEGER NOT NULL, -- in the entry, from 0
  PRIMARY KEY (entry, position)
)`;

const sessionsTable = `CREATE TABLE doors ( -- servers that pass on what their clients send
  session INTEGER PRIMARY KEY, -- never used again
  incarnation BLOB NOT NULL, -- another one after each start of the server
  server BLOB NOT NULL, -- its id
  last_taken INTEGER NOT NULL, -- the number of its last command in the log
  confirmed INTEGER NOT NULL, -- replies up to this number have arrived
  replies BLOB NOT NULL -- those since, by number, as resp/reply-codec.ts packs them
)`;

const deadSpacesTable = `CREATE TABLE dead_spaces ( -- keys of these are deleted, bit by bit
  space INTEGER PRIMARY KEY
)`;

const keysTable = `CREATE TABLE keys (
  id INTEGER PRIMARY KEY, -- never used again
  space INTEGER NOT NULL, -- its database: 0 to 15, -16 to -31, or see the table databases
  slot INTEGER NOT NULL, -- 0 to 16383, as in Redis Cluster; databases 16 to 31 have one each
  name BLOB NOT NULL,
  type INTEGER NOT NULL, -- 1 is a string
  expires_ms INTEGER, -- ms since 1970; NULL is never
  version INTEGER NOT NULL, -- another number after every change
  value BLOB -- of a string
)`;

/**
 * Throws `FatalMachineError` when a newer or an older program wrote the file. `name`: the file, for
 * the message.
 */
export function readMeta(database: Database, name = 'live.db'): Meta {
  const meta = readMetaOfAnyApplyVersion(database, name);
  if (meta.applyVersion > applyVersionMax) {
    throw new FatalMachineError(
      'unsupportedVersion',
      `Cannot apply to ${name}: its apply version is ${meta.applyVersion}, ` +
        `this program knows ${applyVersionMax}`,
    );
  }
  return meta;
}

/** For a reader that neither applies entries nor looks at values. It still needs the schema. */
export function readMetaOfAnyApplyVersion(database: Database, name: string): Meta {
  const row = database
    .prepareRow<[number, number, number, number, number, number]>(
      `SELECT schema_version, apply_version, applied_index, applied_term, stamp, counter
       FROM meta WHERE id = 1`,
    )
    .get();
  if (row === undefined) {
    throw new FatalMachineError('resource', `Cannot read ${name}: its meta row is missing`);
  }
  const [schema, applyVersion, appliedIndex, appliedTerm, stamp, counter] = row;
  if (schema === incompleteVersion) throw new IncompleteDatabaseError(name);
  if (schema !== schemaVersion) {
    throw new FatalMachineError(
      schema > schemaVersion ? 'unsupportedVersion' : 'outdated',
      `Cannot read ${name}: its schema version is ${schema}, this program reads ${schemaVersion}`,
    );
  }
  return { appliedIndex, appliedTerm, stamp, counter, applyVersion };
}

export function setIncomplete(database: Database, isIncomplete: boolean): void {
  const version = isIncomplete ? incompleteVersion : schemaVersion;
  database.execute(`UPDATE meta SET schema_version = ${version}`);
}

/** Some tables are only made when they are first needed. */
export function hasTable(database: Database, name: string): boolean {
  const names = database.prepareColumn<string>(
    `SELECT name FROM sqlite_schema WHERE name = '${name}'`,
  );
  return names.get() !== undefined;
}
