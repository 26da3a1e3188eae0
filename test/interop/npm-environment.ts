// The variables with which tests run npm to install Holt.

import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { join, resolve } from 'node:path';

const root = resolve(import.meta.dirname, '../../..');

/** `prebuilds`: a directory that is made for SQLite. */
export function npmEnvironment(prebuilds: string): NodeJS.ProcessEnv {
  keepSqlite(prebuilds);
  // What npm has told the tests is not meant for others.
  const isOfTests = (name: string): boolean => /^npm_(lifecycle|package|command)/.test(name);
  return {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !isOfTests(name))),
    npm_config_better_sqlite3_local_prebuilds: prebuilds,
  };
}

/**
 * SQLite is installed ready-made where its authors have it for the machine, and otherwise compiled,
 * which takes minutes. Here it is ready-made from this checkout.
 */
function keepSqlite(prebuilds: string): void {
  const sqlite = join(root, 'node_modules/better-sqlite3');
  // A newer Node.js has only version 13, whose package contains the binary.
  if (!fs.existsSync(sqlite)) return;
  const { version } = JSON.parse(fs.readFileSync(join(sqlite, 'package.json'), 'utf8'));
  const platform = `node-v${process.versions.modules}-${process.platform}-${process.arch}`;
  fs.mkdirSync(prebuilds);
  execFileSync('tar', [
    '-czf',
    join(prebuilds, `better-sqlite3-v${version}-${platform}.tar.gz`),
    '-C',
    sqlite,
    'build/Release/better_sqlite3.node',
  ]);
}
