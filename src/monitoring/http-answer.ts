// What the HTTP port sends for a request. The port adds the headers that all answers have.

export interface HttpAnswer {
  readonly status: number;
  /** The header Content-Type. */
  readonly type: string;
  readonly body: string | Buffer;
  readonly headers?: Readonly<Record<string, string>>;
}

/** A word or a sentence, for a person or a script. */
export function textAnswer(status: number, text: string, headers = {}): HttpAnswer {
  return { status, type: 'text/plain; charset=utf-8', body: `${text}\n`, headers };
}
