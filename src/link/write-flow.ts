// What a leader reports about its write gate, for INFO, metrics and the dashboard. Servers send it
// to each other, so a later release may add fields and names, and changes none.

export const backlogNames = [
  'unapplied',
  'unsaved',
  'log',
  'followers',
  'indexing',
  'feeds',
] as const;

export type BacklogName = (typeof backlogNames)[number];

export interface WriteDelayReport {
  /** For how long each backlog has made writes wait since the replica started. */
  readonly delayedMs: Readonly<Partial<Record<BacklogName, number>>>;
  /** Left out while writes are not slowed. */
  readonly slowed?: { readonly by: BacklogName; readonly forMs: number };
}

export interface WriteFlowReport extends WriteDelayReport {
  /** The follower's server, if writes are slowed by one. */
  readonly slowServer?: number;
  /** The voters that the group does not wait for. */
  readonly leftBehind: readonly {
    readonly server: number;
    readonly cause: 'slow' | 'silent' | 'disk';
    /** How much of the clients' rate it sustains. */
    readonly percent: number;
  }[];
}

/** The report for several groups. It names the slowdown that has lasted longest. */
export function mergeWriteFlows(reports: readonly WriteFlowReport[]): WriteFlowReport {
  const [longest] = reports.toSorted((a, b) => (b.slowed?.forMs ?? -1) - (a.slowed?.forMs ?? -1));
  const totalOf = (name: BacklogName): number =>
    reports.reduce((sum, { delayedMs }) => sum + (delayedMs[name] ?? 0), 0);
  return {
    ...longest,
    delayedMs: Object.fromEntries(backlogNames.map((name) => [name, totalOf(name)])),
    leftBehind: reports.flatMap(({ leftBehind }) => leftBehind),
  };
}
