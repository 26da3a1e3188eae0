// Messages of clients to clients, between all ports of the cluster. See README.md.

export { JsonQuestions } from './json-questions.js';
export type { ExchangeMember, ExchangePort, Message, MessageExchange } from './message-exchange.js';
export { MessageHub } from './message-hub.js';
export { joinForWorker, workerExchange } from './thread-exchange.js';
