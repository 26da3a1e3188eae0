// Pages that are made from tables say what the tables say.
//
// `HOLT_REWRITE=1 npm test` writes them anew; look at the difference before you commit it.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { dataCommands } from '../sqlite-sm/index.js';
import { commandsOf, flagsOf } from '../src/cli/command-tree.js';
import { holtCommands } from '../src/cli/commands.js';
import { holtHelp } from '../src/frontend/commands/holt.js';
import { serverCommands } from '../src/frontend/commands/index.js';
import { metricFamilies, metricSections } from '../src/monitoring/metrics/index.js';
import { alerts } from './deploy/boards.js';
import { holtReference, subcommandReference } from './manual/cli-reference.js';
import { manualPages } from './manual/examples.js';
import { familyTable, metricTable } from './manual/metric-reference.js';
import { factTable, idleParameterTable, optionTable } from './manual/option-reference.js';
import { ownPaths } from './own-paths.js';

const root = resolve(import.meta.dirname, '../..');

/** The part of a page between its `begin` and `end` marks for `name`. */
function checkGenerated(path: string, name: string, expected: string): void {
  const absolute = join(root, path);
  const page = fs.readFileSync(absolute, 'utf8');
  const begin = `<!-- begin ${name} -->\n`;
  const end = `<!-- end ${name} -->`;
  const from = page.indexOf(begin) + begin.length;
  const to = page.indexOf(end);
  assert(from >= begin.length && to >= from, `${path} has no place for ${name}`);
  if (process.env.HOLT_REWRITE === '1') {
    fs.writeFileSync(absolute, page.slice(0, from) + expected + page.slice(to));
    return;
  }
  assert.equal(page.slice(from, to), expected, `${path} is not current: HOLT_REWRITE=1 npm test`);
}

const code = (name: string): string => `\`${name}\``;

function commandRows(): string {
  const commands = [
    ...dataCommands.map(({ name, group, module }) => ({ name, group: module ?? group })),
    ...serverCommands,
  ];
  const rows = [...new Set(commands.map(({ group }) => group))].sort().map((group) => {
    const names = commands
      .filter((command) => command.group === group)
      .map(({ name }) => name.split('|')[0]!.toUpperCase());
    return `| ${group} | ${[...new Set(names)].sort().map(code).join(', ')} |\n`;
  });
  return `| Family | Commands |\n|---|---|\n${rows.join('')}`;
}

function decisionTable(): string {
  const folder = join(root, 'docs/decisions');
  const names = fs.readdirSync(folder).filter((name) => name !== 'README.md');
  const rows = names.sort().map((name) => {
    const text = fs.readFileSync(join(folder, name), 'utf8');
    const [title, ...sections] = text.match(/(?<=^##? ).*/gm) ?? [];
    assert(sections.length > 0, `docs/decisions/${name} needs a section for each decision`);
    const links = sections
      .filter((heading) => heading !== 'Optimizations that did not pay')
      .map((heading) => `[${heading}](${name}#${anchorOf(heading)})`);
    return `| [${title}](${name}) | ${links.join(', ')} |\n`;
  });
  return `| Subject | Decisions |\n|---|---|\n${rows.join('')}`;
}

/** The files with such an ending, from the root. */
function filesEndingIn(ending: RegExp): string[] {
  const sources = ['cluster-scripts', 'lua', 'raft', 'resp', 'scripts', 'sqlite-sm', 'src'];
  const below = [...sources, 'bench', 'docs', 'examples', 'test'].flatMap((folder) =>
    ownPaths(join(root, folder)).map((name) => `${folder}/${name}`),
  );
  return [...fs.readdirSync(root), ...below].filter((name) => ending.test(name));
}

const pages = (): string[] => filesEndingIn(/\.md$/);

/** As GitHub makes it. */
function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\- ]/gu, '')
    .replaceAll(' ', '-');
}

