// Keys on their way to another group, as bytes: the arguments of an entry there.
//
// They come in batches, and a batch is a list of pieces. A key is a piece, with all that it has.
// Only a collection that is too long has its elements in several, and a string that would not fit
// into an entry its bytes. The last piece about a key counts.

import type { Buffer } from 'node:buffer';
import {
  double,
  packedReply,
  type Reply,
  type TaggedReply,
  unpackReply,
} from '../../../resp/internal.js';
import { type Element, makeElement, type NumberRange } from '../../base/element.js';
import { formOf } from '../../base/type-codes.js';
import { applyVersionMax } from '../../base/versions.js';
import type { Expiry } from '../../memory/entries.js';
import type { Keys } from '../../memory/keys.js';
import { collectionDefinitionOf } from '../../types/registry.js';

export type KeyPiece =
  | { readonly kind: 'string'; readonly head: MovedHead; readonly value: Uint8Array }
  /** More bytes of the string in the piece before this one, which is an earlier batch. */
  | {
      readonly kind: 'moreBytes';
      readonly head: MovedHead;
      readonly value: Uint8Array;
      /** The length of the whole string. */
      readonly length: number;
    }
  | { readonly kind: 'elements'; readonly head: MovedHead; readonly elements: readonly Element[] }
  /** More elements of the key in the piece before this one, maybe in an earlier batch. */
  | {
      readonly kind: 'moreElements';
      readonly head: MovedHead;
      readonly elements: readonly Element[];
    }
  /** Changes of a collection in earlier pieces: see `Collection.patch`. */
  | {
      readonly kind: 'patch';
      readonly head: MovedHead;
      readonly removed: readonly NumberRange[];
      readonly elements: readonly Element[];
    }
  | { readonly kind: 'removed'; readonly head: Pick<MovedHead, 'db' | 'name'> };

export interface MovedHead {
  readonly db: number;
  readonly name: Buffer;
  /** As in `keys`, with the encoding. */
  readonly type: number;
  /** The key's version at the source: a client may watch the key. */
  readonly version: number;
  readonly expiry: Expiry;
}

export function headOf(db: number, keys: Keys, entry: number, name: Buffer): MovedHead {
  const version = keys.entries.version(entry);
  return { db, name, type: keys.type(entry), version, expiry: keys.expiry(entry) };
}

/** `moreBytes` needs the feature `longRecords`, and `patch` the `patchVersion` of its type. */
const kindNumbers = {
  string: 1,
  elements: 2,
  moreElements: 3,
  removed: 4,
  moreBytes: 5,
  patch: 6,
} as const;

/** The bytes of a piece or an element besides names and values, roughly. */
export const headBytes = 48;

export function byteLengthOfElement({ name, value }: Element): number {
  return headBytes + name.length + (value?.length ?? 0);
}

export function packPieces(pieces: readonly KeyPiece[]): Buffer {
  return packedReply(pieces.map(replyOf));
}

/** Names and values are views. */
export function unpackPieces(bytes: Buffer): KeyPiece[] {
  return (unpackReply(bytes) as readonly Reply[][]).map(pieceOf);
}

/** The lowest apply version at which a group can store the pieces. */
export function applyVersionOfPieces(pieces: readonly KeyPiece[]): number {
  let version = 1;
  for (const piece of pieces) {
    if (!('elements' in piece)) continue;
    const definition = collectionDefinitionOf(piece.head.type);
    if (piece.kind === 'patch') version = Math.max(version, definition.patchVersion ?? Infinity);
    const form = formOf(piece.head.type);
    version = Math.max(version, definition.applyVersionOf(piece.elements, form));
  }
  return version;
}

/** Whether a group at this apply version can store the packed keys. */
export function canStoreKeys(applyVersion: number, packed: Buffer): boolean {
  return (
    applyVersion >= applyVersionMax || applyVersion >= applyVersionOfPieces(unpackPieces(packed))
  );
}

function replyOf(piece: KeyPiece): Reply {
  const { db, name } = piece.head;
  const number = kindNumbers[piece.kind];
  if (piece.kind === 'removed') return [number, db, name];
  const { type, version, expiry } = piece.head;
  const contents = 'value' in piece ? piece.value : piece.elements.map(replyOfElement);
  const more =
    piece.kind === 'moreBytes' ? [piece.length] : piece.kind === 'patch' ? [piece.removed] : [];
  return [number, db, name, type, version, expiry, contents as Reply, ...more];
}

function replyOfElement({ number, name, value, detail }: Element): Reply {
  return [number, name, value ?? null, detail === undefined ? null : double(detail)] as Reply;
}

function pieceOf(reply: readonly Reply[]): KeyPiece {
  const [number, db, name, type, version, expiry, contents, more] = reply;
  const head = { db, name, type, version, expiry } as MovedHead;
  switch (number) {
    case kindNumbers.string:
      return { kind: 'string', head, value: contents as Buffer };
    case kindNumbers.moreBytes:
      return { kind: 'moreBytes', head, value: contents as Buffer, length: more as number };
    case kindNumbers.elements:
      return { kind: 'elements', head, elements: (contents as Reply[][]).map(elementOf) };
    case kindNumbers.moreElements:
      return { kind: 'moreElements', head, elements: (contents as Reply[][]).map(elementOf) };
    case kindNumbers.patch: {
      const elements = (contents as Reply[][]).map(elementOf);
      return { kind: 'patch', head, removed: more as NumberRange[], elements };
    }
    case kindNumbers.removed:
      return { kind: 'removed', head };
    default:
      throw new Error(`A piece of a key is of kind ${number}`);
  }
}

function elementOf([number, name, value, detail]: readonly Reply[]): Element {
  return makeElement(
    number as number,
    name as Buffer,
    value === null ? undefined : (value as Buffer),
    detail === null ? undefined : (detail as TaggedReply & { readonly value: number }).value,
  );
}
