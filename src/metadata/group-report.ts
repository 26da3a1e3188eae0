// The report of a group's leader, and the steps that it can be asked to take.

import type { Member, RaftNode } from '../../raft/internal.js';
import type { SlotRange } from '../../sqlite-sm/internal.js';
import type { GroupLeadership, GroupMember, HistoryStart } from '../cluster/index.js';
import { allMembers, memberOf } from '../cluster/index.js';

/** Sent only by the leader of the group. */
export interface GroupReport extends GroupLeadership {
  /** The index of the membership in effect. */
  readonly membershipIndex: number;
  /** Replica ids. */
  readonly voters: readonly string[];
  readonly learners: readonly string[];
  /**
   * The voters and learners that are connected, have nearly all of the log, have applied it, and
   * know its commands. The leader is among them.
   */
  readonly current: readonly string[];
  /**
   * Learners that cannot become voters, and members whose program cannot apply the log, each with
   * the reason. Servers of 0.1.0 do not tell.
   */
  readonly unfit?: readonly UnfitMember[];
  /** The slots that the group owns by its own state. Servers of earlier releases do not tell. */
  readonly slots?: readonly SlotRange[];
  /** The slots that this leader moves to other groups. */
  readonly slotTasks?: readonly SlotTask[];
  /**
   * Groups that this one still has to ask about slots on their way. Left out when there are none.
   */
  readonly openMoves?: readonly number[];
  /** It has no slots, but events that their change feeds may still lack. */
  readonly hasEvents?: true;
  /** For each of these tasks how far it has come. Left out when there are none. */
  readonly slotProgress?: readonly SlotProgress[];
  /**
   * The size of the keys and values of the group, rounded to two digits so that it seldom changes.
   */
  readonly dataBytes?: number;
  /** The number of keys, rounded in the same way. */
  readonly keys?: number;
  /**
   * The version of the commands that the group uses: who does not know it can take no part. Servers
   * of earlier releases do not tell.
   */
  readonly applyVersion?: number;
  /** Left out when there are none. */
  readonly heldSlots?: readonly LongLock[];
  /** That of the leader. Servers of earlier releases do not tell. */
  readonly historyStart?: HistoryStart;
  /** Left out: there is no import. `stalled`: its importer has not written here for a while. */
  readonly importing?: 'running' | 'stalled' | 'failback';
}

/** An idle importer writes to only one group. */
export function importingOf(reports: Iterable<GroupReport>): Pick<GroupReport, 'importing'> {
  const states = [...reports].flatMap(({ importing }) => importing ?? []);
  if (states.length === 0) return {};
  return { importing: states.find((state) => state !== 'stalled') ?? 'stalled' };
}

/** Slots that a command over several groups has held for seconds. They serve no client. */
export interface LongLock {
  /** The coordinator. */
  readonly byGroup: number;
  readonly count: number;
}

/** The part of a report that concerns slots. */
export type SlotReport = Pick<
  GroupReport,
  | 'slots'
  | 'slotTasks'
  | 'openMoves'
  | 'hasEvents'
  | 'slotProgress'
  | 'dataBytes'
  | 'keys'
  | 'importing'
>;

/** How far the keys of a task have moved. */
export interface SlotProgress {
  /** As in the task. */
  readonly target: number;
  /** Bytes that the target has taken since this leader was given the task. */
  readonly sentBytes: number;
  /** An estimate. */
  readonly leftBytes: number;
  /** In the last ten seconds. */
  readonly bytesPerSecond: number;
  /** Why the last attempt has failed, if that will not pass by itself, such as a full target. */
  readonly refusal?: string;
}

/** Slots that are to be another group's. */
export interface SlotTask {
  readonly target: number;
  readonly slots: readonly SlotRange[];
}

export interface UnfitMember {
  readonly replicaId: string;
  /** A sentence without its full stop. */
  readonly reason: string;
}

/** One change of a group, computed from a report. */
export type GroupStep = { readonly group: number } & (
  | {
      readonly kind: 'addLearner';
      readonly member: GroupMember;
      readonly expectedIndex: number;
    }
  | { readonly kind: 'promote'; readonly replicaId: string; readonly expectedIndex: number }
  | { readonly kind: 'remove'; readonly replicaId: string; readonly expectedIndex: number }
  | { readonly kind: 'transferLeadership'; readonly replicaId: string }
  /** Asks whether the replica is certainly not a member any more. It changes nothing. */
  | { readonly kind: 'confirmGone'; readonly replicaId: string }
);

