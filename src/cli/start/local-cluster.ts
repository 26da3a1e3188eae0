// `holt start --servers N`: runs `cluster-scripts/cluster start`, with the options of `holt start`.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { fileURLToPath } from 'node:url';
import { givenText, type Source } from '../../config/index.js';
import { DirectoryError } from '../../disk/index.js';
import { looksLikeAddress, optionRows, variableOf } from '../../options/index.js';
import { watchNpmParent } from '../../server/index.js';
import { localClusterDirectory } from '../../tooling/data-directory.js';
import { defaultPort } from './address.js';
import { consoleDefault } from './console-default.js';

const script = fileURLToPath(new URL('../../../../cluster-scripts/cluster', import.meta.url));
/** These describe one server. */
const perServer = ['join', 'join-as', 'replace', 'http-port'];

/** Throws `DirectoryError`. */
export async function runLocalCluster(
  size: { readonly servers: number; readonly groups?: number | undefined },
  port: string | undefined,
  sources: readonly Source[],
): Promise<void> {
  const env = { ...process.env };
  for (const name of optionRows.keys()) {
    const text = givenText(sources, name);
    if (text === undefined) continue;
    if (perServer.includes(name)) throw new DirectoryError(`--servers cannot be used with ${name}`);
    env[variableOf(name)] = text;
  }
  const args = ['start', '--servers', size.servers, '--port', port ?? defaultPort];
  const dir = givenText(sources, 'dir') ?? localClusterDirectory;
  args.push('--dir', dir);
  const ofConsole = consoleDefault(dir, isUnused(dir), sources);
  env[variableOf('console')] = givenText([...sources, ofConsole], 'console');
  if (size.groups !== undefined) args.push('--groups', size.groups);
  const child = spawn(process.execPath, [script, ...args.map(String)], { env, stdio: 'inherit' });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => child.kill(signal));
  }
  watchNpmParent(() => child.kill());
  const [code] = await once(child, 'exit');
  process.exitCode = code ?? 1;
}

/** False also for what the script will refuse, so that nothing is left there. */
function isUnused(dir: string): boolean {
  if (!fs.existsSync(dir)) return !looksLikeAddress(dir);
  return fs.statSync(dir).isDirectory() && fs.readdirSync(dir).length === 0;
}
