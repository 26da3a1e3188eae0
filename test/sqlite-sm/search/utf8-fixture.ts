// Commands and replies as Unicode text.

import { textOfBytes } from '../../../sqlite-sm/search/base/bytes.js';
import type { EngineHarness } from './engine-fixture.js';

function texts(reply: unknown): unknown {
  if (Array.isArray(reply)) return reply.map(texts);
  return typeof reply === 'string' ? textOfBytes(reply) : reply;
}

/** `options` are split at spaces. The index is `i`. */
export function ask(harness: EngineHarness, command: string, query: string, options = '') {
  const rest = `${options} DIALECT ${/DIALECT 3/.test(options) ? 3 : 2}`.trim().split(' ');
  return texts(harness.query(command, 'i', Buffer.from(query), ...rest)) as unknown[];
}

/** The keys of the hits in alphabetical order, or the error. */
export function found(harness: EngineHarness, query: string, options = ''): string {
  const reply = ask(harness, 'FT.SEARCH', query, `NOCONTENT LIMIT 0 99 ${options}`.trim());
  return Array.isArray(reply) ? reply.slice(1).sort().join(' ') : reply;
}

/** Writes hashes with the field `t`. */
export function store(harness: EngineHarness, documents: Record<string, string>): EngineHarness {
  for (const [key, text] of Object.entries(documents))
    harness.run('HSET', key, 't', Buffer.from(text));
  return harness;
}
