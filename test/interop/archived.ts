// What the tests of the archive share.

import assert from 'node:assert/strict';
import { type Info, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { within } from './eventually.js';

/** Runs `holt`, expects this exit code, and returns all output. */
export async function holtExits(code: number, args: readonly string[], environment = {}) {
  const result = await runHolt(args, environment);
  assert.equal(result.code, code, result.stdout + result.stderr);
  return result.stdout + result.stderr;
}

export function archiveShows(
  server: ServerUnderTest,
  field: string,
  holds: (value: string) => boolean,
): Promise<Info> {
  return within(120_000, `${field} is as expected`, async () => {
    const info = await server.info('persistence');
    assert(holds(info.get(field)!), [...info].filter(([name]) => /^archive/.test(name)).join(' '));
    return info;
  });
}

export function archiveReaches(server: ServerUnderTest, ms = Date.now()): Promise<Info> {
  return archiveShows(server, 'archive_until_ms', (value) => Number(value) > ms);
}
