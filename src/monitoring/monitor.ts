// What a server shows of itself: its health, its metrics and the dashboard, at its HTTP port.
//
// The port opens before the replicas load their data, which may take minutes, and closes after they
// have stopped. So an orchestrator can tell a server that is busy starting from one that hangs.

import type { IncomingMessage } from 'node:http';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { nodeClock, nodeTimers } from '../../raft/internal.js';
import { type Standing, StandingWatch } from '../cluster/index.js';
import { isFoundingPermitted } from '../config/index.js';
import type { ClusterProxy, ProcessFacts, ServerContext } from '../frontend/index.js';
import { type ClusterStatus, isInReplacement } from '../metadata/index.js';
import {
  commonOptionsOf,
  exposedHost,
  lacksKeyFile,
  optionsWithAddresses,
  parseBind,
  type ServerOptions,
} from '../options/index.js';
import { Collector } from './collector.js';
import { createToken, WebConsole } from './console/index.js';
import { expositionOf, expositionType } from './exposition.js';
import { type HttpAnswer, textAnswer } from './http-answer.js';
import { HttpPort } from './http-port.js';
import { LoopWatch } from './loop-watch.js';
import type { MeasuredPort } from './metrics/index.js';
import { ownVitals } from './own-vitals.js';
import { paced } from './paced.js';
import {
  type Diagnosis,
  diagnosisByStatus,
  History,
  Page,
  type PageSources,
} from './page/index.js';
import { type Readiness, readinessOf, type ServerState } from './readiness.js';
import { answerRequest, type Routes } from './routes.js';
import { rulesOf, senderOf } from './sender.js';
import type { Vitals } from './vitals.js';

interface WorkerHealth {
  readonly isAnyHung: boolean;
  readonly workerStalls: readonly LoopWatch['stalls'][];
}

export interface MonitorOptions {
  /** The present options. */
  readonly settings: () => ServerOptions;
  /** The hosts under which others reach this server. */
  readonly ownNames: readonly string[];
  readonly certificates: ProcessFacts['certificates'];
  readonly workers?: () => WorkerHealth | undefined;
  readonly log: Record<'info' | 'warn' | 'error', (fields: object, text: string) => void>;
}

/** The parts of a server that has started. */
export interface Monitored extends Pick<PageSources, 'view' | 'messages'> {
  readonly proxy: MeasuredPort & { readonly context: ServerContext };
  readonly basePort: Pick<ClusterProxy, 'acceptConsole'>;
  readonly replicas: {
    readonly ports: readonly MeasuredPort[];
    readonly isDiskLow: boolean;
    standings(): readonly Standing[];
  };
  readonly metadata: { readonly leaderId: string | undefined };
}

const retryMs = 1000;
const lookMs = 500;
const monotonicMs = (): number => nodeClock.monotonicMs();

export class Monitor {
  readonly #options: MonitorOptions;
  readonly #loop = new LoopWatch(nodeTimers, monotonicMs);
  readonly #collector: Collector;
  readonly #metrics = paced(() => this.#makeMetrics(), { monotonicMs, sleep });
  readonly #past = paced(() => this.#makeHistory(), { monotonicMs, sleep });
  /** For a server where no replica votes: its proxy is of use while it hears of the cluster. */
  readonly #ofMetadata = new StandingWatch();
  #cancelLooks: (() => void) | undefined;
  #phase: ServerState['phase'] = 'starting';
  #wasReady = false;
  #monitored: Monitored | undefined;
  #page: Page | undefined;
  #history: History | undefined;
  #webConsole: WebConsole | undefined;
  #port: HttpPort | undefined;
  #cancelRetry: (() => void) | undefined;
  #isClosed = false;

  constructor(options: MonitorOptions) {
    this.#options = options;
    const ports = (): readonly MeasuredPort[] => {
      const { proxy, replicas } = this.#monitored!;
      return this.#phase === 'running' ? [proxy, ...replicas.ports] : [proxy];
    };
    this.#collector = new Collector({ ports, monotonicMs, nextTurn });
  }

