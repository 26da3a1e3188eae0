// How much is measured: enough for the figures on the page, or just enough to see that everything
// works.

export interface Settings {
  /** Measurements of each load and peer. The tables have their medians. */
  readonly rounds: number;
  /** Duration of one load. */
  readonly seconds: number;
  /** V8 compiles Holt while it runs: its speed doubles within the first five to eight seconds. */
  readonly warmUpSeconds: number;
  /** Requests of each test of redis-benchmark, without pipelines. */
  readonly commandRequests: number;
  /** SETs between the last two looks at the memory. */
  readonly memoryRequests: number;
  /** Size of the large database that is copied, sent and opened again. */
  readonly databaseBytes: number;
  /** Number of keys with values of 64 B. */
  readonly smallKeys: number;
  /**
   * Measurements wait while other programs use a larger share of the processors, because figures of
   * a busy machine mean nothing.
   */
  readonly busyShareMax: number;
}

export const fullRun: Settings = {
  rounds: 3,
  seconds: 6,
  warmUpSeconds: 10,
  memoryRequests: 1_000_000,
  databaseBytes: 2 * 1024 ** 3,
  smallKeys: 5_000_000,
  commandRequests: 50_000,
  busyShareMax: 0.15,
};

export const quickRun: Settings = {
  rounds: 1,
  seconds: 1,
  warmUpSeconds: 0.5,
  memoryRequests: 100_000,
  databaseBytes: 64 * 1024 ** 2,
  smallKeys: 100_000,
  commandRequests: 1000,
  busyShareMax: 1,
};
