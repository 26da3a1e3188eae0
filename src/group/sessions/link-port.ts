// The side of a group's leader in the links from proxies (`src/link/group-link.ts`).
//
// A proxy has one link to a group at a time. It is opened by an entry. When that entry is applied,
// so is everything that earlier links have brought into the log, at this leader or at earlier ones,
// and the state knows exactly which of the proxy's commands were taken. From the moment when the
// entry is appended, earlier links of that server are ignored. So a number is taken once, or
// answered from the kept reply.
//
//   open ──▶ earlier links of the server end ──▶ entry: holt|open-door ──applied──▶ opened
//
// That entry may end the session of an earlier start of the server. This is why a proxy's write can
// be answered when it is committed: no command of that earlier session can follow.
//
// Links end with the leadership, even if replies are owed: the proxy asks the next leader, which
// knows as much.

import type { ReplicaId } from '../../../raft/internal.js';
import {
  openSessionArgs,
  type ProxySession,
  type WriteLimit,
} from '../../../sqlite-sm/internal.js';
import {
  type KeyEvents,
  type LinkConnection,
  notLeaderFrame,
  type OpenBody,
  PendingCommand,
  writeLimitFrame,
} from '../../link/index.js';
import { propose } from '../proposals.js';
import type { RecordBuffer } from '../shared-permissions.js';
import type { LinkGroup } from './link-group.js';
import { ProxyLink } from './proxy-link.js';

export interface LinkPortOptions extends LinkGroup {
  readonly log: LinkGroup['log'] & RecordBuffer & { readonly leaderId: ReplicaId | undefined };
  /** Whether the group owns any slots yet. */
  readonly ownsAny: () => boolean;
  /** The proxy's session after the entry that is being applied. */
  readonly sessionOf: (session: number) => ProxySession | undefined;
}

export class LinkPort {
  readonly #options: LinkPortOptions;
  readonly #links = new Set<ProxyLink>();
  /** The newest link of each server. */
  readonly #newest = new Map<string, { readonly incarnation: Buffer; readonly number: number }>();
  /** The term in which the links were opened. */
  #term = 0;

  #turnCount = 0;

  constructor(options: LinkPortOptions) {
    this.#options = options;
  }

  /** A server has connected, which may be this one. */
  accept(from: ReplicaId, connection: LinkConnection): void {
    const link = new ProxyLink(from, connection, {
      ...this.#options,
      open: (opening, number, body) => this.#open(opening, number, body),
      onClosed: (closed) => {
        this.#links.delete(closed);
        if (closed.wantsEvents) this.#options.onWantsEvents?.();
        if (closed.wantsReads || closed.wantsCalls) this.#options.onWantsScripts?.();
      },
    });
    this.#links.add(link);
  }

  /** Whether the proxy of the server is connected. */
  hasLink(server: Buffer): boolean {
    return [...this.#links].some((link) => link.server?.equals(server) === true);
  }

  /** The clients of a proxy are paused. */
  get isPaused(): boolean {
    return [...this.#links].some((link) => link.isPaused);
  }

  /** A proxy wants to be told of changed keys. */
  get wantsEvents(): boolean {
    return [...this.#links].some((link) => link.wantsEvents);
  }

  get wantsMisses(): boolean {
    return [...this.#links].some((link) => link.wantsMisses);
  }

  /** A proxy wants to be told which keys scripts read, or which commands they call. */
  get wantsReads(): boolean {
    return [...this.#links].some((link) => link.wantsReads);
  }

  get wantsCalls(): boolean {
    return [...this.#links].some((link) => link.wantsCalls);
  }

  /** Tells them, behind the replies that were given before. */
  reportEvents(events: KeyEvents, source: PendingCommand | undefined): void {
    for (const link of this.#links) if (link.wantsEvents) link.reportEvents(events, source);
  }

  /** The leader, the term, or whether this replica accepts commands has changed. */
  onLeadershipChange(): void {
    const { log } = this.#options;
    if (log.isServing && log.term === this.#term) return;
    this.#term = log.term;
    for (const link of [...this.#links]) if (link.server !== undefined) this.#refuse(link);
  }

  /** The group can take commands again. */
  onSpace(): void {
    for (const link of this.#links) link.takeWaiting();
  }

  /** The same, when there may be room only for the first link: the next time, another is first. */
  onTheirTurn(): void {
    const waiting = [...this.#links].filter((link) => link.hasWaiting);
    this.#turnCount += 1;
    for (const at of waiting.keys())
      waiting[(at + this.#turnCount) % waiting.length]!.takeWaiting();
  }

  limitWrites(limit: WriteLimit | undefined): void {
    const frame = writeLimitFrame(limit);
    for (const link of this.#links) link.sendWriteLimit(frame);
  }

  stop(): void {
    for (const link of [...this.#links]) link.destroy();
  }

  #refuse(link: ProxyLink): void {
    const { term, leaderId } = this.#options.log;
    link.end(notLeaderFrame(term, leaderId));
  }

  #open(link: ProxyLink, number: number, { incarnation, server }: OpenBody): void {
    const { log, sessionOf, ownsAny } = this.#options;
    link.server = server;
    // A new group serves before it has taken its slots.
    if (!log.isServing || !ownsAny()) return this.#refuse(link);
    const name = server.toString('latin1');
    const newest = this.#newest.get(name);
    // The proxy had given up this link, and has opened a newer one.
    if (newest?.incarnation.equals(incarnation) === true && number <= newest.number) {
      return link.destroy();
    }
    this.#newest.set(name, { incarnation, number });
    for (const other of [...this.#links]) {
      if (other !== link && other.server?.equals(server) === true) other.destroy();
    }
    const args = openSessionArgs(incarnation, server);
    const opening = new PendingCommand(link);
    link.openBy(opening, (session) => link.opened(sessionOf(session)!));
    propose(log, args, opening);
  }
}
