// The changes that a person can make to a key.

import { type Bytes, shown } from '../bytes.js';
import type { Command, Connection } from '../connection.js';

export interface Edit {
  readonly title: string;
  readonly subject?: Bytes;
  readonly hint?: string;
  /** The present values by their labels. A deletion has none. */
  readonly fields: Readonly<Record<string, Bytes>>;
  /** Gets the new values of the fields, and throws if they are invalid. */
  readonly commands: (...values: Bytes[]) => Command[];
  /** Reads what the commands would overwrite, on the connection that watches. Throws to refuse. */
  readonly inspect?: (connection: Connection, ...values: Bytes[]) => Promise<Finding>;
  /** The key to show afterwards. */
  readonly leadsTo?: (...values: Bytes[]) => Bytes;
}

interface Finding {
  /** The person must confirm this before anything is written. */
  readonly question?: string;
  /** They follow the edit's own. */
  readonly commands?: readonly Command[];
}

/** What a new key of some type begins with. */
export interface FirstElement {
  readonly labels: readonly string[];
  readonly command: (key: Bytes, ...values: Bytes[]) => Command;
}

const expiryLabel = 'Seconds from now, or empty for no expiry';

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
    fields: { [expiryLabel]: seconds < 0 ? '' : `${seconds}` },
    commands: (text) => [expiryCommand(key, text)],
  };
}

function expiryCommand(key: Bytes, text: Bytes): Command {
  if (text.trim() === '') return ['PERSIST', key];
  // Zero or less would delete the key.
  if (!/^[1-9]\d*$/.test(text.trim())) throw new Error('Enter a whole number above 0.');
  return ['EXPIRE', key, text.trim()];
}

export function renaming(key: Bytes): Edit {
  return {
    title: 'Rename',
    subject: key,
    fields: { 'New name': key },
    commands: (name) => [['RENAME', key, name]],
    inspect: claimName,
    leadsTo: (name) => name,
  };
}

export function creation({ labels, command }: FirstElement): Edit {
  return {
    title: 'New key',
    fields: Object.fromEntries(['Key', ...labels, expiryLabel].map((label) => [label, ''])),
    commands: (key, ...values) => [
      command(key, ...values.slice(0, -1)),
      expiryCommand(key, values.at(-1)!),
    ],
    inspect: claimName,
    leadsTo: (key) => key,
  };
}

/** Refuses a name that is in use. The watch covers a key that is created before the write. */
async function claimName(connection: Connection, name: Bytes): Promise<Finding> {
  if (name === '') throw new Error('Enter a name for the key.');
  await connection.call('WATCH', name);
  if ((await connection.call('EXISTS', name)) === 0) return {};
  throw new Error(`The key ${shown(name)} exists. Choose another name, or delete it first.`);
}
