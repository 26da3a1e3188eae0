// Whether the servers of a local cluster serve the web console. As with `holt start`, a new cluster
// on loopback does, and a file records that. An older cluster stays as it was.

import fs from 'node:fs';
import { join } from 'node:path';

/** Each of these may turn the console off, or make the HTTP port reachable from other hosts. */
const deciding = ['HOLT_CONSOLE', 'HOLT_BIND', 'HOLT_HTTP_BIND', 'HOLT_CONFIG'];

export function consoleMarker(clusterDirectory: string): string {
  return join(clusterDirectory, 'console-enabled');
}

export function enableConsole(clusterDirectory: string): void {
  if (isUndecided(process.env)) fs.writeFileSync(consoleMarker(clusterDirectory), '');
}

/** The environment for a server of the cluster. */
export function withConsole(clusterDirectory: string, env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const isOn = isUndecided(env) && fs.existsSync(consoleMarker(clusterDirectory));
  return isOn ? { ...env, HOLT_CONSOLE: 'yes' } : env;
}

function isUndecided(env: NodeJS.ProcessEnv): boolean {
  return deciding.every((name) => env[name] === undefined);
}
