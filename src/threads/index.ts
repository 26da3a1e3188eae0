// Communication between the threads of a server. See README.md.

export { type Caller, Calls, errorOf, type PlainError, plainError } from './calls.js';
export { Channel, type ChannelMemory, channelMemory } from './channel.js';
export { ChannelConnection } from './channel-connection.js';
export { ProcessCounter } from './process-counter.js';
export { SharedState, type StateOrigin, stateOrigin } from './shared-state.js';
