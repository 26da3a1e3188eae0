// Asks all servers for the reports of their replicas, and answers when another one asks.
//
// The message exchange needs answers at once, and a report may take minutes. So the first question
// starts the work, and the asker repeats it until it has the result. Servers of earlier releases
// give an empty answer.

import { sleep, type Timers } from '../../../raft/internal.js';
import { type ReplicaReport, type ReportRequest, reportMsMax } from '../../cluster/index.js';
import { JsonQuestions, type MessageExchange } from '../../pubsub/index.js';

export interface ReportExchangeOptions {
  readonly server: number;
  readonly messages: MessageExchange;
  /** One for each replica that runs here. */
  readonly reports: (request: ReportRequest) => readonly Promise<ReplicaReport>[];
  readonly newId: () => string;
  readonly monotonicMs: () => number;
  readonly timers: Pick<Timers, 'after'>;
}

interface Question {
  readonly id: string;
  readonly request: ReportRequest;
  /** Those whose result is still missing. */
  readonly servers: readonly number[];
}

interface Answer {
  readonly server: number;
  /** Left out while they are being made. */
  readonly reports?: readonly ReplicaReport[];
}

const firstPauseMs = 5;
const pauseMsMax = 250;
/** A server is given up after so many questions in a row without an answer, and this time. */
const missesMax = 3;
const silenceMsMax = 250;
/** A result is dropped if its asker does not fetch it. */
const keptMs = 10_000;
/** So many results are kept after they were sent, because an answer may arrive too late. */
const sentMax = 4;

export class ReportExchange {
  readonly #options: ReportExchangeOptions;
  readonly #questions: JsonQuestions<Answer, Question>;
  readonly #answers = new Map<string, Answer>();
  readonly #sent: string[] = [];

  constructor(options: ReportExchangeOptions) {
    this.#options = options;
    this.#questions = new JsonQuestions(
      options.messages,
      'replica-reports',
      (question) => question && this.#answer(question),
    );
  }

  /** By server. Those that do not answer are left out. */
  async collect(
    request: ReportRequest,
    servers: readonly number[],
  ): Promise<Map<number, readonly ReplicaReport[]>> {
    const { newId, timers, monotonicMs } = this.#options;
    const id = newId();
    const results = new Map<number, readonly ReplicaReport[]>();
    const heard = () => ({ misses: 0, atMs: monotonicMs() });
    const waiting = new Map(servers.map((server) => [server, heard()]));
    for (let pauseMs = firstPauseMs; ; pauseMs = Math.min(2 * pauseMs, pauseMsMax)) {
      const question = { id, request, servers: [...waiting.keys()] };
      const answers = [this.#answer(question), ...(await this.#questions.ask(question))];
      for (const [server, last] of waiting) {
        const answer = answers.find((each) => each?.server === server);
        if (answer?.reports !== undefined) {
          results.set(server, answer.reports);
          waiting.delete(server);
        } else if (answer !== undefined) waiting.set(server, heard());
        else if (++last.misses >= missesMax && monotonicMs() - last.atMs >= silenceMsMax) {
          waiting.delete(server);
        }
      }
      if (waiting.size === 0) return results;
      await sleep(timers, pauseMs);
    }
  }

  #answer({ id, request, servers }: Question): Answer | undefined {
    const { server, timers } = this.#options;
    if (!Array.isArray(servers) || !servers.includes(server)) return undefined;
    // A later release may ask for other kinds.
    if (!['slots', 'sharding', 'history'].includes(request?.kind)) return undefined;
    if (!this.#answers.has(id)) {
      this.#answers.set(id, { server });
      void this.#make(request).then((reports) => {
        this.#answers.set(id, { server, reports });
        timers.after(keptMs, () => this.#answers.delete(id));
      });
    }
    const answer = this.#answers.get(id)!;
    if (answer.reports !== undefined) this.#noteSent(id);
    return answer;
  }

  #noteSent(id: string): void {
    if (this.#sent.includes(id) || this.#sent.push(id) <= sentMax) return;
    this.#answers.delete(this.#sent.shift()!);
  }

  /** Leaves out replicas that stop meanwhile, or whose thread hangs. */
  async #make(request: ReportRequest): Promise<ReplicaReport[]> {
    const { reports, timers } = this.#options;
    const inTime = (report: Promise<ReplicaReport>) =>
      new Promise<ReplicaReport>((resolve, reject) => {
        report.then(resolve, reject).finally(timers.after(reportMsMax(request), reject));
      });
    const outcomes = await Promise.allSettled(reports(request).map(inTime));
    return outcomes.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
  }
}
