import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { loadScript, writeCodeCache } from '../../src/code-cache.js';

describe('The code cache', () => {
  let directory: string;
  let path: string;

  beforeEach(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-code-cache-'));
    path = join(directory, 'script.js');
    fs.writeFileSync(path, '6 * 7');
    writeCodeCache(pathToFileURL(path));
  });
  afterEach(() => fs.rmSync(directory, { recursive: true }));

  function assertIgnored(result = 42): void {
    const script = loadScript(pathToFileURL(path));
    assert.equal(script.cachedDataRejected, undefined, 'V8 was given the cache');
    assert.equal(script.runInThisContext(), result);
  }

  it('is accepted by a new process', () => {
    const program = `
      import { loadScript } from "${new URL('../../src/code-cache.js', import.meta.url)}";
      const script = loadScript(new URL("${new URL('../../bundles/shared-script.js', import.meta.url)}"));
      process.stdout.write(String(script.cachedDataRejected));`;
    const output = execFileSync(process.execPath, ['--input-type=module', '-e', program]);
    assert.equal(output.toString(), 'false');
  });

  it('is ignored after a change of the source that keeps its length', () => {
    fs.writeFileSync(path, '6 * 8');
    assertIgnored(48);
  });

  it('is ignored if it is damaged, empty or missing', () => {
    const cache = fs.readFileSync(`${path}.cache`);
    cache[cache.length - 20]! ^= 1;
    for (const contents of [cache, '']) {
      fs.writeFileSync(`${path}.cache`, contents);
      assertIgnored();
    }
    fs.rmSync(`${path}.cache`);
    assertIgnored();
  });

  it('is ignored on another kind of processor', () => {
    const { arch } = process;
    Object.defineProperty(process, 'arch', { value: 'other' });
    try {
      assertIgnored();
    } finally {
      Object.defineProperty(process, 'arch', { value: arch });
    }
  });
});
