// npm runs this after installing in a checkout, and before packing. Nothing is compiled yet.

import { execSync } from 'node:child_process';
import { existsSync } from 'node:fs';

if (existsSync('node_modules/typescript')) {
  // npm runs node-gyp for better-sqlite3 13, although its binary is in the package, and drops
  // the package if Python or make is missing (docs/decisions/runtime.md#sqlite-driver).
  const hasInstalled = ['ci', 'install'].includes(process.env.npm_command);
  const isNeeded = Number(process.versions.napi) >= 10;
  if (hasInstalled && isNeeded && !existsSync('node_modules/better-sqlite3-13/package.json')) {
    execSync('npm install --ignore-scripts --no-save --no-global', { stdio: 'inherit' });
  }
  execSync('npm run --silent build', { stdio: 'inherit' });
}
