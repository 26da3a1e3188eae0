// `holt failback`: moves the data back to a Redis or Valkey, and makes that the master again.
//
//   checks ─▶ the Redis follows Holt ─▶ Holt refuses writes ─▶ the Redis and its replicas have
//   all writes ─▶ the fences are lifted ─▶ the Redis is promoted
//
// A failure before the last step lets Holt write again. At no time do both sides accept writes.

import { databaseCount } from '../../../../sqlite-sm/internal.js';
import type { Access } from '../../../cluster/index.js';
import { DirectoryError } from '../../../disk/index.js';
import { type Address, addressText, parseAddress } from '../../../options/index.js';
import { type AccessArguments, accessOf } from '../../../tooling/access.js';
import { say } from '../../../tooling/say.js';
import { withReplica } from '../../../tooling/with-replica.js';
import { timeoutMsOf } from '../cutover.js';
import { parseRecord } from '../cutover-record.js';
import type { Endpoint } from '../endpoint.js';
import { attemptAll, liftCommand, settingOf } from '../fence.js';
import { allIndexes } from '../indexes/holt-indexes.js';
import { indexText } from '../indexes/source-indexes.js';
import type { SkipArguments } from '../replicas.js';
import { Source, type SourceArguments } from '../source.js';
import { checkAddresses, checkDatabases, checkErasure, checkServer, formatOf } from './checks.js';
import { type Closure, HoltSide } from './holt-side.js';
import { failedCommandsIn, RedisSide, tlsNeeds } from './redis-side.js';
import { type Patience, waitUntil } from './waiting.js';

export interface FailbackArguments extends AccessArguments, SourceArguments, SkipArguments {
  readonly source: string;
  /** `host:port` of a base port, for this program and for the Redis. */
  readonly from: string;
  /** Seconds without progress. */
  readonly timeout: number;
  readonly yes: boolean;
}

/** A Redis does not answer while it erases its data. */
const answerMsMin = 60_000;

/** Throws `DirectoryError`. */
export async function runFailback(args: FailbackArguments): Promise<void> {
  const timeoutMs = timeoutMsOf(args);
  const answerMs = Math.max(timeoutMs, answerMsMin);
  const source = new Source(args.source, args);
  if (source.database !== undefined) {
    throw new DirectoryError('A failback replaces all databases, so the URL cannot name one');
  }
  source.answerMs = answerMs;
  const use: Parameters<typeof withReplica<void>>[1] = async (client) => {
    const holt = new HoltSide(client, args, timeoutMs);
    try {
      const { closure, cutover } = await holt.check();
      const server = await source.open(source.address, `the Redis ${addressText(source.address)}`);
      await checkServer(server);
      const redis = await RedisSide.open(source, server, args, parseRecord(cutover));
      for (const index of await allIndexes(holt.server)) {
        say(`warning: the ${indexText(index)} is not moved. Create it again with FT.CREATE`);
      }
      await new Failback(args, source, holt, redis).run(closure, cutover);
    } finally {
      holt.disconnect();
      source.close();
    }
  };
  await withReplica({ ...args, connect: args.from }, use, answerMs);
}

class Failback {
  readonly #args: FailbackArguments;
  readonly #source: Source;
  readonly #holt: HoltSide;
  readonly #redis: RedisSide;
  readonly #holtAddress: Address;
  readonly #holtAccess: Access;
  readonly #interruption = new AbortController();
  readonly #patience: Patience;

  constructor(args: FailbackArguments, source: Source, holt: HoltSide, redis: RedisSide) {
    this.#args = args;
    this.#source = source;
    this.#holt = holt;
    this.#redis = redis;
    this.#holtAddress = parseAddress(args.from)!;
    this.#holtAccess = accessOf(args);
    this.#patience = { timeoutMs: timeoutMsOf(args), signal: this.#interruption.signal };
  }

