// The changes that a person can make to a key.

import type { Bytes } from '../bytes.js';
import type { Command } from '../connection.js';

export interface Edit {
  readonly title: string;
  readonly subject: Bytes;
  /** The present values by their labels. A deletion has none. */
  readonly fields: Readonly<Record<string, Bytes>>;
  /** Gets the new values of the fields, and throws if they are invalid. */
  readonly commands: (...values: Bytes[]) => Command[];
}

/** The size of a page of text, and of the largest value that can be edited. */
export const textBytesMax = 64 * 1024;

/** Empty if a value is too large. */
export function change(subject: Bytes, fields: Edit['fields'], commands: Edit['commands']): Edit[] {
  const fits = Object.values(fields).every(({ length }) => length <= textBytesMax);
  return fits ? [{ title: 'Edit', subject, fields, commands }] : [];
}

export function addition(
  key: Bytes,
  labels: string[],
  command: (...values: Bytes[]) => Command,
): Edit {
  const fields = Object.fromEntries(labels.map((label) => [label, '']));
  return { title: 'Add', subject: key, fields, commands: (...values) => [command(...values)] };
}

export function deletion(title: string, subject: Bytes, ...commands: Command[]): Edit {
  return { title, subject, fields: {}, commands: () => commands };
}

export function expiry(key: Bytes, seconds: number): Edit {
  return {
    title: 'Expiry',
    subject: key,
    fields: { 'Seconds from now, or empty for no expiry': seconds < 0 ? '' : `${seconds}` },
    commands: (text) => {
      if (text.trim() === '') return [['PERSIST', key]];
      // Zero or less would delete the key.
      if (!/^[1-9]\d*$/.test(text.trim())) throw new Error('Enter a whole number above 0.');
      return [['EXPIRE', key, text.trim()]];
    },
  };
}
