// Runs the transactions of a two-phase commit that need the values of keys from several groups at
// once, such as RENAME or a script, in a scratch keyspace that contains only their keys.
//
//   contents of the groups ─▶ begin ─▶ run, run, … ─▶ changesOf each group ─▶ end
//
// Only the coordinator's leader does this, and only the results are logged. So replicas need not
// agree on a clock or on random numbers, and a script that crashes the process does not crash the
// next leader as well.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../resp/internal.js';
import { recordLimits } from '../base/budget.js';
import type { DecodedTransaction } from '../base/command-codec.js';
import { idOfKey, type NamedKey } from '../base/named-key.js';
import type { KeyEvent } from '../keyspace/command-api/event-rules.js';
import type { ExecutedCommand } from '../keyspace/command-api/executed-command.js';
import { keyEventsOf } from '../keyspace/command-api/key-events.js';
import type { Refusal } from '../keyspace/command-api/permissions.js';
import type { CommandTable } from '../keyspace/command-api/table.js';
import type {
  ChangedContents,
  EvaluatedScript,
} from '../keyspace/group-state/two-phase-records.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { KeyspaceCounts } from '../keyspace/keyspace-counts.js';
import type { ScriptMessage } from '../scripts/script-calls.js';
import { ScriptRunner } from '../scripts/script-runner.js';
import {
  ContentPacker,
  contentBytesMax,
  putCopies,
  TooMuchContentError,
  unchangedVersion,
} from '../sharding/two-phase-commit/contents.js';
import { decodePart } from '../sharding/two-phase-commit/dry-run.js';
import { scratchKeyspace } from '../types/scratch-keyspace.js';
import { EntryRunner, type RunnerOptions } from './entry-runner.js';
import { decodePermissions } from './permissions-codec.js';

/** Commands such as SUNIONSTORE make more than they get. */
const changedBytesMax = 4 * contentBytesMax;
/** For all groups together: the changes are in one record of the coordinator's log. */
const allChangedBytesMax = 4 * changedBytesMax;
/**
 * The share of a record's steps for each transaction. Only the leader runs it, and its followers
 * must hear from it within an election timeout.
 */
const stepsShare = 1 / 10;
/** What a key event counts besides the name of its key. */
const eventBytes = 48;
const refusalsMax = 10;

interface GroupChanges {
  readonly packer: ContentPacker;
  readonly events: KeyEvent[];
  byteLength: number;
}

export interface ScratchRunnerOptions extends Pick<RunnerOptions, 'onCommandFailure'> {
  /** The state of the coordinator, for its scripts and functions. */
  readonly state: Keyspace;
  readonly commands: CommandTable;
  readonly random: () => number;
}

export interface WorkedTransaction {
  readonly replies: Reply;
  /** What its scripts may not do, for ACL LOG. */
  readonly refusals: readonly Refusal[];
}

export class ScratchRunner {
  /** What scripts have published since `begin`. */
  messages: ScriptMessage[] = [];
  readonly state: Keyspace;
  readonly #keyspace: Keyspace;
  readonly #runner: EntryRunner;
  #timeMs = 0;
  #changed = new Map<string, NamedKey>();
  #events: KeyEvent[] = [];
  #refusals: Refusal[] = [];

  constructor({ state, commands, random, onCommandFailure }: ScratchRunnerOptions) {
    this.state = state;
    const keyspace = scratchKeyspace(
      random,
      {
        libraries: state.libraries,
        // Base ports listen to the leaders of all groups, so the coordinator can send `keymiss`.
        onMiss: (db, name) => state.onMiss(db, name),
      },
      state.constructor as typeof Keyspace,
    );
    keyspace.budget.stepsMax = recordLimits.steps * stepsShare;
    keyspace.scriptRunner = new ScriptRunner(commands, decodePermissions, {
      publish: (message) => this.messages.push(message),
      onRefusal: (refusal) => {
        if (this.#refusals.length < refusalsMax) this.#refusals.push(refusal);
      },
    });
    this.#keyspace = keyspace;
    const onKeyChanges = (executed: ExecutedCommand): void => this.#onKeyChanges(executed);
    this.#runner = new EntryRunner(
      {
        commands,
        counts: new KeyspaceCounts(),
        transactionReplyBytesMax: undefined,
        givesBulks: false,
        onRecord: () => {},
        onKeyChanges: () => onKeyChanges,
        onCommandFailure,
      },
      keyspace,
    );
  }

