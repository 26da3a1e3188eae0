// Decides which commands a group accepts: those that all its members know.
//
// A command that a member does not know would end that member. So the group agrees on a version of
// the commands, which is part of its state. The leader raises it by an entry in front of the first
// command that needs it, when every member has said on the bus that it knows the command. Until
// then the command is unknown here, and servers of release 0.1.0 can take part, also after a
// downgrade.
//
// A new group begins with the commands that its first members know. An older one gets the version
// by itself when all members have known it for an hour, because corrected results need it, too. For
// that long an upgrade can be taken back, unless an operator sends HOLT FINISH-UPGRADE. Reads of
// new commands are answered without raising the version.

import type { Membership, ReplicaId } from '../../raft/internal.js';
import { type ErrorReply, errorReply } from '../../resp/internal.js';
import {
  applyVersionMax,
  type DecodedCommand,
  featuresAt,
  featureVersions,
  raiseVersionArgs,
} from '../../sqlite-sm/internal.js';
import { allMembers } from '../cluster/index.js';
import { InternalCommand, type ProposalLog, propose } from './proposals.js';
import { hasManyScripts } from './script-screen.js';

/** Minutes for which all members have to know a version that no command has needed yet. */
const minutesUntilRaised = 60;

const tooExpensive = errorReply(
  'ERR The scripts of this transaction take too long for a group whose members are not all ' +
    'upgraded and connected. Nothing was done',
);

export interface GroupVersionOptions {
  readonly log: ProposalLog & { readonly term: number; readonly membership: Membership };
  /** The version after the last applied entry. */
  readonly applied: () => number;
  readonly self: ReplicaId;
  /** The version that another member says it knows; undefined when it is not connected. */
  readonly knownTo: (member: ReplicaId) => number | undefined;
  /** As the function of this name. Left out: every transaction passes. */
  readonly passesDryRun?: (commands: readonly DecodedCommand[]) => boolean;
}

export type CommandVersions = Pick<GroupVersion, 'has' | 'use'>;

export class GroupVersion {
  readonly #options: GroupVersionOptions;
  /** The last proposed version, and the term in which it was proposed. */
  #proposed = 0;
  #proposedTerm = 0;
  /**
   * The version that all members knew at the last look, and for how many looks they have known it.
   */
  #known = 0;
  #minutesKnown = 0;

  constructor(options: GroupVersionOptions) {
    this.#options = options;
  }

  /** Whether all members know commands of this version. */
  has(version: number): boolean {
    return version <= this.#options.applied() || version <= (this.#knownToAll ?? 0);
  }

  /** The newest version whose commands the group accepts now. */
  get available(): number {
    return Math.max(this.#options.applied(), this.#knownToAll ?? 0);
  }

  isInUse(version: number): boolean {
    return version <= this.#options.applied();
  }

  /** Call it before a command of this version is appended. */
  use(version: number): void {
    const { log, applied } = this.#options;
    if (version <= applied()) return;
    // The entry is in the log before the command, so a leader that has the command has the entry as
    // well.
    if (version <= this.#proposed && log.term === this.#proposedTerm) return;
    this.#proposed = version;
    this.#proposedTerm = log.term;
    const args = raiseVersionArgs(version);
    propose(log, args, new InternalCommand(() => {}));
  }

  /** Returns false, and does nothing, when a member may not know the version. */
  useIfKnown(version: number): boolean {
    const isKnown = this.has(version);
    if (isKnown) this.use(version);
    return isKnown;
  }

  /** Raises the version if it can, so that the scripts share one budget. */
  refusalOfScripts(transaction: {
    readonly dataCommands: readonly DecodedCommand[];
  }): ErrorReply | undefined {
    const { applied, passesDryRun } = this.#options;
    if (featuresAt(applied()).recordBudget) return undefined;
    const commands = transaction.dataCommands;
    if (!hasManyScripts(commands) || this.useIfKnown(featureVersions.recordBudget))
      return undefined;
    return passesDryRun?.(commands) === false ? tooExpensive : undefined;
  }

  /** Whether a member is connected and cannot apply what the log of the group has. */
  isBeyond(member: ReplicaId): boolean {
    const { self, applied, knownTo } = this.#options;
    return member !== self && (knownTo(member) ?? applyVersionMax) < applied();
  }

  /** For a new group. Returns false when a member has not been heard yet. */
  begin(): boolean {
    const known = this.#knownToAll;
    if (known === undefined) return false;
    this.use(known);
    return true;
  }

  /** To be called once a minute. A member that is away for a while changes nothing. */
  onMinute(): void {
    const known = this.#knownToAll;
    if (known === undefined) return;
    this.#minutesKnown = known === this.#known ? this.#minutesKnown + 1 : 0;
    this.#known = known;
    // Followers count too, so that an election does not restart the hour.
    if (this.#minutesKnown >= minutesUntilRaised && this.#options.log.isServing) this.use(known);
  }

  /** Undefined when a member is not connected. */
  get #knownToAll(): number | undefined {
    const { log, self, knownTo } = this.#options;
    let least = applyVersionMax;
    for (const { replicaId } of allMembers(log.membership)) {
      if (replicaId === self) continue;
      const known = knownTo(replicaId);
      if (known === undefined) return undefined;
      least = Math.min(least, known);
    }
    return least;
  }
}
