// Sends whole keys to the coordinator and back, in the format that slot moves use.

import { Buffer } from 'node:buffer';
import { copyElement, type Element } from '../../base/element.js';
import type { NamedKey } from '../../base/named-key.js';
import { stringType } from '../../base/type-codes.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Keys } from '../../memory/keys.js';
import { putPieces } from '../moves/arrived-keys.js';
import {
  headOf,
  type KeyPiece,
  type MovedHead,
  packPieces,
  unpackPieces,
} from '../moves/moved-keys.js';

/**
 * The most bytes that a participant sends for one batch. All other batches wait while they are
 * copied, which takes about a tenth of a second if the elements are short.
 */
export const contentBytesMax = 8 * 1024 * 1024;
/** What a key or an element counts besides its bytes. */
export const headBytes = 48;

export class TooMuchContentError extends Error {}

/** Collects keys as they are now. A key that does not exist is a piece, too. */
export class ContentPacker {
  readonly #keyspace: Keyspace;
  readonly #pieces: KeyPiece[] = [];
  #bytesLeft: number;

  constructor(keyspace: Keyspace, bytesMax: number) {
    this.#keyspace = keyspace;
    this.#bytesLeft = bytesMax;
  }

  /**
   * Returns the bytes that the key counts. Throws `TooMuchContentError`, before it has copied more
   * than the limit.
   */
  add(key: NamedKey): number {
    const before = this.#bytesLeft;
    this.#pieces.push(this.#pieceOf(key));
    return before - this.#bytesLeft;
  }

  pack(): Buffer {
    return packPieces(this.#pieces);
  }

  #pieceOf({ db, name }: NamedKey): KeyPiece {
    const keys = this.#keyspace.databases.all[db] as Keys;
    const entry = keys.find(name);
    this.#spend(name.length);
    if (entry < 0) return { kind: 'removed', head: { db, name } };
    const head = headOf(db, keys, entry, name);
    if (head.type !== stringType) {
      return { kind: 'elements', head, elements: this.#elementsOf(keys, entry) };
    }
    this.#spend(keys.stringLength(entry));
    return { kind: 'string', head, value: Buffer.from(keys.blocks.peekValue(entry)) };
  }

  #elementsOf(keys: Keys, entry: number): Element[] {
    const collection = this.#keyspace.collections.at(keys, entry);
    if (collection.count * headBytes > this.#bytesLeft) throw new TooMuchContentError();
    const elements: Element[] = [];
    collection.walk(Number.NEGATIVE_INFINITY, (element) => {
      this.#spend(element.name.length + (element.value?.length ?? 0));
      elements.push(copyElement(element));
      return true;
    });
    return elements;
  }

  #spend(byteLength: number): void {
    this.#bytesLeft -= headBytes + byteLength;
    if (this.#bytesLeft < 0) throw new TooMuchContentError();
  }
}

/**
 * The version of a key at the coordinator, until a command changes it in a way that WATCH notices.
 * XREADGROUP and XACK, for example, do not.
 */
export const unchangedVersion = 0;

/** Puts the keys of `ContentPacker.pack` into the coordinator's scratch keyspace. */
export function putCopies(keyspace: Keyspace, packed: Buffer): void {
  putWithVersions(keyspace, packed, () => unchangedVersion);
}

/** Replaces keys by those of `ContentPacker.pack`. They get new versions, as after any write. */
export function putContents(keyspace: Keyspace, packed: Buffer): void {
  const keepsVersions = keyspace.features.twoPhaseKeepsVersions;
  const pieces = putWithVersions(keyspace, packed, ({ db, name, version }) => {
    const keys = keyspace.databases.all[db] as Keys;
    const entry = keepsVersions && version === unchangedVersion ? keys.find(name) : -1;
    return entry < 0 ? keyspace.numbers.draw() : keys.entries.version(entry);
  });
  for (const { kind, head } of pieces) {
    keyspace.onNewElements(head.db, head.name);
    if (kind === 'removed') noteRemoval(keyspace, head);
  }
}

/** A key that was created and deleted again has changed for clients, although the state has not. */
function noteRemoval({ databases, undo }: Keyspace, { db, name }: NamedKey): void {
  const touch = { keys: databases.all[db]!, name, kind: 'removed', expiresMs: null } as const;
  undo.push({ describe: () => touch, undo: () => {}, settle: () => {} });
}

function putWithVersions(
  keyspace: Keyspace,
  packed: Buffer,
  versionOf: (head: MovedHead) => number,
): readonly KeyPiece[] {
  const pieces = unpackPieces(packed).map((piece) =>
    piece.kind === 'removed'
      ? piece
      : { ...piece, head: { ...piece.head, version: versionOf(piece.head) } },
  );
  putPieces(keyspace, pieces);
  return pieces;
}
