// Chooses the scripts of a transaction that are sent to all groups (base-port/script-sharing.ts).
//
// Each is a record of its own in every group, outside the budget of the transaction. A group keeps
// only the last scripts of EVAL anyway, so only the last ones are sent.

import type { Transaction } from './connection/transaction.js';

const scriptsMax = 500;
/** No further script is chosen once the chosen ones have so many bytes. */
const sourceBytesMax = 1024 * 1024;

interface Call {
  readonly name: string;
  readonly args: readonly Buffer[];
}

/** The data commands in their order, without the earlier scripts. */
export function toShare({
  names,
  dataCommands,
}: Pick<Transaction, 'names' | 'dataCommands'>): Call[] {
  // Scripts are sent ahead of the transaction, so its flush would remove them.
  const flushAt = names.indexOf('script|flush');
  if (flushAt >= 0) return [{ name: 'script|flush', args: dataCommands[flushAt]!.args }];
  const calls: Call[] = [];
  const sources = new Set<string>();
  let sourceBytes = 0;
  for (let at = dataCommands.length - 1; at >= 0; at--) {
    const [name, { args }] = [names[at]!, dataCommands[at]!];
    if (name === 'eval' || name === 'eval_ro') {
      if (sources.size === scriptsMax || sourceBytes >= sourceBytesMax) continue;
      const source = args[1]!.toString('latin1');
      if (sources.has(source)) continue;
      sources.add(source);
      sourceBytes += source.length;
    }
    calls.push({ name, args });
  }
  return calls.reverse();
}
