// One replica, alone or with peers, on real files: the real log, vote file, snapshots and
// database, opened as a server opens them, with live.db in its thread.
//
// The state that it must have is known without it: what each entry makes of a handful of keys is
// told by a `Ledger`. Appending and counting show an entry that was applied twice, or not at all.

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { attempt } from '../../raft/errors.js';
import {
  BufferPool,
  Bus,
  createStorage,
  defaultRaftOptions,
  type FileIdentity,
  type Membership,
  nodeChance,
  nodeClock,
  nodeEffects,
  nodeFiles,
  nodeTimers,
  openStorage,
  RaftNode,
  type RaftNodeEvents,
  type StateMachine,
  type Storage,
  type Transport,
} from '../../raft/index.js';
import {
  commandByteLength,
  encodeCommand,
  FatalMachineError,
  KeyspaceCounts,
  type SqliteStateMachine,
  writeKind,
} from '../../sqlite-sm/internal.js';
import { openReplicaState } from '../../src/group/recovery/replica-state.js';
import { readWhole, show } from '../sqlite-sm/machine-fixture.js';

const KiB = 1024;

export const identity = { clusterId: '0'.repeat(32), group: 1, replicaId: 'a'.repeat(40) };
const self = { replicaId: identity.replicaId, host: '127.0.0.1', port: 1, attributes: {} };
const membership = { index: 0, voters: [self], learners: [] };

/** There are no others to wait for, so elections and segments are as short as they can be. */
const options = {
  ...defaultRaftOptions,
  electionTimeoutMilliseconds: 12,
  heartbeatPeriodMilliseconds: 4,
  maxSegmentFileSize: 64 * KiB,
  snapshotsKept: 2,
};

const startMsMax = 20_000;

const nobody: Transport = {
  start() {},
  setPeers() {},
  send() {},
  flush() {},
  isLinked: () => false,
  connectForSnapshot: (_to, done) => done(new Error('nobody is there'), undefined),
  stop() {},
};

export type Words = readonly string[];

/** What the keys must hold, and held after each entry. */
export class Ledger {
  readonly #values = new Map<string, string>();
  readonly #byIndex = new Map<number, readonly (string | null)[]>();
  #lastIndex = 0;
  #entries = 0;

  /** Commands of the next entry, and what they make of the keys. */
  next(byteLength: number): readonly Words[] {
    this.#entries += 1;
    const list = `list:${this.#entries % listCount}`;
    const key = `key:${this.#entries % keyCount}`;
    const value = `${this.#entries}:`.padEnd(byteLength, 'v');
    const counter = Number(this.#values.get('counter') ?? 0) + 1;
    this.#values.set(list, `${this.#values.get(list) ?? ''}${this.#entries},`);
    this.#values.set(key, value);
    this.#values.set('counter', String(counter));
    return [
      ['APPEND', list, `${this.#entries},`],
      ['SET', key, value],
      ['INCR', 'counter'],
    ];
  }

  /**
   * The entry of `next` is that of `index`; those between it and the one before changed nothing.
   */
  onAcknowledged(index: number): void {
    this.#lastIndex = index;
    this.#byIndex.set(
      index,
      allKeys.map((key) => this.#values.get(key) ?? null),
    );
  }

  get lastIndex(): number {
    return this.#lastIndex;
  }

  /** As `ReplicaOnDisk.values`. */
  at(index: number): readonly (string | null)[] {
    for (let at = index; at > 0; at -= 1) {
      const values = this.#byIndex.get(at);
      if (values !== undefined) return values;
    }
    return allKeys.map(() => null);
  }
}

const listCount = 7;
const keyCount = 20;
const allKeys = [
  ...Array.from({ length: listCount }, (_, at) => `list:${at}`),
  ...Array.from({ length: keyCount }, (_, at) => `key:${at}`),
  'counter',
];

export interface StartOptions {
  readonly directory: string;
  /** Which file the vote file is. */
  readonly recorded: FileIdentity;
  readonly bootId: string;
  /** Without it, the replica is a group by itself. */
  readonly group?: Group | undefined;
}

export interface Group {
  readonly replicaId: string;
  readonly membership: Membership;
  readonly electionTimeoutMs: number;
}

/** Creates the files of a replica. Returns which file the vote file is. */
export function createReplica(directory: string, replicaId = self.replicaId): FileIdentity {
  return createStorage({ ...storageOptions(directory, []), identity: { ...identity, replicaId } });
}

/** As a start opens it. */
export function openOnlyStorage({ directory, recorded }: StartOptions): Storage {
  return openStorage({ ...storageOptions(directory, []), defersCheck: true }, recorded);
}

function storageOptions(directory: string, warnings: string[]) {
  return {
    directory,
    identity,
    files: nodeFiles,
    chance: nodeChance,
    maxSegmentFileSize: options.maxSegmentFileSize,
    onWarning: (text: string) => void warnings.push(text),
  };
}

/** Why a replica does not start, with what it warned of before. */
export class Refused extends Error {
  override readonly name = 'Refused';

