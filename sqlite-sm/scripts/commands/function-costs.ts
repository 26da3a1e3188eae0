// What the subcommands of FUNCTION take from the budget of their record.

import { scriptPrices } from '../../base/prices/scripts.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Library } from '../../script-compiler/library.js';
import { chargesScripts } from '../../script-compiler/script-budget.js';

/** A new library is compiled, and its own code runs. */
export function chargeNewLibrary(keyspace: Keyspace, library: Library): void {
  if (chargesScripts(keyspace)) library.prepareWithin(keyspace.budget);
}

/** The functions of these libraries are about to be indexed or listed. */
export function chargeFunctions(keyspace: Keyspace, libraries: Iterable<Library>): void {
  if (!chargesScripts(keyspace)) return;
  for (const { name, functions } of libraries) {
    const nameBytes = functions.reduce((sum, each) => sum + each.name.length, name.length);
    keyspace.budget.spend(scriptPrices.listedFunction * functions.length);
    keyspace.budget.spendFor('functionNameByte', nameBytes);
  }
}

/** The source of a library is about to be copied into a reply. */
export function chargeCopy(keyspace: Keyspace, { source }: Library): void {
  if (chargesScripts(keyspace)) keyspace.budget.copy(source.length);
}
