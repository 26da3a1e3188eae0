// Builds the root file system of the image by the steps of the Containerfile, without a container
// engine or a registry of images. These stand in for the two images that it begins with:
//
//   node:…-bookworm        this machine with its Node.js, and a /usr/src that only the build sees
//   debian:bookworm-slim   what debootstrap makes of Debian's packages

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { join, relative } from 'node:path';
import { npmEnvironment } from '../npm-environment.js';
import { runProgram } from '../run-program.js';
import { checkout, configNames, readContext, readStages, type Stage } from './containerfile.js';

const stepDeadlineMs = 900_000;
/** What a step mounts or starts is gone when it ends. */
const apart = ['--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
const sources = '/usr/src';
export const imagePath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Works in `directory`, and returns the root of the image. */
export async function buildImage(directory: string): Promise<string> {
  const [build, image, ...more] = readStages() as [Stage, Stage];
  assert.match(build.from, /^node:\S+-bookworm AS build$/);
  assert.deepEqual([image.from, more], ['debian:bookworm-slim', []]);
  const root = join(directory, 'root');
  const built = join(directory, 'sources');
  const results = await Promise.allSettled([
    run([...apart, 'debootstrap', '--variant=minbase', 'bookworm', root]),
    runBuildStage(build, built, npmEnvironment()),
  ]);
  for (const result of results) if (result.status === 'rejected') throw result.reason;
  await runImageStage(image, root, built);
  return root;
}

async function runBuildStage(
  { instructions: [first, ...steps] }: Stage,
  built: string,
  environment: NodeJS.ProcessEnv,
): Promise<void> {
  assert.equal(first!.name, 'WORKDIR');
  const work = placeOf(first!.text, built);
  fs.mkdirSync(work, { recursive: true });
  const context = readContext();
  for (const { name, text } of steps) {
    if (name === 'RUN') {
      const script = `mount --bind "$0" ${sources} && cd ${first!.text} && ${text}`;
      await run([...apart, 'sh', '-c', script, built], environment);
      continue;
    }
    assert.equal(name, 'COPY');
    const names = text.split(' ');
    assert.match(names.pop()!, /^\.\/?$/);
    for (const each of names.flatMap((one) => (one === '.' ? context : [one]))) {
      assert(context.includes(each), `${each} is not sent to the build`);
      fs.cpSync(join(checkout, each), join(work, each), { recursive: true });
      // As in a checkout that was made with umask 027.
      execFileSync('chmod', ['-R', 'g-w,o-rwx', join(work, each)]);
    }
  }
}

async function runImageStage({ instructions }: Stage, root: string, built: string): Promise<void> {
  for (const { name, text } of instructions) {
    if (name === 'RUN') {
      const network = text.startsWith('apt-get ') ? [] : ['--net'];
      await run([...apart, ...network, 'chroot', root, 'sh', '-c', text], { PATH: imagePath });
    } else if (name === 'COPY') {
      const [stage, from, to] = text.split(' ') as [string, string, string];
      assert.equal(stage, '--from=build');
      const source = from === '/usr/local/bin/node' ? process.execPath : placeOf(from, built);
      fs.cpSync(source, join(root, to), { recursive: true, verbatimSymlinks: true });
    } else assert(configNames.includes(name), `This test does not know ${name}`);
  }
}

/** Where a path of the build stage is on this machine. */
function placeOf(path: string, built: string): string {
  assert(path.startsWith(`${sources}/`), path);
  return join(built, relative(sources, path));
}

async function run(args: readonly string[], environment = process.env): Promise<void> {
  const options = { environment, deadlineMs: stepDeadlineMs };
  const { code, stdout, stderr } = await runProgram('unshare', args, options);
  assert.equal(code, 0, `${args.join(' ')}:\n${stdout.slice(-2000)}${stderr.slice(-2000)}`);
}