  constructor(cause: unknown, warnings: readonly string[]) {
    super([...warnings, (cause as Error).message].join('\n'), { cause });
  }
}

/** What there is of a start that may have failed half way. */
interface Opened {
  storage?: Storage;
  machine?: SqliteStateMachine;
  node?: RaftNode;
  bus?: Transport;
  readonly failure: Failure;
}

/** It cannot go on. Callers that wait are told. */
class Failure {
  readonly promise: Promise<never>;
  tell: (error: Error) => void = () => {};

  constructor() {
    this.promise = new Promise((_resolve, reject) => {
      this.tell = reject;
    });
    this.promise.catch(() => {});
  }
}

export class ReplicaOnDisk {
  readonly warnings: readonly string[];
  readonly #storage: Storage;
  readonly #machine: SqliteStateMachine;
  readonly #node: RaftNode;
  readonly #failure: Failure;

  /** Without peers it leads, and has applied all that its log holds. Rejects with `Refused`. */
  static async start(start: StartOptions): Promise<ReplicaOnDisk> {
    const warnings: string[] = [];
    const opened: Opened = { failure: new Failure() };
    try {
      await open(start, opened, warnings);
      return new ReplicaOnDisk(opened as Required<Opened>, warnings);
    } catch (error) {
      closeAll(opened);
      throw error instanceof TooSlow ? error : new Refused(error, warnings);
    }
  }

  private constructor({ storage, machine, node, failure }: Required<Opened>, warnings: string[]) {
    this.warnings = warnings;
    this.#storage = storage;
    this.#machine = machine;
    this.#node = node;
    this.#failure = failure;
  }

  get startedFrom(): SqliteStateMachine['startedFrom'] {
    return this.#machine.startedFrom;
  }

  get baseIndex(): number {
    return this.#storage.journal.baseIndex;
  }

  get isServing(): boolean {
    return this.#node.isServing;
  }

