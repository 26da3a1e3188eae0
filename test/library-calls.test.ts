import assert from 'node:assert/strict';
import fs from 'node:fs';

const root = new URL('../../', import.meta.url);
const read = (file: string) => fs.readFileSync(new URL(file, root), 'utf8');

/** Calls whose time may grow faster than their input. */
const calls = [
  /createRequire\(|\blazyPackage\b|from '(?!node:|\.)[^']+';/,
  /\bRegExp\(/,
  /\.normalize\(|\.localeCompare\(|\bIntl\.\w/,
  /import (?!\{ crc32 \}).* from 'node:zlib'/,
  /\bBigInt\((?:`|(?:text|digits|source|String|Buffer)\b)/,
];

describe('The list of calls into libraries', () => {
  it('names each file that makes one', () => {
    const list = read('docs/decisions/scripts.md');
    const files = ['lua', 'resp', 'sqlite-sm'].flatMap((folder) =>
      fs.readdirSync(new URL(folder, root), { recursive: true }).map((name) => `${folder}/${name}`),
    );
    const callers = files.filter((file) => {
      const source = file.endsWith('.ts') ? read(file) : '';
      return calls.some((call) => call.test(source));
    });
    assert(callers.includes('sqlite-sm/search/text/stems.ts'));
    const missing = callers.filter((file) => !list.includes(`\`${file}\``));
    assert.deepEqual(missing, []);
  });
});
