// The repository tests its own structure: what may import what, what may reach for effects, and
// that nothing is left lying about. Each failure says what to do instead.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { applyVersionMax, dataCommands, featureVersions } from '../sqlite-sm/internal.js';
import { serverCommands } from '../src/frontend/commands/index.js';
import { serverOptionTable } from '../src/options/options.js';
import { ownPaths } from './own-paths.js';

const root = resolve(import.meta.dirname, '../..');
const sourceFolders = [
  'lua',
  'resp',
  'raft',
  'sqlite-sm',
  'src',
  'cluster-scripts',
  'examples',
  'bench',
  'scripts',
];
/** The folders of `src/`, and the parts of its two subjects. Each may import only earlier levels. */
const serverLevels = [
  ['client', 'disk', 'object-store', 'options', 'statistics', 'threads', 'users'],
  ['backup/remote', 'cluster', 'link'],
  ['backup/schedule', 'datadir', 'metadata', 'migration/export', 'pubsub', 'transactions'],
  ['init', 'search', 'tooling'],
  ['config', 'frontend', 'group'],
  ['backup/offline', 'monitoring'],
  ['backup/archive', 'server'],
  ['backup/take', 'migration/import'],
  ['backup/restore', 'migration/load'],
  ['backup/undo', 'migration/export-file'],
  ['cli', 'testing'],
];
/**
 * Only the commands of `holt` use these. They have no `index.ts`, because a command is loaded when
 * it is called, and an index would make the start of a server load all of them.
 */
const commandFolders = [
  'backup/restore',
  'backup/take',
  'backup/undo',
  'migration/export-file',
  'migration/import',
  'migration/load',
  'tooling',
];
/** The same for `sqlite-sm/`. */
const machineLevels = [
  ['base'],
  ['memory', 'simd'],
  ['rdb', 'script-compiler', 'storage'],
  ['keyspace'],
  ['types'],
  ['feeds', 'generic-commands', 'redis-interop', 'scripts', 'search', 'sharding'],
  ['apply'],
  ['machine'],
];
/** The entry points of `sqlite-sm/` lie above its levels. Each builds on the earlier ones. */
const machineEntries = [['state-machine.ts'], ['compat'], ['index.ts'], ['internal.ts']];
const searchLevels = [
  ['base', 'word-changes.ts'],
  ['log-commands.ts', 'shapes', 'text'],
  ['schema'],
  ['expressions', 'query', 'vectors'],
  ['aggregate', 'graph', 'highlights'],
  ['contents'],
  ['documents'],
  ['indexing', 'matching'],
  ['commands', 'protocol.ts'],
  ['replica'],
];
/** Files of `sqlite-sm/` that use particular types by their nature. None switches on all types. */
const usersOfTypes: Readonly<Record<string, readonly string[]>> = {
  'compat/deprecated.ts': ['hash', 'stream', 'string'],
  'feeds/cold-values.ts': ['stream'],
  'feeds/definitions.ts': ['stream'],
  'feeds/delivery.ts': ['stream'],
  'feeds/values.ts': ['hash', 'json'],
  'generic-commands/sort.ts': ['hash', 'list', 'set', 'sorted-set'],
  'internal.ts': ['hash', 'json', 'stream', 'string'],
  'machine/key-index.ts': ['stream'],
  'redis-interop/import/replicated-commands.ts': ['sorted-set'],
  'scripts/script-calls.ts': ['stream'],
  'scripts/server-facts.ts': ['stream'],
  'search/documents/document-source.ts': ['hash', 'json'],
  'search/documents/read-context.ts': ['json'],
  'search/documents/stored-document.ts': ['hash'],
  'search/documents/stored-json.ts': ['json'],
  'search/replica/set-collector.ts': ['vector-set'],
  'search/replica/set-graphs.ts': ['vector-set'],
  'search/replica/set-indexer.ts': ['vector-set'],
  'search/schema/field-arguments.ts': ['json'],
  'types/sorted-set/commands/combinations.ts': ['set'],
};
const serverLayers = serverLevels.flat();
const foldersBelow = (name: string): string[] =>
  serverLevels
    .slice(
      0,
      serverLevels.findIndex((level) => level.includes(name)),
    )
    .flat();
