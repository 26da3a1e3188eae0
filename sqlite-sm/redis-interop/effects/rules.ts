// How each write reaches a Redis replica. The types have the rules for their own commands. Without
// a rule, the replica gets the new values of the changed keys, which is always correct but takes
// time in proportion to their size.

import type { Buffer } from 'node:buffer';
import { singleShardSlot } from '../../base/slot.js';
import { countSlots } from '../../base/slot-ranges.js';
import type { TypeDefinition } from '../../types/definition.js';
import { definitions } from '../../types/registry.js';
import { type Applied, unchanged } from '../../types/shared/effects.js';
import type { EffectLog } from './effect-log.js';
import { putLibraries, type WithLibraries } from './libraries.js';
import { putCopy, putExpiry, putValues } from './values.js';

export interface Rule {
  (log: EffectLog, applied: WithLibraries): void;
  readonly needsNotes?: true;
}

/** As `TypeDefinition.verbatimWrites`. */
const verbatim = new Set(
  ['del rename renamenx unlink', ...definitions.map((each) => each.verbatimWrites)].flatMap(
    (names) => names.split(' '),
  ),
);

export function isVerbatim(name: string, args: readonly Buffer[]): boolean {
  return name === 'set' ? args.length === 3 : verbatim.has(name);
}

/** The Redis replica would apply it to the keys of all groups. */
function barrier(log: EffectLog, { keyspace, name, db: selected, args }: Applied): void {
  const db = name === 'flushdb' ? selected : 0;
  const words = name === 'swapdb' ? args : [name];
  const slot = singleShardSlot(db);
  if (slot !== undefined) {
    if (log.hasAllDatabases && keyspace.ownedSlots.has(slot)) log.add(db, words);
    return;
  }
  const { ranges } = keyspace.ownedSlots;
  const slotCount = countSlots(ranges);
  if (slotCount === 0) return;
  log.mark({ kind: 'barrier', slotCount });
  log.add(db, words);
  log.mark();
  // Not before the last mark: these bytes must be the same in all groups and releases.
  if (name === 'swapdb') for (const each of args.slice(1)) log.select(Number(String(each)));
}

const genericRules: Record<string, Rule | undefined> = {
  copy: putCopy,
  move: unchanged,
  'expire expireat getex persist pexpire pexpireat': putExpiry,
  'flushall flushdb swapdb': barrier,
  'function|delete function|flush function|load function|restore': putLibraries,
  'holt|delete-documents holt|evict holt|put-keys': putValues,
  // The calls of a script have effects of their own.
  'eval evalsha fcall script|flush script|load': undefined,
};

const rules = new Map<string, Rule | undefined>(
  [genericRules, ...definitions.map(rulesOf)]
    .flatMap((table) => Object.entries(table))
    .flatMap(([names, rule]) => names.split(' ').map((name) => [name, rule] as const)),
);

rules.set('holt|feed-deliver', rules.get('xadd'));

function rulesOf({ effectRules, module }: TypeDefinition): Record<string, Rule> {
  if (module === undefined) return effectRules;
  const checked = Object.entries(effectRules).map(([names, rule]) => {
    const put: Rule = (log, applied) => {
      if (applied.keys.length > 0) log.checkModule(module.name);
      rule(log, applied);
    };
    return [names, Object.assign(put, rule)];
  });
  return Object.fromEntries(checked);
}

/** Undefined: the command itself has no effects. */
export function ruleOf(name: string): Rule | undefined {
  return rules.has(name) || name.startsWith('holt|') ? rules.get(name) : putValues;
}
