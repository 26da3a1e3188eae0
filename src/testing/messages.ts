// What `start()` asks of a server's process. Each request gets one answer, in order.

export type Request =
  /** Creates the directories of all servers. */
  | {
      readonly kind: 'init';
      readonly directory: string;
      readonly addresses: readonly { readonly host: string; readonly basePort: number }[];
      readonly groups: number;
    }
  | { readonly kind: 'run'; readonly options: Readonly<Record<string, string>> }
  | { readonly kind: 'status' };

export interface Answer {
  readonly error?: string;
  /** The number of the leading server of each group. Left out while a group has none. */
  readonly leaders?: readonly number[];
  /** The servers whose replicas have all caught up. */
  readonly ready?: readonly number[];
}
