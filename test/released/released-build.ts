// Released states of Holt as programs: their sources come from git, and are compiled with what this
// checkout has installed. Each is made once for each process that asks, and gone with it.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { join, resolve } from 'node:path';

const commits = {
  '0.1.0': '7a5c9a1185761fe4b4b3830faf8bf16b367584f3',
  /** The first one with hashes, lists, sets and sorted sets: apply version 2. */
  collections: '3196e24c2771bd2d924921da844a19eb19c1b1de',
  /** The first one with streams and single-shard databases: apply version 3. */
  streams: '1db103ec6f5431795e87b4674837252915cd1d9f',
  /** Apply version 3. */
  cc2fc00: 'cc2fc00a06f59efa17516740b43f8d5fcb24d6ff',
  /** Apply version 4. */
  '0.2.0': '73699ba84dc8cd75d87d16feb65266bdbfe37519',
  /** Apply version 6. */
  '0.5.0': '5283fc394793f8e1c354352356c07820f10e921e',
  /** Apply version 7. */
  '0.6.0': 'f10be6e69d9044f7b7628e1f73463b37103c4509',
  /** Apply version 8. */
  '0.7.0': 'cb879093cf98577221ba0d3760472e8a05d56c81',
  /** Apply version 12. */
  '0.11.0': '8dd832a92230ffc284324e068a4a557cd3fa1f2d',
  /** Apply version 13. */
  '0.12.2': 'f3842c4d3a611b1eb502a2562293006b71e6c2b7',
  /** Apply version 14. */
  '0.13.0': 'e5958c73597a1cbe0404979fde04fed183061182',
  /** Apply version 15. */
  '0.14.3': '6087768e4682f07aaac1694654f53679f529f6ce',
  /** Apply version 16. */
  '0.15.0': '68d3e96d8914f4b6d98b631e76a4a4499465fd1e',
  /** Apply version 16. */
  '0.16.0': 'a2542ec733749e9f9149873712de3b23a26c9b5d',
  /** Apply version 17. */
  '0.17.0': '9a97c1afd5edc9b600e789bd880356c9a35af86c',
  /** Apply version 19. */
  '0.19.0': '84c17f7a6dda65fde562cdb1b7b0ce356edc9994',
  /** Apply version 20. */
  '0.20.0': '54d596acf7c21f47fd12d11fcdcd10af0906849a',
  /** Apply version 20. */
  '0.20.1': 'ceda2c7cf0eaff7ab83d827bcee771ee50dc55e2',
  /** Apply version 20. */
  '0.20.2': '51bdd72685ed4b0159b2a653ee470070d1bd4832',
  /** Apply version 20. */
  '0.21.0': 'ef3bdf1f65d6848c44799c7301efa12b545fc210',
  /** Apply version 20. */
  '0.21.1': 'b3ba75114612bf5d62346f456e6b7d5f6f629fa7',
  /** Apply version 21. */
  '0.22.0': 'cf7bffee59d070da862f6b7bd1066b73edd14017',
  /** Apply version 21. */
  '0.23.0': 'abb9434da2f1ac80476e7104ca1b983af292ce84',
  /** Apply version 21. */
  '0.23.1': '8da3ee6cef4625d146e0cd23e0b5c4988a0be039',
  /** Apply version 21. */
  '0.23.2': 'e87192aed1f28569b9a7ffca0e42cd104f3d67d7',
};

type Release = keyof typeof commits;

/** Since 0.12, bundling needs the declarations. */
const bundledWithTypes: readonly Release[] = [
  '0.12.2',
  '0.13.0',
  '0.14.3',
  '0.15.0',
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
];
const folders = ['lua', 'resp', 'raft', 'sqlite-sm', 'src', 'scripts'];
const root = resolve(import.meta.dirname, '../../..');

const made = new Map<Release, string>();

/**
 * The directory with its compiled files, as `dist` is. Throws when the clone does not have the
 * commit.
 */
export function releasedBuild(release: Release = '0.1.0'): string {
  const directory = made.get(release) ?? make(release);
  made.set(release, directory);
  return directory;
}

/** The directory with its type declarations. Its sources are in the directory above. */
export function releasedTypes(release: Release): string {
  return make(release, { emitDeclarationOnly: true });
}

function make(
  release: Release,
  emit: object = { declaration: bundledWithTypes.includes(release) },
): string {
  const commit = commits[release];
  const known = spawnSync('git', ['-C', root, 'cat-file', '-e', `${commit}^{commit}`]);
  if (known.status !== 0) {
    throw new Error(
      `Cannot build the release "${release}": its commit ${commit} is not in this clone. ` +
        `Get the whole history (git fetch --unshallow). Git says: ${known.stderr ?? known.error}`,
    );
  }
  const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-released-'));
  process.on('exit', () => fs.rmSync(directory, { recursive: true, force: true }));
  const wanted = ['package.json', 'tsconfig.json', 'examples', ...folders];
  // The first releases have neither `lua` nor `scripts`.
  const found = run('git', ['-C', root, 'ls-tree', '--name-only', commit, ...wanted]);
  const sources = found.toString().trim().split('\n');
  const archive = run('git', ['-C', root, 'archive', commit, ...sources]);
  run('tar', ['-x', '-C', directory], archive);
  fs.symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
  // Later releases load the driver under this name.
  fs.mkdirSync(join(directory, 'dist/node_modules'), { recursive: true });
  const alias = join(directory, 'dist/node_modules/better-sqlite3-13');
  fs.symlinkSync(join(root, 'node_modules/better-sqlite3'), alias);
  const project = join(directory, 'tsconfig.released.json');
  // It was checked when it was released; the types of packages may have changed since.
  const compilerOptions = { noCheck: true, ...emit };
  fs.writeFileSync(
    project,
    JSON.stringify({ extends: './tsconfig.json', include: folders, compilerOptions }),
  );
  run(process.execPath, [join(root, 'node_modules/typescript/bin/tsc'), '-p', project]);
  const bundler = join(directory, 'dist/scripts/bundle.js');
  if (fs.existsSync(bundler)) run(process.execPath, [bundler]);
  return join(directory, 'dist');
}

function run(program: string, args: readonly string[], input?: Buffer): Buffer {
  const { status, stdout, stderr, error } = spawnSync(program, args, {
    ...(input !== undefined && { input }),
    maxBuffer: 256 * 1024 * 1024,
  });
  assert.equal(status, 0, `${program} ${args.join(' ')}: ${error ?? `${stdout}${stderr}`}`);
  return stdout;
}
