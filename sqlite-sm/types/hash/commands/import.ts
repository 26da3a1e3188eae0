// HIMPORT SET, which replaces a key by a hash. https://redis.io/docs/latest/commands/himport-set/
//
// A client sends only the values, and its connection knows the names of the fields. The server puts
// each name before its value (src/frontend/commands/himport.ts), so the log needs no such state.

import type { Buffer } from 'node:buffer';
import { okReply, type Reply, wrongArity } from '../../../../resp/internal.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { hashType } from '../hash.js';

const importName = 'himport|set';
const firstFieldAt = 4;

/** `args`: its name, SET, the key, the name of the fieldset, and fields and values in turns. */
function importHash(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const fieldCount = (args.length - firstFieldAt) / 2;
  if (!Number.isInteger(fieldCount)) return wrongArity(importName);
  const hash = keyspace.create(args[2] as Buffer, hashType);
  hash.expect(fieldCount);
  for (let at = firstFieldAt; at < args.length; at += 2) {
    hash.set(args[at] as Buffer, args[at + 1] as Buffer);
  }
  keyspace.putInPlace(hash);
  return okReply;
}

export const hashImportCommands = commandRows({ group: 'hash', applyVersion: 22 }, [
  {
    name: importName,
    arity: -5,
    arguments: [arg.key(), arg.string('fieldset-name'), arg.string('value', arg.multiple)],
    flags: ['write', 'denyoom'],
    keySpecs: [{ flags: ['OW', 'update'], beginIndex: 2, lastKey: 0, keyStep: 1, limit: 0 }],
    since: '8.10.0',
    summary: 'Replace a key by a hash that has the fields of a prepared fieldset.',
    complexity: 'O(N) for N fields',
    run: importHash,
    keyEvents: ['hset'],
  },
]);
