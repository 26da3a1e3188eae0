// What a run comes to.

import type { ChaosClient, ClientKind } from './chaos-client.js';
import type { FaultName } from './faults.js';

export class Totals {
  readonly #faults = new Map<FaultName, number>();
  rounds = 0;
  epochs = 0;
  /** Epochs of which the search for an order ran out of steps. */
  unknown = 0;
  installs = 0;
  powerCuts = 0;
  /** The most that one process has counted. */
  coldReads = 0;
  restoredKeys = 0;
  interruptedWriteBacks = 0;
  /** The longest time in which no client got an answer. Milliseconds. */
  longestSilenceMs = 0;
  longestHealingMs = 0;

  /** Lines of level "error" in the logs of servers, by what they say. */
  readonly #errors = new Map<string, number>();

  onFault(name: FaultName): void {
    this.#faults.set(name, (this.#faults.get(name) ?? 0) + 1);
  }

  onError(words: string): void {
    // Numbers and ids would make every line another.
    const kind = words.replace(/[0-9a-f]{8,}|\d+/g, '…');
    this.#errors.set(kind, (this.#errors.get(kind) ?? 0) + 1);
  }

  lines(clients: readonly ChaosClient[], seconds: number): readonly string[] {
    const completed = sum(clients.map((client) => client.completed));
    const of = (kind: ClientKind): number =>
      sum(clients.filter((client) => client.kind === kind).map((client) => client.completed));
    const ambiguous = sum(clients.map((client) => client.ambiguous));
    const refusals = new Map<string, number>();
    for (const [reason, count] of clients.flatMap((client) => [...client.refusals])) {
      refusals.set(reason, (refusals.get(reason) ?? 0) + count);
    }
    return [
      `${this.rounds} rounds in ${seconds.toFixed(0)} s; ${completed} operations returned, ` +
        `${of('reader')} of them reads after READONLY and ${of('plain')} at proxies; of ${ambiguous} nobody knows what became of them`,
      `refused: ${counts(refusals)}`,
      `faults: ${counts(this.#faults)}`,
      `errors in logs: ${counts(this.#errors)}`,
      `hosts that lost their power: ${this.powerCuts}; most cold reads of one server: ` +
        `${this.coldReads}; keys compared with the archive: ${this.restoredKeys}`,
      `large write-backs interrupted: ${this.interruptedWriteBacks}`,
      `snapshots installed: ${this.installs}; longest time without an answer: ` +
        `${inSeconds(this.longestSilenceMs)}, longest healing: ${inSeconds(this.longestHealingMs)}`,
      `${this.epochs} sets of keys judged` +
        (this.unknown > 0 ? `, ${this.unknown} NOT KNOWN to be linearizable: out of steps` : ''),
    ];
  }
}

export function inSeconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

function counts(of: ReadonlyMap<string, number>): string {
  const sorted = [...of].sort(([a], [b]) => (a < b ? -1 : 1));
  return sorted.map(([name, count]) => `${name} ${count}`).join(', ') || 'none';
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
