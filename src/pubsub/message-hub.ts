// Passes on messages between the ports of this server, and to and from other servers.
//
//   port ─▶ MessageHub ─┬─▶ the other ports of this server
//                       └─▶ ServerLink ══ frames.ts ══▶ MessageHub of each other server
//
// Every server gets every message, as in Redis Cluster, so a client that has subscribed misses
// nothing that is published afterwards. The messages of a turn of the loop are sent in one write,
// the same bytes to all servers.

import type { Connection, ReplicaId, Timers } from '../../raft/internal.js';
import { MalformedReplyError, type Reply } from '../../resp/internal.js';
import type { ClusterView, ServerRecord } from '../cluster/index.js';
import { type Frame, FrameError, FrameReader, numberedFrames } from '../link/index.js';
import {
  answerFrame,
  messageFrame,
  messageKind,
  pongFrame,
  questionFrame,
  readMessage,
  readQuestion,
} from './frames.js';
import { Gathered, OrderedAnswers } from './late-answers.js';
import type { ExchangeMember, ExchangePort, Message, MessageExchange } from './message-exchange.js';
import { OpenQuestions } from './open-questions.js';
import { ServerLink, type ServerLinkOptions, serverTickMs } from './server-link.js';

export interface MessageHubOptions extends Pick<ServerLinkOptions, 'monotonicMs' | 'onEvent'> {
  readonly serverNumber: number;
  readonly view: Pick<ClusterView, 'map' | 'onChange' | 'isBusy'>;
  /** Connects to another server, whose hub gets the connection by `accept`. Calls back once. */
  readonly dial: (
    server: ServerRecord,
    done: (error: Error | undefined, connection: Connection | undefined) => void,
  ) => void;
  readonly timers: Timers;
}

const tickMs = 100;
const ticksPerPing = serverTickMs / tickMs;

export class MessageHub implements MessageExchange {
  readonly #options: MessageHubOptions;
  readonly #ports = new Set<ExchangePort>();
  /** By the id that the server has on its connections. */
  readonly #links = new Map<ReplicaId, ServerLink>();
  readonly #accepted = new Map<ReplicaId, Connection>();
  readonly #questions = new OpenQuestions();
  readonly #cancels: readonly (() => void)[];
  /** Servers are connected to when the first message is sent. */
  #isInUse = false;
  /** The frames that are sent at the end of this turn. */
  #frames: Buffer[] = [];
  #ticks = 0;

