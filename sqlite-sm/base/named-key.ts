// A key with its database.

import type { Buffer } from 'node:buffer';
import { mapKeyOf } from './map-key.js';

export interface NamedKey {
  readonly db: number;
  readonly name: Buffer;
}

/** Tells the keys of all databases apart. */
export function idOfKey({ db, name }: NamedKey): string {
  return `${db} ${mapKeyOf(name)}`;
}
