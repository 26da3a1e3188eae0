// Going back in time: `holt history`, and the past state for `holt restore` and `holt undo`.

export { runHistory } from './command.js';
export { buildPastCluster, type PastCluster, type PastRequest } from './past-cluster.js';
export { untilOption } from './until.js';
