// BF.SCANDUMP and BF.LOADCHUNK: a Bloom filter in chunks (../chunks.ts).

import { Buffer } from 'node:buffer';
import { errorReply, errors, okReply, type Reply } from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { bloomType } from '../bloom-filter.js';
import { chunkAfter, headerIterator, locate, readHeader } from '../chunks.js';
import { problemOf, problemTexts } from '../shape.js';
import { notFound, row, save } from './rows.js';

/** Copying it holds up other clients for about a millisecond. */
const chunkBytesMax = 4 * 1024 * 1024;

const notNumeric = errorReply('ERR Second argument must be numeric');
const badData = errorReply('ERR received bad data');
const noSubFilter = errorReply('ERR invalid offset - no link found');
const longChunk = errorReply('ERR invalid chunk - Too big for current filter');

function scandump(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const iterator = parseInteger(args[2]!);
  if (iterator === undefined || iterator < 0) return notNumeric;
  const filter = keyspace.read(args[1]!, bloomType);
  if (filter === null) return errors.wrongType;
  if (filter === undefined) return notFound;
  return chunkAfter(filter, Number(iterator), chunkBytesMax) ?? [0, Buffer.alloc(0)];
}

function loadchunk(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [, name, text, chunk] = args as [Buffer, Buffer, Buffer, Buffer];
  const iterator = parseInteger(text);
  if (iterator === undefined) return notNumeric;
  const filter = keyspace.edit(name, bloomType);
  if (filter === null) return errors.wrongType;
  if (iterator === headerIterator) return loadHeader(keyspace, name, chunk);
  if (filter.count === 0) return notFound;
  const offset = Number(iterator) - headerIterator - chunk.length;
  if (offset < 0) return badData;
  const place = locate(filter, offset);
  if (place === undefined) return noSubFilter;
  if (chunk.length > place[1]) return longChunk;
  filter.bytes.write(place[0], chunk);
  save(keyspace, filter);
  return okReply;
}

function loadHeader(keyspace: Keyspace, name: Buffer, header: Buffer): Reply {
  const read = readHeader(header);
  if (read === undefined) return badData;
  const problem = problemOf(...read);
  if (problem === 'damaged') return badData;
  if (problem !== undefined) return errorReply(`ERR ${problemTexts[problem]}`);
  const filter = keyspace.replace(name, bloomType);
  filter.create(read[0]);
  save(keyspace, filter);
  return okReply;
}

export const dumpingCommands = [
  row('read', 'slow', {
    name: 'bf.scandump',
    arity: 3,
    arguments: [arg.key(), arg.integer('iterator')],
    summary: 'Return the next chunk of a Bloom filter.',
    complexity: 'O(N) for the N bytes of the chunk',
    run: scandump,
  }),
  row('write', 'slow', {
    name: 'bf.loadchunk',
    arity: 4,
    arguments: [arg.key(), arg.integer('iterator'), arg.string('data')],
    summary: 'Store a chunk that BF.SCANDUMP has returned.',
    complexity: 'O(N) for the N bytes of the chunk',
    run: loadchunk,
  }),
];
