// Copies the parts of the S3 and age libraries that Holt uses into the package, so that users get
// the tested versions, whatever Node.js their later releases require
// (docs/decisions/backups.md#object-storage).

import fs from 'node:fs';
import { join } from 'node:path';
import { build } from 'rolldown';
import { ageExports, s3Exports } from '../src/object-store/index.js';

export async function bundleLibraries(directory: string): Promise<void> {
  for (const [name, library, names] of [
    ['s3', '@aws-sdk/client-s3', s3Exports],
    ['age', 'age-encryption', ageExports],
  ] as const) {
    const input = join(import.meta.dirname, `${name}-entry.js`);
    await build({
      input,
      platform: 'node',
      // Unused code can be left out only from ES modules.
      resolve: { mainFields: ['module', 'main'], conditionNames: ['module', 'import', 'node'] },
      plugins: [
        {
          name: 'entry',
          resolveId: { filter: { id: /-entry\.js$/ }, handler: (id) => (id === input ? id : null) },
          load: { filter: { id: input }, handler: () => `export { ${names} } from "${library}";` },
        },
      ],
      output: {
        file: join(directory, `${name}.cjs`),
        format: 'cjs',
        strict: true,
        codeSplitting: false,
        comments: false,
        postFooter: ({ moduleIds }) => licensesOf(moduleIds),
      },
    });
  }
}

/** A comment with the name, version and license of each package in a bundle. */
export function licensesOf(modules: readonly string[]): string {
  const packages = modules.flatMap(
    (id) => /^.*\/node_modules\/(@[^/]+\/)?[^/]+/.exec(id)?.[0] ?? [],
  );
  const titlesByText = new Map<string, string[]>();
  for (const path of [...new Set(packages)].sort()) {
    const read = (file: string): string => fs.readFileSync(join(path, file), 'utf8');
    const { name, version, license } = JSON.parse(read('package.json'));
    const files = fs.readdirSync(path).filter((file) => /^(LICENSE|NOTICE)/i.test(file));
    const text = files.map(read).join('\n');
    titlesByText.set(text, [...(titlesByText.get(text) ?? []), `${name} ${version} (${license})`]);
  }
  const sections = [...titlesByText].map(([text, titles]) => `${titles.join('\n')}\n\n${text}`);
  return `This file contains:\n\n${sections.join('\n\n')}`.replace(/^/gm, '// ');
}
