// Programs that were written against a release still compile. Such a program may build any object
// whose type is exported, so no field of these types may become required or disappear.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { breaksBetween } from '../released/api/breaks.js';
import { knownBreaks } from '../released/api/known-breaks.js';
import { type Exports, readExports } from '../released/api/shapes.js';
import { releasedTypes } from '../released/released-build.js';
import { runProgram } from './run-program.js';

const root = resolve(import.meta.dirname, '../../..');
const libraries = ['raft', 'resp', 'sqlite-sm'];

/**
 * Fields of objects that only the library makes. They were added before 0.5.0, whose programs read
 * them without a check, so making them optional would break those.
 */
const addedByLibrary = [
  'hasCountedKeys',
  'isOfServerCommand',
  'shortage',
  'counts.evicted',
  'counts.evictedScripts',
  'counts.expiredElements',
];

/** `Breaks` is the union of the paths of all broken fields, three levels deep. */
const comparison = `
type RequiredKeys<T> = { [K in keyof T]-?: {} extends Pick<T, K> ? never : K }[keyof T];
type Inner<T> = NonNullable<T> extends readonly (infer Item)[] ? Item : NonNullable<T>;
// Instances of classes have private fields, and come from the library.
type IsPlain<T> = [T] extends [Function | Uint8Array | Error] ? false
  : [T] extends [object] ? ([Pick<T, keyof T>] extends [T] ? true : false) : false;
type Breaks<Old, New, Path extends string, Depth extends 0[] = []> =
  Depth['length'] extends 3 ? never : IsPlain<Old> extends false ? never
  : | \`\${Path}.\${Exclude<RequiredKeys<New>, RequiredKeys<Old>> & string} is required\`
    | \`\${Path}.\${Exclude<keyof Old, keyof New> & string} is gone\`
    | { [K in keyof Old & keyof New & string]:
          Breaks<Inner<Old[K]>, Inner<New[K]>, \`\${Path}.\${K}\`, [...Depth, 0]>
      }[keyof Old & keyof New & string];
type Added = \`\${string}.\${'${addedByLibrary.join("' | '")}'} is required\`;
declare function none<Found extends Added>(): Found;
`;

/** The types that a library exports, with `any` for a type parameter. */
function exportedTypes(folder: string): string[] {
  const read = (path: string): string => fs.readFileSync(join(folder, path), 'utf8');
  const paths = fs.readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const declarations = paths
    .filter((path) => path.endsWith('.d.ts'))
    .map(read)
    .join('');
  const lists = [...read('index.d.ts').matchAll(/^export (type )?\{([^}]*)\}/gm)];
  return lists
    .flatMap(([, areTypes, list]) =>
      list!.split(',').filter((name) => name.trim() !== '' && (areTypes || /\btype /.test(name))),
    )
    .map((item) => {
      const words = item.replace(/\btype /, '').match(/\w+/g)!;
      const generic = new RegExp(`\\b(?:interface|type|class) ${words[0]}<([^>]*)>`);
      const parameters = generic.exec(declarations)?.[1]?.split(',');
      return words.at(-1) + (parameters ? `<${parameters.map(() => 'any')}>` : '');
    });
}

function comparingProgram(types: string): string {
  const lines = libraries.flatMap((library, at) => {
    const names = exportedTypes(join(types, library));
    assert(names.length > 0, `holt/${library} exports no types`);
    return [
      `import type * as old${at} from '${types}/${library}/index.js';`,
      `import type * as new${at} from 'holt/${library}';`,
      ...names.map((name) => `none<Breaks<old${at}.${name}, new${at}.${name}, '${name}'>>();`),
    ];
  });
  return comparison + lines.join('\n');
}

describe('Programs in TypeScript', () => {
  let present: Exports;
  before(() => {
    present = readExports(join(root, 'dist'));
  });

  it('find every export of 0.15.0, with its type', () => {
    assert.deepEqual(breaksBetween(readExports(releasedTypes('0.15.0')), present), []);
  });

  for (const release of [
    '0.14.3',
    '0.16.0',
    '0.17.0',
    '0.19.0',
    '0.20.0',
    '0.20.1',
    '0.20.2',
    '0.21.0',
    '0.21.1',
    '0.22.0',
    '0.23.0',
    '0.23.1',
    '0.23.2',
  ] as const) {
    it(`find every export of ${release}, with its type [slow]`, () => {
      assert.deepEqual(breaksBetween(readExports(releasedTypes(release)), present), []);
    });
  }

  for (const release of ['0.1.0', 'cc2fc00', '0.5.0', '0.11.0'] as const) {
    it(`find every export of ${release}, with its type [slow]`, () => {
      const breaks = breaksBetween(readExports(releasedTypes(release)), present);
      assert.deepEqual(
        breaks.filter((each) => !knownBreaks.includes(each)),
        [],
      );
    });
  }

  for (const release of ['0.1.0', 'cc2fc00', '0.5.0', '0.14.3', '0.23.2'] as const) {
    it(`compile if they did with ${release} [slow]`, async () => {
      const types = releasedTypes(release);
      const project = join(types, '../programs');
      fs.mkdirSync(join(project, 'node_modules'), { recursive: true });
      fs.symlinkSync(root, join(project, 'node_modules/holt'));
      fs.writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
      fs.writeFileSync(join(project, 'types.ts'), comparingProgram(types));
      const example = fs.readFileSync(join(types, '../examples/counter.ts'), 'utf8');
      fs.writeFileSync(
        join(project, 'counter.ts'),
        example.replace("'../raft/index.js'", "'holt/raft'"),
      );
      const compilerOptions = {
        module: 'nodenext',
        target: 'es2023',
        types: ['node'],
        strict: true,
        noEmit: true,
        skipLibCheck: true,
        noErrorTruncation: true,
      };
      fs.writeFileSync(join(project, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
      const compiler = join(root, 'node_modules/typescript/bin/tsc');
      const options = { deadlineMs: 300_000 };
      const compiled = await runProgram(process.execPath, [compiler, '-p', project], options);
      assert.equal(compiled.code, 0, compiled.stdout);
    });
  }
});
