// Loads the version of better-sqlite3 that fits this Node.js.
//
// Version 13 has its binaries in the package, but crashes before Node.js 22.14. Version 12 is
// downloaded or compiled when it is installed, and aborts under load when it is compiled for
// Node.js 24.19 or newer (nodejs/node#65446).
//
// package.json allows both versions under the name better-sqlite3. npm chooses by their `engines`,
// so only Node.js 20 installs 12. A lockfile keeps that choice, so 13 is also listed under an
// alias, which npm skips on Node.js 20. Our own lockfile makes newer versions skip 12
// (docs/decisions/runtime.md#sqlite-driver).

import { createRequire } from 'node:module';
import type BetterSqlite3 from 'better-sqlite3';

export type Connection = BetterSqlite3.Database;

/** The name of the package in package.json. Version 13 needs Node-API 10 (Node.js 22.14). */
export function driverName(nodeApiVersion: number): string {
  return nodeApiVersion >= 10 ? 'better-sqlite3-13' : 'better-sqlite3';
}

export function loadDriver(
  { node, napi }: NodeJS.Dict<string>,
  load: (name: string) => unknown,
): typeof BetterSqlite3 {
  const name = driverName(Number(napi));
  try {
    const { version } = load(`${name}/package.json`) as { version: string };
    if (name === 'better-sqlite3' && !version.startsWith('12.')) {
      throw new Error(
        `Cannot load SQLite: better-sqlite3 ${version} does not run on Node.js ${node}. Use ` +
          'Node.js 22.14 or newer, or run "npm install better-sqlite3@12" in the project that ' +
          'has Holt',
      );
    }
    return load(name) as typeof BetterSqlite3;
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw cause;
    throw new Error(
      `Cannot load SQLite: Node.js ${node} needs the package ${name}. Install ` +
        'Holt again with this Node.js, without --omit=optional. Before Node.js 22.14 that may ' +
        'need Python 3 and a C++ compiler',
      { cause },
    );
  }
}

export const Sqlite: typeof BetterSqlite3 = loadDriver(
  process.versions,
  createRequire(import.meta.url),
);

/** The first connection loads the driver's binary, which may not fit this system. */
export function connect(
  path: string,
  options: BetterSqlite3.Options = {},
  Driver: new (path: string, options: BetterSqlite3.Options) => Connection = Sqlite,
): Connection {
  try {
    return new Driver(path, options);
  } catch (cause) {
    if (/NODE_MODULE_VERSION|Could not locate the bindings file/.test(String(cause))) {
      throw new Error(
        `Cannot load SQLite: it was not built for Node.js ${process.versions.node}. Install Holt ` +
          'again with this Node.js, without --ignore-scripts',
        { cause },
      );
    }
    const missing = /version [`'](GLIBC(?:XX)?_[\d.]+)' not found/.exec(String(cause))?.[1];
    if (missing === undefined) throw cause;
    throw new Error(
      `Cannot load SQLite: the C or C++ library of this system is too old (it lacks ${missing}). ` +
        'Use a system with glibc 2.34 or newer, such as Debian 12, Ubuntu 22.04 or RHEL 9, or ' +
        "Holt's container image. docs/installing.md also says how to compile SQLite for this one",
      { cause },
    );
  }
}
