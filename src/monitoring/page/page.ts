// Answers the requests of the dashboard, and gathers what it shows.

import type { ClusterStatus } from '../../metadata/index.js';
import type { HttpAnswer } from '../http-answer.js';
import { RecentVitals } from './activity.js';
import { type Diagnosis, diagnosisOf } from './diagnosis.js';
import { type Facts, factsOf } from './facts.js';
import { fileAnswer } from './files.js';
import { overviewOf } from './overview.js';
import { type StatusSources, StatusWatch } from './status-watch.js';
import { type Told, VitalsExchange, type VitalsSources } from './vitals-exchange.js';

export type PageSources = StatusSources & VitalsSources & { readonly hasConsole?: boolean };

interface Gathering {
  readonly begunMs: number;
  readonly facts: Promise<Facts>;
  isOver: boolean;
  /** By `mayReadKeys`. */
  readonly bodies: Map<boolean, Buffer>;
}

/** A little less than the second after which a browser asks again. */
const sharedMs = 950;

export class Page {
  readonly #sources: PageSources;
  readonly #exchange: VitalsExchange;
  readonly #status: StatusWatch;
  readonly #recent = new RecentVitals();
  #gathering: Gathering | undefined;

  constructor(sources: PageSources) {
    this.#sources = sources;
    this.#exchange = new VitalsExchange(sources);
    this.#status = new StatusWatch(sources);
  }

  /**
   * Undefined: no such path. `mayReadKeys` false: no names of keys or arguments of commands are in
   * the answer.
   */
  async answer(path: string, mayReadKeys: boolean): Promise<HttpAnswer | undefined> {
    if (path !== '/page/overview.json') return fileAnswer(path);
    const { facts, bodies } = this.#presentGathering();
    const gathered = await facts;
    const { hasConsole } = this.#sources;
    const body =
      bodies.get(mayReadKeys) ??
      Buffer.from(JSON.stringify({ ...overviewOf(gathered, mayReadKeys), hasConsole }));
    bodies.set(mayReadKeys, body);
    return { status: 200, type: 'application/json', body };
  }

  /** Unlike the dashboard it shares no earlier result, which might lack a change just made. */
  async diagnose(status: ClusterStatus, mayReadKeys: boolean): Promise<Diagnosis> {
    return diagnosisOf(this.#factsOf(status, await this.#exchange.askAll()), mayReadKeys);
  }

  stop(): void {
    this.#exchange.stop();
  }

  #presentGathering(): Gathering {
    const nowMs = this.#sources.monotonicMs();
    const last = this.#gathering;
    if (last !== undefined && (!last.isOver || nowMs - last.begunMs < sharedMs)) return last;
    const facts = this.#gather().finally(() => {
      gathering.isOver = true;
    });
    const gathering: Gathering = { begunMs: nowMs, facts, isOver: false, bodies: new Map() };
    this.#gathering = gathering;
    return gathering;
  }

  async #gather(): Promise<Facts> {
    const [status, told] = await Promise.all([this.#status.get(), this.#exchange.askAll()]);
    return this.#factsOf(status, told);
  }

  #factsOf(status: ClusterStatus, told: readonly Told[]): Facts {
    const heard = this.#recent.add(told);
    return factsOf(this.#sources.server, status, heard, (each) => this.#recent.isSilent(each));
  }
}
