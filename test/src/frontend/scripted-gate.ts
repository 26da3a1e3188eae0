// The gate between a scripted log and a scripted leadership, with a real state machine behind it.
//
// Nothing happens by itself: `commit` applies what was taken, `confirm` answers the reads, `drop`
// and `lead` move the leadership. So each test says in which order things come about.

import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { type ErrorReply, okReply, type Reply } from '../../../resp/index.js';
import { needsNewerStamp, SlicedRead } from '../../../sqlite-sm/index.js';
import { ReplicaRouter } from '../../../src/cluster/route.js';
import { Topology } from '../../../src/cluster/topology.js';
import { commandRights } from '../../../src/frontend/acl/command-rights.js';
import { BlockedClients } from '../../../src/frontend/blocked/blocked-clients.js';
import { ClientPause } from '../../../src/frontend/client-pause.js';
import { serverCommands } from '../../../src/frontend/commands/index.js';
import { Connection, type HoldReason } from '../../../src/frontend/connection/connection.js';
import { Session } from '../../../src/frontend/connection/session.js';
import { Dispatcher } from '../../../src/frontend/dispatcher.js';
import type { ServerContext } from '../../../src/frontend/server-context.js';
import { KeyTracking } from '../../../src/frontend/subscriptions/key-tracking.js';
import { Subscriptions } from '../../../src/frontend/subscriptions/subscriptions.js';
import type { AdmissionOptions } from '../../../src/group/admission.js';
import {
  type PendingCommand,
  type PendingRead,
  TransactionRead,
  WatchRead,
} from '../../../src/link/pending-command.js';
import { infoText } from '../../../src/monitoring/metrics/info.js';
import { Settings } from '../../../src/options/settings.js';
import { AccessLog } from '../../../src/statistics/access-log.js';
import { ExecutionTimes } from '../../../src/statistics/execution-times.js';
import { LatencyMonitor } from '../../../src/statistics/latency-monitor.js';
import { SlowLog } from '../../../src/statistics/slow-log.js';
import { Statistics } from '../../../src/statistics/statistics.js';
import { Users } from '../../../src/users/users.js';
import { encodeRequest } from '../../interop/resp-connection.js';
import { MachineHarness } from '../../sqlite-sm/machine-fixture.js';
import { allSlots } from '../cluster/all-slots.js';
import { admissionTo, scriptedFlow } from '../group/open-admission.js';
import { defaultOptions } from '../options/default-options.js';
import { noOtherPorts } from '../pubsub/no-other-ports.js';
import { noSearch } from './no-search.js';

export const ids = ['a', 'b'].map((letter) => letter.repeat(40));
const members = ids.map((replicaId, at) => ({
  replicaId,
  serverNumber: at + 1,
  host: '127.0.0.1',
  clientPort: 7001 + at * 100,
  busPort: 17001 + at * 100,
}));

export class FakeSocket extends EventEmitter {
  writableLength = 0;
  text = '';
  isDestroyed = false;
  write(bytes: Buffer): boolean {
    this.text += bytes.toString('latin1');
    return true;
  }
  cork(): void {}
  uncork(): void {}
  isPaused = false;
  pause(): void {
    this.isPaused = true;
  }
  resume(): void {
    this.isPaused = false;
  }
  destroySoon(): void {
    this.destroy();
  }
  destroy(): void {
    if (this.isDestroyed) return;
    this.isDestroyed = true;
    this.emit('close');
  }
}

export class Client {
  readonly socket = new FakeSocket();
  readonly connection: Connection;
  lastHold: HoldReason | undefined;

  constructor(gate: Gate, isAuthenticated: boolean) {
    const session = new Session({
      id: 1,
      address: '127.0.0.1:50000',
      localAddress: '127.0.0.1:7001',
      nowMs: 0,
      isAuthenticated,
      user: gate.users.default,
    });
    this.connection = new Connection(this.socket as unknown as Socket, session, {
      dispatch: (connection, args) => gate.dispatcher.dispatch(connection, args),
      // Batches are tested with the reads of a real group, in `direct-transport.test.ts`.
      batchReads: () => undefined,
      runQueued: (connection, args) => gate.dispatcher.runQueued(connection, args),
      runReads: () => {},
      onSubscriberFlushed: () => {},
      onClosed: () => {},
      onProtocolError: () => {},
      onBytesIn: () => {},
      onBytesOut: () => {},
    });
  }

  /** Sends the lines in one packet; returns what is answered at once. */
  send(...lines: string[]): string {
    const requests = lines.map((line) => encodeRequest(line.split(' ')));
    this.socket.emit('data', Buffer.concat(requests));
    return this.take();
  }

  /** One command, whose words may have spaces. */
  sendWords(...words: string[]): string {
    this.socket.emit('data', encodeRequest(words));
    return this.take();
  }

  /** What was answered since the last time; lines apart, without the line ends. */
  take(): string {
    const { text } = this.socket;
    this.socket.text = '';
    return text.replaceAll('\r\n', ' ').trimEnd();
  }
}

