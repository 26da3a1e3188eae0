// Questions of one kind that a server asks all others. They and their answers travel as JSON.

import type { Reply } from '../../resp/internal.js';
import type { ExchangeMember, MessageExchange } from './message-exchange.js';

export class JsonQuestions<Answer, Question = never> {
  readonly #name: Buffer;
  readonly #member: ExchangeMember;

  /** `answer` returns undefined if this server has nothing to say. */
  constructor(
    messages: MessageExchange,
    name: string,
    answer: (question: Question | undefined) => Answer | undefined,
  ) {
    this.#name = Buffer.from(name);
    this.#member = messages.join({
      deliver: (_message, done) => done(0),
      answer: ([first, text], done) =>
        done(first?.equals(this.#name) ? wordsOf(answer(parse(text))) : []),
    });
  }

  /** Leaves out the empty answers of other ports, and of servers of earlier releases. */
  async ask(question?: Question): Promise<Answer[]> {
    const replies = await new Promise<readonly Reply[]>((resolve) =>
      this.#member.ask([this.#name, ...wordsOf(question)], resolve),
    );
    return replies
      .map((reply) => (Array.isArray(reply) ? parse<Answer>(reply[0]) : undefined))
      .filter((answer) => answer !== undefined);
  }

  leave(): void {
    this.#member.leave();
  }
}

function wordsOf(value: unknown): Buffer[] {
  return value === undefined ? [] : [Buffer.from(JSON.stringify(value))];
}

/** This runs where the bytes of another server arrive, so it must not throw. */
function parse<Value>(text: Reply | undefined): Value | undefined {
  try {
    return Buffer.isBuffer(text) ? (JSON.parse(text.toString()) ?? undefined) : undefined;
  } catch {
    return undefined;
  }
}
