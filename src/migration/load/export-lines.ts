// The lines of `holt export --format jsonl`, written and read. docs/loading.md has the format.

import { isUtf8 } from 'node:buffer';
import {
  databaseCount,
  openPayload,
  payloadOfTextValue,
  type RdbKey,
  sealPayload,
  type TextValue,
  textValueOf,
} from '../../../sqlite-sm/internal.js';
import type { Key } from '../import/target.js';
import { hashFieldsOf, isObject, membersOf, parseObject } from './json/text.js';
import { BadRow, quoted } from './report.js';

/** A line must fit into one string of V8. */
export const exportLineMax = 500 * 2 ** 20;
/** JSON takes up to six characters for a byte, and base64 four for three. */
const textBytesMax = 65 * 2 ** 20;
export const exportValueBytesMax = 256 * 2 ** 20;
const keyMembers = ['key', 'keyBase64', 'type', 'db', 'expiresAt', 'value'];

export function isExportLine(start: string): boolean {
  const first = start.trimStart().split('\n', 1)[0]!;
  const object = parseObject(first);
  // A long line is cut off here.
  if (object instanceof BadRow) return /^\{"(key|library)(Base64)?":/.test(first);
  if ('libraryBase64' in object) return true;
  if (typeof object.library === 'string') return object.library.startsWith('#!');
  return ('key' in object || 'keyBase64' in object) && 'type' in object && 'value' in object;
}

export function libraryLine(source: Buffer): string {
  const [name, text] = textOrBase64('library', source);
  return JSON.stringify({ [name]: text });
}

export function keyLine({ name, db, expiresMs, contents, version }: RdbKey): string {
  const value = contents.length <= textBytesMax ? textValueOf(contents) : undefined;
  const [member, key] = textOrBase64('key', name);
  const type = value?.type ?? 'dump';
  const head = JSON.stringify({ [member]: key, type, db: db || undefined, expiresAt: expiresMs });
  const json = value ? jsonOf(value) : `"${sealPayload(contents, version).toString('base64')}"`;
  return `${head.slice(0, -1)},"value":${json}}`;
}

function textOrBase64(member: string, bytes: Buffer): [member: string, text: string] {
  if (isUtf8(bytes)) return [member, bytes.toString()];
  return [`${member}Base64`, bytes.toString('base64')];
}

function jsonOf({ type, texts }: TextValue): string {
  if (type === 'json') return texts[0]!;
  if (type === 'string') return JSON.stringify(texts[0]);
  if (type === 'list' || type === 'set') return JSON.stringify(texts);
  const members: string[] = [];
  for (let at = 0; at < texts.length; at += 2) {
    const value = type === 'zset' ? texts[at + 1] : JSON.stringify(texts[at + 1]);
    members.push(`${JSON.stringify(texts[at])}:${value}`);
  }
  return `{${members.join(',')}}`;
}

/** Returns a key, or the source of a library. */
export function parseExportLine(line: string): Key | Buffer | BadRow {
  const object = parseObject(line);
  if (object instanceof BadRow) return object;
  const bytesOf = (member: string): Buffer | undefined => {
    const { [member]: text, [`${member}Base64`]: encoded } = object;
    if (typeof text === 'string') return Buffer.from(text);
    return typeof encoded === 'string' ? Buffer.from(encoded, 'base64') : undefined;
  };
  const name = bytesOf('key');
  if (name === undefined) return bytesOf('library') ?? new BadRow('it has no "key"');
  const unknown = Object.keys(object).find((member) => !keyMembers.includes(member));
  if (unknown !== undefined) {
    return new BadRow(
      `an export has no member ${quoted(unknown)}. Other files need --key-template`,
    );
  }
  const { type, value, db = 0, expiresAt } = object;
  if (!isIntegerIn(db, 0, databaseCount - 1)) return new BadRow('its "db" is not a database');
  if (expiresAt !== undefined && !isIntegerIn(expiresAt, 1, 2 ** 63)) {
    return new BadRow('its "expiresAt" is not a time in milliseconds');
  }
  if (typeof type !== 'string') return new BadRow('it has no "type"');
  const payload = payloadOf(type, value, line);
  if (payload === undefined) return new BadRow(`its "value" is not a valid ${quoted(type)}`);
  const expiresMs = expiresAt && Math.min(expiresAt, Number.MAX_SAFE_INTEGER);
  return { name, db, expiresMs, payload };
}

function isIntegerIn(value: unknown, min: number, max: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max;
}

function payloadOf(type: string, value: unknown, line: string): Buffer | undefined {
  if (type === 'dump' && typeof value === 'string') {
    const payload = Buffer.from(value, 'base64');
    return openPayload(payload) && payload;
  }
  const texts = textsOf(type, value, () => membersOf(line).get('value')!);
  if (!texts?.length) return undefined;
  return payloadOfTextValue({ type: type as TextValue['type'], texts });
}

function textsOf(type: string, value: unknown, json: () => string): string[] | undefined {
  const isString = (each: unknown): each is string => typeof each === 'string';
  if (type === 'json' && value !== undefined) return [json()];
  if (type === 'string' && isString(value)) return [value];
  if ((type === 'list' || type === 'set') && Array.isArray(value) && value.every(isString)) {
    return value;
  }
  if (!isObject(value)) return undefined;
  const isSortedSet = type === 'zset' && Object.values(value).every(Number.isFinite);
  return type === 'hash' || isSortedSet ? hashFieldsOf(json()) : undefined;
}
