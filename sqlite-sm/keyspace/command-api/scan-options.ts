// The arguments of SCAN, HSCAN, SSCAN and ZSCAN.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors, type Reply } from '../../../resp/internal.js';
import type { Element } from '../../base/element.js';
import { isMatchAll, matchesGlob } from '../../base/glob.js';
import { parseInteger } from '../../base/integers.js';
import { featuresAt } from '../../base/versions.js';
import type { Collection } from '../containers/collection-type.js';
import type { Keyspace } from '../keyspace.js';
import { isWord } from './arguments.js';

const invalidCursor = errorReply('ERR invalid cursor');

/** The COUNT that Redis uses by default. */
const scanRowsDefault = 10;
/** COUNT is a hint. This limit keeps a call within some milliseconds. */
export const scanRowsMax = 5000;

export interface ScanOptions {
  /** The number of names to examine. */
  readonly count: number;
  /** Whether the name matches MATCH. */
  readonly isWanted: (name: Uint8Array) => boolean;
  /** Undefined for any type. */
  readonly wantedType: Buffer | undefined;
  /** NOVALUES or NOSCORES. */
  readonly hasNoValues: boolean;
}

/** Options that only some of these commands have. */
export interface MoreScanOptions {
  readonly hasTypes?: boolean;
  readonly noValuesWord?: 'novalues' | 'noscores' | undefined;
}

/** Parses the options from `start` on. */
export function parseScanOptions(
  { budget }: Pick<Keyspace, 'budget'>,
  args: readonly Buffer[],
  start: number,
  { hasTypes = false, noValuesWord }: MoreScanOptions = {},
): ScanOptions | ErrorReply {
  let count = scanRowsDefault;
  let pattern: Buffer | undefined;
  let wantedType: Buffer | undefined;
  let hasNoValues = false;
  for (let i = start; i < args.length; i += 2) {
    const option = args[i] as Buffer;
    if (noValuesWord !== undefined && isWord(option, noValuesWord)) {
      hasNoValues = true;
      // Unlike the other options it has no argument.
      i--;
      continue;
    }
    const value = args[i + 1];
    if (value === undefined) return errors.syntax;
    if (isWord(option, 'count')) {
      const given = parseInteger(value);
      if (given === undefined) return errors.notInteger;
      if (given < 1) return errors.syntax;
      count = Math.min(Number(given), scanRowsMax);
    } else if (isWord(option, 'match')) {
      pattern = isMatchAll(value) ? undefined : value;
    } else if (hasTypes && isWord(option, 'type')) {
      wantedType = value;
    } else {
      return errors.syntax;
    }
  }
  const isWanted = (name: Uint8Array): boolean => {
    if (pattern === undefined) return true;
    budget.match(pattern, name);
    return matchesGlob(pattern, name);
  };
  return { count, isWanted, wantedType, hasNoValues };
}

/**
 * Redis reads a cursor with strtoul: a sign is allowed, and an empty text means 0. A cursor that is
 * not a number or does not fit into 64 bits is an error. One above every id is the end.
 */
export function parseCursor(text: Buffer): number | ErrorReply {
  const cursor = parseSignedCursor(text.toString('latin1'));
  if (cursor === undefined) return invalidCursor;
  // A negative number wraps around in C and is far above every id as well.
  if (cursor < 0n) return Number.MAX_SAFE_INTEGER;
  return Math.min(Number(cursor), Number.MAX_SAFE_INTEGER);
}

/**
 * One step of HSCAN, SSCAN or ZSCAN. The cursor is the number of the last element examined: see
 * SCAN. `replyOf` makes what is answered for an element.
 */
export function scanElements(
  { budget, isInScript, applyVersion }: Keyspace,
  collection: Collection,
  cursor: number,
  { count, isWanted }: ScanOptions,
  replyOf: (element: Element) => readonly Reply[],
): Reply {
  // A script cannot continue from a cursor, because cursors differ between replicas.
  const isWhole = isInScript && featuresAt(applyVersion).wholeScansInScripts;
  const limit = isWhole ? Number.POSITIVE_INFINITY : count;
  const found: Reply[] = [];
  let examined = 0;
  let last = 0;
  collection.walk(cursor + 1, (element) => {
    if (examined === limit) return false;
    examined++;
    last = element.number;
    if (!isWanted(element.name)) return true;
    for (const part of replyOf(element)) {
      if (isWhole) budget.copy(part instanceof Uint8Array ? part.length : 0);
      found.push(part);
    }
    return true;
  });
  return [String(examined < limit ? 0 : last), found];
}

/** Undefined unless the text is a cursor whose magnitude fits into 64 bits. */
export function parseSignedCursor(text: string): bigint | undefined {
  // The time of `BigInt` grows faster than the number of digits, so it gets at most 20.
  const digits = text.replace(/^[+-]?0*(?=\d)/, '');
  if (!/^\d{0,20}$/.test(digits)) return undefined;
  const magnitude = BigInt(digits);
  if (magnitude >= 2n ** 64n) return undefined;
  return text.startsWith('-') ? -magnitude : magnitude;
}
