// `cluster clean`: removes the data of a stopped cluster.
//
// Only directories called server-N with an `identity.json` inside are removed, the file
// `console-enabled`, and DIR itself when it is empty then, so a wrong --dir does no harm.

import fs from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { consoleMarker } from './console.js';
import { Failure, UsageError } from './failure.js';
import { recognisedServers, requireCluster } from './local-cluster.js';
import { findProcess } from './server-process.js';

export async function clean(args: { readonly dir: string; readonly yes: boolean }): Promise<void> {
  const { dir } = args;
  const running = requireCluster(dir).servers.filter(
    (server) => findProcess(server).state !== 'stopped',
  );
  if (running.length > 0) {
    const numbers = running.map(({ number }) => number).join(', ');
    throw new Failure(`server ${numbers} is running in "${dir}": \`cluster stop\` first`);
  }
  const directories = recognisedServers(dir).map((name) => join(dir, name));
  if (!args.yes && !(await isConfirmed(directories))) {
    throw new Failure('nothing removed');
  }
  for (const directory of directories) fs.rmSync(directory, { recursive: true });
  fs.rmSync(consoleMarker(dir), { force: true });
  const isEmpty = fs.readdirSync(dir).length === 0;
  if (isEmpty) fs.rmdirSync(dir);
  process.stdout.write(`removed ${directories.join(', ')}\n`);
}

async function isConfirmed(directories: readonly string[]): Promise<boolean> {
  if (!process.stdin.isTTY)
    throw new UsageError('cannot ask for confirmation: give --yes to remove the data');
  const terminal = createInterface({ input: process.stdin, output: process.stdout });
  try {
    const answer = await terminal.question(`Remove all data in ${directories.join(', ')}? [y/N] `);
    return /^y(es)?$/i.test(answer.trim());
  } finally {
    terminal.close();
  }
}