  /** Resolves when the keys are loaded and include that entry. Rejects when the replica fails. */
  async untilApplied(index: number): Promise<void> {
    const deadline = Date.now() + startMsMax;
    while (this.#machine.isInstalling || this.#machine.appliedIndex < index) {
      if (Date.now() > deadline) throw new TooSlow();
      await Promise.race([sleep(5), this.#failure.promise]);
    }
  }

  async writeBack(): Promise<void> {
    while (this.#machine.savedIndex < this.#machine.appliedIndex) {
      this.#machine.save();
      await sleep(5);
    }
  }

  /** Resolves when the whole log has been checked. Rejects when the replica fails before. */
  async untilChecked(): Promise<void> {
    while (this.#storage.journal.uncheckedAfter(0) !== undefined) {
      await Promise.race([sleep(5), this.#failure.promise]);
    }
  }

  /** The values of all keys, in the order of the `Ledger`. */
  get values(): readonly (string | null)[] {
    const args = ['MGET', ...allKeys].map((word) => Buffer.from(word));
    const reply = readWhole(this.#machine, args, 0);
    assert(typeof reply !== 'symbol', 'No key expires');
    return show(reply) as (string | null)[];
  }

  /** In one entry. Resolves with its index when it is applied. */
  async run(commands: readonly Words[]): Promise<number> {
    const indexes = await Promise.all(commands.map((words) => this.#propose(words)));
    assert.equal(new Set(indexes).size, 1, 'What comes in one turn is one entry');
    return indexes[0]!;
  }

  #propose(words: Words): Promise<number> {
    const args = words.map((word) => Buffer.from(word));
    return new Promise((resolve) => {
      const offset = this.#node.reserve(commandByteLength(args), resolve);
      encodeCommand(this.#node.batchBuffer, offset, writeKind, 0, args);
    });
  }

  takeSnapshot(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#node.takeSnapshot((error) => {
        if (error === undefined) resolve();
        else reject(error);
      });
    });
  }

  /** Stops at once, without a handover. Resolves when its files are closed. */
  async halt(): Promise<void> {
    this.#node.fail(new Error('Halted'));
    await new Promise<void>((resolve) => this.#node.stop(resolve));
    await new Promise<void>((resolve) => this.#machine.close(resolve));
  }

  /** As far as that works: the process ends. */
  abandon(): void {
    closeAll({
      storage: this.#storage,
      machine: this.#machine,
      node: this.#node,
      failure: this.#failure,
    });
  }

  async stop(): Promise<void> {
    await new Promise<void>((resolve) => this.#node.stop(resolve));
    const isClosed = new Promise<void>((resolve) => this.#machine.close(resolve));
    await Promise.race([isClosed, this.#failure.promise]);
  }
}

/** A bug of the replica or of the test: it must do the one or the other. */
class TooSlow extends Error {
  constructor() {
    super('The replica neither leads nor refuses to');
  }
}

/** Fills `opened` as it goes. */
async function open(start: StartOptions, opened: Opened, warnings: string[]): Promise<void> {
  const { directory, recorded, bootId, group } = start;
  const own = { ...identity, replicaId: group?.replicaId ?? self.replicaId };
  const initial = group?.membership ?? membership;
  const pool = new BufferPool(4 * KiB * KiB);
  const { failure } = opened;
  const onFatal = (error: Error): void => failure.tell(error);
  const { storage, snapshots, machine, awaitedIndex } = await openReplicaState({
    directory,
    identity: own,
    voteFile: recorded,
    members: { initial, present: initial.voters.map(({ replicaId }) => replicaId) },
    maxSegmentFileSize: options.maxSegmentFileSize,
    minFreeBytes: 0,
    bootId,
    counts: new KeyspaceCounts(),
    log: loggerInto(warnings),
    onFatal,
  });
  opened.storage = storage;
  opened.machine = machine;
  const transport = group === undefined ? nobody : await listen(group, pool);
  opened.bus = transport;
  const timeout = setTimeout(() => failure.tell(new TooSlow()), startMsMax);
  const isServing = new Promise<void>((resolve) => {
    const node: RaftNode = new RaftNode({
      ...storage,
      identity: own,
      membership: initial,
      options: {
        ...options,
        ...(group && {
          electionTimeoutMilliseconds: group.electionTimeoutMs,
          heartbeatPeriodMilliseconds: 20,
          snapshotsKept: 1,
        }),
      },
      electsAtOnce: group !== undefined,
      files: nodeFiles,
      snapshots,
      transport,
      machine: replicated(machine, onFatal, awaitedIndex),
      pool,
      clock: nodeClock,
      timers: nodeTimers,
      chance: nodeChance,
      events: {
        ...nothingHappens,
        onFatal,
        onWarning: (text) => warnings.push(text),
        onApplied: () => {
          if (node.isServing) resolve();
        },
      },
    });
    opened.node = node;
    node.start();
    if (group !== undefined) resolve();
  });
  try {
    await Promise.race([isServing, failure.promise]);
  } finally {
    clearTimeout(timeout);
  }
}

function listen({ replicaId, membership: { voters } }: Group, pool: BufferPool): Promise<Bus> {
  const { host, port } = voters.find((each) => each.replicaId === replicaId)!;
  const own = { identity: { ...identity, replicaId }, host, port, secret: Buffer.from('secret') };
  return new Promise((resolve, reject) =>
    Bus.listen(
      { ...nodeEffects, ...own, pool, heartbeatPeriodMs: 100, onEvent() {} },
      (error, bus) => (bus === undefined ? reject(error) : resolve(bus)),
    ),
  );
}

/** What is worth a look is kept. */
function loggerInto(warnings: string[]): Logger {
  const keep = (...words: readonly unknown[]): void => void warnings.push(String(words.at(-1)));
  return { info() {}, warn: keep, error: keep } as unknown as Logger;
}

/** What `src/group/replicated-machine.ts` is to clients: the proposer hears the index. */
function replicated(
  machine: SqliteStateMachine,
  fail: (error: Error) => void,
  awaitedIndex = 0,
): StateMachine {
  return {
    get awaitsSnapshot() {
      return machine.appliedIndex < awaitedIndex;
    },
    get heldIndex() {
      return machine.appliedIndex < awaitedIndex ? awaitedIndex : undefined;
    },
    get appliedIndex() {
      return machine.appliedIndex;
    },
    get flushedIndex() {
      return machine.appliedIndex;
    },
    get savedIndex() {
      return machine.savedIndex;
    },
    get lastStamp() {
      return machine.lastStamp;
    },
    loadState: (done) => machine.load(done),
    apply(entry, contexts) {
      machine.apply(entry);
      for (const resolve of (contexts ?? []) as ((index: number) => void)[]) resolve(entry.index);
    },
    writeSnapshot(directory, done) {
      machine.writeSnapshot(directory, (error, at) => {
        if (error instanceof FatalMachineError) fail(error);
        else done(error, at);
      });
    },
    readSnapshot: (directory, done) => machine.readSnapshot(directory, done),
  };
}

const nothingHappens: RaftNodeEvents = {
  onLeadershipChange() {},
  onCommandsDropped() {},
  onCommitted() {},
  onReadable() {},
  onReadsDropped() {},
  onReadsRedirected() {},
  onMembershipChange() {},
  onSnapshot() {},
  onApplied() {},
  onTurn() {},
  onFatal() {},
  onWarning() {},
  onInfo() {},
};

/** As far as that works: the process would end here. */
function closeAll({ storage, machine, node, bus }: Opened): void {
  if (node === undefined) bus?.stop();
  node?.fail(new Error('The start has failed'));
  for (const part of [storage?.journal, storage?.voteFile]) {
    attempt(() => part?.closeSync());
  }
  attempt(() => machine?.close());
}
