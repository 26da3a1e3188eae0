// A run: rounds of faults, healing and judgement, until time is up or something is wrong.
//
//   clients ├──────────────────────────────────────┤ stop      ├────────── next round
//   faults    ├─ kill ─┤ ├── split ──┤              │ read, judge
//   healing                          ├─ all serve ──┤
//
// Every round is judged by itself, so memory does not grow with the minutes. What the keys of
// earlier rounds hold is remembered, and looked at again in the end.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { HostNetwork } from '../../bench/hosts/network.js';
import { commandsOf } from '../checkers/transaction.js';
import { randomInteger, seededRandom } from '../faults/seeded-random.js';
import { pause, within } from '../interop/eventually.js';
import { faultsOfRestore, untilArchived } from './archive-check.js';
import { Bank } from './bank.js';
import { ChaosClient } from './chaos-client.js';
import { archiveIn, ChaosCluster, healMsMax, runHolt } from './chaos-cluster.js';
import { holtPath } from './chaos-server.js';
import { agreedContents, contentsOfServer } from './contents.js';
import { type FaultName, faultNames, faults } from './faults.js';
import { FeedReader } from './feed-reader.js';
import { judge } from './judge.js';
import { LargeValues } from './large-values.js';
import { basePortGroup } from './layout.js';
import { Epoch } from './load.js';
import { Moments } from './recording.js';
import { type PlannedFault, Schedule } from './schedule.js';
import { type Abilities, findAbilities } from './surroundings.js';
import { inSeconds, Totals } from './totals.js';

export interface RunOptions {
  /** For all that the run writes. */
  readonly directory: string;
  readonly seed: number;
  readonly minutes: number;
  readonly servers: number;
  readonly groups: number;
  /** Of each group. */
  readonly replicas: number;
  /** Of large values; 0: none. */
  readonly largeMiB: number;
  /** It has namespaces of its own. */
  readonly isEnclosed: boolean;
  /** The `holt` command of a release with which the servers begin. */
  readonly earlierProgram: string | undefined;
  readonly readsOnLease: boolean;
  /** Undefined: all faults that are possible. */
  readonly only: readonly string[] | undefined;
}

/** Something is wrong with Holt. */
export class Violation extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'Violation';
  }
}

const kinds = ['writer', 'reader', 'plain'] as const;
/** This many of each kind, for each group. */
const clientsOfKind = 3;
const epochMs = 3_000;
const tickMs = 100;
const reportMs = 5_000;
/** One mistake is seen by many reads. */
const findingsShown = 20;
const damagedMsMax = 6_000;
const errorLevel = 50;
/** Those that were settled last. */
const settledMax = 5_000;
/** The large values exceed the memory by this much, unless their amount is given. */
const coldMiB = 8;

export class ChaosRun {
  readonly #options: RunOptions;
  readonly #startedAtMs = performance.now();
  readonly #moments = new Moments(() => this.#elapsedMs);
  readonly #random: () => number;
  readonly #schedule: Schedule;
  readonly #clients: readonly ChaosClient[];
  readonly #totals = new Totals();
  readonly #findings: string[] = [];
  #cluster: ChaosCluster | undefined;
  /** Only with several groups. */
  #bank: Bank | undefined;
  #feed: FeedReader | undefined;
  readonly #largeValues: LargeValues;
  readonly #abilities: Abilities;
  /** Those of this round. */
  #epochs: Epoch[] = [];
  /** In use, one for each group. */
  #current: readonly Epoch[] = [];
  #epochCount = 0;
  /** The values of keys that no operation under way can change. */
  readonly #settled = new Map<string, string | null>();

