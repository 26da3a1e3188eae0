// A read that reads nothing: it only learns that the state of this replica has every write that was
// acknowledged before. A replica that is cut off or far behind never learns that.

import type { RaftNode } from '../../raft/internal.js';

class Confirmation {
  readonly done: (isCurrent: boolean) => void;

  constructor(done: (isCurrent: boolean) => void) {
    this.done = done;
  }
}

type Node = Pick<RaftNode, 'isServing' | 'servesFollowerReads' | 'requestRead'>;

export function confirmState(node: Node): Promise<boolean> {
  if (!node.isServing && !node.servesFollowerReads) return Promise.resolve(false);
  return new Promise((resolve) => node.requestRead(new Confirmation(resolve)));
}

/** Settles the confirmations among the reads that Raft returns, and returns those of clients. */
export function settleConfirmations(
  contexts: readonly unknown[],
  isCurrent: boolean,
): readonly unknown[] {
  if (!contexts.some(isConfirmation)) return contexts;
  for (const { done } of contexts.filter(isConfirmation)) done(isCurrent);
  return contexts.filter((context) => !isConfirmation(context));
}

function isConfirmation(context: unknown): context is Confirmation {
  return context instanceof Confirmation;
}
