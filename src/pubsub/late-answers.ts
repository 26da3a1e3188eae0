// A port answers at once, unless it is matching very many patterns.

/** Collects the results of several ports, in the order in which they were asked. */
export class Gathered<Result> {
  readonly #results: Result[] = [];
  readonly #done: (results: Result[]) => void;
  #asked = 0;
  /** Includes the call of `close`. */
  #open = 1;

  constructor(done: (results: Result[]) => void) {
    this.#done = done;
  }

  expect(): (result: Result) => void {
    const at = this.#asked++;
    this.#open += 1;
    return (result) => {
      this.#results[at] = result;
      this.close();
    };
  }

  /** No more results are expected. */
  close(): void {
    this.#open -= 1;
    if (this.#open === 0) this.#done(this.#results);
  }
}

/** Another server expects its answers in the order of its questions. */
export class OrderedAnswers {
  readonly #write: (frames: Buffer) => void;
  readonly #owed = new Set<{ frame?: Buffer }>();
  #ready: Buffer[] = [];
  #isHeld = false;

  constructor(write: (frames: Buffer) => void) {
    this.#write = write;
  }

  expect(): (frame: Buffer) => void {
    const answer: { frame?: Buffer } = {};
    this.#owed.add(answer);
    return (frame) => {
      answer.frame = frame;
      if (!this.#isHeld) this.release();
    };
  }

  /** For a frame that does not wait for answers. Between `hold` and `release`. */
  sendFirst(frame: Buffer): void {
    this.#ready.push(frame);
  }

  /** Answers are collected for one write. */
  hold(): void {
    this.#isHeld = true;
  }

  release(): void {
    this.#isHeld = false;
    for (const answer of this.#owed) {
      if (answer.frame === undefined) break;
      this.#ready.push(answer.frame);
      this.#owed.delete(answer);
    }
    if (this.#ready.length === 0) return;
    this.#write(Buffer.concat(this.#ready));
    this.#ready = [];
  }
}
