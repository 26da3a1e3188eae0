// The last step of `npm run build`: bundles the programs that a server's start waits for.
//
// Node.js takes about a millisecond to load each of a server's 800 modules
// (docs/decisions/runtime.md#bundles).
// Dependencies stay in node_modules, and nothing is minified, so stack traces keep their names.
//
// The libraries also get CommonJS bundles, because Jest cannot `require` an ES module.

import fs from 'node:fs';
import { join, relative } from 'node:path';
import { build, type Plugin } from 'rolldown';
import { bundleLibraries } from './bundle-libraries.js';
import { precompile } from './precompile.js';
import { withoutPrivateGetters } from './private-getters.js';

const dist = join(import.meta.dirname, '..');
const bundles = join(dist, 'bundles');

/** Modules find their workers and assets relative to their own place in `dist/`. */
const relocate: Plugin = {
  name: 'relocate',
  transform: {
    filter: { code: 'import.meta' },
    handler(code, path) {
      if (/import\.meta(?!\.url)/.test(code)) this.error('A bundle supports only import.meta.url');
      // These are bundled too.
      if (/new URL\('\.\/((check|disk|fetch|link)-worker|worker-main)\.js'/.test(code)) return code;
      const place = JSON.stringify(relative(bundles, path));
      return code.replaceAll('import.meta.url', `new URL(${place}, import.meta.url).href`);
    },
  },
};

/** V8 keeps the source in memory, with two bytes per character if a single one needs them. */
const escapeToAscii: Plugin = {
  name: 'escape-to-ascii',
  renderChunk: (code) =>
    code.replace(/[\u0080-\uffff]/g, (character) => {
      return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
    }),
};

/**
 * Rolldown turns class declarations into variables. V8 then has to assume that they change, and
 * does not inline `new` and `instanceof`.
 */
const constantClasses: Plugin = {
  name: 'constant-classes',
  renderChunk: (code) => code.replace(/^var (?=[\w$]+ = class\b)/gm, 'const '),
};

const privateMethods: Plugin = {
  name: 'private-methods',
  transform: { filter: { code: 'get #' }, handler: withoutPrivateGetters },
};

fs.rmSync(bundles, { recursive: true, force: true });
// Workers are built apart, so that they get only the parts of shared modules that they use.
for (const [name, programs] of Object.entries({
  shared: ['main.js', 'quick-start.js', 'testing/server-main.js'],
  worker: ['server/threads/worker-main.js'],
  disk: ['disk/disk-worker.js'],
  check: ['disk/check-worker.js'],
  fetch: ['disk/fetch-worker.js'],
  link: ['group/search/link-worker.js'],
})) {
  await build({
    cwd: dist,
    input: programs.map((program) => join(dist, 'src', program)),
    platform: 'node',
    external: /^[^./]/,
    // No module is imported for its side effects.
    treeshake: { moduleSideEffects: false },
    plugins: [relocate, privateMethods, escapeToAscii, constantClasses],
    output: { dir: bundles, chunkFileNames: `${name}.js`, comments: false, minify: false },
  });
}
precompile(join(bundles, 'shared.js'));

// CommonJS, because starting Node's loader for ES modules would delay `holt cli`.
await build({
  cwd: dist,
  input: join(dist, 'src/cli/shell/index.js'),
  platform: 'node',
  external: /^[^./]/,
  treeshake: { moduleSideEffects: false },
  plugins: [relocate],
  output: { file: join(bundles, 'shell.cjs'), format: 'cjs', strict: true, comments: false },
});

await build({
  cwd: dist,
  input: {
    testing: join(dist, 'src/testing/index.js'),
    raft: join(dist, 'raft/index.js'),
    resp: join(dist, 'resp/index.js'),
    'sqlite-sm': join(dist, 'sqlite-sm/index.js'),
  },
  platform: 'node',
  external: /^[^./]/,
  plugins: [relocate],
  output: {
    dir: bundles,
    format: 'cjs',
    strict: true,
    entryFileNames: '[name].cjs',
    chunkFileNames: 'shared-[name].cjs',
    comments: false,
  },
});
await bundleLibraries(bundles);
// These declarations import nothing, so they hold for CommonJS too.
fs.copyFileSync(join(dist, 'src/testing/start.d.ts'), join(bundles, 'testing.d.cts'));
