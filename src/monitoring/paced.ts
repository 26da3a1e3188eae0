// Work that many may ask for, and that takes a small share of the time however often they do.
//
// All who ask before a run begins share it, so each gets a result that is newer than its question.

export interface Pace {
  readonly monotonicMs: () => number;
  readonly sleep: (milliseconds: number) => Promise<void>;
}

/** The pause after a run, as a multiple of its time. */
const restFactor = 19;
/** A run may have taken long only because the loop was busy with other work. */
const restMsMax = 500;

export function paced<Result>(run: () => Promise<Result>, pace: Pace): () => Promise<Result> {
  let next: Promise<Result> | undefined;
  /** Resolves with the time from which the next run may begin. */
  let rested: Promise<number> = Promise.resolve(Number.NEGATIVE_INFINITY);
  const begin = async (): Promise<Result> => {
    const restMs = (await rested) - pace.monotonicMs();
    if (restMs > 0) await pace.sleep(restMs);
    next = undefined;
    const beganMs = pace.monotonicMs();
    const result = run();
    const end = (): number => {
      const nowMs = pace.monotonicMs();
      return nowMs + Math.min(restMsMax, restFactor * (nowMs - beganMs));
    };
    rested = result.then(end, end);
    return result;
  };
  return () => (next ??= begin());
}