  constructor(options: RunOptions) {
    this.#options = options;
    const { seed, groups, largeMiB } = options;
    this.#largeValues = new LargeValues({
      mebibytes: this.#largeMiB,
      // At most 10 MB a second, or 2.5.
      pauseMs: largeMiB > 0 ? 25 : 100,
      seed,
      addresses: () => this.#cluster!.addressesFor('plain'),
      onFinding: (words) => this.#findings.push(words),
    });
    this.#random = seededRandom(seed);
    const { abilities, lacks } = findAbilities(options.isEnclosed, options.directory);
    this.#abilities = abilities;
    this.#schedule = new Schedule(seed, this.#faultsWith(abilities));
    if (lacks.length > 0) this.#tellLeftOut(lacks);
    const count = kinds.length * clientsOfKind * groups;
    this.#clients = Array.from({ length: count }, (_, at) => {
      const random = seededRandom(seed * 31 + at);
      const kind = kinds[at % kinds.length]!;
      const own = Math.floor(at / kinds.length) % groups;
      return new ChaosClient({
        number: at + 1,
        random,
        kind,
        addresses: () => this.#cluster!.addressesFor(kind),
        // One at replicas has one connection, and so uses the keys of one group.
        epoch: () => this.#current[kind === 'plain' ? randomInteger(random, 0, groups - 1) : own]!,
        onFinding: (words) => this.#findings.push(words),
      });
    });
  }

  /** Short values stay in memory, and the run makes more of them all the time. */
  get #memoryMiB(): number {
    const { minutes, groups } = this.#options;
    return 16 + Math.ceil((minutes * groups) / 4);
  }

  get #largeMiB(): number {
    return this.#options.largeMiB || this.#memoryMiB + coldMiB;
  }

  #faultsWith(abilities: Abilities): readonly FaultName[] {
    const { earlierProgram, only } = this.#options;
    const names = faultNames({
      ...this.#options,
      ...abilities,
      upgrades: earlierProgram !== undefined,
    });
    for (const name of only ?? []) assert(name in faults, `There is no fault ${name}`);
    const wanted = names.filter((name) => only?.includes(name) ?? true);
    assert(wanted.length > 0, 'None of these faults is possible here');
    return wanted;
  }

  #tellLeftOut(lacks: readonly string[]): void {
    const all = { hasDisks: true, canSlowDisks: true, canDelay: true, hasFirewall: true };
    const possible = this.#faultsWith(this.#abilities);
    const names = this.#faultsWith({ ...all, isEnclosed: true });
    const leftOut = names.filter((name) => !possible.includes(name));
    this.#tell(`${lacks.join(', ')}: leaving out the faults ${leftOut.join(', ')}`);
  }

  get #serverOptions(): string[] {
    const { directory, largeMiB, readsOnLease } = this.#options;
    return [
      ...['--archive', archiveIn(directory)],
      ...(largeMiB > 0 ? [] : ['--value-memory', `${this.#memoryMiB}mb`]),
      ...(readsOnLease ? ['--read-mode', 'lease'] : []),
    ];
  }

  /** Throws `Violation`. */
  async run(): Promise<void> {
    const { directory, isEnclosed, servers, groups, replicas, minutes } = this.#options;
    const network = isEnclosed ? new HostNetwork() : undefined;
    const smallDiskOf = isEnclosed ? randomInteger(this.#random, 1, servers) : undefined;
    this.#cluster = await ChaosCluster.start({
      directory,
      serverCount: servers,
      groupCount: groups,
      replicaCount: replicas,
      network,
      smallDiskOf,
      hasDisks: this.#abilities.hasDisks === true,
      program: this.#options.earlierProgram ?? holtPath,
      more: this.#serverOptions,
      largeMiB: this.#largeMiB,
      onDeath: ({ number }, words) => {
        this.#findings.push(`server ${number} ended by itself, ${words}`);
      },
    });
    if (smallDiskOf !== undefined) this.#tell(`the small disk is that of server ${smallDiskOf}`);
    const watch = new Watch(this.#clients, this.#totals, (words) => this.#tell(words));
    try {
      const onFinding = (words: string): void => void this.#findings.push(words);
      this.#feed = new FeedReader(this.#cluster, this.#options.seed, onFinding);
      await this.#feed.open();
      if (groups > 1) {
        this.#bank = new Bank({ cluster: this.#cluster, seed: this.#options.seed, onFinding });
        await this.#bank.open();
      }
      const endMs = this.#elapsedMs + minutes * 60_000;
      do await this.#round(watch);
      while (this.#elapsedMs < endMs);
      await this.#end();
    } finally {
      watch.close();
      this.#totals.powerCuts = this.#cluster.powerCuts;
      this.#readLogs();
    }
  }

  get summary(): readonly string[] {
    const lines = this.#totals.lines(this.#clients, this.#elapsedMs / 1000);
    return [
      ...lines,
      ...[this.#bank, this.#largeValues, this.#feed].flatMap((each) => each?.summary ?? []),
    ];
  }

  get #allClients(): readonly Pick<ChaosClient, 'start' | 'stop' | 'completed'>[] {
    return [this.#clients, this.#bank?.tellers ?? [], this.#largeValues, this.#feed ?? []].flat();
  }

  // ---------------------------------------------------------------------------- a round

  async #round(watch: Watch): Promise<void> {
    this.#totals.rounds += 1;
    const plan = this.#schedule.nextRound();
    const words = plan.map(({ name, atMs }) => `${name} at ${inSeconds(atMs)}`);
    this.#tell(`round ${this.#totals.rounds}: ${words.join(', ')}`);
    this.#epochs = [];
    this.#beginEpochs();
    const epochs = setInterval(() => this.#beginEpochs(), epochMs);
    watch.begin();
    for (const client of this.#allClients) client.start();
    try {
      await Promise.all(plan.map((planned) => this.#fault(planned)));
      this.#stopIfWrong();
      await this.#heal();
    } finally {
      clearInterval(epochs);
      watch.end();
      await Promise.all(this.#allClients.map((client) => client.stop()));
    }
    await this.#judgeRound();
  }

  #beginEpochs(): void {
    const cluster = this.#cluster!;
    this.#current = cluster.groups.map((group) => {
      this.#epochCount += 1;
      const random = seededRandom(this.#options.seed * 17 + this.#epochCount);
      return new Epoch(cluster.tagOf(group, `${this.#epochCount}`), random, this.#moments);
    });
    this.#epochs.push(...this.#current);
  }

  async #fault({ name, atMs, holdMs, seed }: PlannedFault): Promise<void> {
    await pause(atMs);
    this.#totals.onFault(name);
    const tell = (words: string): void => this.#tell(`  ${words.trim()}`);
    const context = { cluster: this.#cluster!, random: seededRandom(seed), holdMs, tell };
    try {
      await faults[name].run(context);
    } catch (error) {
      // Another one was in its way; what it left behind is healed.
      this.#tell(`  ${name}: ${(error as Error).message.split('\n')[0]}`);
    }
  }

  /** Everybody serves again, and every client hears an answer. */
  async #heal(): Promise<void> {
    const begunAtMs = performance.now();
    const before = this.#allClients.map(({ completed }) => completed);
    try {
      await this.#cluster!.heal();
      await this.#replaceDamaged();
      await this.#cluster!.healed();
      await within(healMsMax, 'every client hears an answer', () =>
        this.#allClients.every(({ completed }, at) => completed > before[at]!),
      );
    } catch (error) {
      const { message, cause } = error as Error;
      this.#findings.push(`the cluster does not heal: ${message} (${cause})`);
    }
    this.#stopIfWrong();
    const ms = performance.now() - begunAtMs;
    this.#totals.longestHealingMs = Math.max(this.#totals.longestHealingMs, ms);
    this.#tell(`  healed after ${inSeconds(ms)}`);
  }

  /** A server with a damaged file may refuse to answer. If it does answer, it must be right. */
  async #replaceDamaged(): Promise<void> {
    const cluster = this.#cluster!;
    const server = cluster.damaged;
    if (server === undefined) return;
    await this.#largeValues.stop();
    const read = async () =>
      server.isRunning &&
      (await cluster.look()) &&
      contentsOfServer(cluster, server, this.#largeValues.keys);
    const contents = await within(damagedMsMax, 'it answers', read).catch(() => undefined);
    if (contents !== undefined) await this.#largeValues.audit(async () => contents);
    this.#largeValues.start();
    const state = contents ? 'serves' : server.isRunning ? 'does not serve' : 'has exited';
    this.#tell(`  server ${server.number} ${state} after its damage, and is replaced`);
    await cluster.retire(server);
  }

  async #judgeRound(): Promise<void> {
    const contents = await this.#agreedContents(this.#epochs.flatMap(({ keys }) => keys));
    for (const epoch of this.#epochs) {
      const history = epoch.recording.operations;
      const ofEpoch = new Map([...contents].filter(([key]) => epoch.keys.includes(key)));
      const { findings, isUnknown } = judge(history, ofEpoch, (key) => epoch.isExpiring(key));
      this.#findings.push(...findings);
      this.#totals.epochs += 1;
      if (isUnknown) this.#totals.unknown += 1;
      const open = new Set(
        history
          .filter(({ returnedAt }) => returnedAt === undefined)
          .flatMap(({ command }) => commandsOf(command).flat()),
      );
      for (const key of epoch.keys) {
        if (!open.has(key)) this.#settled.set(key, contents.get(key) ?? null);
      }
    }
    for (const key of this.#settled.keys()) {
      if (this.#settled.size <= settledMax) break;
      this.#settled.delete(key);
    }
    await this.#bank?.audit((keys) => this.#agreedContents(keys));
    await this.#largeValues.audit((keys) => this.#agreedContents(keys));
    await this.#feed!.audit((keys) => this.#agreedContents(keys));
    await this.#countColdReads();
    this.#stopIfWrong();
  }

  async #countColdReads(): Promise<void> {
    for (const server of this.#cluster!.servers) {
      const info = await server.info(basePortGroup, 'everything');
      const reads = Number(info?.get('cold_reads') ?? 0);
      this.#totals.coldReads = Math.max(this.#totals.coldReads, reads);
    }
  }

  /** Throws `Violation` when replicas hold something else for long. */
  async #agreedContents(keys: readonly string[]): Promise<ReadonlyMap<string, string>> {
    try {
      return await agreedContents(this.#cluster!, keys);
    } catch (error) {
      const { message, cause } = error as Error;
      this.#findings.push(`${message}: ${cause}`);
      this.#stopIfWrong();
      throw error;
    }
  }

  // ---------------------------------------------------------------------------- the end

  /** What was settled rounds ago is still so, and what is on the disks of all is whole. */
  async #end(): Promise<void> {
    const contents = await this.#agreedContents([...this.#settled.keys()]);
    for (const [key, value] of this.#settled) {
      const found = contents.get(key) ?? null;
      if (found === value) continue;
      this.#findings.push(`${key} was ${value} at the end of its round, and is ${found} now`);
    }
    this.#stopIfWrong();
    const large = await this.#agreedContents(this.#largeValues.keys);
    await untilArchived(this.#cluster!).catch(({ message, cause }) => {
      this.#findings.push(`${message}: ${cause}`);
    });
    this.#stopIfWrong();
    await this.#cluster!.endAll('SIGTERM');
    const { directory: parent, groups } = this.#options;
    const expected = new Map([...this.#settled, ...large]);
    this.#findings.push(...(await faultsOfRestore(parent, groups, expected)));
    this.#totals.restoredKeys = expected.size;
    for (const { directory } of this.#cluster!.servers) {
      const { code, stdout, stderr } = await runHolt(['verify', '--dir', directory]);
      if (code !== 0) this.#findings.push(`holt verify: ${stdout}${stderr}`);
    }
    this.#stopIfWrong();
  }

  #stopIfWrong(): void {
    if (this.#findings.length === 0) return;
    const path = join(this.#options.directory, 'history.jsonl');
    const operations = this.#epochs.flatMap(({ recording }) => recording.operations);
    fs.writeFileSync(path, operations.map((each) => `${JSON.stringify(each)}\n`).join(''));
    const more = this.#findings.length - findingsShown;
    const lines = this.#findings.slice(0, findingsShown);
    if (more > 0) lines.push(`… and ${more} more`);
    throw new Violation(lines.join('\n'));
  }

  #readLogs(): void {
    const { directory } = this.#options;
    for (const name of fs.readdirSync(directory).filter((each) => each.endsWith('.log'))) {
      const lines = fs.readFileSync(join(directory, name), 'utf8').split('\n');
      for (const line of lines.filter((each) => each.startsWith('{'))) {
        if (line.includes('write-back was interrupted')) this.#totals.interruptedWriteBacks += 1;
        const { level, msg } = JSON.parse(line) as { level: number; msg: string };
        if (msg.startsWith('installed ')) this.#totals.installs += 1;
        // Those of a full disk crash the process and are fatal.
        if (level === errorLevel) this.#totals.onError(msg);
      }
    }
  }

  get #elapsedMs(): number {
    return performance.now() - this.#startedAtMs;
  }

  #tell(words: string): void {
    process.stdout.write(`${(this.#elapsedMs / 1000).toFixed(1).padStart(7)}  ${words}\n`);
  }
}

