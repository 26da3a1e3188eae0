// The lists of field names that a client has prepared for HIMPORT SET.

import { type ErrorReply, errorReply, okReply, type Reply } from '../../../resp/internal.js';
import { NameMap } from '../../../sqlite-sm/internal.js';

/** Of one client. It also bounds how much longer a command gets when its fields are put in. */
export const fieldsetBytesMax = 4 * 1024 * 1024;
/** Approximate memory of a name besides its bytes. */
const nameBytes = 100;

const tooLarge = errorReply(
  `ERR the fieldsets of this connection would take more than ${fieldsetBytesMax} bytes`,
);
const repeatedField = errorReply('ERR duplicate field name in fieldset');
const noFieldset = errorReply('ERR no such fieldset');
const otherCount = errorReply('ERR value count does not match fieldset field count');

interface Fieldset {
  readonly fields: readonly Buffer[];
  readonly byteLength: number;
}

export class Fieldsets {
  /** By name, as latin1. */
  readonly #byName = new NameMap<Fieldset>();
  #byteLength = 0;

  copy(): Fieldsets {
    const copy = new Fieldsets();
    for (const [name, fieldset] of this.#byName) copy.#byName.set(name, fieldset);
    copy.#byteLength = this.#byteLength;
    return copy;
  }

  /** Replaces a fieldset of the same name. After an error, that one stays. */
  prepare(name: Buffer, fields: readonly Buffer[]): Reply {
    const byteLength = [name, ...fields].reduce((sum, each) => sum + nameBytes + each.length, 0);
    if (byteLength > fieldsetBytesMax) return tooLarge;
    const id = name.toString('latin1');
    const total = this.#byteLength + byteLength - (this.#byName.get(id)?.byteLength ?? 0);
    if (total > fieldsetBytesMax) return tooLarge;
    const distinct = new NameMap<true>();
    for (const field of fields) distinct.set(field.toString('latin1'), true);
    if (distinct.size < fields.length) return repeatedField;
    // Copies, because a view would keep the whole chunk that was received.
    this.#byName.set(id, { fields: fields.map((field) => Buffer.from(field)), byteLength });
    this.#byteLength = total;
    return okReply;
  }

  /** Returns whether it existed. */
  discard(name: Buffer): boolean {
    const fieldset = this.#find(name);
    if (fieldset === undefined) return false;
    this.#byName.delete(name.toString('latin1'));
    this.#byteLength -= fieldset.byteLength;
    return true;
  }

  /** Returns how many there were. */
  discardAll(): number {
    const { size } = this.#byName;
    this.#byName.clear();
    this.#byteLength = 0;
    return size;
  }

  /** Fields and values in turns. */
  pair(name: Buffer, values: readonly Buffer[]): Buffer[] | ErrorReply {
    const fields = this.#find(name)?.fields;
    if (fields === undefined) return noFieldset;
    if (fields.length !== values.length) return otherCount;
    return fields.flatMap((field, at) => [field, values[at] as Buffer]);
  }

  #find(name: Buffer): Fieldset | undefined {
    return name.length > fieldsetBytesMax ? undefined : this.#byName.get(name.toString('latin1'));
  }
}
