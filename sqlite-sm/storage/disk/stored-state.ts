// The contents of live.db besides keys: the row of `meta`, and the tables `databases`,
// `owned_slots`, `slot_moves`, `rounds`, `import`, `work_budget`, `indexes`, `feeds`, `left_out`,
// `doors`, `scripts` and `libraries`. All of it is read at a start, and each write-back has its
// changes.

import type { RecordPlace } from '../../base/command-codec.js';
import { databaseCount } from '../../base/command-codec.js';
import type { SlotRange } from '../../base/slot-ranges.js';
import type { Database } from '../database.js';
import {
  firstSpaceOf,
  hasTable,
  importTable,
  indexesTable,
  leftOutTable,
  readMeta,
  slotMovesTable,
  workBudgetTable,
} from '../schema.js';
import type { SessionRow, StateHead, StoredState, WriteBackHead } from './disk.js';
import { readFeeds, saveFeeds } from './feed-tables.js';
import { readLibraries, saveLibraries } from './library-table.js';
import { readScripts, saveScripts } from './script-table.js';
import { loadTwoPhaseState, saveTwoPhaseState } from './two-phase-table.js';

/** The definitions of the tables whose only row is a text. */
const textTables = {
  slot_moves: slotMovesTable,
  import: importTable,
  work_budget: workBudgetTable,
  indexes: indexesTable,
};
type TextTable = keyof typeof textTables;

export class StateTables {
  readonly #database: Database;
  readonly #statements: ReturnType<typeof prepareStatements>;
  /** As in the file. */
  #spaces: readonly number[];
  #ownedSlots: readonly SlotRange[];
  readonly #texts: Record<TextTable, string>;
  #hasFeeds: boolean;
  #hasTwoPhaseState: boolean;
  #leftOutCount: number;

  /** `found`: the result of `readState`. */
  constructor(database: Database, found: StateHead) {
    this.#database = database;
    this.#statements = prepareStatements(database);
    this.#spaces = found.spaces;
    this.#ownedSlots = found.ownedSlots;
    const { slotMoves = '', importMode = '', workBudget = '', indexes = '' } = found;
    this.#texts = { slot_moves: slotMoves, import: importMode, work_budget: workBudget, indexes };
    this.#hasFeeds = found.feeds !== undefined;
    this.#hasTwoPhaseState = found.rounds !== undefined;
    this.#leftOutCount = found.leftOut?.length ?? 0;
  }

