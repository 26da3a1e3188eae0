// The flushes, swaps and dropped indexes that a replica has applied, for `holt history`.
//
// They are recorded when they take effect, because the log does not show what a script calls or
// whether a transaction ran. The file is only a guide: it is written in the background, and a
// damaged one counts as empty.

import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RecordPlace } from '../../../sqlite-sm/internal.js';
import type { HistoryEvent } from '../../cluster/index.js';
import { isObject } from '../../disk/index.js';

export type { HistoryEvent };

const eventsMax = 1000;
/** A script may flush in a loop, and must not push all other events out. */
const eventsPerRecordMax = 32;
/** Frequent flushes, as in a test suite, must not keep the disk busy. */
const savePauseMs = 100;
const namesMax = 8;
const nameLengthMax = 100;

export class EventLog {
  readonly #directory: string;
  readonly #onError: (error: unknown) => void;
  #events: HistoryEvent[] | undefined;
  /** The last record in the file at the start. A restart applies some records again. */
  #known: RecordPlace = { index: 0, position: 0 };
  #isDirty = false;
  #saved = Promise.resolve();

  /** `directory`: that of the history. */
  constructor(directory: string, onError: (error: unknown) => void) {
    this.#directory = directory;
    this.#onError = onError;
  }

  /** Oldest first. */
  get all(): readonly HistoryEvent[] {
    return this.#load();
  }

  /** Resolves when all events so far are in the file. */
  get saved(): Promise<void> {
    return this.#saved;
  }

  add(event: HistoryEvent): void {
    const events = this.#load();
    if (!isAfter(event, this.#known)) return;
    if (!isAfter(event, events.at(-eventsPerRecordMax) ?? this.#known)) return;
    const names = event.names.slice(0, namesMax).map((name) => name.slice(0, nameLengthMax));
    if (events.push({ ...event, names }) > eventsMax) events.shift();
    if (this.#isDirty) return;
    this.#isDirty = true;
    this.#saved = this.#saved.then(() => this.#save()).catch(this.#onError);
  }

  #load(): HistoryEvent[] {
    if (this.#events === undefined) {
      this.#events = readEvents(this.#directory);
      this.#known = this.#events.at(-1) ?? this.#known;
    }
    return this.#events;
  }

  async #save(): Promise<void> {
    this.#isDirty = false;
    const path = pathIn(this.#directory);
    await fs.promises.mkdir(dirname(path), { recursive: true, mode: 0o700 });
    const text = JSON.stringify({ format: 1, events: this.#events });
    await fs.promises.writeFile(`${path}.new`, text, { mode: 0o600, flush: true });
    await fs.promises.rename(`${path}.new`, path);
    await sleep(savePauseMs);
  }
}

export function readEvents(directory: string): HistoryEvent[] {
  try {
    const { format, events } = JSON.parse(fs.readFileSync(pathIn(directory), 'utf8'));
    return format === 1 ? events.filter(isEvent) : [];
  } catch {
    return [];
  }
}

function pathIn(directory: string): string {
  return join(directory, 'events.json');
}

function isAfter(one: RecordPlace, other: RecordPlace): boolean {
  return (one.index - other.index || one.position - other.position) > 0;
}

function isEvent(value: unknown): value is HistoryEvent {
  if (!isObject(value)) return false;
  const { command, databases, names, keyCount, index, position, stamp } = value;
  const hasNumbers = [keyCount, index, position, stamp].every(Number.isSafeInteger);
  return hasNumbers && typeof command === 'string' && [databases, names].every(Array.isArray);
}