  constructor(options: MessageHubOptions) {
    this.#options = options;
    this.#cancels = [
      options.view.onChange(() => this.#connect()),
      options.timers.every(tickMs, () => this.#tick()),
    ];
  }

  join(port: ExchangePort): ExchangeMember {
    this.#ports.add(port);
    return {
      publish: (message, done) => this.#publish(port, message, done),
      ask: (question, done) => this.#ask(port, question, done),
      leave: () => this.#ports.delete(port),
    };
  }

  stop(): void {
    for (const cancel of this.#cancels) cancel();
    for (const link of this.#links.values()) link.stop();
    for (const connection of this.#accepted.values()) connection.destroy();
    this.#questions.endAll();
  }

  // ---------------------------------------------------------------------------- to other ports

  #publish(from: ExchangePort, message: Message, done?: (receivers: number) => void): void {
    const counts = new Gathered<number>((all) => done?.(sum(all)));
    for (const port of this.#ports) if (port !== from) port.deliver(message, counts.expect());
    if (this.#hasOthers) {
      const number = done === undefined ? 0 : this.#expectCounts(counts.expect());
      this.#send(messageFrame(number, message));
    }
    counts.close();
  }

  #expectCounts(done: (receivers: number) => void): number {
    const counts: number[] = [];
    return this.#expectAnswers(
      (count) => counts.push(Number(count)),
      () => done(sum(counts)),
    );
  }

  #ask(
    from: ExchangePort,
    question: readonly Buffer[],
    done: (answers: readonly Reply[]) => void,
  ): void {
    const elsewhere: Reply[] = [];
    const here = new Gathered<Reply>((all) => done([...all, ...elsewhere]));
    for (const port of this.#ports) if (port !== from) port.answer(question, here.expect());
    if (!this.#hasOthers) return here.close();
    const number = this.#expectAnswers(
      (ofServer) => {
        const isAnswer = Array.isArray(ofServer) && ofServer.every(Array.isArray);
        if (!isAnswer) throw new FrameError('an answer is malformed');
        for (const answer of ofServer as readonly Reply[]) elsewhere.push(answer);
      },
      () => here.close(),
    );
    this.#send(questionFrame(number, question));
  }

  /** Returns the number of the question, or 0 when no server can be asked. */
  #expectAnswers(onAnswer: (answer: Reply) => void, onEnd: () => void): number {
    const links = [...this.#links.values()].filter(({ isUp }) => isUp);
    if (links.length === 0) {
      onEnd();
      return 0;
    }
    const nowMs = this.#options.monotonicMs();
    const number = this.#questions.add(links.length, nowMs, onAnswer, onEnd);
    for (const link of links) link.expectAnswer(number);
    return number;
  }

  #send(frame: Buffer): void {
    if (this.#frames.length === 0) this.#options.timers.atTurnEnd(() => this.#flush());
    this.#frames.push(frame);
  }

  #flush(): void {
    const [first, ...more] = this.#frames;
    this.#frames = [];
    const frames = more.length === 0 ? first! : Buffer.concat([first!, ...more]);
    for (const link of this.#links.values()) link.send(frames);
  }

  // ---------------------------------------------------------------------------- other servers

  /** There are other servers. Connects to them when this is asked for the first time. */
  get #hasOthers(): boolean {
    if (!this.#isInUse) {
      this.#isInUse = true;
      this.#connect();
    }
    return this.#links.size > 0;
  }

  #connect(): void {
    if (!this.#isInUse) return;
    const { view, serverNumber, dial, onEvent } = this.#options;
    const others = view.map.servers.filter((server) => server.serverNumber !== serverNumber);
    const ids = new Set(others.map(({ directoryReplicaId }) => directoryReplicaId));
    for (const [id, link] of this.#links) {
      if (ids.has(id)) continue;
      link.stop();
      this.#links.delete(id);
    }
    for (const server of others) {
      const { directoryReplicaId: id, serverNumber: to } = server;
      if (this.#links.has(id)) continue;
      const link = new ServerLink({
        ...this.#options,
        dial: (done) => dial(server, done),
        isBusy: (nowMs) => this.#options.view.isBusy(to, nowMs),
        onAnswer: (number, answer) => this.#questions.onAnswer(number, answer),
        onLost: (first, last) => this.#questions.onLost(first, last),
        onEvent: (level, text, fields) => onEvent(level, text, { server: to, ...fields }),
      });
      this.#links.set(id, link);
    }
  }

  #tick(): void {
    this.#questions.endLate(this.#options.monotonicMs());
    this.#ticks += 1;
    if (this.#ticks % ticksPerPing !== 0) return;
    for (const link of this.#links.values()) link.tick();
  }

  /** Another server passes on its messages. */
  accept(from: ReplicaId, connection: Connection): void {
    // The server has lost the older connection, and nothing on it may come after what is newer.
    this.#accepted.get(from)?.destroy();
    this.#accepted.set(from, connection);
    this.#links.get(from)?.hurry();
    const reader = new FrameReader(numberedFrames);
    const answers = new OrderedAnswers((bytes) => {
      if (this.#accepted.get(from) === connection) connection.write([bytes], ignore);
    });
    connection.onClose(() => {
      if (this.#accepted.get(from) === connection) this.#accepted.delete(from);
    });
    connection.onData((chunk) => {
      if (this.#accepted.get(from) !== connection) return;
      answers.hold();
      try {
        reader.feed(chunk, (frame) => this.#onFrame(frame, answers));
      } catch (error) {
        if (!(error instanceof FrameError || error instanceof MalformedReplyError)) throw error;
        const { message: reason } = error;
        this.#options.onEvent('warn', 'closing a connection for messages', { reason });
        return connection.destroy();
      }
      answers.release();
    });
  }

  #onFrame(frame: Frame, answers: OrderedAnswers): void {
    const { kind, number } = frame;
    switch (kind) {
      case messageKind.message:
      case messageKind.shardMessage: {
        const message = readMessage(frame);
        const answer = number === 0 ? undefined : answers.expect();
        const counts = new Gathered<number>((all) => answer?.(answerFrame(number, sum(all))));
        for (const port of this.#ports) port.deliver(message, counts.expect());
        return counts.close();
      }
      case messageKind.question: {
        const question = readQuestion(frame);
        const answer = answers.expect();
        const here = new Gathered<Reply>((all) => answer(answerFrame(number, all)));
        for (const port of this.#ports) port.answer(question, here.expect());
        return here.close();
      }
      case messageKind.ping:
        return answers.sendFirst(pongFrame());
      default:
        throw new FrameError(`a server sends a frame of kind ${kind}`);
    }
  }
}

function sum(counts: readonly number[]): number {
  return counts.reduce((total, count) => total + count, 0);
}

function ignore(): void {}