export class Gate {
  readonly harness = new MachineHarness();
  readonly topology = new Topology(1, members, ids[0]!, allSlots);
  readonly dispatcher: Dispatcher;
  readonly admission: ReturnType<typeof admissionTo>;
  /** By which the clock goes on whenever it is read. */
  microsecondsOfCommand = 0;
  #microseconds = 0;
  readonly statistics = new Statistics(0);
  readonly settings = new Settings(defaultOptions);
  readonly slowLog = new SlowLog(() => 128);
  /** Ended by hand. */
  readonly pause = new ClientPause({
    monotonicMs: () => 0,
    onEnd: () => {},
    waitingCount: () => 0,
  });
  /** Those of the dispatcher, which the test fires by hand. */
  readonly timers: { readonly ms: number; readonly callback: () => void }[] = [];
  readonly disk = { isLow: false };
  readonly subscriptions = new Subscriptions(noOtherPorts, { atTurnEnd: setImmediate });
  readonly users: Users;
  readonly accessLog = new AccessLog(
    () => 128,
    () => 0,
  );
  readonly nowMs = (): number => 0;
  readonly clients: Client[] = [];
  readonly blocked = new BlockedClients({ after: () => () => {} });
  readonly tracking = new KeyTracking({
    settings: this.settings.values,
    flushes: this.subscriptions.flushes,
    sessionOf: (id) =>
      this.clients.find(({ connection }) => connection.session.id === id)?.connection.session,
    onUse: () => {},
  });
  isServing = true;
  servesFollowerReads = false;
  appliedIndex = 0;
  pendingBytes = 0;
  holdsWrites = false;
  refusalOfScripts: ErrorReply | undefined;
  batchBuffer = Buffer.alloc(4096);
  /** Records taken, each with who waits for it. */
  taken: { readonly record: Buffer; readonly pending: PendingCommand }[] = [];
  reads: PendingRead[] = [];
  readonly #password: string;

  constructor(password = '', admission: Partial<AdmissionOptions> = {}) {
    this.#password = password;
    const { settings } = this;
    this.users = new Users(commandRights, password);
    this.lead(ids[0]);
    const replica = admissionTo(
      this,
      { disk: this.disk, flow: scriptedFlow(() => this.holdsWrites) },
      () => this.refusalOfScripts,
      admission,
    );
    this.admission = replica;
    this.dispatcher = new Dispatcher({
      scripts: this.harness.machine,
      search: noSearch,
      policy: { router: new ReplicaRouter(this.topology, this), log: replica, replica },
      holds: {
        pause: this.pause,
        hold: (connection, reason) => {
          connection.holdReason = reason;
        },
      },
      timers: {
        after: (ms, callback) => {
          this.timers.push({ ms, callback });
          return () => {};
        },
        atTurnEnd: setImmediate,
      },
      context: {
        process: { applyVersion: () => 11 } as ServerContext['process'],
        cluster: { audit: () => {} } as unknown as ServerContext['cluster'],
        topology: this.topology,
        settings,
        serverCommands,
        infoText,
        pause: this.pause,
        statistics: this.statistics,
        subscriptions: this.subscriptions,
        slowLog: this.slowLog,
        users: this.users,
        accessLog: this.accessLog,
        tracking: this.tracking,
        nowMs: () => 0,
        clients: () => this.clients.map(({ connection }) => connection),
        replica: {
          raft: () => ({ peers: [] }),
          replicateNow: () => {},
        } as unknown as ServerContext['replica'],
      } as Partial<ServerContext> as ServerContext,
      statistics: this.statistics,
      times: new ExecutionTimes({
        settings: settings.values,
        slowLog: this.slowLog,
        latency: new LatencyMonitor(() => 0),
        nowMs: () => 0,
      }),
      blocked: this.blocked,
      nowMs: () => 0,
      nowMicroseconds: () => (this.#microseconds += this.microsecondsOfCommand),
    });
  }

  connect(): Client {
    const client = new Client(this, this.#password === '');
    this.clients.push(client);
    return client;
  }

  reserve(byteLength: number, pending: PendingCommand): number {
    this.batchBuffer = Buffer.alloc(byteLength);
    this.taken.push({ record: this.batchBuffer, pending });
    return 0;
  }

  requestRead(pending: PendingRead): void {
    this.reads.push(pending);
  }

  /** Applies what was taken as one entry, and answers. */
  commit(): void {
    const taken = this.taken;
    this.taken = [];
    const { machine } = this.harness;
    machine.apply(this.harness.entry(Buffer.concat(taken.map(({ record }) => record))), {
      reply: (position, reply) => this.#settle(taken[position]!.pending, reply),
    });
    for (const { pending } of taken) pending.connection.flush();
  }

  /** Answers the reads, as of now. */
  confirm(): void {
    const { machine, nowMs } = this.harness;
    for (const pending of this.reads.splice(0)) {
      if (pending instanceof TransactionRead) {
        const reply = machine.readTransaction(pending.record, nowMs);
        assert(reply !== needsNewerStamp);
        this.#settle(pending, reply);
      } else if (!(pending instanceof WatchRead)) {
        const { database, args, permissions } = pending;
        const reply = machine.read(database, args, nowMs, false, permissions);
        assert(reply !== needsNewerStamp && !(reply instanceof SlicedRead));
        this.#settle(pending, reply);
      } else {
        const { watched } = pending;
        const names = watched.map(({ name }) => name);
        const versions = machine.readVersions(pending.database, names, nowMs);
        assert(versions !== needsNewerStamp);
        for (const [at, key] of watched.entries()) key.version = versions[at]!;
        this.#settle(pending, okReply);
      }
      pending.connection.flush();
    }
  }

  /** Everything under way gets this answer instead of its own. */
  drop(reply: Reply): void {
    const all = [...this.reads.splice(0), ...this.taken.splice(0).map(({ pending }) => pending)];
    for (const pending of all) {
      this.#settle(pending, reply);
      pending.connection.flush();
    }
  }

  /** Undefined: there is no leader. */
  lead(replicaId: string | undefined): void {
    this.isServing = replicaId === ids[0];
    this.topology.onLeadership(replicaId, 1);
  }

  /** The other one leads, and this one answers reads. */
  follow(): void {
    this.lead(ids[1]);
    this.servesFollowerReads = true;
  }

  #settle(pending: PendingCommand, reply: Reply): void {
    pending.connection.settle(pending, reply);
  }
}
