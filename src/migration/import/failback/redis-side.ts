// The Redis or Valkey that a failback goes to, with its own replicas.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Access } from '../../../cluster/index.js';
import { DirectoryError } from '../../../disk/index.js';
import { type Address, addressText, parseAddress } from '../../../options/index.js';
import { inMebibytes } from '../../../tooling/progress.js';
import type { CutoverRecord, FencedServer } from '../cutover-record.js';
import type { Endpoint } from '../endpoint.js';
import { Fence, settingIfKnown } from '../fence.js';
import { type Info, Replicas, type SkipArguments } from '../replicas.js';
import type { Source } from '../source.js';
import { type Patience, waitUntil } from './waiting.js';

/** A replica that has lost its link tries again once a second. */
const reconnectMs = 2500;

export class RedisSide {
  readonly server: Endpoint;
  /** From before anything was changed. */
  readonly atStart: Info;
  /** Undefined if this server was not among those that the cut-over has fenced. */
  readonly record: CutoverRecord | undefined;
  readonly fence: Fence;
  readonly replicas: Replicas;
  readonly replicaFences: Fence[] = [];
  /** The settings that were changed, with their values from before. */
  readonly #changed = new Map<string, string>();

  /** Changes nothing. `server` has passed `checkServer`. */
  static async open(
    source: Source,
    server: Endpoint,
    args: SkipArguments,
    record: CutoverRecord | undefined,
  ): Promise<RedisSide> {
    const info = await server.info();
    const own = entryOf(record, source.address, info);
    const fence = await Fence.at(server, own?.original);
    const side = new RedisSide(source, args, info, fence, own && record);
    await side.replicas.discover(server);
    const found = new Set(side.replicaFences.map(({ runId }) => runId));
    // Those that are not connected now still have their fences.
    for (const other of side.record?.servers ?? []) {
      if (other === own || found.has(other.runId)) continue;
      await side.replicas.add(parseAddress(other.address)!, () => true);
    }
    side.replicas.assertNoProblems();
    return side;
  }

  private constructor(
    source: Source,
    args: SkipArguments,
    atStart: Info,
    fence: Fence,
    record: CutoverRecord | undefined,
  ) {
    this.server = fence.server;
    this.atStart = atStart;
    this.fence = fence;
    this.record = record;
    this.replicas = new Replicas(source, args, async (replica, info) => {
      const saved = entryOf(record, source.addressOf(replica), info)?.original;
      this.replicaFences.push(await Fence.at(replica, saved));
    });
  }

  get fences(): Fence[] {
    return [this.fence, ...this.replicaFences];
  }

  /** The master that it had at the start. */
  get oldMaster(): Address | undefined {
    const host = this.atStart.get('master_host');
    return host === undefined ? undefined : { host, port: Number(this.atStart.get('master_port')) };
  }

  /** Lets it connect to Holt as this program does, until `restoreSettings`. */
  async setUpLink({ user = '', password, tls }: Access): Promise<void> {
    const settings = {
      // Without a password a replica would not name its user.
      masterauth: password || (user && 'nopass'),
      masteruser: user,
      // A fence does not stop writes to a replica.
      'replica-read-only': 'yes',
      'tls-replication': tls === undefined ? 'no' : 'yes',
    };
    for (const [name, value] of Object.entries(settings)) {
      const before = await settingIfKnown(this.server, name);
      if (value === (before ?? 'no')) continue;
      await this.server.call('CONFIG', 'SET', name, value).catch((error: Error) => {
        if (name !== 'tls-replication') throw error;
        throw new DirectoryError(`${error.message}. ${tlsNeeds}`);
      });
      this.#changed.set(name, before!);
    }
  }

  async restoreSettings(): Promise<void> {
    await this.server.callAll([...this.#changed].map((setting) => ['CONFIG', 'SET', ...setting]));
    this.#changed.clear();
  }

  async follow({ host, port }: Address): Promise<void> {
    await this.server.call('REPLICAOF', host, String(port));
  }

  async promote(): Promise<void> {
    await this.server.call('REPLICAOF', 'NO', 'ONE');
  }

  /** Undoes all changes. The data cannot be brought back, so a replaced copy stays fenced. */
  async undo(): Promise<void> {
    const { oldMaster, fence, atStart } = this;
    for (const each of this.fences) if (each === fence || each.wasRaised) await each.raise();
    await (oldMaster === undefined ? this.promote() : this.follow(oldMaster));
    await this.restoreSettings();
    const info = await this.server.info('replication');
    const histories = [info.get('master_replid'), info.get('master_replid2')];
    const isHarmless = oldMaster !== undefined || histories.includes(atStart.get('master_replid'));
    if (!fence.wasRaised && isHarmless) await fence.lift();
  }

  /** Throws if it would lose data as a master, or has lost some as a replica. */
  async checkCopy(): Promise<void> {
    const { server, atStart } = this;
    const info = await server.info();
    const [used, most] = [Number(info.get('used_memory')), Number(info.get('maxmemory'))];
    if (most > 0 && used > most) {
      throw new DirectoryError(
        `${server.name} uses ${inMebibytes(used)} MiB, and would evict keys or refuse writes. ` +
          `Raise its maxmemory, which is ${inMebibytes(most)} MiB`,
      );
    }
    if (failedCommandsIn(info) > failedCommandsIn(atStart)) {
      throw new DirectoryError(`${server.name} has failed to execute writes: see its log`);
    }
  }

  /** Adds the replicas that could not connect while this server had no link to its own master. */
  async findLateReplicas(): Promise<void> {
    const wasCutOff = this.atStart.get('master_link_status') === 'down';
    if (wasCutOff && this.record === undefined) await sleep(reconnectMs);
    await this.replicas.discover(this.server);
    this.replicas.assertNoProblems();
  }

  /** Waits until its replicas have what it has now. One that lagged could later lose writes. */
  async awaitReplicas(patience: Patience): Promise<void> {
    const wanted = await this.server.info('replication');
    const offsetIn = (info: Info): number => Number(info.get('master_repl_offset'));
    const isCopying = (info: Info): boolean =>
      [...info.values()].some((line) => /,state=(?!online)/.test(line)) ||
      info.get('master_sync_in_progress') === '1';
    await waitUntil(patience, async () => {
      const { found } = this.replicas;
      const all = [...found.values(), this.server];
      const infos = await Promise.all(all.map((each) => each.info('replication')));
      const address = [...found.keys()].find((_, at) => {
        const info = infos[at]!;
        const isSameHistory = info.get('master_replid') === wanted.get('master_replid');
        return !isSameHistory || offsetIn(info) < offsetIn(wanted);
      });
      if (address === undefined) return undefined;
      const reason =
        `The replica ${address} does not catch up with ${this.server.name}. Correct that, or ` +
        `leave it out with --skip-replica ${address}`;
      return { reason, isProgressing: infos.some(isCopying) };
    });
  }
}

export const tlsNeeds =
  "For TLS it needs tls-cert-file, tls-key-file, and a tls-ca-cert-file with Holt's CA";

/** Those that came from its master. */
export function failedCommandsIn(info: Info): number {
  return Number(info.get('unexpected_error_replies') ?? 0);
}

function entryOf(
  record: CutoverRecord | undefined,
  address: Address,
  info: Info,
): FencedServer | undefined {
  const servers = record?.servers ?? [];
  return (
    servers.find(({ runId }) => runId === info.get('run_id')) ??
    servers.find((each) => each.address === addressText(address))
  );
}