  /** Returns the spaces that no database has any more. */
  save(head: WriteBackHead): number[] {
    const { put, remove, saveMeta } = this.#statements;
    for (const session of head.closedSessions) remove.run(session);
    for (const row of head.sessions) {
      const { session, incarnation, server, lastTaken, confirmed, replies } = row;
      put.run(session, incarnation, server, lastTaken, confirmed, replies);
    }
    saveScripts(this.#database, head.scripts, head.removedScripts);
    if (head.libraries !== undefined) saveLibraries(this.#database, head.libraries);
    this.#saveOwnedSlots(head.ownedSlots);
    // Slots move only when all members of the group know this table.
    this.#saveText('slot_moves', head.slotMoves ?? '');
    this.#saveText('import', head.importMode ?? '');
    this.#saveText('work_budget', head.workBudget ?? '');
    this.#saveText('indexes', head.indexes ?? '');
    this.#saveFeeds(head);
    this.#saveTwoPhaseState(head.rounds ?? new Uint8Array(), head.applyVersion);
    this.#saveLeftOut(head.leftOut ?? []);
    saveMeta.run(head.applyVersion, head.index, head.term, head.stamp, head.counter);
    return this.#saveSpaces(head.spaces);
  }

  #saveOwnedSlots(slots: readonly SlotRange[]): void {
    if (String(slots) === String(this.#ownedSlots)) return;
    this.#database.execute('DELETE FROM owned_slots');
    const insert = this.#database.prepareWrite('INSERT INTO owned_slots VALUES (?, ?)');
    for (const range of slots) insert.run(...range);
    this.#ownedSlots = slots;
  }

  #saveText(table: TextTable, text: string): void {
    if (text === this.#texts[table]) return;
    this.#database.execute(textTables[table]);
    this.#database.prepareWrite(`INSERT OR REPLACE INTO ${table} VALUES (1, ?)`).run(text);
    this.#texts[table] = text;
  }

  #saveFeeds({ feeds = [] }: StateHead): void {
    if (feeds.length > 0 || this.#hasFeeds) saveFeeds(this.#database, feeds);
    this.#hasFeeds = feeds.length > 0;
  }

  #saveTwoPhaseState(bytes: Uint8Array, applyVersion: number): void {
    if (bytes.length === 0 && !this.#hasTwoPhaseState) return;
    saveTwoPhaseState(this.#database, bytes, applyVersion);
    this.#hasTwoPhaseState = bytes.length > 0;
  }

  /** None is ever removed. */
  #saveLeftOut(records: readonly RecordPlace[]): void {
    if (records.length === this.#leftOutCount) return;
    this.#database.execute(leftOutTable);
    const insert = this.#database.prepareWrite('INSERT OR IGNORE INTO left_out VALUES (?, ?)');
    for (const { index, position } of records) insert.run(index, position);
    this.#leftOutCount = records.length;
  }

  #saveSpaces(spaces: readonly number[]): number[] {
    const abandoned: number[] = [];
    for (const [db, space] of spaces.entries()) {
      const before = this.#spaces[db] as number;
      if (space === before) continue;
      this.#statements.setSpace.run(db, space);
      // After SWAPDB it belongs to another database.
      if (!spaces.includes(before)) abandoned.push(before);
    }
    this.#spaces = spaces;
    return abandoned;
  }
}

/** Throws the errors of `readMeta`, and SQLite's when tables are missing. */
export function readState(database: Database): StoredState {
  const { appliedIndex, appliedTerm, stamp, counter, applyVersion } = readMeta(database);
  const feeds = readFeeds(database);
  return {
    index: appliedIndex,
    term: appliedTerm,
    stamp,
    counter,
    applyVersion,
    spaces: readSpaces(database),
    ...readSlots(database),
    ...readTwoPhaseState(database),
    ...readImport(database),
    ...readWorkBudget(database),
    ...readIndexes(database),
    ...(feeds.length > 0 && { feeds }),
    ...readLeftOut(database),
    sessions: readSessions(database),
    scripts: readScripts(database),
    libraries: readLibraries(database),
  };
}

/** By database. */
export function readSpaces(database: Database): number[] {
  const spaces = Array.from({ length: databaseCount }, (_, db) => firstSpaceOf(db));
  const flushed = database.prepareRow<[number, number]>('SELECT db, space FROM databases');
  for (const [db, space] of flushed.all()) spaces[db] = space;
  return spaces;
}

export function readSlots(database: Database): Pick<StateHead, 'ownedSlots' | 'slotMoves'> {
  return {
    ownedSlots: database.prepareRow<SlotRange>('SELECT first, last FROM owned_slots').all(),
    ...readSlotMoves(database),
  };
}

export function readTwoPhaseState(database: Database): Pick<StateHead, 'rounds'> {
  const twoPhase = loadTwoPhaseState(database);
  return twoPhase === undefined ? {} : { rounds: twoPhase };
}

function readLeftOut(database: Database): Pick<StateHead, 'leftOut'> {
  if (!hasTable(database, 'left_out')) return {};
  const rows = database
    .prepareRow<[number, number]>('SELECT entry, position FROM left_out ORDER BY entry, position')
    .all();
  return { leftOut: rows.map(([index, position]) => ({ index, position })) };
}

function readImport(database: Database): Pick<StateHead, 'importMode'> {
  if (!hasTable(database, 'import')) return {};
  return { importMode: database.prepareColumn<string>('SELECT state FROM import').get() ?? '' };
}

function readWorkBudget(database: Database): Pick<StateHead, 'workBudget'> {
  if (!hasTable(database, 'work_budget')) return {};
  const factor = database.prepareColumn<string>('SELECT factor FROM work_budget').get();
  return { workBudget: factor ?? '' };
}

export function readIndexes(database: Database): Pick<StateHead, 'indexes'> {
  if (!hasTable(database, 'indexes')) return {};
  return { indexes: database.prepareColumn<string>('SELECT catalog FROM indexes').get() ?? '' };
}

function readSlotMoves(database: Database): Pick<StateHead, 'slotMoves'> {
  if (!hasTable(database, 'slot_moves')) return {};
  const state = database.prepareColumn<string>('SELECT state FROM slot_moves').get();
  return state === undefined ? {} : { slotMoves: state };
}

function readSessions(database: Database): SessionRow[] {
  return database
    .prepareRow<[number, Buffer, Buffer, number, number, Buffer]>(
      `SELECT session, incarnation, server, last_taken, confirmed, replies FROM doors
       ORDER BY session`,
    )
    .all()
    .map(([session, incarnation, server, lastTaken, confirmed, replies]) => {
      return { session, incarnation, server, lastTaken, confirmed, replies };
    });
}

function prepareStatements(database: Database) {
  return {
    saveMeta: database.prepareWrite(
      `UPDATE meta
       SET apply_version = ?, applied_index = ?, applied_term = ?, stamp = ?, counter = ?
       WHERE id = 1`,
    ),
    setSpace: database.prepareWrite('INSERT OR REPLACE INTO databases VALUES (?, ?)'),
    put: database.prepareWrite('INSERT OR REPLACE INTO doors VALUES (?, ?, ?, ?, ?, ?)'),
    remove: database.prepareWrite('DELETE FROM doors WHERE session = ?'),
  };
}
