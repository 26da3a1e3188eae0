// Reads keys of several groups as they were at one moment, without holding anything.
//
// Each group answers its part with the last entry that has changed these slots. If that is an entry
// which the proxy knew of before it asked, the values have not changed from then until they were
// read. When that holds for all groups, all values were there at the moment of asking.

import { isErrorReply, type Reply } from '../../../../resp/internal.js';
import {
  frameKind,
  type GroupLink,
  PendingCommand,
  unknownElsewhereReply,
} from '../../../link/index.js';
import { type Division, recordOf } from '../../../transactions/index.js';
import { StandIn } from './stand-in.js';

type MomentAnswer = readonly [appliedIndex: number, lastChange: number, replies: Reply];

export class MomentReads {
  readonly #linkOf: (group: number) => GroupLink;
  /** An entry that each group has applied. */
  readonly #known = new Map<number, number>();

  constructor(linkOf: (group: number) => GroupLink) {
    this.#linkOf = linkOf;
  }

  /**
   * `done` gets the replies of the transaction or an error; undefined when keys have changed
   * meanwhile, or have moved.
   */
  read(whole: PendingCommand, division: Division, done: (reply: Reply | undefined) => void): void {
    const replies = new Map<number, readonly Reply[]>();
    let left = division.parts.size;
    let isOfOneMoment = true;
    /** An error, or the null of a watched key that has changed. Neither depends on the others. */
    let instead: Reply | undefined;
    for (const [group, part] of division.parts) {
      const known = this.#known.get(group) ?? 0;
      const target = new StandIn(whole.connection, (answer) => {
        if (isErrorReply(answer) && answer !== unknownElsewhereReply) instead = answer;
        else if (!Array.isArray(answer)) isOfOneMoment = false;
        else {
          const [appliedIndex, lastChange, ofPart] = answer as unknown as MomentAnswer;
          this.#known.set(group, appliedIndex);
          // After `holt recover` a group may have fewer entries than before.
          if (lastChange > known || appliedIndex < known) isOfOneMoment = false;
          if (Array.isArray(ofPart)) replies.set(group, ofPart);
          else instead ??= ofPart;
        }
        left -= 1;
        if (left > 0) return;
        if (instead !== undefined) done(instead);
        else done(isOfOneMoment ? division.merge((each) => replies.get(each)!) : undefined);
      });
      const pending = new PendingCommand(target, whole.database, part.slots[0]);
      // Its keys may change before the other parts are answered.
      pending.tracked = whole.tracked;
      this.#linkOf(group).send(frameKind.moment, recordOf(part), pending);
    }
  }
}
