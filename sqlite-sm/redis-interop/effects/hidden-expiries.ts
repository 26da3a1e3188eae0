// Keys and elements that expire while their slot is moving (keyspace/group-state/slot-moves.ts).
//
// Such a copy may be outdated: the slot's owner may have extended the key. So its expiry is sent
// only if this group then serves the slot, and still lacks the key or element.

import { Buffer } from 'node:buffer';
import { slotOf } from '../../base/slot.js';
import { stringType } from '../../base/type-codes.js';
import { elementExpiryOf } from '../../keyspace/element-expiry.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Word } from '../../types/shared/effects.js';

interface Expired {
  readonly db: number;
  readonly name: Buffer;
  readonly fields: readonly Buffer[];
}

const objectBytes = 150;

export class HiddenExpiries {
  byteLength = 0;
  readonly #keyspace: Keyspace;
  #all: Expired[] = [];

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  add(db: number, name: Buffer, fields: readonly Uint8Array[]): void {
    const slot = slotOf(db, name);
    const { incoming, outgoing } = this.#keyspace.slotMoves;
    const ranges = [...incoming, ...outgoing].flatMap(({ slots }) => slots);
    // Otherwise it only waits to be purged.
    if (!ranges.some(([first, last]) => slot >= first && slot <= last)) return;
    this.#all.push({ db, name: Buffer.from(name), fields: fields.map((it) => Buffer.from(it)) });
    for (const { length } of [name, ...fields]) this.byteLength += objectBytes + length;
  }

  /** After a step of a move. Gives the deletions for the slots that are served now. */
  release(send: (db: number, words: readonly Word[]) => void): void {
    const { ownedSlots, databases, collections } = this.#keyspace;
    this.byteLength = 0;
    for (const { db, name, fields } of this.#all.splice(0)) {
      const keys = databases.all[db]!;
      const entry = keys.find(name);
      if (!ownedSlots.has(slotOf(db, name))) this.add(db, name, fields);
      else if (entry < 0) send(db, ['DEL', name]);
      else if (fields.length > 0 && keys.type(entry) !== stringType) {
        collections.use(keys, entry);
        const value = collections.at(keys, entry);
        if (value.expiryOf === undefined) continue;
        const absent = fields.filter((each) => value.expiryOf?.(each) === undefined);
        const { deletion } = elementExpiryOf(keys.type(entry));
        if (absent.length > 0) send(db, [deletion, name, ...absent]);
      }
    }
  }
}
