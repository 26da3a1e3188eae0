import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { regressionSeeds } from '../simulation/regression-seeds.js';
import { allMutants, copyBuild, filesOf, plant, uproot } from './mutant.js';

describe('Deliberate bugs [slow]', () => {
  const mutants = allMutants();
  let directory: string;

  before(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-mutants-'));
    copyBuild(join(directory, 'build'));
  });

  after(() => fs.rmSync(directory, { recursive: true, force: true }));

  it('have all that regression seeds name', () => {
    const names = mutants.map(({ name }) => name);
    for (const { mutant } of regressionSeeds) assert(names.includes(mutant), mutant);
  });

  for (const mutant of mutants) {
    it(`fit the build: ${mutant.name}`, () => {
      const copy = join(directory, 'build');
      assert.match(mutant.text, /\.$/, 'Its patch begins with sentences that say what the bug is');
      const { tests } = mutant;
      assert(
        tests === undefined || fs.existsSync(join(copy, 'dist/test', tests)),
        `There is no ${tests}`,
      );
      plant(mutant, copy);
      try {
        for (const file of filesOf(mutant)) {
          execFileSync(process.execPath, ['--check', join(copy, 'dist', file)], { stdio: 'pipe' });
        }
      } finally {
        uproot(mutant, copy);
      }
    });
  }
});
