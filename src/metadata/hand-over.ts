// How a replica takes over the leadership of its group: its server asks that of the leader, on the
// bus. So it needs no password, and no leader of the metadata group.

import type { Connection, Timers } from '../../raft/internal.js';
import { Channel } from './channel.js';
import type { GroupStepDone } from './group-report.js';

/** Asks the leader of the group to hand over to this replica. */
export interface HandOver {
  readonly group: number;
  readonly replicaId: string;
}

interface HandOverDone {
  /** Why the leader does not hand over. */
  readonly trouble?: string | undefined;
}

const answerMsMax = 5000;

/** `done` is called once. */
export function askToHandOver(
  connection: Connection,
  request: HandOver,
  timers: Timers,
  done: GroupStepDone,
): void {
  const channel = new Channel<HandOver, HandOverDone>(connection);
  let isAnswered = false;
  const answer = (problem: string | undefined): void => {
    if (isAnswered) return;
    isAnswered = true;
    cancelTimeout();
    channel.close('it has answered');
    done(problem);
  };
  const cancelTimeout = timers.after(answerMsMax, () => answer('its leader does not answer'));
  channel.start({ onMessage: ({ trouble: problem }) => answer(problem), onClose: answer });
  channel.send(request);
}

/** The other side closes the connection. */
export function acceptHandOver(
  connection: Connection,
  handOver: (request: HandOver, done: GroupStepDone) => void,
): void {
  const channel = new Channel<HandOverDone, HandOver>(connection);
  channel.start({
    onMessage: (request) => handOver(request, (problem) => channel.send({ trouble: problem })),
    onClose: () => {},
  });
}
