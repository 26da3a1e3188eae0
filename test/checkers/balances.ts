// Money only moves: the balances of all accounts add up to 0 in every read of them all.
//
// An account that is not there has 0. A flush or an eviction, which client 0 stands for, destroys
// money: reads that end after the first one has begun say nothing.

import { describeOperation, type Operation } from './operation.js';
import { commandsOf } from './transaction.js';

/** A sentence for each read with another sum. `history` has what was done to the accounts. */
export function findWrongSums(
  history: readonly Operation[],
  accounts: readonly string[],
): readonly string[] {
  const losses = history.filter(({ client, command }) => client === 0 && command[0] === 'DEL');
  const firstLossAt = Math.min(...losses.map(({ invokedAt }) => invokedAt));
  return history.flatMap((operation) => {
    if (operation.returnedAt === undefined || operation.returnedAt > firstLossAt) return [];
    const balances = balancesIn(operation);
    if (!accounts.every((account) => balances.has(account))) return [];
    const sum = accounts.reduce((total, account) => total + balances.get(account)!, 0);
    return sum === 0 ? [] : [`The accounts add up to ${sum}: ${describeOperation(operation)}`];
  });
}

/** As the operation leaves them, as far as its reply shows it. */
function balancesIn({ command, reply }: Operation): ReadonlyMap<string, number> {
  const replies = command[0] === 'MULTI' ? (reply as unknown[]) : [reply];
  const balances = new Map<string, number>();
  for (const [place, [name, ...args]] of commandsOf(command).entries()) {
    const answer = replies[place];
    if (name === 'MGET') {
      for (const [at, key] of args.entries()) balances.set(key, Number((answer as unknown[])[at]));
    } else if (/^(GET|INCRBY|DECRBY)$/.test(name!)) balances.set(args[0]!, Number(answer));
    else balances.clear();
  }
  return balances;
}