/** Measures how long no client is answered, and reports the progress. */
class Watch {
  readonly #clients: readonly ChaosClient[];
  readonly #totals: Totals;
  readonly #timer: NodeJS.Timeout;
  #isOn = false;
  #completed = 0;
  #progressAtMs = 0;

  constructor(clients: readonly ChaosClient[], totals: Totals, tell: (words: string) => void) {
    this.#clients = clients;
    this.#totals = totals;
    let reportedAtMs = performance.now();
    this.#timer = setInterval(() => {
      if (!this.#isOn) return;
      this.#look();
      if (performance.now() - reportedAtMs < reportMs) return;
      reportedAtMs = performance.now();
      tell(`  ${this.#completed} operations`);
    }, tickMs);
  }

  begin(): void {
    this.#isOn = true;
    this.#progressAtMs = performance.now();
  }

  end(): void {
    this.#look();
    this.#isOn = false;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #look(): void {
    const completed = this.#clients.reduce((total, client) => total + client.completed, 0);
    const nowMs = performance.now();
    const silenceMs = nowMs - this.#progressAtMs;
    this.#totals.longestSilenceMs = Math.max(this.#totals.longestSilenceMs, silenceMs);
    if (completed > this.#completed) this.#progressAtMs = nowMs;
    this.#completed = completed;
  }
}