  /** `earlier`: an earlier run has closed Holt. */
  async run(earlier: Closure | undefined, cutover: string): Promise<void> {
    const { atStart, oldMaster } = this.#redis;
    if (earlier === undefined) return this.#move(await this.#currentStream(), cutover);
    const { replicationId, source } = earlier;
    if (oldMaster !== undefined && atStart.get('master_replid') === replicationId) {
      return this.#move(replicationId, cutover, earlier);
    }
    if (oldMaster !== undefined || atStart.get('master_replid2') !== replicationId) {
      throw new DirectoryError(
        `A failback to ${source} has closed Holt already, and that server may have newer writes. ` +
          'To start again, open Holt with `holt end-import`',
      );
    }
    for (const fence of this.#redis.fences) await fence.lift();
    await this.#finish(`${this.#source.name} was promoted by an earlier run, and accepts writes`);
  }

  /** The replication id, if the Redis follows Holt already and needs no new copy. */
  async #currentStream(): Promise<string | undefined> {
    const { atStart, server } = this.#redis;
    const id = atStart.get('master_replid')!;
    const replica = (await this.#holt.replicas()).get(id);
    const isIntact =
      replica?.state === 'online' &&
      replica.lossy === '0' &&
      failedCommandsIn(atStart) === 0 &&
      (await settingOf(server, 'replica-read-only')) === 'yes';
    return isIntact ? id : undefined;
  }

  async #move(currentId: string | undefined, cutover: string, earlier?: Closure): Promise<void> {
    const [holt, redis] = [this.#holt, this.#redis];
    const options = currentId === undefined ? await this.#checkForCopy() : undefined;
    // This changes nothing, and shows that the user may promote it.
    if (options === undefined) await redis.follow(redis.oldMaster!);
    for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM']) {
      process.on(signal, () => this.#interruption.abort(new DirectoryError('It was interrupted')));
    }
    let closure = earlier;
    let closedMs: number;
    let keyCount: number;
    try {
      const replicationId = currentId ?? (await this.#copy(options!));
      await this.#catchUp(replicationId);
      await redis.findLateReplicas();
      // Those may have taken long, and the pause should be short.
      await this.#catchUp(replicationId);
      closure = { source: this.#source.name, replicationId, cutover };
      closedMs = performance.now();
      await holt.close(closure);
      await this.#catchUp(replicationId);
      keyCount = await this.#compareKeyCounts();
      await Promise.all(redis.fences.map((fence) => fence.lift()));
      await redis.restoreSettings();
      await holt.assertClosed(closure);
    } catch (error) {
      throw await this.#undo(error as Error, closure);
    }
    await redis.promote().catch(({ message }: Error) => {
      throw new DirectoryError(`${message}. Holt refuses writes. Run this again`);
    });
    const pauseMs = Math.round(performance.now() - closedMs);
    await this.#finish(
      `${this.#source.name} has all ${keyCount} keys and accepts writes, after a pause of ` +
        `${pauseMs} ms`,
    );
  }

  /** Returns the options that Holt's server needs for this Redis. */
  async #checkForCopy(): Promise<[name: string, value: string][]> {
    const { server, atStart, oldMaster } = this.#redis;
    const replicas = await this.#holt.replicas();
    const isFollowing = replicas.delete(atStart.get('master_replid')!);
    const used = [...(await this.#holt.server.keyCounts()).keys()];
    if (!isFollowing) checkAddresses(this.#source.address, oldMaster, this.#holtAddress);
    const hasAllDatabases = (await checkDatabases(server, used)) >= databaseCount;
    if (!isFollowing && !this.#args.yes) await checkErasure(this.#redis, used);
    const format = formatOf(atStart)!;
    const states = [...replicas.values()].map(({ state }) => state);
    if (states.every((state) => state === 'disconnected' || state === 'diverged')) {
      return [
        ['follower-format', format],
        ['follower-databases', hasAllDatabases ? String(databaseCount) : '16'],
      ];
    }
    // The options apply to the other Redis replicas too.
    const present = await settingOf(this.#holt.server, 'follower-format');
    if (['auto', 'redis-7.2', format].includes(present)) return [];
    throw new DirectoryError(
      `${this.#args.from} has other Redis replicas and follower-format ${present}, but ` +
        `${server.name} needs ${format}. Give another server of Holt as --from`,
    );
  }

  /** Returns the replication id, once the Redis has loaded a snapshot. */
  async #copy(options: readonly [name: string, value: string][]): Promise<string> {
    const [holt, redis] = [this.#holt, this.#redis];
    const { server, oldMaster, atStart } = redis;
    await redis.setUpLink(this.#holtAccess);
    for (const [name, value] of options) await holt.setOption(name, value);
    await redis.fence.raise();
    // With its old replication id it would only resume.
    if (oldMaster !== undefined) await redis.promote();
    const seen = new Set((await holt.replicas()).keys());
    await redis.follow(this.#holtAddress);
    say(`copying the data to ${this.#source.name}, while Holt accepts writes`);
    const attempts = new Set<string>();
    let id = '';
    await waitUntil(this.#patience, async () => {
      const info = await server.info('replication');
      id = info.get('master_replid')!;
      if (info.get('master_link_status') === 'up') return undefined;
      const copying = [...(await holt.replicas())].filter(
        ([each, { state }]) => !seen.has(each) && (state === 'snapshot' || state === 'loading'),
      );
      for (const [each] of copying) attempts.add(each);
      const reason = (await holt.dropReason(atStart.get('tcp_port')!)) ?? this.#linkNeeds;
      // A Redis that cannot load the snapshot asks for one again and again.
      const isProgressing = copying.length > 0 && attempts.size <= 2;
      return { reason: `${server.name} does not get Holt's data: ${reason}`, isProgressing };
    });
    await holt.restoreOptions();
    return id;
  }

  get #linkNeeds(): string {
    const tls = this.#holtAccess.tls === undefined ? '' : `. ${tlsNeeds}`;
    return `see its log. It must be able to connect to ${this.#args.from}${tls}`;
  }

  async #catchUp(replicationId: string): Promise<void> {
    const redis = this.#redis;
    await this.#holt.awaitReplica(replicationId, redis.atStart.get('tcp_port')!, this.#patience);
    await redis.checkCopy();
    await redis.awaitReplicas(this.#patience);
  }

  /** A snapshot omits the expired keys that Holt still counts, so those may differ. */
  async #compareKeyCounts(): Promise<number> {
    const { server } = this.#redis;
    const count = [...(await server.keyCounts()).values()].reduce((sum, each) => sum + each, 0);
    const ofHolt = await this.#holt.keyCount();
    if (count === ofHolt) return count;
    const [here, there] = await Promise.all([this.#holt.server, server].map(countWithoutExpiry));
    if (here === there) return count;
    throw new DirectoryError(`Holt has ${ofHolt} keys, and ${server.name} has ${count}`);
  }

  /** Holt opens first: a later run takes a promoted Redis beside a closed Holt for a success. */
  async #undo({ message }: Error, closure: Closure | undefined): Promise<DirectoryError> {
    const fails = (step: Promise<void>): Promise<string | undefined> =>
      step.then(
        () => undefined,
        (error: Error) => error.message,
      );
    const atHolt = closure && (await fails(this.#holt.reopen(closure)));
    if (atHolt !== undefined) {
      return new DirectoryError(
        `${message}. Holt may still refuse writes (${atHolt}). Run this again, or open Holt with ` +
          '`holt end-import`',
      );
    }
    const failures = [await fails(this.#redis.undo()), await fails(this.#holt.restoreOptions())];
    const warnings = failures.flatMap((text) =>
      text === undefined ? [] : [`\nwarning: some settings could not be restored: ${text}`],
    );
    return new DirectoryError(
      `The failback is undone, and Holt accepts writes. ${message}${warnings.join('')}`,
    );
  }

  async #finish(result: string): Promise<void> {
    const { fences, replicaFences, replicas, record, fence, oldMaster } = this.#redis;
    say('Holt refuses writes. `holt end-import` opens it again');
    say(result);
    for (const { server, wasRaised } of replicaFences) {
      if (wasRaised) say(`lifted the fence of ${server.name}`);
    }
    const withFiles = fences.filter(({ hasFile }) => hasFile);
    for (const name of await attemptAll(withFiles, 'persist')) {
      say(`warning: ${name} cannot save its configuration. Check that file before it restarts`);
    }
    for (const address of replicas.skipped) {
      say(`warning: the replica ${address} was skipped. If it is fenced, run ${liftCommand} there`);
    }
    if (oldMaster !== undefined) {
      say('note: it was following Holt, so check its masterauth, masteruser and tls-replication');
    }
    if (record !== undefined || !fence.wasRaised) return;
    say(
      'note: Holt has no record of the cut-over, so min-replicas-to-write is now 0, and replicas ' +
        `that are not connected still need ${liftCommand}`,
    );
  }
}

async function countWithoutExpiry(server: Endpoint): Promise<number> {
  const lines = String(await server.call('INFO', 'keyspace')).matchAll(/keys=(\d+),expires=(\d+)/g);
  return [...lines].reduce((sum, [, keys, expiring]) => sum + Number(keys) - Number(expiring), 0);
}
