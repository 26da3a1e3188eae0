import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join, resolve } from 'node:path';
import { breaksBetween } from './breaks.js';
import { reportOf } from './report.js';
import { type Exports, readExports } from './shapes.js';

const dist = resolve(import.meta.dirname, '../../..');

function exportsOf(declarations: string): Exports {
  const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-exports-'));
  try {
    fs.mkdirSync(join(directory, 'resp'));
    fs.writeFileSync(join(directory, 'resp/index.d.ts'), `${declarations}\nexport {};`);
    return readExports(directory);
  } finally {
    fs.rmSync(directory, { recursive: true });
  }
}

describe('The exports of the package', () => {
  it('are those of the report. HOLT_REWRITE=1 updates it', () => {
    const path = join(dist, '../test/released/api/report.txt');
    const report = reportOf(readExports(dist));
    if (process.env.HOLT_REWRITE === '1') fs.writeFileSync(path, report);
    assert.equal(report, fs.readFileSync(path, 'utf8'));
  });

  it('may grow, but neither give less nor demand more', () => {
    const released = exportsOf(`
      interface Inner { body: string; size: number }
      interface Options { name: string | number }
      export const reply: string, limit = 1;
      export class Copy {
        #private;
        constructor(options: Options, onEnd: () => void);
        read(): Inner[];
      }`);
    const present = exportsOf(`
      interface Inner { data: string; size: number | undefined }
      interface Options { name: string; port: number; host?: string }
      export const limit = 2, added: string;
      export class Copy {
        #private;
        constructor(options: Options);
        read(from: number, to?: number): Inner[];
      }`);
    assert.deepEqual(breaksBetween(released, present), [
      'Copy(onEnd) is gone',
      'Copy.read(from) is required',
      'Inner.body is gone',
      'Inner.size may be undefined',
      'Options.name does not take number',
      'Options.port is required',
      'holt/resp value reply is gone',
    ]);
  });
});
