// Connects the ports of a worker thread to the hub on the main thread.
//
// A port counts its subscribed names in shared memory before it confirms a subscription. So the
// main thread can skip a port without subscribers, and does not wait for its thread.

import type { Timers } from '../../raft/internal.js';
import type { Reply } from '../../resp/internal.js';
import type { Calls } from '../threads/index.js';
import type { ExchangeMember, ExchangePort, Message, MessageExchange } from './message-exchange.js';

interface HubCalls {
  joinHub(port: number): void;
  leaveHub(port: number): void;
  publish(port: number, message: Message): void;
  publishAndCount(port: number, message: Message): Promise<number>;
  askPorts(port: number, question: readonly Buffer[]): Promise<readonly Reply[]>;
}

interface PortCalls {
  deliver(port: number, message: Message): Promise<number> | number;
  answer(port: number, question: readonly Buffer[]): Promise<Reply> | Reply;
}

export interface ThreadExchangeOptions {
  readonly calls: Calls;
  /** One element: the names with subscribers at the worker's ports. */
  readonly nameCount: Int32Array;
  readonly timers: Pick<Timers, 'after'>;
  /** The other thread still gets messages then, but nobody waits for its answer. */
  readonly isPeerBlocked?: () => boolean;
}

/** Like a server, a thread that is too far behind misses messages. */
const backlogBytesMax = 64 * 1024 * 1024;
/** Less than the second for which another server waits for this one. */
const answerMs = 800;

/** On the main thread. */
export function joinForWorker(hub: MessageExchange, options: ThreadExchangeOptions): void {
  const { calls, nameCount } = options;
  const worker = calls.to<PortCalls>();
  const members = new Map<number, ExchangeMember>();
  const ask = <Value>(call: () => Promise<Value>, none: Value, done: (value: Value) => void) =>
    Atomics.load(nameCount, 0) === 0 ? done(none) : inTime(options, call, none, done);
  calls.serve<HubCalls>({
    joinHub(port) {
      const member = hub.join({
        deliver: (message, done) => ask(() => worker.call('deliver', port, message), 0, done),
        answer: (question, done) => ask(() => worker.call('answer', port, question), [], done),
      });
      members.set(port, member);
    },
    leaveHub(port) {
      members.get(port)?.leave();
      members.delete(port);
    },
    publish: (port, message) => members.get(port)?.publish(message),
    publishAndCount: (port, message) =>
      new Promise((resolve) => members.get(port)?.publish(message, resolve)),
    askPorts: (port, question) =>
      new Promise((resolve) => members.get(port)?.ask(question, resolve)),
  });
}

/** On the worker. */
export function workerExchange(options: ThreadExchangeOptions): MessageExchange {
  const { calls, nameCount } = options;
  const hub = calls.to<HubCalls>();
  const ports = new Map<number, ExchangePort>();
  let lastId = 0;
  calls.serve<PortCalls>({
    deliver: (id, message) =>
      ports.has(id) ? new Promise((resolve) => ports.get(id)!.deliver(message, resolve)) : 0,
    answer: (id, question) =>
      ports.has(id) ? new Promise((resolve) => ports.get(id)!.answer(question, resolve)) : [],
  });
  return {
    join(port) {
      const id = ++lastId;
      ports.set(id, port);
      hub.notify('joinHub', id);
      return {
        publish(message, done) {
          if (done) inTime(options, () => hub.call('publishAndCount', id, message), 0, done);
          else if (calls.channel.queuedBytes <= backlogBytesMax) hub.notify('publish', id, message);
        },
        ask: (question, done) =>
          inTime(options, () => hub.call('askPorts', id, question), [], done),
        countNames: (change) => Atomics.add(nameCount, 0, change),
        leave() {
          ports.delete(id);
          hub.notify('leaveHub', id);
        },
      };
    },
  };
}

/** `done` gets `none` when the other thread is behind or does not answer in time. */
function inTime<Value>(
  { calls, timers, isPeerBlocked }: ThreadExchangeOptions,
  call: () => Promise<Value>,
  none: Value,
  done: (value: Value) => void,
): void {
  if (calls.channel.queuedBytes > backlogBytesMax) return done(none);
  void new Promise<Value>((resolve) => {
    const cancel = timers.after(answerMs, () => resolve(none));
    void call().then(resolve).finally(cancel);
    if (isPeerBlocked?.() === true) resolve(none);
  }).then(done);
}
