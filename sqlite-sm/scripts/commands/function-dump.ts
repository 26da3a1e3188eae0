// Libraries as a payload, in the format of Redis: FUNCTION DUMP and FUNCTION RESTORE.
//
//   opcode │ source │ opcode │ source … │ footer (rdb/footer.ts)

import { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, okReply, type Reply } from '../../../resp/internal.js';
import { NameMap } from '../../base/name-collections.js';
import { assertFitsRow } from '../../base/row-limit.js';
import { isWord } from '../../keyspace/command-api/arguments.js';
import { wrongSubcommand } from '../../keyspace/command-api/help.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { openPayload, payloadRefused, sealPayload } from '../../rdb/footer.js';
import { MalformedRdbError } from '../../rdb/rdb-errors.js';
import { RdbReader } from '../../rdb/reader.js';
import { RdbWriter } from '../../rdb/writer.js';
import { type Library, readLibrary } from '../../script-compiler/library.js';
import { chargeCopy, chargeFunctions, chargeNewLibrary } from './function-costs.js';
import { findDuplicate } from './function-refusals.js';

const libraryOpcode = 245;
/** As written by release candidates of Redis 7.0. */
const earlyOpcode = 246;
/** The version of the format in Redis 7.0, which was the first with functions. */
const dumpVersion = 10;
/** For the code of all libraries together: no command may hold up others for long. */
const stepsMax = 5_000_000;
/** The same for their texts, which may be compressed: as much as FUNCTION LOAD can bring. */
const sourceBytesMax = 64 * 1024 * 1024;

export function dump(keyspace: Keyspace): Reply {
  const writer = new RdbWriter();
  for (const library of keyspace.libraries.libraries.values()) {
    chargeCopy(keyspace, library);
    writer.byte(libraryOpcode);
    writer.string(Buffer.from(library.source, 'latin1'));
  }
  return sealPayload(writer.written, dumpVersion);
}

const policies = ['append', 'replace', 'flush'] as const;

export function restore(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const { libraries: store, applyVersion } = keyspace;
  const [, , payload, word] = args as [Buffer, Buffer, Buffer, Buffer?];
  if (args.length > 4) return wrongSubcommand('FUNCTION', args);
  const policy = word === undefined ? 'append' : policies.find((each) => isWord(word, each));
  if (policy === undefined) {
    return errorReply(
      'ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.',
    );
  }
  const contents = openPayload(payload, applyVersion);
  if (contents === undefined) return payloadRefused;
  const restored = readAll(keyspace, contents);
  if ('kind' in restored) return restored;
  const present = policy === 'flush' ? [] : [...store.libraries.values()];
  chargeFunctions(keyspace, present);
  const known = present.find(({ name }) => restored.has(name));
  if (policy === 'append' && known !== undefined) {
    return errorReply(`ERR Library ${known.name} already exists`);
  }
  const others = present.filter(({ name }) => !restored.has(name));
  const duplicate = findDuplicate(others, [...restored.values()]);
  if (duplicate !== undefined) return duplicate;
  store.replace([...others, ...restored.values()]);
  return okReply;
}

function readAll(keyspace: Keyspace, contents: Buffer): ReadonlyMap<string, Library> | ErrorReply {
  const isCorrected = keyspace.features.correctedLua;
  const bytesMax = isCorrected ? sourceBytesMax : Number.POSITIVE_INFINITY;
  const libraries = new NameMap<Library>();
  /** By the names of their functions, in lower case. */
  const owners = new NameMap<Library>();
  const reader = new RdbReader(contents, 0, (byteLength) =>
    keyspace.budget.spendFor('expandedLibraryByte', byteLength),
  );
  let steps = 0;
  let bytes = 0;
  while (!reader.isAtEnd) {
    const source = readSource(reader);
    if (typeof source !== 'string') return source;
    assertFitsRow(source.length);
    bytes += source.length;
    if (bytes > bytesMax) return errorReply(`ERR The libraries have more than ${bytesMax} bytes`);
    const library = readLibrary(source, isCorrected);
    if ('kind' in library) return library;
    chargeNewLibrary(keyspace, library);
    const { name, refusal } = library;
    if (libraries.has(name)) return errorReply(`ERR Library '${name}' already exists`);
    const names = library.functions.map((each) => each.name.toLowerCase());
    const rivals = new Set(names.flatMap((each) => owners.get(each) ?? []));
    const wrong = refusal ?? findDuplicate([...rivals], [library]);
    if (wrong !== undefined) return wrong;
    steps += library.steps;
    if (steps > stepsMax) {
      return errorReply(`ERR The libraries need more than ${stepsMax} steps`);
    }
    libraries.set(name, library);
    for (const each of names) owners.set(each, library);
  }
  return libraries;
}

function readSource(reader: RdbReader): string | ErrorReply {
  const opcode = reader.byte();
  if (opcode === earlyOpcode) return errorReply('ERR Pre-GA function format not supported');
  if (opcode !== libraryOpcode) return errorReply('ERR given type is not a function');
  try {
    return reader.string().toString('latin1');
  } catch (error) {
    if (!(error instanceof MalformedRdbError)) throw error;
    return errorReply('ERR Failed loading library payload');
  }
}
