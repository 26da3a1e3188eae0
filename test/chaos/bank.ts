// Accounts in all groups, and tellers who move money between them at base ports. The sum is checked
// in every read, and at every replica after each round of faults (`books.ts`).

import assert from 'node:assert/strict';
import { seededRandom } from '../faults/seeded-random.js';
import { pause, within } from '../interop/eventually.js';
import { faultsOfBooks, openingBalance } from './books.js';
import { type ChaosCluster, healMsMax } from './chaos-cluster.js';
import { basePortGroup } from './layout.js';
import { Teller } from './teller.js';

export interface BankOptions {
  readonly cluster: ChaosCluster;
  readonly seed: number;
  readonly onFinding: (words: string) => void;
}

const accountsOfGroup = 4;
const tellerCount = 6;
/** Keys are read one after another, and a transfer that was given up may arrive between two. */
const auditTriesMax = 3;
const auditPauseMs = 1000;

export class Bank {
  readonly tellers: readonly Teller[];
  readonly #options: BankOptions;
  readonly #accounts: readonly string[];

  constructor(options: BankOptions) {
    this.#options = options;
    const { cluster, seed, onFinding } = options;
    const accounts = cluster.groups.flatMap((group) =>
      Array.from({ length: accountsOfGroup }, (_, at) =>
        cluster.tagOf(group, `account:${group}:${at}`),
      ),
    );
    this.#accounts = accounts;
    this.tellers = Array.from({ length: tellerCount }, (_, at) => {
      return new Teller({
        accounts,
        onFinding,
        countKey: `transfers:${at + 1}`,
        random: seededRandom(seed * 53 + at),
        addresses: () => cluster.addressesFor('plain'),
      });
    });
  }

  /** Before the first fault. */
  async open(): Promise<void> {
    const [server] = this.#options.cluster.servers;
    const pairs = this.#accounts.flatMap((account) => [account, String(openingBalance)]);
    await within(healMsMax, 'the accounts are opened', async () => {
      const answer = await server!.call(basePortGroup, 'MSETNX', ...pairs);
      assert(answer === 0 || answer === 1, String(answer));
      return true;
    });
  }

  /** While no teller works. `read` gives what all replicas agree on. */
  async audit(
    read: (keys: readonly string[]) => Promise<ReadonlyMap<string, string>>,
  ): Promise<void> {
    const keys = [...this.#accounts, ...this.tellers.map(({ countKey }) => countKey)];
    for (let tries = 1; ; tries += 1) {
      const faults = faultsOfBooks(await read(keys), this.#accounts, this.tellers);
      if (faults.length === 0) return;
      if (tries === auditTriesMax) {
        return this.#options.onFinding(`at the replicas, ${faults.join('; ')}`);
      }
      await pause(auditPauseMs);
    }
  }

  get summary(): string {
    const outcomes = new Map<string, number>();
    for (const [outcome, count] of this.tellers.flatMap((teller) => [...teller.outcomes])) {
      outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + count);
    }
    const counts = [...outcomes].map(([outcome, count]) => `${outcome} ${count}`);
    return `money between groups: ${counts.sort().join(', ') || 'none'}`;
  }
}