function anchorsOf(text: string): string[] {
  return (text.match(/(?<=^#+ ).*/gm) ?? []).map(anchorOf);
}

/** What a page calls a file: `raft/node/node.ts`, `dist/bench/idle.bench.js`, or `core.ts` alone. */
const fileName =
  /`(?:node )?((?:[\w.-]+\/)*[\w.-]+\.(?:ts|md|js|svg)|(?:src|raft|test)\/[\w/-]+\/)`/g;

describe('Documentation', () => {
  it('names files that exist', () => {
    const sources = [
      'bench',
      'cluster-scripts',
      'examples',
      'lua',
      'raft',
      'resp',
      'sqlite-sm',
      'src',
      'test',
    ];
    const names = new Set(
      sources.flatMap((folder) => ownPaths(join(root, folder)).map((path) => basename(path))),
    );
    const missing: string[] = [];
    for (const page of pages()) {
      const text = fs.readFileSync(join(root, page), 'utf8');
      for (const [, name] of text.matchAll(fileName)) {
        const path = name!.replace(/^dist\/(.*)\.js$/, '$1.ts');
        const isThere = path.includes('/')
          ? [root, join(root, dirname(page))].some((from) => fs.existsSync(join(from, path)))
          : names.has(path) || fs.existsSync(join(root, path));
        if (!isThere) missing.push(`${page}: ${name}`);
      }
    }
    assert.deepEqual(missing, [], 'These pages name files that do not exist');
  });

  it('has links that lead somewhere', () => {
    for (const page of pages()) {
      const text = fs.readFileSync(join(root, page), 'utf8');
      for (const [, link] of text.matchAll(/\]\((?!https?:)([^)\s]+)\)/g)) {
        const [path, anchor] = link!.split('#') as [string, string?];
        const target = path === '' ? page : join(dirname(page), path);
        assert(fs.existsSync(join(root, target)), `${page} links to ${link}, which does not exist`);
        if (anchor === undefined) continue;
        const anchors = anchorsOf(fs.readFileSync(join(root, target), 'utf8'));
        assert(anchors.includes(anchor), `${page} links to ${link}, and there is no such heading`);
      }
    }
  });

  it('docs/README.md links to every page of the manual', () => {
    const index = fs.readFileSync(join(root, 'docs/README.md'), 'utf8');
    const names = manualPages.map((page) => basename(page)).filter((name) => name !== 'README.md');
    const missing = names.filter((name) => !index.includes(`](${name})`));
    assert.deepEqual(missing, []);
  });

  it('has the pages and sections that the source code refers to', () => {
    const reference = /(?<![\w/])(docs\/[\w/-]+(?:\.\w+)?)(?:#([\w-]+))?/g;
    const broken: string[] = [];
    for (const file of filesEndingIn(/\.[cm]?[jt]sx?$/)) {
      const text = fs.readFileSync(join(root, file), 'utf8');
      for (const [whole, path, anchor] of text.matchAll(reference)) {
        const target = join(root, path!);
        const isThere =
          fs.existsSync(target) &&
          (anchor === undefined || anchorsOf(fs.readFileSync(target, 'utf8')).includes(anchor));
        if (!isThere) broken.push(`${file}: ${whole}`);
      }
      // Decisions have headings, and no numbers.
      for (const [whole] of text.matchAll(/\bdecisions? \d+/gi)) broken.push(`${file}: ${whole}`);
    }
    assert.deepEqual(broken, []);
  });

  it('docs/commands.md lists the commands of the tables', () => {
    checkGenerated('docs/commands.md', 'commands', commandRows());
  });

  it('docs/cli.md lists the commands of the program, and those of HOLT', () => {
    const commands = commandsOf(holtCommands);
    checkGenerated('docs/cli.md', 'subcommands', subcommandReference(commands));
    const page = fs.readFileSync(join(root, 'docs/cli.md'), 'utf8');
    for (const [flag, { hidden }] of commands.flatMap((command) => [...flagsOf(command)])) {
      assert(hidden || page.includes(code(flag)), `docs/cli.md lacks ${flag}`);
    }
    const reference = holtReference(holtHelp, commands);
    checkGenerated('docs/cli.md', 'holt', reference);
    const { subcommands = {} } = serverCommands.find(({ name }) => name === 'holt')!;
    for (const name of Object.keys(subcommands).filter((each) => each !== 'help')) {
      assert(reference.includes(`HOLT ${name.toUpperCase()}`), `HOLT HELP lacks ${name}`);
    }
  });

  it('uses only flags that the commands of the program have', () => {
    const commands = commandsOf(holtCommands).slice(1);
    const unknown: string[] = [];
    for (const page of manualPages) {
      const text = fs.readFileSync(join(root, page), 'utf8').replaceAll('\\\n', '');
      for (const [, line] of text.matchAll(/(?:^|[` ])holt ([a-z][^`#|;&)\n]*)/gm)) {
        const command = commands.findLast(({ path }) => `${line} `.startsWith(`${path} `));
        // Text that only begins like a command, or a shell function that adds the subcommand.
        if (command === undefined || line!.includes('$@')) continue;
        const flags = line!.match(/(?<= )--[a-z-]+/g) ?? [];
        const wrong = flags.filter((flag) => flag !== '--help' && !flagsOf(command).has(flag));
        unknown.push(...wrong.map((flag) => `${page}: holt ${command.path} ${flag}`));
      }
    }
    assert.deepEqual(unknown, []);
  });

  it('docs/decisions/README.md lists all decisions', () => {
    checkGenerated('docs/decisions/README.md', 'decisions', decisionTable());
  });

  it('CHANGELOG.md has a date for every release but the newest', () => {
    const headings = fs.readFileSync(join(root, 'CHANGELOG.md'), 'utf8').match(/^## .*/gm)!;
    for (const heading of headings.slice(1))
      assert.match(heading, /^## [\d.]+ \(\d{4}-\d\d-\d\d\)$/);
  });

  it('docs/options.md lists the options of the table', () => {
    checkGenerated('docs/options.md', 'options', optionTable());
    checkGenerated('docs/options.md', 'facts', factTable());
    checkGenerated('docs/options.md', 'idle parameters', idleParameterTable());
  });

  it('docs/operations.md lists the alerts of their file', () => {
    const page = fs.readFileSync(join(root, 'docs/operations.md'), 'utf8');
    const expected = alerts.map(({ name, severity }) =>
      severity === 'critical' ? `**${code(name)}**` : code(name),
    );
    const listed = new Set(page.match(/\**`Holt[A-Z]\w+`\**/g));
    assert.deepEqual([...listed].sort(), expected.sort());
  });

  it('docs/metrics.md lists the metrics of the table', () => {
    checkGenerated('docs/metrics.md', 'metrics', metricTable());
    checkGenerated('docs/metrics.md', 'families', familyTable());
    const page = metricTable() + familyTable();
    for (const { name } of metricFamilies) assert.match(page, new RegExp(`\`${name}[{\`]`));
    for (const { name } of metricSections.flatMap(({ metrics }) => metrics)) {
      assert(name === '<others>' || page.includes(code(name)), `docs/metrics.md lacks ${name}`);
    }
  });
});
