// Reading a document with pauses: one that is not in memory, or a large JSON document.
//
// What indexes and queries make of a document is a plain function without side effects, because
// nearly all reads are short. To pause it, the path that it has asked for throws, and is finished
// outside it. Then the function is called again, and gets the results so far from a list.

import type { Work } from '../../base/work.js';
import type { Bytes } from './bytes.js';

/** Stands for the result of a read that needs pauses. Later changes of the key do not affect it. */
export class LongRead<Result> {
  /** Of the version of the document that it keeps in memory. */
  readonly byteLength: number;
  readonly run: () => Work<Result>;

  constructor(byteLength: number, run: () => Work<Result>) {
    this.byteLength = byteLength;
    this.run = run;
  }
}

/** Thrown for a document that is not in memory. Pass it to `awaitDocument`, and read again. */
export class ColdRead {
  readonly fetch: (following: Iterable<Bytes>) => void;

  constructor(fetch: ColdRead['fetch']) {
    this.fetch = fetch;
  }
}

/** Rethrows anything but a `ColdRead`. `following`: the keys that are likely to be read next. */
export function* awaitDocument(thrown: unknown, following: Iterable<Bytes>): Work {
  if (!(thrown instanceof ColdRead)) throw thrown;
  thrown.fetch(following);
  yield;
}

/** Calls a function that `Keep` has returned, and handles its `LongRead` or `ColdRead`. */
export function* loadWithPauses<Value>(
  load: (key: Bytes) => Value,
  key: Bytes,
  following: () => Iterable<Bytes>,
): Work<Value> {
  for (;;) {
    try {
      return load(key);
    } catch (thrown) {
      if (thrown instanceof LongRead) return yield* (thrown as LongRead<Value>).run();
      yield* awaitDocument(thrown, following());
    }
  }
}

export function* keysAfter(hits: readonly { readonly key: Bytes }[], at: number): Iterable<Bytes> {
  for (let next = at + 1; next < hits.length; next++) yield hits[next]!.key;
}

/** Returns the result of the work, as `finish` does. */
export type Runner = <Result>(work: Work<Result>) => Result;

/** `attempt` must ask for the same work in the same order each time, and let exceptions pass. */
export function* withPauses<Result>(attempt: (run: Runner) => Result): Work<Result> {
  const results: unknown[] = [];
  for (;;) {
    let count = 0;
    let paused: Work<unknown> | undefined;
    const run = <Part>(work: Work<Part>): Part => {
      if (count === results.length) {
        const step = work.next();
        if (step.done !== true) {
          paused = work;
          throw paused;
        }
        results.push(step.value);
      }
      return results[count++] as Part;
    };
    try {
      return attempt(run);
    } catch (thrown) {
      if (paused === undefined || thrown !== paused) throw thrown;
      yield;
      results.push(yield* paused);
      yield;
    }
  }
}
