// Gives a chunk of the bundle a code cache (`src/code-cache.ts`).
//
// Node.js can ship such a cache only for scripts. So the code moves into a script that consists of
// one function, and the module only passes it the imports and exports its results.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { basename } from 'node:path';
import { pathToFileURL } from 'node:url';
import { writeCodeCache } from '../src/code-cache.js';

// Rolldown writes each of these statements on one line.
const importLine = /^import .* from ".*";$/gm;
const exportLine = /^export \{.*\};$/m;
const importedName = /[\w$]+(?=,| \}| from ")/g;
const exportedName = /(?<=[{,] )[\w$]+/g;

export function precompile(chunk: string): void {
  const code = fs.readFileSync(chunk, 'latin1');
  const imports = code.match(importLine)!.join('\n');
  const [exports] = code.match(exportLine)!;
  const imported = imports.match(importedName)!;
  const exported = [...new Set(exports.match(exportedName))];
  for (const [, name] of code.matchAll(/^let ([\w$]+)/gm)) {
    assert(!exported.includes(name!), `Other chunks would not see changes of ${name}`);
  }
  assert(!/\bimport\(/.test(code), 'A script with a code cache cannot use import()');
  const body = code
    .replace(importLine, '')
    .replace(exportLine, '')
    .replaceAll('import.meta.url', '$url');

  const script = chunk.replace(/\.js$/, '-script.js');
  writeLines(script, [
    `(function ($url, $imports) { "use strict"; const { ${imported} } = $imports;`,
    body,
    `return { ${exported} }; })`,
  ]);
  writeCodeCache(pathToFileURL(script));
  writeLines(chunk, [
    imports,
    'import { loadScript as $load } from "../src/code-cache.js";',
    `const $run = $load(new URL("./${basename(script)}", import.meta.url)).runInThisContext();`,
    `const { ${exported} } = $run(import.meta.url, { ${imported} });`,
    exports,
  ]);
}

function writeLines(path: string, lines: readonly string[]): void {
  fs.writeFileSync(path, `${lines.join('\n')}\n`);
}