  /**
   * `contents`: the keys that the participants' dry runs returned. `timeMs`: the latest of the
   * participants' times.
   */
  begin(contents: readonly Buffer[], timeMs: number): void {
    const keyspace = this.#keyspace;
    this.#timeMs = timeMs;
    keyspace.applyVersion = this.state.applyVersion;
    // At no time: a key whose elements are all due has to expire where a command finds it.
    keyspace.enter(0, 0, 0);
    for (const packed of contents) putCopies(keyspace, packed);
    keyspace.settle();
  }

  /** `record`: a transaction that watches nothing. It may use these keys, and no others. */
  run(record: Buffer, keys: readonly NamedKey[]): WorkedTransaction {
    this.#keyspace.declared = new Set(keys.map(idOfKey));
    this.#copyScripts(decodePart(record));
    let replies: Reply = null;
    const entry = { index: 0, term: 0, stamp: this.#timeMs, payload: record };
    this.#runner.begin(
      { ...entry, kind: 'command' },
      {
        reply: (_position, reply) => {
          replies = reply;
        },
      },
    );
    this.#runner.goOn();
    this.#runner.rethrowSinkFailure();
    return { replies, refusals: this.#refusals.splice(0) };
  }

  /** Whether WATCH notices what has happened to the key since `begin`. */
  hasChanged(key: NamedKey): boolean {
    if (!this.#changed.has(idOfKey(key))) return false;
    const keys = this.#keyspace.databases.all[key.db]!;
    const entry = keys.find(key.name);
    return entry < 0 || keys.entries.version(entry) !== unchangedVersion;
  }

  /** The changed keys and their events by group. Undefined when they are too large. */
  changesBy(groupOf: (key: NamedKey) => number): Map<number, ChangedContents> | undefined {
    const groups = new Map<number, GroupChanges>();
    let allBytes = 0;
    const count = (changes: GroupChanges, byteLength: number): void => {
      changes.byteLength += byteLength;
      allBytes += byteLength;
      if (changes.byteLength > changedBytesMax || allBytes > allChangedBytesMax) {
        throw new TooMuchContentError();
      }
    };
    try {
      for (const key of this.#changed.values()) {
        const group = groupOf(key);
        const changes = groups.get(group) ?? {
          packer: new ContentPacker(this.#keyspace, changedBytesMax),
          events: [],
          byteLength: 0,
        };
        groups.set(group, changes);
        count(changes, changes.packer.add(key));
      }
      for (const event of this.#events) {
        const changes = groups.get(groupOf({ db: event.database, name: event.name }));
        if (changes === undefined) continue;
        count(changes, eventBytes + event.name.length);
        changes.events.push(event);
      }
    } catch (error) {
      if (error instanceof TooMuchContentError) return undefined;
      throw error;
    }
    return new Map(
      [...groups].map(([group, { packer, events }]) => [group, { keys: packer.pack(), events }]),
    );
  }

  /** Those that came with EVAL, and that the group does not know. */
  get newScripts(): EvaluatedScript[] {
    const { scripts } = this.state;
    return [...this.#keyspace.scripts.rows].filter(({ sha1 }) => scripts.find(sha1) === undefined);
  }

  /** Forgets everything. */
  end(): void {
    const keyspace = this.#keyspace;
    for (const keys of keyspace.databases.all) {
      while (keys.orders.count > 0) keys.remove(keys.orders.at(0));
    }
    keyspace.settle();
    keyspace.scripts.load([]);
    this.messages = [];
    this.#changed = new Map();
    this.#events = [];
  }

  #copyScripts({ commands }: DecodedTransaction): void {
    const keyspace = this.#keyspace;
    for (const { args } of commands) {
      // Whatever the command: only a digest is found.
      const isOfScripts = args[0]?.toString('latin1', 0, 7) === 'script|';
      for (const arg of isOfScripts ? args : args.slice(1, 2)) {
        const digest = arg.length === 40 ? arg.toString('latin1').toLowerCase() : '';
        const script = this.state.scripts.find(digest);
        if (script !== undefined) keyspace.scripts.add(digest, script.source, true);
      }
    }
    keyspace.settle();
  }

  #onKeyChanges(executed: ExecutedCommand): void {
    // Commands about all keys are refused here.
    if (executed.changes === 'all') return;
    for (const { database: db, name } of executed.changes) {
      this.#changed.set(idOfKey({ db, name }), { db, name });
    }
    for (const event of keyEventsOf(executed)) this.#events.push(event);
  }
}