  /** For INFO. */
  readonly health: NonNullable<ProcessFacts['health']> = {
    readiness: () => this.#readiness(),
    stalls: () =>
      (this.#options.workers?.()?.workerStalls ?? []).reduce(
        (sum, each) => ({ count: sum.count + each.count, totalMs: sum.totalMs + each.totalMs }),
        this.#loop.stalls,
      ),
  };

  /**
   * Opens the HTTP port, if there is one. A port that is taken is tried again, because data is
   * served without it. Throws other errors of the network.
   */
  async listen(isFirstTry = true): Promise<void> {
    const { settings, certificates, log } = this.#options;
    const { httpPort: port, httpBind } = settings();
    if (port === 0) return;
    try {
      this.#port = await HttpPort.listen({
        addresses: parseBind(httpBind),
        port,
        tls: () => {
          const { tls, tlsAuthClients } = settings();
          if (certificates === undefined || tls === 'off') return undefined;
          const { context } = certificates.present;
          return { context, asksForCertificate: tlsAuthClients !== 'no' };
        },
        answer: (request) => this.#answer(request),
        onWarning: (text, fields) => log.warn(fields, text),
      });
    } catch (error) {
      if (isFirstTry && (error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
      if (isFirstTry) log.warn({ port }, 'the HTTP port is in use: it opens when it is free');
      if (!this.#isClosed) this.#cancelRetry = nodeTimers.after(retryMs, () => this.listen(false));
      return;
    }
    if (this.#isClosed) return this.#port.close();
    log.info({ port, addresses: this.#port.addresses }, 'HTTP port open');
    if (!this.#isLocal && certificates === undefined) {
      log.warn({ port }, 'there is no certificate: passwords reach the HTTP port unencrypted');
    }
  }

  /** The server has started. */
  attach(monitored: Monitored): void {
    this.#monitored = monitored;
    this.#phase = 'running';
    const { topology, cluster } = monitored.proxy.context;
    this.#webConsole = this.#openConsole(monitored);
    // Also without an HTTP port: the pages of other servers ask this one.
    const sources = {
      server: topology.self.serverNumber,
      view: monitored.view,
      cluster,
      messages: monitored.messages,
      vitals: () => this.vitals(),
      monotonicMs,
      timers: nodeTimers,
    };
    this.#page = new Page({ ...sources, hasConsole: this.#webConsole !== undefined });
    this.#history = new History(sources);
    this.#cancelLooks = nodeTimers.every(lookMs, () => {
      const hasLeader = monitored.metadata.leaderId !== undefined;
      const sight = { hasLeader, lagEntries: 0, isLoading: false, isHeld: false };
      this.#ofMetadata.look(sight, monotonicMs());
    });
  }

  #openConsole({ basePort }: Monitored): WebConsole | undefined {
    const { settings, log } = this.#options;
    if (settings().console === 'no' || settings().httpPort === 0) return undefined;
    return new WebConsole({
      token: createToken(settings().dir, (err) => log.warn({ err }, 'cannot save console-token')),
      ownNames: this.#ownNames,
      accept: (client) => basePort.acceptConsole(client),
      monotonicMs,
    });
  }

  /** The server begins to stop. */
  detach(): void {
    this.#phase = 'stopping';
    this.#page?.stop();
    this.#history?.stop();
    this.#webConsole?.stop();
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelRetry?.();
    this.#cancelLooks?.();
    this.#port?.close();
    this.#loop.stop();
  }

  /** Only after `attach`. */
  async vitals(): Promise<Vitals> {
    const collected = await this.#collector.collect(true);
    const { proxy, replicas } = this.#monitored!;
    const vitals = ownVitals(collected, proxy.context, this.#readiness(), monotonicMs());
    const settings = this.#options.settings();
    const addressOptions = optionsWithAddresses(settings);
    return {
      ...vitals,
      disk: { ...vitals.disk, isLow: vitals.disk.isLow || replicas.isDiskLow },
      ...(isFoundingPermitted(settings) && { mayFound: true }),
      ...(addressOptions.length > 0 && { addressOptions }),
      ...(lacksKeyFile(settings.backupEncryptTo.match(/\S+/g) ?? []) && { lacksKeyFile: true }),
      commonOptions: commonOptionsOf(settings),
    };
  }

  /** For HOLT CLUSTER DIAGNOSE. Never rejects: looking at a server must not end it. */
  async diagnose(status: ClusterStatus, mayReadKeys: boolean): Promise<Diagnosis> {
    try {
      if (this.#phase === 'running') return await this.#page!.diagnose(status, mayReadKeys);
    } catch (err) {
      this.#options.log.error({ err }, 'cannot ask the servers for problems: internal error');
    }
    return diagnosisByStatus(status, mayReadKeys);
  }

  get #ownNames(): readonly string[] {
    return this.#options.ownNames.map((name) => name.toLowerCase());
  }

  get #isHung(): boolean {
    return this.#options.workers?.()?.isAnyHung === true;
  }

  get #isLocal(): boolean {
    return exposedHost(parseBind(this.#options.settings().httpBind)) === undefined;
  }

  #readiness(): Readiness {
    if (this.#phase === 'running' && this.#isHung) return { word: 'stuck', isReady: false };
    const ofReplicas = this.#monitored?.replicas.standings() ?? [];
    const standings = ofReplicas.length > 0 ? ofReplicas : [this.#ofMetadata.standing];
    const { view, proxy } = this.#monitored ?? {};
    const readiness = readinessOf({
      phase: this.#phase,
      wasReady: this.#wasReady,
      standings,
      hasFounders: this.#options.settings().founders !== '',
      knowsGroup: ofReplicas.length > 0 || (view?.leaderships.length ?? 0) > 0,
      isInReplacement:
        view !== undefined && isInReplacement(view.map, proxy!.context.topology.self.serverNumber),
    });
    this.#wasReady ||= readiness.isReady;
    return readiness;
  }

  #healthHeaders(): Record<string, string> {
    if (this.#phase !== 'running') return {};
    const { proxy, replicas } = this.#monitored!;
    const redundancy = proxy.context.redundancy?.();
    const warnings: string[] = [];
    if (redundancy?.degradedGroups.length) warnings.push('reduced redundancy');
    if (replicas.isDiskLow) warnings.push('low disk space');
    return {
      ...(redundancy && { 'holt-failures-tolerated': `${redundancy.failuresTolerated}` }),
      ...(warnings.length > 0 && { 'holt-warning': warnings.join(', ') }),
    };
  }

  async #makeHistory(): Promise<HttpAnswer> {
    const body = JSON.stringify(await this.#history!.gather());
    return { status: 200, type: 'application/json', body };
  }

  async #makeMetrics(): Promise<HttpAnswer> {
    const { totals } = await this.#collector.collect(false);
    await nextTurn();
    return { status: 200, type: expositionType, body: Buffer.from(expositionOf(totals)) };
  }

  async #answer(request: IncomingMessage): Promise<HttpAnswer> {
    const rules = () => rulesOf(this.#monitored!.proxy.context, request);
    const webConsole = this.#webConsole;
    const routes: Routes = {
      webConsole: webConsole && ((path) => webConsole.answer(path, request, rules())),
      isLocal: this.#isLocal,
      ownNames: this.#ownNames,
      readiness: () => this.#readiness(),
      isHung: this.#isHung,
      healthHeaders: () => this.#healthHeaders(),
      served: () =>
        this.#phase !== 'running'
          ? undefined
          : {
              rules: rules(),
              metrics: this.#metrics,
              page: (path, mayReadKeys) =>
                path === '/page/history.json'
                  ? this.#past()
                  : this.#page!.answer(path, mayReadKeys),
            },
    };
    try {
      const { method = '', url: target = '', headers } = request;
      return await answerRequest({ method, target, headers, sender: senderOf(request) }, routes);
    } catch (err) {
      // Looking at a server must not end it.
      this.#options.log.error({ err }, 'cannot answer at the HTTP port: internal error');
      return textAnswer(500, 'internal error: see the server log');
    }
  }
}
