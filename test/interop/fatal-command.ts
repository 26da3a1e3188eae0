// Loaded into a server before its own program (`--import`): there APPEND has a mistake that no
// replica survives. With a key that begins with `kill:` the process ends, as when V8 runs out of
// memory, and with one that begins with `throw:` the stack overflows. A file `mended` in the
// directory of the server stands for a program without the mistake.

import fs from 'node:fs';
import { join } from 'node:path';
import { dataCommands } from '../../sqlite-sm/index.js';

type Run = (typeof dataCommands)[number]['run'];

// A worker thread has no arguments of its own.
const words = fs.readFileSync('/proc/self/cmdline', 'utf8').split('\0');
const directory = words[1 + words.indexOf('--dir')]!;
const append = dataCommands.find(({ name }) => name === 'append') as { run: Run };
const { run } = append;

append.run = (keyspace, args) => {
  const key = args[1]!.toString();
  const isFatal = /^(?:kill|throw):/.test(key) && !fs.existsSync(join(directory, 'mended'));
  if (isFatal && key.startsWith('kill:')) process.kill(process.pid, 'SIGKILL');
  if (isFatal) throw new RangeError('Maximum call stack size exceeded');
  return run(keyspace, args);
};

/** For the environment of a server. With source maps it loads these modules, not its bundle. */
export const withFatalCommand = {
  NODE_OPTIONS: `--enable-source-maps --import=${import.meta.url}`,
};
