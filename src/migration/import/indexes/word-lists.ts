// Reads and writes Holt's synonyms and dictionaries. Synonyms are lists of `membership`.
//
// These functions change the selected database. Each command may be sent twice.

import { isValidTerm, readMembership } from '../../../../sqlite-sm/internal.js';
import type { RawReply } from '../../../cluster/index.js';
import { DirectoryError } from '../../../disk/index.js';
import type { Caller } from '../follow/groups.js';
import { attempt } from './attempt.js';
import { type IndexName, synonymsIn, textsOf } from './source-indexes.js';

const termsPerCommand = 10_000;

export async function readSynonyms(holt: Caller, index: IndexName): Promise<string[]> {
  return synonymsIn(await dump(holt, 'FT.SYNDUMP', index));
}

export async function readDictionary(holt: Caller, dictionary: IndexName): Promise<string[]> {
  return textsOf(await dump(holt, 'FT.DICTDUMP', dictionary)) as string[];
}

/** Returns the first reason if Holt refuses some. */
export function addSynonyms(
  holt: Caller,
  { db, name }: IndexName,
  synonyms: readonly string[],
): Promise<string | undefined> {
  const groups = new Map<string, string[]>();
  for (const [term, group] of synonyms.map(readMembership)) {
    if (!groups.has(group)) groups.set(group, []);
    groups.get(group)!.push(term);
  }
  // Without the option, a first term of that name would be taken for it.
  const commands = [...groups].flatMap(([group, terms]) =>
    inChunks(['FT.SYNUPDATE', name, group, 'SKIPINITIALSCAN'], terms),
  );
  return sendAll(holt, db, commands);
}

/** Returns the first reason if Holt refuses some terms. */
export function changeDictionary(
  holt: Caller,
  { db, name }: IndexName,
  present: readonly string[],
  wanted: readonly string[],
): Promise<string | undefined> {
  return sendAll(holt, db, [
    ...inChunks(['FT.DICTDEL', name], without(present, wanted)),
    ...inChunks(['FT.DICTADD', name], without(wanted, present)),
  ]);
}

export function without(words: readonly string[], others: readonly string[]): string[] {
  const excluded = new Set(others);
  return words.filter((word) => !excluded.has(word));
}

async function dump(holt: Caller, command: string, { db, name }: IndexName): Promise<RawReply> {
  const reply = await attempt(holt, db, command, name);
  if (!(reply instanceof Error)) return reply;
  // A cluster of an earlier release has none.
  if (/is not supported|unknown command|does not know/.test(reply.message)) return [];
  throw new DirectoryError(`Holt refuses ${command}: ${reply.message}`);
}

/** A command with an invalid term is refused as a whole, so one of them is sent alone. */
function inChunks(head: readonly string[], all: readonly string[]): string[][] {
  const [terms, invalid] = [all.filter(isValidTerm), all.find((term) => !isValidTerm(term))];
  const commands = Array.from({ length: Math.ceil(terms.length / termsPerCommand) }, (_, at) =>
    head.concat(terms.slice(at * termsPerCommand, (at + 1) * termsPerCommand)),
  );
  return invalid === undefined ? commands : [...commands, [...head, invalid]];
}

async function sendAll(holt: Caller, db: number, commands: readonly string[][]) {
  let refusal: string | undefined;
  for (const words of commands) {
    const reply = await attempt(holt, db, ...words);
    if (reply instanceof Error) refusal ??= reply.message.replace(/^ERR /, '');
  }
  return refusal;
}
