// Commands of Redis that Holt does not have on purpose, each with an explanation. They are not in
// the command tables, so COMMAND does not show them.

import { type ErrorReply, errorReply } from '../../../resp/internal.js';
import { lowerCase } from './table.js';

export const replication = 'replicas agree by Raft and are not attached by clients';

const sentences: Readonly<Record<string, string>> = {
  failover: 'a leader that is stopped hands over by itself',
  migrate: 'keys cannot be moved by clients',
  replicaof: replication,
  slaveof: replication,
};

export const namesOfRefused: readonly string[] = Object.keys(sentences);

const ofSearch = { 'ft.add': 'documents are hashes or JSON documents, with their own commands' };

const replies = new Map(
  Object.entries({ ...sentences, ...ofSearch }).map(([name, sentence]) => [
    name,
    errorReply(`ERR ${name.toUpperCase()} is not supported: ${sentence}`),
  ]),
);

export function refusalOf(name: Buffer): ErrorReply | undefined {
  // A longer name need not be converted to a string.
  if (name.length > 16) return undefined;
  return replies.get(lowerCase(name));
}
