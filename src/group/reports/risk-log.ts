// The sharding risks that a replica has seen in the last eight days, which includes weekly jobs.
//
// They are not replicated state. The file is written in the background, and a damaged one counts as
// empty: the report then shows that the observation began later.

import fs from 'node:fs';
import { join } from 'node:path';
import type { Clock, Timers } from '../../../raft/internal.js';
import type { ShardingRisk } from '../../../sqlite-sm/internal.js';
import { idOfRisk, type ReplicaRisks } from '../../cluster/index.js';
import { isObject } from '../../disk/index.js';

export interface RiskLogOptions {
  readonly directory: string;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly timers: Pick<Timers, 'after'>;
  readonly onError: (error: unknown) => void;
}

type SeenRisk = ShardingRisk & { atMs: number };

const windowMs = 8 * 24 * 3600 * 1000;
/** For each reason, so that an application that generates scripts does not hide other problems. */
const risksPerReasonMax = 64;
/** A new risk is saved soon. A new time for a known one can wait. */
const soonMs = 1000;
const laterMs = 10 * 60 * 1000;

export class RiskLog {
  readonly #options: RiskLogOptions;
  readonly #path: string;
  /** By reason and id, the least recently seen first. */
  readonly #risks = new Map<string, Map<string, SeenRisk>>();
  readonly #sinceMs: number;
  #resetMs: number;
  #droppedMs: number;
  #nextSave: { readonly delayMs: number; readonly cancel: () => void } | undefined;
  #saved = Promise.resolve();

  constructor(options: RiskLogOptions) {
    this.#options = options;
    this.#path = join(options.directory, 'sharding-risks.json');
    const stored = readRisks(this.#path);
    this.#sinceMs = stored?.sinceMs ?? options.clock.wallMs();
    this.#resetMs = stored?.resetMs ?? 0;
    this.#droppedMs = stored?.droppedMs ?? 0;
    for (const risk of stored?.risks ?? []) this.#insert(risk, risk.atMs);
  }

  /** Even without risks, the file records since when there were none. */
  start(): void {
    if (!fs.existsSync(this.#path)) this.#saveWithin(laterMs);
  }

  /** `atMs` is in the past when the log is replayed. */
  add(risk: ShardingRisk, atMs: number): void {
    if (atMs > this.#resetMs) this.#saveWithin(this.#insert(risk, atMs) ? soonMs : laterMs);
  }

  get report(): ReplicaRisks {
    const fromMs = this.#options.clock.wallMs() - windowMs;
    const all = [...this.#risks.values()].flatMap((risks) => [...risks.values()]);
    return {
      sinceMs: Math.max(this.#sinceMs, fromMs),
      resetMs: this.#resetMs,
      droppedMs: this.#droppedMs > fromMs ? this.#droppedMs : 0,
      risks: all.filter(({ atMs }) => atMs > fromMs),
    };
  }

  reset(): Promise<void> {
    this.#risks.clear();
    this.#droppedMs = 0;
    this.#resetMs = this.#options.clock.wallMs();
    return this.#save();
  }

  stop(): Promise<void> {
    return this.#nextSave === undefined ? this.#saved : this.#save();
  }

  /** Returns whether there are more risks now. */
  #insert(risk: ShardingRisk, atMs: number): boolean {
    if (!this.#risks.has(risk.reason)) this.#risks.set(risk.reason, new Map());
    const risks = this.#risks.get(risk.reason)!;
    const id = idOfRisk(risk);
    // A clone, because a part of a long function name would keep all of it in memory.
    const seen = risks.get(id) ?? { ...risk, name: structuredClone(risk.name), atMs };
    seen.atMs = Math.max(seen.atMs, atMs);
    const isNew = !risks.delete(id);
    risks.set(id, seen);
    if (risks.size <= risksPerReasonMax) return isNew;
    const [oldestId, oldest] = risks.entries().next().value!;
    risks.delete(oldestId);
    this.#droppedMs = Math.max(this.#droppedMs, oldest.atMs);
    return false;
  }

  #saveWithin(delayMs: number): void {
    if (this.#nextSave !== undefined && this.#nextSave.delayMs <= delayMs) return;
    this.#nextSave?.cancel();
    const cancel = this.#options.timers.after(delayMs, () => void this.#save());
    this.#nextSave = { delayMs, cancel };
  }

  #save(): Promise<void> {
    this.#nextSave?.cancel();
    this.#nextSave = undefined;
    const write = async (): Promise<void> => {
      const text = JSON.stringify({ format: 1, ...this.report });
      await fs.promises.writeFile(`${this.#path}.new`, text, { mode: 0o600, flush: true });
      await fs.promises.rename(`${this.#path}.new`, this.#path);
    };
    this.#saved = this.#saved.then(write).catch(this.#options.onError);
    return this.#saved;
  }
}

function readRisks(path: string): ReplicaRisks | undefined {
  try {
    const stored = JSON.parse(fs.readFileSync(path, 'utf8'));
    const { format, sinceMs, resetMs, droppedMs, risks } = stored;
    const isValid = [sinceMs, resetMs, droppedMs].every(isTime) && risks.every(isSeenRisk);
    return format === 1 && isValid ? stored : undefined;
  } catch {
    return undefined;
  }
}

function isTime(value: unknown): boolean {
  return typeof value === 'number' && !Number.isNaN(new Date(value).getTime());
}

function isSeenRisk(value: unknown): boolean {
  if (!isObject(value)) return false;
  const { reason, kind, name, keyPrefix = '', database, atMs } = value;
  const hasTexts = [reason, kind, name, keyPrefix].every((text) => typeof text === 'string');
  return hasTexts && Number.isInteger(database) && isTime(atMs);
}
