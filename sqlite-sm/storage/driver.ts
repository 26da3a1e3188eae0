// Loads better-sqlite3, and says what to do if it is missing or does not fit this system.
//
// It is an optional dependency, so that `holt/raft` and `holt/resp` install where it does not
// (docs/decisions/runtime.md#sqlite-driver).

import { createRequire } from 'node:module';
import type BetterSqlite3 from 'better-sqlite3';

export type Connection = BetterSqlite3.Database;

function loadDriver(): typeof BetterSqlite3 {
  try {
    return createRequire(import.meta.url)('better-sqlite3');
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw cause;
    throw new Error(
      'Cannot load SQLite: the package better-sqlite3 is missing. Install Holt again, without ' +
        '--omit=optional',
      { cause },
    );
  }
}

export const Sqlite: typeof BetterSqlite3 = loadDriver();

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
