// npm runs this after installing in a checkout, and before packing. Nothing is compiled yet.

import { execSync } from 'node:child_process';
import { existsSync } from 'node:fs';

if (existsSync('node_modules/typescript')) {
  // An npm that does not know `allowScripts` runs node-gyp for better-sqlite3, and drops the
  // package if Python or make is missing (docs/decisions/runtime.md#sqlite-driver).
  const hasInstalled = ['ci', 'install'].includes(process.env.npm_command);
  if (hasInstalled && !existsSync('node_modules/better-sqlite3/package.json')) {
    execSync('npm install --ignore-scripts --no-save --no-global', { stdio: 'inherit' });
  }
  execSync('npm run --silent build', { stdio: 'inherit' });
}
