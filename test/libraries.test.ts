// The README of each library explains what the library exports, and shows code that runs.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join, resolve } from 'node:path';

const root = resolve(import.meta.dirname, '../..');
const read = (path: string) => fs.readFileSync(join(root, path), 'utf8');

for (const [library, example] of [
  ['raft', 'examples/counter.ts'],
  ['resp', 'examples/resp-server.ts'],
  ['sqlite-sm', 'examples/state-machine.ts'],
] as const) {
  describe(`The README of holt/${library}`, () => {
    const readme = read(`${library}/README.md`);

    it(`shows code of ${example}, which compiles and is tested`, () => {
      const blocks = [...readme.matchAll(/```ts\n(.*?)```/gs)].map(([, code]) => code!);
      assert(blocks.length >= 2, `Only ${blocks.length} blocks of code were found`);
      for (const code of blocks) {
        assert(read(example).includes(code), `${example} does not have:\n${code}`);
      }
    });

    it('has every name that is exported and not deprecated', () => {
      const lists = read(`${library}/index.ts`).matchAll(/^export (?:type )?\{(.*?)\}/gms);
      const names = [...lists].flatMap(([, list]) => list!.match(/\b(?!type\b)\w+/g)!);
      assert(names.length >= 10, `Only ${names.length} names were found`);
      const missing = names.filter((name) => !new RegExp(`\\b${name}\\b`).test(readme));
      assert.deepEqual(missing, []);
    });
  });
}
