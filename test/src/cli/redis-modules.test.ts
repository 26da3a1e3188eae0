import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { readRedisConfig } from '../../../src/cli/start/redis-config.js';

function notesOn(...modules: string[]): string {
  const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-modules-'));
  const path = join(directory, 'redis.conf');
  const lines = [`dir "${directory}"`, ...modules.map((module) => `loadmodule ${module}`)];
  fs.writeFileSync(path, lines.join('\n'));
  try {
    return readRedisConfig(path).summary.join('\n');
  } finally {
    fs.rmSync(directory, { recursive: true });
  }
}

describe('loadmodule in a redis.conf', () => {
  it('is accepted for what Holt has built in', () => {
    assert.equal(notesOn('/lib/rejson.so', './redisearch.so', '"/a b/librejson.dylib"'), '');
    assert.equal(notesOn('libjson.so', 'libsearch.so', 'redisearch.Linux-x86_64.2.8.so'), '');
  });

  it('says what has no effect', () => {
    assert.match(notesOn('redisearch.so MAXSEARCHRESULTS 10'), /its arguments are ignored/);
    assert.match(notesOn('redisbloom.so'), /only Bloom filters/);
  });

  it('is refused for other modules', () => {
    assert.throws(() => notesOn('/rejson.d/redistimeseries.so'), /cannot load redistimeseries/);
  });
});
