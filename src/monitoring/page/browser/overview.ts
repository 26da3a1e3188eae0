// What the server sends to the dashboard each second. All text is ready to be shown, as text.

/** `failure`: clients suffer, or data is at risk. `warning`: it will come to that. */
export type Level = 'failure' | 'warning';

export interface Overview {
  readonly clusterId: string;
  /** The server that has made it. */
  readonly self: number;
  /** As in `3 servers · 1 group · 20 keys`. */
  readonly summary: string;
  /** The worst first. */
  readonly troubles: readonly Problem[];
  readonly figures: Figures;
  readonly servers: readonly ServerCard[];
  readonly groupCount: number;
  /** The first few, starting with those that have a problem. */
  readonly groups: readonly GroupRow[];
  readonly moves: readonly Move[];
  /** Those beyond `moves`. */
  readonly moreMoves: number;
  /** Left out without indexes. */
  readonly search?: SearchRow;
  /** Left out without change feeds. The rows are cut, and the worst come first. */
  readonly feeds?: { readonly rows: readonly FeedRow[]; readonly count: number };
  readonly hotKeys: readonly HotKeyRow[];
  readonly slowCommands: readonly SlowCommandRow[];
  /** False: the user may not see names of keys and arguments of commands. */
  readonly hasKeys: boolean;
  readonly hasConsole?: boolean;
}

export interface Problem {
  /** The same for as long as the problem lasts. */
  readonly id: string;
  readonly level: Level;
  readonly title: string;
  /** What was seen. */
  readonly detail?: string;
  /** The key or the command of a client that it is about. */
  readonly quote?: string;
  readonly advice: string;
  readonly command?: string;
  /** The servers to be marked on the map. */
  readonly servers?: readonly number[];
}

/** Null: not known, as before there are two vitals to compare. */
export interface Figures {
  readonly requests: number | null;
  readonly errors: number | null;
  readonly p50: number | null;
  readonly p99: number | null;
  /** The most entries that a connected replica lacks. */
  readonly lag: number | null;
}

export interface PastFigures {
  readonly agoSeconds: number;
  readonly figures: Figures;
}

export type ReplicaMark = 'leader' | 'follower' | 'moving' | 'behind' | 'failed';

export interface ServerCard {
  readonly server: number;
  readonly host: string;
  /** 0: it has none, or has not told. */
  readonly httpPort: number;
  /** Address, zone and version. */
  readonly about: string;
  /** A word or two. */
  readonly state: string;
  readonly level?: Level;
  /** The numbers of its groups. */
  readonly replicas: Partial<Record<ReplicaMark, number[]>>;
  readonly gauges: readonly Gauge[];
  /** Its load, or why it has no figures. */
  readonly note: string;
}

export interface Gauge {
  readonly name: string;
  readonly text: string;
  /** How full it is, from 0 to 1. Left out for what does not fill. */
  readonly share?: number;
  readonly level?: Level;
}

export interface GroupRow {
  readonly group: number;
  readonly slots: string;
  readonly leader: number | null;
  readonly keys: string;
  readonly state: string;
  readonly level?: Level;
}

export interface Move {
  readonly title: string;
  /** Left out while it is not known. */
  readonly share?: number;
  readonly text: string;
}

export interface SearchRow {
  /** As in `3, 1 being built`. */
  readonly indexes: string;
  readonly documents: string;
  readonly failures: string;
  /** Their names. Left out if keys are hidden. */
  readonly indexesWithFailures?: string;
  readonly memory: string;
  readonly backlog: string;
  readonly perSecond: string;
}

export interface FeedRow {
  readonly name: string;
  readonly events: string;
  readonly gaps: string;
  readonly backlog: string;
  readonly lag: string;
  readonly state: string;
  readonly level?: Problem['level'];
}

export interface HotKeyRow {
  readonly name: string;
  readonly database: number;
  readonly perSecond: string;
  readonly share: string;
  readonly level?: Level;
}

export interface SlowCommandRow {
  readonly command: string;
  readonly took: string;
  readonly server: number;
  readonly ago: string;
}
