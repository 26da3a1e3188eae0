import type { Timers } from '../../raft/internal.js';

/** Waits for an answer for at most `ms`, and returns `fallback` after that. The work goes on. */
export function within<Answer>(
  timers: Pick<Timers, 'after'>,
  ms: number,
  answer: Promise<Answer>,
  fallback: Answer,
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const cancel = timers.after(ms, () => resolve(fallback));
    answer.finally(cancel).then(resolve, reject);
  });
}
