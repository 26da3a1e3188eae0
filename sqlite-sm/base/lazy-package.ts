// Loads a package at its first use. That reads files, so it can fail on one replica alone.

import { createRequire } from 'node:module';

export class PackageError extends Error {
  override readonly name = 'PackageError';
}

/** The returned function throws `PackageError` unless the package loads and exports `member`. */
export function lazyPackage<Exports>(name: string, member: keyof Exports & string): () => Exports {
  const require = createRequire(import.meta.url);
  let path: string;
  try {
    // If Node.js once lacks a file descriptor for a package.json, it never finds that package.
    path = require.resolve(name);
  } catch {
    // The first use reports it.
    path = name;
  }
  const load = (): Exports => {
    try {
      const exported = require(path) as Exports;
      if (exported[member] === undefined) throw new Error(`it does not export ${member}`);
      return exported;
    } catch (cause) {
      const [reason] = String(cause).split('\n');
      throw new PackageError(`Cannot load the package ${name}: ${reason}`, { cause });
    }
  };
  let loaded: Exports | undefined;
  return () => (loaded ??= load());
}
