// Compare-and-set and compare-and-delete, by a string's value or by its digest.

import type { Buffer } from 'node:buffer';
import {
  type ErrorReply,
  errorReply,
  errors,
  type Reply,
  wrongArity,
} from '../../../../resp/internal.js';
import { stringPrices } from '../../../base/prices/types.js';
import { stringType } from '../../../base/type-codes.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { firstKey } from '../../../keyspace/command-api/table.js';
import { type KeyHead, typeColumn } from '../../../keyspace/key-head.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { xxh3 } from '../xxh3.js';

const digestLength = 16;

const notDigest = errorReply(`ERR must be exactly ${digestLength} hexadecimal characters`);
const notString = errorReply('ERR Key should be of string type if conditions are specified');
const notComparison = errorReply('ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE');

const comparisons = ['ifeq', 'ifne', 'ifdeq', 'ifdne'] as const;
export type Comparison = (typeof comparisons)[number];

export function parseComparison(option: Buffer): Comparison | undefined {
  return comparisons.find((word) => isWord(option, word));
}

/** A missing key equals nothing. */
export function compare(
  keyspace: Keyspace,
  head: KeyHead | undefined,
  comparison: Comparison,
  operand: Buffer,
): boolean | ErrorReply {
  const wantsEqual = comparison === 'ifeq' || comparison === 'ifdeq';
  if (head === undefined) return !wantsEqual;
  if (head[typeColumn] !== stringType) return errors.wrongType;
  const value = keyspace.strings.viewOf(head);
  if (comparison === 'ifeq' || comparison === 'ifne') {
    keyspace.budget.read(value.length);
    return value.equals(operand) === wantsEqual;
  }
  if (operand.length !== digestLength) return notDigest;
  return isWord(operand, digestOf(keyspace, value)) === wantsEqual;
}

function digestOf({ budget }: Keyspace, value: Buffer): string {
  budget.spend(stringPrices.digest + value.length / stringPrices.digestBytesPerStep);
  return xxh3(value).toString(16).padStart(digestLength, '0');
}

function digest(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const value = keyspace.strings.view(args[1]!);
  if (value === undefined) return null;
  return value === null ? errors.wrongType : digestOf(keyspace, value);
}

function delex(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (args.length !== 2 && args.length !== 4) return wrongArity('delex');
  const head = keyspace.findHead(args[1]!);
  if (head === undefined) return 0;
  if (args.length === 2) return deleteIf(keyspace, head, true);
  if (head[typeColumn] !== stringType) return notString;
  const comparison = parseComparison(args[2]!);
  if (comparison === undefined) return notComparison;
  return deleteIf(keyspace, head, compare(keyspace, head, comparison, args[3]!));
}

function delifeq(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const head = keyspace.findHead(args[1]!);
  if (head === undefined) return 0;
  return deleteIf(keyspace, head, compare(keyspace, head, 'ifeq', args[2]!));
}

function deleteIf(keyspace: Keyspace, head: KeyHead, isMet: boolean | ErrorReply): Reply {
  if (typeof isMet === 'object') return isMet;
  if (isMet) keyspace.remove(head);
  return Number(isMet);
}

export function comparisonArguments(facts?: { readonly since: string }): arg.Argument[] {
  return [
    arg.string('ifeq-value', { token: 'IFEQ', ...facts }),
    arg.string('ifne-value', { token: 'IFNE', ...facts }),
    arg.integer('ifdeq-digest', { token: 'IFDEQ', ...facts }),
    arg.integer('ifdne-digest', { token: 'IFDNE', ...facts }),
  ];
}

export const comparisonCommands = commandRows({ group: 'string', applyVersion: 11 }, [
  {
    name: 'delex',
    arity: -2,
    arguments: [arg.key(), arg.oneOf('condition', comparisonArguments(), arg.optional)],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'delete', 'variable_flags')],
    keyFlags: (args) => [args.slice(2).some(parseComparison) ? 'RW' : 'RM', 'delete'],
    since: '8.4.0',
    summary: 'Delete a key if its value or digest meets a condition.',
    complexity: 'O(N) for N bytes compared',
    run: delex,
    keyEvents: [],
  },
  {
    name: 'delifeq',
    arity: 3,
    arguments: [arg.key(), arg.string('value')],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RM', 'delete')],
    since: '-',
    summary: 'Delete a key if it has the given value.',
    complexity: 'O(N) for N bytes compared',
    run: delifeq,
    keyEvents: [],
  },
  {
    name: 'digest',
    arity: 2,
    arguments: [arg.key()],
    flags: ['readonly', 'fast'],
    keySpecs: [firstKey('RO', 'access')],
    since: '8.4.0',
    summary: 'Return the XXH3 hash of a string, for IFDEQ and IFDNE.',
    complexity: 'O(N) for N bytes in the string',
    run: digest,
  },
]);