/** Replaces the tasks of a leader. It is taken at once, and carried out later. */
export interface SlotStep {
  readonly group: number;
  readonly kind: 'moveSlots';
  readonly tasks: readonly SlotTask[];
}

/**
 * `trouble` says why the step was not taken, or may not have been taken. Undefined: it was taken.
 */
export type GroupStepDone = (problem: string | undefined) => void;

/** The part of the Raft node that reports and steps need. */
export type GroupLog = Pick<
  RaftNode,
  | 'isLeader'
  | 'isServing'
  | 'membership'
  | 'changeMembership'
  | 'transferLeadership'
  | 'status'
  | 'whyTooSmall'
>;

/** A replica that lacks no more entries than this counts as having the log. */
const lagMax = 1000;

/** An old program crashes its server at the first command that it does not know. */
const tooOldText =
  'its release does not know the commands of the group, and ends there: upgrade it';

/**
 * `slots`: what the group owns, and what is to move. `isTooOld`: whether a member does not know the
 * commands of the group. Undefined while this replica does not lead.
 */
export function reportOf(
  group: number,
  log: GroupLog,
  selfId: string,
  slots: SlotReport = {},
  isTooOld: (replicaId: string) => boolean = () => false,
): GroupReport | undefined {
  if (!log.isLeader) return undefined;
  const { voters, learners, index } = log.membership;
  const { term, peers, lastIndex } = log.status();
  const idOf = ({ replicaId }: Member): string => replicaId;
  const isCurrent = (replicaId: string): boolean => {
    const peer = peers.find((each) => each.replicaId === replicaId);
    const isNear = (peer?.matchIndex ?? 0) >= lastIndex - lagMax && peer?.state === 'replicate';
    const isLinked = peer?.isLinked === true;
    const isThere = isNear && isLinked && peer.isBehind !== true && !isTooOld(replicaId);
    return replicaId === selfId || isThere;
  };
  const whyUnfit = (member: Member): string | undefined => {
    if (isTooOld(member.replicaId)) return tooOldText;
    return learners.includes(member) ? log.whyTooSmall(member.replicaId) : undefined;
  };
  const unfit = [...voters, ...learners].flatMap((member): UnfitMember[] => {
    const reason = whyUnfit(member);
    return reason === undefined ? [] : [{ replicaId: member.replicaId, reason }];
  });
  return {
    group,
    term,
    leaderId: selfId,
    membershipIndex: index,
    voters: voters.map(idOf),
    learners: learners.map(idOf),
    current: [...voters, ...learners].map(idOf).filter(isCurrent),
    ...(unfit.length > 0 && { unfit }),
    ...slots,
  };
}

/**
 * Takes a step at the leader of the group. `done` is called once. `passEntry` appends an entry
 * without effect and calls back when it was applied, or when it is certain that it never will be
 * here.
 */
export function takeGroupStep(
  log: GroupLog,
  step: GroupStep,
  passEntry: (done: () => void) => void,
  done: GroupStepDone,
): void {
  if (step.kind === 'confirmGone') return confirmGone(log, step.replicaId, passEntry, done);
  if (step.kind === 'transferLeadership') {
    return done(log.transferLeadership(step.replicaId) ? undefined : 'it cannot take over');
  }
  const { expectedIndex } = step;
  const change =
    step.kind === 'addLearner'
      ? { kind: step.kind, member: memberOf(step.member), expectedIndex }
      : { kind: step.kind, replicaId: step.replicaId, expectedIndex };
  log.changeMembership(change, (result) => done(result.kind === 'done' ? undefined : result.text));
}

/**
 * The membership in effect may come from an entry that is lost with its leader, and a deposed
 * leader may have an old one. An entry of the leader's own term that was committed rules out both.
 */
function confirmGone(
  log: GroupLog,
  replicaId: string,
  passEntry: (done: () => void) => void,
  done: GroupStepDone,
): void {
  if (!log.isServing) return done('it does not serve');
  const { term } = log.status();
  passEntry(() => {
    const { membership, isLeader } = log;
    const { term: termNow, commitIndex } = log.status();
    if (!isLeader || termNow !== term) return done('the leadership was lost');
    const isMember = allMembers(membership).some((member) => member.replicaId === replicaId);
    const isGone = !isMember && membership.index <= commitIndex;
    done(isGone ? undefined : 'it may still be a member');
  });
}
