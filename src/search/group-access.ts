// How the coordinator of a search reaches the groups.
//
// It has links of its own. A search may take seconds, and on a base port's links it would keep the
// replies to all later commands from being confirmed.

import type { Timers } from '../../raft/internal.js';
import { isErrorReply, type Reply } from '../../resp/internal.js';
import { readKind } from '../../sqlite-sm/internal.js';
import type { ClusterView } from '../cluster/index.js';
import {
  encodedCommand,
  frameKind,
  GroupCommands,
  type GroupCommandsOptions,
  internalCaller,
  PendingRead,
  type ReplyTarget,
} from '../link/index.js';

export interface GroupAccessOptions
  extends Pick<GroupCommandsOptions, 'connect' | 'monotonicMs' | 'settings' | 'onEvent'> {
  readonly view: ClusterView;
  /** The id of the server or replica whose port this is: at least 16 bytes. */
  readonly owner: Buffer;
  readonly random: () => number;
  readonly timers: Timers;
  /** At a replica port. */
  readonly replica?: {
    readonly group: number;
    /** Whether it can answer a read now, as the leader or as a follower. */
    readonly mayRead: (isReadonly: boolean) => boolean;
    readonly requestRead: (pending: PendingRead) => void;
  };
}

const idBytes = 16;

export class GroupAccess {
  readonly view: ClusterView;
  readonly #options: GroupAccessOptions;
  readonly #links = new Map<number, GroupCommands>();

  constructor(options: GroupAccessOptions) {
    this.#options = options;
    this.view = options.view;
  }

  /** The groups that have slots. */
  get owners(): number[] {
    const { view } = this;
    return view.map.groups
      .map(({ group }) => group)
      .filter((group) => view.slotsOf(group).length > 0);
  }

  /** The group of this port, if it has one. */
  get ownGroup(): number | undefined {
    return this.#options.replica?.group;
  }

  /** Asks the group's leader. `done` is called once. */
  read(group: number, args: readonly Buffer[], done: (reply: Reply) => void): void {
    this.linkTo(group).call(frameKind.read, encodedCommand(readKind, 0, args), done);
  }

  /** As `read`, but the port's own replica answers if it can, also as a follower for READONLY. */
  readNearby(
    group: number,
    args: readonly Buffer[],
    client: { readonly isClosed: boolean; readonly isReadonly: boolean },
    done: (reply: Reply) => void,
  ): void {
    const { replica } = this.#options;
    if (replica?.group !== group || !replica.mayRead(client.isReadonly)) {
      return this.read(group, args, done);
    }
    const askLeader = (): void => this.read(group, args, done);
    const target: ReplyTarget = {
      session: internalCaller(),
      get isClosed() {
        return client.isClosed;
      },
      isDirty: true,
      takesBulks: true,
      asksAgain: true,
      settle(pending, reply) {
        pending.isSettled = true;
        if (isErrorReply(reply) && reply.text.startsWith('TRYAGAIN')) askLeader();
        else done(reply);
      },
      destroy: askLeader,
      flush: () => {},
    };
    replica.requestRead(new PendingRead(target, 0, 0, args));
  }

  /** Undefined until the links to all of them are open. */
  knowVersion(groups: readonly number[], version: number): boolean | undefined {
    const links = groups.map((group) => this.linkTo(group));
    for (const link of links) link.wake();
    if (!links.every((link) => link.isOpen)) return undefined;
    return links.every((link) => link.knows(version));
  }

  linkTo(group: number): GroupCommands {
    const known = this.#links.get(group);
    if (known !== undefined) return known;
    for (const [each, link] of this.#links) {
      if (this.view.map.groups.some((record) => record.group === each)) continue;
      this.#links.delete(each);
      link.stop();
    }
    const { owner, random } = this.#options;
    const link = new GroupCommands({
      ...this.#options,
      group,
      takesBulks: true,
      incarnation: Buffer.from(Array.from({ length: idBytes }, () => 256 * random())),
      // A group keeps one link for each id, and `otherIdOf` changes the first byte.
      server: Buffer.from(owner.subarray(0, idBytes).map((byte, at) => (at === 1 ? ~byte : byte))),
    });
    this.#links.set(group, link);
    return link;
  }

  stop(): void {
    for (const link of this.#links.values()) link.stop();
  }
}