/** Entered through their `index.ts`, and the public libraries through their `internal.ts`. */
const guardedFolders = [
  'lua',
  'resp',
  'raft',
  'raft/core',
  'raft/embedding',
  'raft/log',
  'raft/net',
  'raft/node',
  'sqlite-sm',
  ...serverLayers.filter((name) => !commandFolders.includes(name)).map((name) => `src/${name}`),
];

interface SourceFile {
  /** From the root, with forward slashes. */
  readonly path: string;
  readonly text: string;
  /** Without comments. */
  readonly code: string;
  /** Repository files and packages, as resolved. */
  readonly imports: readonly string[];
}

const files = [...sourceFolders, 'test'].flatMap((folder) => read(join(root, folder)));
const sources = files.filter((file) => !file.path.startsWith('test/'));

function read(folder: string): SourceFile[] {
  return ownPaths(folder)
    .filter((name) => /\.tsx?$/.test(name))
    .map((name) => {
      // An import does not say whether its file has JSX.
      const path = relative(root, join(folder, name)).replace(/x$/, '');
      const text = fs.readFileSync(join(folder, name), 'utf8');
      const code = text.replace(/\/\*[\s\S]*?\*\//g, '').replace(/^\s*\/\/.*$/gm, '');
      const found = code.matchAll(/(?:from\s+|import\s+|await import\()'([^']+)'/g);
      const imports = [...found].map(([, target]) =>
        target!.startsWith('.')
          ? relative(root, resolve(root, dirname(path), target!)).replace(/\.js$/, '.ts')
          : target!,
      );
      return { path, text, code, imports };
    });
}

/** A page without code blocks, generated parts, tables and the targets of links. */
function proseOf(page: string): string {
  return page
    .replace(/^( *)```[\s\S]*?^\1```$/gm, '')
    .replace(/<!-- begin (\w+) -->[\s\S]*?<!-- end \1 -->/g, '')
    .replace(/^ *\|.*$/gm, '')
    .replace(/\]\([^)]*\)/g, ']');
}

/** `raft/core/core.ts` is in `raft/core` and in `raft`. */
function isIn(path: string, folder: string): boolean {
  return path.startsWith(`${folder}/`);
}

