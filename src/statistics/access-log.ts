// What was refused to users at this port, newest first, for ACL LOG.
//
// An event like a recent one only counts that up, because a client that may not do something often
// tries again and again.

import { Buffer } from 'node:buffer';

export type AccessReason = 'auth' | 'command' | 'key' | 'channel' | 'database';

export interface AccessEvent {
  readonly reason: AccessReason;
  readonly context: 'toplevel' | 'multi' | 'lua';
  /** The name of the command, key or channel, with a character a byte. */
  readonly object: string;
  readonly userName: string;
  /** As CLIENT LIST shows the client. */
  readonly clientLine: string;
}

export interface AccessEntry extends AccessEvent {
  readonly id: number;
  readonly count: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
}

/** An event within this time of the last one like it belongs to its entry. */
const sameForMs = 60_000;
/** A client may have a name of many megabytes. */
const clientLineMax = 4096;
/** So many of the newest entries are compared. */
const comparedMax = 10;

export class AccessLog {
  readonly #lengthMax: () => number;
  readonly #nowMs: () => number;
  #entries: readonly AccessEntry[] = [];
  #nextId = 0;
  /** All events since the start or CONFIG RESETSTAT, for INFO. */
  readonly counts: Record<AccessReason, number> = {
    auth: 0,
    command: 0,
    key: 0,
    channel: 0,
    database: 0,
  };

  /** `lengthMax` is called for each event, because it may change while the server runs. */
  constructor(lengthMax: () => number, nowMs: () => number) {
    this.#lengthMax = lengthMax;
    this.#nowMs = nowMs;
  }

  add(refusal: AccessEvent): void {
    const event = { ...refusal, clientLine: beginningOf(refusal.clientLine) };
    this.counts[event.reason] += 1;
    const nowMs = this.#nowMs();
    const like = this.#entries.slice(0, comparedMax).find((entry) => isLike(entry, event, nowMs));
    const entry =
      like === undefined
        ? { ...event, id: this.#nextId++, count: 1, createdAtMs: nowMs, updatedAtMs: nowMs }
        : { ...like, clientLine: event.clientLine, count: like.count + 1, updatedAtMs: nowMs };
    const others = this.#entries.filter((each) => each !== like);
    this.#entries = [entry, ...others].slice(0, this.#lengthMax());
  }

  latest(count: number): readonly AccessEntry[] {
    return this.#entries.slice(0, count);
  }

  resetCounts(): void {
    for (const reason of Object.keys(this.counts) as AccessReason[]) this.counts[reason] = 0;
  }

  reset(): void {
    this.#entries = [];
  }
}

/** A string of its own: a slice would keep all of the text in memory. */
function beginningOf(text: string): string {
  if (text.length <= clientLineMax) return text;
  return Buffer.from(text.slice(0, clientLineMax)).toString();
}

function isLike(entry: AccessEntry, event: AccessEvent, nowMs: number): boolean {
  return (
    entry.reason === event.reason &&
    entry.context === event.context &&
    entry.object === event.object &&
    entry.userName === event.userName &&
    Math.abs(nowMs - entry.updatedAtMs) <= sameForMs
  );
}
