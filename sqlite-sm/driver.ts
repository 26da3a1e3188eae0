// Loads the version of better-sqlite3 that fits this Node.js.
//
// Version 13 has its binaries in the package, but crashes on Node.js 20. Version 12 aborts under
// load when it is compiled for Node.js 24.19 or newer (nodejs/node#65446). Both are optional
// dependencies, so npm skips 13 on Node.js 20 and goes on when 12 cannot be built.

import { createRequire } from 'node:module';
import type BetterSqlite3 from 'better-sqlite3';

export type Connection = BetterSqlite3.Database;

/** The name of the package in package.json. Version 13 needs Node-API 10 (Node.js 22.14). */
export function driverName(nodeApiVersion: number): string {
  return nodeApiVersion >= 10 ? 'better-sqlite3-13' : 'better-sqlite3';
}

function load(): typeof BetterSqlite3 {
  const name = driverName(Number(process.versions.napi));
  try {
    return createRequire(import.meta.url)(name);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw cause;
    throw new Error(
      `Cannot load SQLite: Node.js ${process.versions.node} needs the package ${name}. Install ` +
        'Holt again with this Node.js, without --omit=optional. Before Node.js 22.14 that may ' +
        'need Python 3 and a C++ compiler',
      { cause },
    );
  }
}

export const Sqlite: typeof BetterSqlite3 = load();
