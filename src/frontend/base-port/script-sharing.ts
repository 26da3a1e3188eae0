// Makes the scripts that clients send with EVAL known to all groups, so that EVALSHA and SCRIPT
// EXISTS find them at any base port (docs/decisions/scripts.md#sharing-scripts).
//
// The script goes on each link ahead of the client's later commands. The reply to EVAL waits until
// the groups have it, but not for a group that is down.

import { createHash } from 'node:crypto';
import { isErrorReply, type Reply } from '../../../resp/internal.js';
import { keepScriptArgs, writeKind } from '../../../sqlite-sm/internal.js';
import type { ClusterView } from '../../cluster/index.js';
import { encodedCommand, PendingCommand } from '../../link/index.js';
import type { Connection } from '../connection/connection.js';
import { StandIn } from './cross-group/stand-in.js';

export interface ScriptSharingOptions {
  readonly view: ClusterView;
  /** Returns false when the group cannot take the record. */
  readonly send: (group: number, record: Buffer, pending: PendingCommand) => boolean;
  readonly settle: (pending: PendingCommand, reply: Reply) => void;
  readonly monotonicMs: () => number;
}

/** After this time a script is sent again: a group may have evicted or missed it, or be new. */
const sharedMs = 10_000;
/** Fewer than a group keeps. */
const sharedMax = 400;
const waitMsMax = 1000;

interface Share {
  readonly sentMs: number;
  /** The groups that are waited for. */
  readonly groups: Set<number>;
  /** Each keeps back the later replies of a client. */
  readonly waiting: PendingCommand[];
}

/** What a proxy says to the others, at SCRIPT FLUSH. */
const flushNotice = 'scripts-flushed';

export class ScriptSharing {
  /** Sends words to `hear` of the other proxies. */
  tellOthers: (words: readonly Buffer[]) => void = () => {};
  readonly #options: ScriptSharingOptions;
  /** By command and digest, oldest first. */
  readonly #shared = new Map<string, Share>();
  readonly #underWay = new Set<Share>();
  /** Groups that did not answer in time, and have not answered since. */
  readonly #slow = new Set<number>();

  constructor(options: ScriptSharingOptions) {
    this.#options = options;
  }

  /** As `DispatchedScripts.share`. */
  share(connection: Connection, name: string, args: readonly Buffer[]): boolean {
    if (name === 'script|flush') {
      this.#shared.clear();
      this.tellOthers([Buffer.from(flushNotice)]);
    }
    const isLoad = name === 'script|load';
    if (name !== 'eval' && name !== 'eval_ro' && !isLoad) return true;
    const { view, monotonicMs } = this.#options;
    if (view.map.groups.length === 1) return true;
    const source = args[isLoad ? 2 : 1]!;
    const id = `${isLoad} ${createHash('sha1').update(source).digest('hex')}`;
    let share = this.#shared.get(id);
    if (share !== undefined && monotonicMs() - share.sentMs > sharedMs) share = undefined;
    if (share?.groups.size === 0) return true;
    // The client's later reads would follow these reads, and could overtake the script.
    if (connection.hasPendingRead) return false;
    share ??= this.#begin(id, connection, isLoad ? args : keepScriptArgs(source));
    if (share.groups.size === 0) return true;
    const pending = new PendingCommand(connection);
    pending.isSilent = true;
    connection.replyLater(pending);
    share.waiting.push(pending);
    return true;
  }

  /** Returns false when the words are about something else. */
  hear([first]: readonly Buffer[]): boolean {
    const isNotice = first?.toString('latin1') === flushNotice;
    if (isNotice) this.#shared.clear();
    return isNotice;
  }

  /** Called regularly. Returns whether replies are due. */
  tick(): boolean {
    const before = this.#underWay.size;
    for (const share of this.#underWay) {
      if (this.#options.monotonicMs() - share.sentMs < waitMsMax) break;
      for (const group of share.groups) this.#slow.add(group);
      this.#end(share);
    }
    return this.#underWay.size < before;
  }

  #begin(id: string, connection: Connection, args: readonly Buffer[]): Share {
    const { view, send, monotonicMs } = this.#options;
    const share: Share = { sentMs: monotonicMs(), groups: new Set(), waiting: [] };
    this.#shared.delete(id);
    if (this.#shared.size >= sharedMax) this.#shared.delete(this.#shared.keys().next().value!);
    this.#shared.set(id, share);
    const owners = view.map.groups.filter(({ slots }) => slots.length > 0);
    if (owners.length < 2) return share;
    const record = encodedCommand(writeKind, 0, args);
    for (const { group } of owners) {
      const target = new StandIn(connection, (reply) => this.#onReply(share, group, reply));
      const isSent = send(group, record, new PendingCommand(target));
      if (isSent && !this.#slow.has(group)) share.groups.add(group);
    }
    if (share.groups.size > 0) this.#underWay.add(share);
    return share;
  }

  #onReply(share: Share, group: number, reply: Reply): void {
    if (!isErrorReply(reply)) this.#slow.delete(group);
    if (share.groups.delete(group) && share.groups.size === 0) this.#end(share);
  }

  #end(share: Share): void {
    share.groups.clear();
    this.#underWay.delete(share);
    for (const pending of share.waiting.splice(0)) this.#options.settle(pending, null);
  }
}
