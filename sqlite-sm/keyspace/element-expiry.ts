// How the expiry of single elements is reported. Only hashes and sets have such elements.

import { codeOf } from '../base/type-codes.js';

export interface ElementExpiry {
  /** The keyspace event. */
  readonly event: string;
  /** The command that deletes the elements at a Redis replica. */
  readonly deletion: string;
}

const setCode = 4;
const ofFields: ElementExpiry = { event: 'hexpired', deletion: 'HDEL' };
const ofMembers: ElementExpiry = { event: 'sexpired', deletion: 'SREM' };

export function elementExpiryOf(storedType: number): ElementExpiry {
  return codeOf(storedType) === setCode ? ofMembers : ofFields;
}
