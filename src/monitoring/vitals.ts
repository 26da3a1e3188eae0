// How a server is, as plain data: what the dashboard shows of it. Servers ask each other for it, so
// a later release may add fields, and changes none.

import type { ArchiveFacts } from '../backup/schedule/index.js';
import type { ThreadLoad } from '../frontend/index.js';
import type { HotKey } from '../statistics/index.js';
import type { ReplicaDetails, SlowCommand } from './metrics/index.js';
import type { Readiness } from './readiness.js';

export interface Vitals {
  readonly server: number;
  readonly version: string;
  /** New with each start. Counters and `monotonicMs` only compare within one run. */
  readonly runId: string;
  readonly monotonicMs: number;
  /** Its wall clock, since 1970. */
  readonly wallMs: number;
  /** 0: it has none. */
  readonly httpPort: number;
  readonly readiness: Readiness['word'];
  readonly clients: { readonly count: number; readonly max: number };
  /** Of the clients at its ports. They never fall within a run. */
  readonly requests: {
    readonly count: number;
    readonly errorCount: number;
    readonly uncertainCount: number;
    /** Left out by releases without search. */
    readonly searchCount?: number;
    /** From command to reply, by the buckets of `durationBoundsMs`, and one for all longer ones. */
    readonly durations: readonly number[];
  };
  /** The time for which the event loop was blocked. It never falls within a run. */
  readonly stalledMs: number;
  /** Left out by servers with one thread. */
  readonly threads?: readonly ThreadLoad[];
  readonly disk: {
    readonly freeBytes: number;
    readonly totalBytes: number;
    /** The option `min-free-disk`. */
    readonly minFreeBytes: number;
    /** Writes are refused where this server leads. */
    readonly isLow: boolean;
    /** As in INFO. Left out by releases before 0.24.0. */
    readonly usableBytes?: number;
    readonly neededBytes?: number;
  };
  readonly memory: {
    readonly processBytes: number;
    /** What has to be in memory. Beyond `limitBytes` (`value-memory`), writes are refused. */
    readonly neededBytes: number;
    readonly limitBytes: number;
    /** All keys and values. Beyond `maxBytes` (`maxmemory`; 0: no limit), `policy` counts. */
    readonly dataBytes: number;
    readonly maxBytes: number;
    readonly policy: string;
  };
  /** Data that is only on disk, and the reads of it. Left out while there is none. */
  readonly cold?: { readonly bytes: number; readonly reads: number; readonly readMs: number };
  /** Left out where there is no such certificate. */
  readonly certificateSecondsLeft?: number;
  readonly authoritySecondsLeft?: number;
  /** Left out without a schedule. */
  readonly backup?: {
    readonly everySeconds: number;
    readonly ageSeconds: number;
    readonly hasFailed: boolean;
    readonly hasHookFailed: boolean;
  };
  /** Left out without the option `archive`. */
  readonly archive?: ArchiveFacts;
  /** Its `founding-permit-file` exists. */
  readonly mayFound?: true;
  /** Options that take a path, but were given an address. Left out when there are none. */
  readonly addressOptions?: readonly string[];
  /** No key of `backup-encrypt-to` is of a kind that Holt can decrypt with. */
  readonly lacksKeyFile?: true;
  /** Those that should be equal on all servers, by name. Left out by releases before 0.24.0. */
  readonly commonOptions?: Readonly<Record<string, string>>;
  readonly replicas: readonly ReplicaVitals[];
  /** The newest ones of all its ports, first. */
  readonly slowCommands: readonly SlowCommand[];
  /** The keys that its clients have used most in the last seconds, the most used first. */
  readonly hotKeys: readonly HotKey[];
}

export interface ReplicaVitals extends Omit<ReplicaDetails, 'standing'> {
  readonly group: number;
  readonly isCaughtUp: boolean;
  /** It does not apply its log: see `RecordGuard`. */
  readonly isHeld: boolean;
}
