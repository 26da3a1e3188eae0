// A deliberate bug: a patch of what was compiled, and a copy of the build that has it.
//
// The product knows nothing of this. A patch file begins with words, what the bug is and what it
// breaks; behind an empty line the differences follow, against the root of the build (`dist/`).
// What chance brings about too rarely names the tests that find it, in a line of its own between
// the two: `Tests: raft/core/log.test.js`. What shows where there are several groups says
// `Groups: 3` there, what needs searching clients has the line `Clients: searches`, and what needs
// an archive has `Archive: yes`, and one that needs cold data `Cold: yes`. `Clients: scans` and
// `Clients: feeds` select those modes, `Disks: finite` gives the disks a size, and with
// `Links: refused` followers take a broken link for the end of their leader.
//
// The text of comments does not count: each is one empty comment in the copy and in the
// differences, so that a patch still fits when a comment next to it has changed.

import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import type { PlanChanges } from '../simulation/plan.js';

/** The root of the build that this file is part of. */
const build = resolve(import.meta.dirname, '../..');
const patches = resolve(build, '../test/mutants');
const suffix = '.patch';
/** No simulation needs these. */
const otherParts = ['bench', 'cluster-scripts', 'examples'];

export interface Mutant {
  readonly name: string;
  /** What the bug is. */
  readonly text: string;
  readonly path: string;
  /** Tests that find it, as a path below `test/` in the build; undefined: the simulator does. */
  readonly tests: string | undefined;
  /** What each run needs to find it. */
  readonly changes: PlanChanges;
}

export function allMutants(): readonly Mutant[] {
  return fs
    .readdirSync(patches)
    .filter((name) => name.endsWith(suffix))
    .toSorted()
    .map((name) => {
      const path = join(patches, name);
      const [text, next] = fs.readFileSync(path, 'utf8').split('\n\n') as [string, string];
      return {
        name: name.slice(0, -suffix.length),
        text: text.replaceAll('\n', ' '),
        path,
        tests: /^Tests: (\S+)$/.exec(next)?.[1],
        changes: {
          groups: Number(/^Groups: (\d)$/m.exec(next)?.[1] ?? 1),
          ...(/^Clients: searches$/m.test(next) && { searches: true }),
          ...(/^Clients: scans$/m.test(next) && { scans: true }),
          ...(/^Clients: feeds$/m.test(next) && { feeds: true }),
          ...(/^Cold: yes$/m.test(next) && { cold: true }),
          ...(/^Disks: finite$/m.test(next) && { disks: true }),
          ...(/^Links: refused$/m.test(next) && { refusals: true }),
          ...(/^Archive: yes$/m.test(next) && { archive: true }),
        },
      };
    });
}

/** Copies the build to `directory`, which does not exist yet. It runs from there. */
export function copyBuild(directory: string): void {
  const entries = fs.readdirSync(build, { withFileTypes: true });
  const parts = entries.filter((each) => each.isDirectory() && !otherParts.includes(each.name));
  for (const { name: part } of parts) {
    const copy = join(directory, 'dist', part);
    fs.cpSync(join(build, part), copy, { recursive: true });
    if (part !== 'test') emptyComments(copy);
  }
  fs.copyFileSync(resolve(build, '../package.json'), join(directory, 'package.json'));
  fs.symlinkSync(resolve(build, '../node_modules'), join(directory, 'node_modules'));
}

function emptyComments(directory: string): void {
  for (const name of fs.readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    if (!name.endsWith('.js')) continue;
    const path = join(directory, name);
    fs.writeFileSync(path, withEmptyComments(fs.readFileSync(path, 'utf8'), ''));
  }
}

/** `mark`: what stands before the text of a line, as in a difference. */
function withEmptyComments(text: string, mark: '' | '[ +-]'): string {
  const comment = new RegExp(`^(${mark})\\s*(//|/\\*|\\*( |/|$)).*$`);
  const lines = text.split('\n').map((line) => line.replace(comment, '$1//'));
  return lines.filter((line, at) => !/^.?\/\/$/.test(line) || line !== lines[at - 1]).join('\n');
}

/**
 * Puts the bug into a copy of the build. Throws what `git apply` says when it does not fit any
 * more.
 */
export function plant(mutant: Mutant, directory: string): void {
  apply(mutant, directory);
}

/** Takes it out again. */
export function uproot(mutant: Mutant, directory: string): void {
  apply(mutant, directory, '--reverse');
}

function apply({ name, path }: Mutant, directory: string, ...options: readonly string[]): void {
  const patch = withEmptyComments(fs.readFileSync(path, 'utf8'), '[ +-]');
  git(name, ['apply', ...options], directory, recounted(patch));
}

/** Says at the head of each hunk how many lines it has now. */
function recounted(patch: string): string {
  return patch.replace(
    /^@@ -(\d+).* \+(\d+).* @@.*\n((?:(?!--- a\/)[ +-].*\n)*)/gm,
    (_, old: string, now: string, hunk: string) => {
      const count = (mark: RegExp): number => hunk.match(mark)?.length ?? 0;
      return `@@ -${old},${count(/^[ -]/gm)} +${now},${count(/^[ +]/gm)} @@\n${hunk}`;
    },
  );
}

/** The files that a patch changes, as paths below the build. */
export function filesOf({ name, path }: Mutant): readonly string[] {
  const lines = git(name, ['apply', '--numstat', path], build).trim().split('\n');
  return lines.map((line) => line.split('\t')[2]!);
}

function git(name: string, args: readonly string[], directory: string, input = ''): string {
  const { status, stdout, stderr, error } = spawnSync('git', args, {
    input,
    cwd: join(directory, directory === build ? '' : 'dist'),
    // A repository around the directory would make git look there.
    env: {
      ...process.env,
      GIT_CEILING_DIRECTORIES: resolve(directory, '../..'),
      GIT_DIR: '/dev/null',
    },
    encoding: 'utf8',
  });
  if (error !== undefined) throw error;
  if (status === 0) return stdout;
  throw new Error(`The patch of the variant "${name}" does not fit the build:\n${stderr}`);
}
