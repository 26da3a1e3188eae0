// A module loader that makes the state machine count its function calls and loop iterations.
//
// It works on the compiler's output, where each statement begins a line.

import type { LoadHookSync } from 'node:module';

const counted = /\/dist\/(sqlite-sm|resp|lua)\//;
/** No variable of the state machine may hide it. */
const count = '++$work[0]';

export const load: LoadHookSync = (url, context, nextLoad) => {
  const loaded = nextLoad(url, context);
  if (!counted.test(url)) return loaded;
  const lines = String(loaded.source).split('\n').map(instrument);
  return { ...loaded, source: `const $work = globalThis.auditedWork; ${lines.join('\n')}` };
};

function instrument(original: string): string {
  if (/^\s*(\/\/|\/?\*)/.test(original)) return original;
  const line = original
    .replace(/\) => (?=[^{])/g, `) => !${count} ? 0 : `)
    .replace(/\) => \{/g, `) => { ${count};`);
  if (/^\s*(for|while) \(.*\)( \{)?$/.test(line)) {
    return line.replace(/( \{)?$/, ` if (!${count}); else$1`);
  }
  const isFunction = /^\s*(export |static |get |function\*? )*\*?#?\w+\(.*\) \{$/.test(line);
  return isFunction ? `${line} ${count};` : line;
}