/** What a folder may import besides itself; the first rule that fits a file counts. */
const layers: readonly { readonly folder: string; readonly may: readonly RegExp[] }[] = [
  { folder: 'lua', may: [/^node:buffer/] },
  // Browsers load it too.
  { folder: 'resp/text', may: [] },
  { folder: 'resp', may: [/^node:(assert|buffer)/] },
  { folder: 'raft/core', may: [/^node:assert/] },
  { folder: 'raft/log', may: [/^raft\//, /^node:(assert|path|zlib)/] },
  { folder: 'raft/net', may: [/^raft\//, /^node:(assert|crypto|zlib)/] },
  { folder: 'raft/embedding', may: [/^raft\//, /^node:(assert|path)/] },
  { folder: 'raft', may: [/^raft\//, /^node:/] },
  {
    folder: 'sqlite-sm',
    may: [
      /^(lua\/index|resp\/internal)\.ts$/,
      /^(better-sqlite3|re2js)$/,
      /^node:(assert|buffer|crypto|module|zlib)/,
    ],
  },
  {
    folder: 'src/monitoring/console/browser',
    may: [/^preact(\/hooks)?$/, /^resp\/text\/index\.ts$/, /\/wording\.ts$/],
  },
  // These two are loaded beside the bundle, so anything else of Holt would be loaded twice.
  { folder: 'src/object-store', may: [/^(@aws-sdk\/client-s3|age-encryption)$/, /^node:/] },
  { folder: 'src/backup/remote', may: [/^src\/object-store\//, /^node:/] },
  ...serverLayers.map((name) => ({
    folder: `src/${name}`,
    may: [
      ...foldersBelow(name).map((lower) => new RegExp(`^src/${lower}/`)),
      /^(resp|raft|sqlite-sm)\/internal\.ts$/,
      /^resp\/text\/index\.ts$/,
      ...(name === 'migration/load' ? [/^papaparse$/, /^@exodus\/bytes\//] : []),
      // The thread of the databases loads only what it needs.
      ...(name === 'disk' ? [/^(raft\/effects|sqlite-sm\/storage\/disk)\/index\.ts$/] : []),
      /^(pino|yargs|redis-parser)$/,
      /^node:/,
    ],
  })),
  { folder: 'src', may: [/^yargs(\/helpers)?$/, /^node:/] },
  {
    folder: 'cluster-scripts',
    may: [/^src\/client\/index\.ts$/, /^yargs/, /^node:/],
  },
  { folder: 'scripts', may: [/^rolldown$/, /^src\/(object-store\/|code-cache\.ts$)/, /^node:/] },
  {
    folder: 'examples',
    may: [/^(io)?redis$/, /^better-sqlite3$/, /^holt\/(raft|resp|sqlite-sm)$/, /^node:/],
  },
  {
    folder: 'bench',
    may: [
      /^(resp|raft|sqlite-sm)\/internal\.ts$/,
      /^cluster-scripts\/(?!main)/,
      /^src\/client\/index\.ts$/,
      /^(yargs.*|bullmq|ioredis|pg|playwright-core)$/,
      /^node:/,
    ],
  },
];

/** Each part of the folder imports only itself and parts of earlier levels, also for types. */
function assertLevels(folder: string, levels: readonly (readonly string[])[]): void {
  const partOf = (path: string): string => relative(folder, path).split('/')[0]!;
  const levelOf = (path: string): number =>
    levels.findIndex((level) => level.includes(partOf(path)));
  for (const { path, imports } of sources.filter((file) => isIn(file.path, folder))) {
    assert(levelOf(path) >= 0, `${path} is in no known folder: give it a level in this test`);
    for (const target of imports.filter((each) => isIn(each, folder))) {
      assert(
        partOf(target) === partOf(path) || levelOf(target) < levelOf(path),
        `${path} imports ${target}, which is not below it: hand it in from above`,
      );
    }
  }
}

describe('Architecture', () => {
  it('imports point down only', () => {
    for (const { path, imports } of sources) {
      const layer = layers.find(({ folder }) => isIn(path, folder));
      assert(layer, `${path} is in no known folder: give it a layer in this test`);
      for (const target of imports) {
        const isAllowed: boolean =
          isIn(target, layer.folder) || layer.may.some((pattern) => pattern.test(target));
        assert(
          isAllowed,
          `${path} imports ${target}, which ${layer.folder}/ may not: hand it in from above, or ` +
            'declare the interface that is needed where it is used',
        );
      }
    }
  });

  it('sqlite-sm has at most eight levels, and imports point down only', () => {
    assert(machineLevels.length <= 8);
    assertLevels('sqlite-sm', [...machineLevels, ...machineEntries]);
    const top = fs.readdirSync(join(root, 'sqlite-sm'), { withFileTypes: true });
    assert(top.filter((each) => each.isFile()).length <= 5, 'Put new files into a folder');
  });

  it('imports in sqlite-sm/search point down only', () => {
    assertLevels('sqlite-sm/search', searchLevels);
  });

  it('a data type is known only through the registry', () => {
    const typeOf = (path: string) => /^sqlite-sm\/types\/(?!shared\/)([^/]+)\//.exec(path)?.[1];
    for (const { path, imports } of sources) {
      if (path === 'sqlite-sm/types/registry.ts') continue;
      const used = new Set(imports.map(typeOf).filter((type) => type && type !== typeOf(path)));
      assert.deepEqual(
        [...used].sort(),
        usersOfTypes[relative('sqlite-sm', path)] ?? [],
        `${path} imports from the folder of a type: add a member to its definition instead`,
      );
    }
  });

  it('only the exports of sqlite-sm use its deprecated names', () => {
    const { text } = sources.find(({ path }) => path === 'sqlite-sm/compat/released-members.ts')!;
    const names = [...text.matchAll(/@deprecated.*\n +(?:get |readonly )?(\w+)/g)];
    assert(names.length > 0);
    const use = new RegExp(`(eyspace|ollection)\\.(${names.map(([, name]) => name).join('|')})\\b`);
    for (const { path, code, imports } of sources) {
      if (isIn(path, 'sqlite-sm/compat') || path === 'sqlite-sm/index.ts') continue;
      assert(!imports.some((each) => isIn(each, 'sqlite-sm/compat')), `${path} imports compat/`);
      assert.equal(use.exec(code)?.[0], undefined, `${path} uses a member that servers lack`);
    }
  });

  it('a folder is entered through its index', () => {
    for (const { path, imports } of sources) {
      for (const target of imports) {
        for (const folder of guardedFolders) {
          if (!isIn(target, folder) || isIn(path, folder)) continue;
          assert.match(
            target,
            /\/index\.ts$|^[^/]+\/internal\.ts$/,
            `${path} reaches into ${folder}/ for ${target}: import its entry point`,
          );
          break;
        }
      }
    }
  });

  it('imports form no circle', () => {
    const byPath = new Map(sources.map((file) => [file.path, file]));
    const done = new Set<string>();
    const visit = (path: string, trail: readonly string[]): void => {
      assert(!trail.includes(path), `Circle: ${[...trail, path].join(' → ')}`);
      if (done.has(path)) return;
      for (const target of byPath.get(path)?.imports ?? []) {
        if (byPath.has(target)) visit(target, [...trail, path]);
      }
      done.add(path);
    };
    for (const { path } of sources) visit(path, []);
  });

  it('lua, raft and sqlite-sm are handed their effects', () => {
    const effects =
      /from 'node:(fs|net|timers)|\b(Date|performance)\b[.(]|new Date\b|Math\.random|\bset(Timeout|Interval|Immediate)\(|\bprocess\./;
    for (const { path, code } of sources) {
      if (!['lua', 'raft', 'sqlite-sm'].some((folder) => isIn(path, folder))) continue;
      // `words.ts` reads the version of Unicode, which saved indexes record.
      if (
        /^(raft\/effects\/nodejs|sqlite-sm\/(storage\/driver|search\/text\/words)\.ts$)/.test(path)
      )
        continue;
      const found = effects.exec(code);
      assert.equal(found, null, `${path} reaches for ${found?.[0]}: take it from the constructor`);
    }
  });

  it('one file uses the internals of Node.js', () => {
    const internals = /\b(_handle|_tlsError|_(read|writ)ableState|verifyError|process\.binding)\b/;
    assert.deepEqual(
      sources.filter(({ code }) => internals.test(code)).map(({ path }) => path),
      ['raft/effects/nodejs-internals.ts'],
      'Move the use into that file, with a fallback',
    );
  });

  it('code asks for features, and the table of apply versions has no others', () => {
    const table = 'sqlite-sm/base/versions.ts';
    const comparison =
      /[aA]pplyVersion(\(\))? ([<>]=?|[=!]==) ([2-9]|\d\d)|[<>]=? featureVersions\./;
    const others = sources.filter(({ path }) => path !== table);
    for (const { path, code } of others) {
      assert.doesNotMatch(code.replaceAll('=>', ''), comparison, `${path}: ask \`featuresAt\``);
    }
    for (const [feature, version] of Object.entries(featureVersions)) {
      assert(version <= applyVersionMax, `${feature} needs a higher applyVersionMax`);
      const use = new RegExp(`[.']${feature}\\b`);
      assert(
        sources.some(({ code }) => use.test(code)),
        `The feature ${feature} is unused`,
      );
    }
  });

  it('packages are entered in few places', () => {
    // An example is an application, with dependencies of its own.
    const product = sources.filter(({ path }) => !path.startsWith('examples/'));
    for (const [name, most] of [
      ['better-sqlite3', 1],
      ['redis-parser', 2],
      ['pino', 3],
    ] as const) {
      const importers = product.filter(({ imports }) => imports.includes(name));
      assert(importers.length <= most, `${name} is imported by ${importers.map((f) => f.path)}`);
    }
  });

  it('nothing is left lying about', () => {
    for (const { path, text, code } of files) {
      if (path === 'test/architecture.test.ts') continue;
      assert.doesNotMatch(
        text,
        /\b(FIXME|TODO|XXX)\b/,
        `${path}: do it, or write it down elsewhere`,
      );
      assert.doesNotMatch(code, /\bdebugger\b|\b(it|describe)\.(only|skip)\b/, path);
      if (
        isIn(path, 'raft') ||
        isIn(path, 'sqlite-sm') ||
        isIn(path, 'resp') ||
        isIn(path, 'src')
      ) {
        assert.doesNotMatch(code, /\bconsole\./, `${path}: log through what is handed in`);
      }
      assert.doesNotMatch(code, /\bcatch\s*(\([^)]*\)\s*)?\{\s*\}/, `${path} swallows an error`);
      assert.doesNotMatch(
        path,
        /(^|\/)(utils?|helpers?|common|misc)\.ts$/,
        `${path}: name the file after what it holds`,
      );
    }
  });

  it('no line is wider than 100 columns', () => {
    const texts = new Map(sources.map(({ path, text }) => [path, text]));
    for (const folder of ['.', 'docs', ...sourceFolders]) {
      for (const name of fs.readdirSync(join(root, folder), {
        recursive: folder !== '.',
        encoding: 'utf8',
      })) {
        const path = join(folder, name);
        if (path.endsWith('.md'))
          texts.set(path, proseOf(fs.readFileSync(join(root, path), 'utf8')));
      }
    }
    assert(texts.has('README.md') && texts.has('docs/decisions/raft.md'));
    for (const [path, text] of texts) {
      for (const line of text.split('\n')) {
        const isDivisible = /\S\s+\S/.test(line.replace(/^\s*(\/\/|\*|-) /, ''));
        assert(line.length <= 100 || !isDivisible, `${path}: divide the line "${line.trim()}"`);
      }
    }
  });

  it('every source file is used', () => {
    const imported = new Set(files.flatMap(({ imports }) => imports));
    const entries =
      /^(src\/main|src\/testing\/server-main|src\/server\/threads\/worker-main|raft\/effects\/nodejs-(?:writer|watchdog)-worker|src\/disk\/(?:disk|check)-worker|src\/monitoring\/(?:console|page)\/browser\/main|src\/migration\/export\/export-worker|src\/backup\/(?:take\/backup|restore\/founding|schedule\/launcher)-process|cluster-scripts\/main|bench\/(?:(?:beyond-memory|failures|floor|group|load|soak)\/)?main|bench\/vectors\/waiting-client|src\/group\/search\/link-worker|(?:examples|scripts)\/.*|bench\/.*\.bench|.*\/index)\.ts$/;
    for (const { path } of sources) {
      assert(imported.has(path) || entries.test(path), `Nobody imports ${path}: delete it`);
    }
  });

  it('every command has a test', () => {
    const tests = files.filter(({ path }) => path.endsWith('.test.ts')).map(({ text }) => text);
    const all = tests.join('\n').toLowerCase();
    for (const { name } of [...dataCommands, ...serverCommands]) {
      const words = name.replace('|', `(?:', '| )`);
      assert.match(all, new RegExp(`['"\`\\s]${words}['"\`\\s]`), `No test names ${name}`);
    }
  });

  it('every option is in docs/options.md', () => {
    const page = fs.readFileSync(join(root, 'docs/options.md'), 'utf8');
    for (const name of Object.keys(serverOptionTable)) {
      assert(page.includes(`\`${name}\``), `docs/options.md lacks the option ${name}`);
    }
  });

  it('every command is in docs/commands.md', () => {
    const page = fs.readFileSync(join(root, 'docs/commands.md'), 'utf8');
    for (const { name } of [...dataCommands, ...serverCommands]) {
      assert(
        page.includes(`\`${name.split('|')[0]!.toUpperCase()}\``),
        `docs/commands.md lacks ${name}`,
      );
    }
  });
});
