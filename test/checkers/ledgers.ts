// Strict serializability: is there one order of all transactions, whichever keys they have, that
// explains every reply and keeps to real time?
//
// A ledger is a string to which transactions append ids, each once: `1-7;2-3;`. So a read shows in
// which order its writers came, and no order has to be searched for (Kingsbury and Alvaro, "Elle",
// 2020). One operation must come before another if
//
//   the other appended right behind its id          write, write
//   the other read its id as the last               write, read
//   it read the last id before that of the other    read, write
//   it returned before the other was called         real time
//   one client sent it first, and they share a key  a pipeline
//
// An operation without a reply took effect as a whole if any of its ids is read. Otherwise it is
// left out. A client keeps its number for one connection only.
//
// A ledger that is deleted or expires begins again. Nothing says where an empty read of it belongs,
// or that an id must stay: `read-freshness.ts` and `acknowledged-writes.ts` look at that.

import { abbreviated, describeOperation, type Operation } from './operation.js';
import { Precedence } from './precedence.js';
import { commandsOf } from './transaction.js';

interface Read {
  readonly operation: Operation;
  readonly ids: readonly string[];
}

/** Stands before the first id. */
const beginning = '';

/** A sentence for each thing that no order explains. Knows APPEND, GET, MGET, DEL and PEXPIRE. */
export function findUnserializable(history: readonly Operation[]): readonly string[] {
  const ledgers = ledgersOf(history);
  const findings = ledgers.flatMap((ledger) => ledger.learnOrder());
  if (findings.length > 0) return findings;
  const seen = new Set(ledgers.flatMap((ledger) => ledger.seenWriters));
  const done = new Set(history.filter((one) => one.returnedAt !== undefined || seen.has(one)));
  const precedence = new Precedence([...done]);
  for (const ledger of ledgers) ledger.addEdges(precedence, done);
  const cycle = precedence.findCycle();
  return cycle === undefined ? [] : [cycle];
}

function ledgersOf(history: readonly Operation[]): readonly Ledger[] {
  const ledgers = new Map<string, Ledger>();
  const at = (key: string): Ledger => {
    if (!ledgers.has(key)) ledgers.set(key, new Ledger(key));
    return ledgers.get(key)!;
  };
  for (const operation of history.toSorted((a, b) => a.invokedAt - b.invokedAt)) {
    const { command, reply } = operation;
    const replies = command[0] === 'MULTI' ? (reply as unknown[] | undefined) : [reply];
    for (const [place, [name, ...args]] of commandsOf(command).entries()) {
      const answer = replies?.[place];
      if (name === 'APPEND') at(args[0]!).append(operation, args[1]!);
      else if (name === 'GET') at(args[0]!).read(operation, answer);
      else if (name === 'MGET') {
        const values = answer as unknown[] | undefined;
        for (const [each, key] of args.entries()) at(key).read(operation, values?.[each]);
      } else if (name === 'DEL' || name === 'PEXPIRE') at(args[0]!).isLasting = false;
      else throw new Error(`What ${name} does to a ledger is not known here`);
    }
  }
  return [...ledgers.values()];
}

class Ledger {
  /** It is never deleted, and does not expire. */
  isLasting = true;
  readonly #key: string;
  /** By id. */
  readonly #writers = new Map<string, Operation>();
  readonly #reads: Read[] = [];
  /** In the order of their calls. */
  readonly #users = new Set<Operation>();
  /** The neighbours of each id that was read, and the first read that showed them. */
  readonly #before = new Map<string, { readonly id: string; readonly read: Read }>();
  readonly #behind = new Map<string, { readonly id: string; readonly read: Read }>();

  constructor(key: string) {
    this.#key = key;
  }

  append(operation: Operation, id: string): void {
    this.#writers.set(id, operation);
    this.#users.add(operation);
  }

  read(operation: Operation, value: unknown): void {
    if (value === undefined) return;
    this.#reads.push({ operation, ids: String(value ?? '').match(/[^;]*;|[^;]+$/g) ?? [] });
    this.#users.add(operation);
  }

  get seenWriters(): readonly Operation[] {
    return [...this.#before.keys()].map((id) => this.#writers.get(id)!);
  }

  /** Returns the first contradiction among the reads, if there is one. */
  learnOrder(): readonly string[] {
    for (const read of this.#reads) {
      for (const [at, id] of read.ids.entries()) {
        const wrong = this.#learn(read.ids[at - 1] ?? beginning, id, read);
        if (wrong !== undefined) return [wrong];
      }
    }
    return [];
  }

  #learn(previous: string, id: string, read: Read): string | undefined {
    if (!this.#writers.has(id)) {
      const what = `${this.#key} has ${abbreviated(id)}, which was refused or never sent`;
      return `${what}: ${describeOperation(read.operation)}`;
    }
    const before = this.#before.get(id) ?? { id: previous, read };
    const behind = this.#behind.get(previous) ?? { id, read };
    const other = before.id !== previous ? before : behind.id !== id ? behind : undefined;
    if (other !== undefined) {
      const reads = [other.read, read].map(({ operation }) => `  ${describeOperation(operation)}`);
      return [`${this.#key} has two orders around ${id}`, ...reads].join('\n');
    }
    this.#before.set(id, before);
    if (previous !== beginning || this.isLasting) this.#behind.set(previous, behind);
    return undefined;
  }

  /** `done`: the operations that took effect. */
  addEdges(precedence: Precedence, done: ReadonlySet<Operation>): void {
    const key = this.#key;
    const writerOf = (id: string): Operation => this.#writers.get(id)!;
    for (const [id, { id: previous }] of this.#before) {
      if (previous === beginning) continue;
      precedence.add(writerOf(previous), writerOf(id), `appended to ${key} right before this`);
    }
    const unseen = [...this.#writers]
      .filter(([id, writer]) => this.isLasting && done.has(writer) && !this.#before.has(id))
      .map(([, writer]) => writer);
    for (const { operation, ids } of this.#reads) {
      const last = ids.at(-1) ?? beginning;
      if (last !== beginning) precedence.add(writerOf(last), operation, `wrote the ${key} of this`);
      const next = this.#behind.get(last);
      // What no read shows comes behind all that they show.
      for (const writer of next === undefined ? unseen : [writerOf(next.id)]) {
        precedence.add(operation, writer, `read ${key} without what this appended`);
      }
    }
    const lastOf = new Map<number, Operation>();
    for (const operation of this.#users) {
      if (!done.has(operation)) continue;
      const last = lastOf.get(operation.client);
      if (last !== undefined) precedence.add(last, operation, `was sent before this, for ${key}`);
      if (operation.returnedAt !== undefined) lastOf.set(operation.client, operation);
    }
  }
}
