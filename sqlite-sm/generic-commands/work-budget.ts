// HOLT WORK-BUDGET and HOLT SET-WORK-BUDGET. A base port sends both to all groups.

import type { Buffer } from 'node:buffer';
import { errorReply, okReply, type Reply } from '../../resp/internal.js';
import { parseInteger } from '../base/integers.js';
import { featureVersions } from '../base/versions.js';
import * as arg from '../keyspace/command-api/argument-docs.js';
import { commandRows } from '../keyspace/command-api/rows.js';
import { isWorkBudget, workBudgetMax, workBudgetMin } from '../keyspace/group-state/work-budget.js';
import type { Keyspace } from '../keyspace/keyspace.js';

const outOfRange = errorReply(
  `ERR The work budget must be an integer from ${workBudgetMin} to ${workBudgetMax}`,
);

function setWorkBudget(keyspace: Keyspace, [, , text]: readonly Buffer[]): Reply {
  const factor = text && parseInteger(text);
  if (!isWorkBudget(factor)) return outOfRange;
  keyspace.workBudget.set(factor);
  return okReply;
}

const facts = {
  group: 'server',
  keySpecs: [],
  categories: ['@slow', '@dangerous'],
  applyVersion: featureVersions.workBudget,
  since: '-',
  complexity: 'O(1)',
} as const;

export const workBudgetCommands = commandRows(facts, [
  {
    name: 'holt|set-work-budget',
    arity: 3,
    arguments: [arg.integer('factor')],
    flags: ['noscript'],
    tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
    summary: 'Let each command, script and transaction do a multiple of the usual work.',
    isLogged: true,
    run: setWorkBudget,
  },
  {
    name: 'holt|work-budget',
    arity: 2,
    flags: ['readonly', 'noscript'],
    tips: ['request_policy:all_shards'],
    summary: 'Return the work budget of each group.',
    run: (keyspace) => [keyspace.workBudget.factor],
  },
]);
