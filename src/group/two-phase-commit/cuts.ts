// The coordinator pauses between batches, so that each transaction is in the snapshots of all its
// groups or of none: a consistent cut (docs/decisions/backups.md#consistent-cuts).
//
//   a replica of each group joins ─▶ no batch starts ─▶ all commits are acknowledged ─▶ `go`
//   ─▶ each fixes its snapshot, and leaves ─▶ batches resume
//
// Replicas poll instead of blocking, because answers on a link are ordered and batches use the same
// links. A cut is not logged and does not outlive the term. Only `stood` confirms that a snapshot
// is part of it.

import { sizeOfCut } from '../../cluster/index.js';
import { FrameError } from '../../link/index.js';
import type { CrossGroupCall } from '../sessions/cross-group-requests.js';
import type { CommitLog } from './commit-log.js';
import type { Coordinator } from './coordinator.js';
import type { CutMessage } from './messages.js';

export const cutAnswers = Object.freeze({ failed: 0, wait: 1, go: 2, stood: 3 });

/** How long replicas wait for each other. Clients are not blocked meanwhile. */
export const gatheringMsMax = 5000;
/** The longest pause. Each replica has to sync its database within it. */
export const pauseMsMax = 10_000;

export interface CutsOptions {
  readonly leader: Pick<Coordinator, 'hasOpenBatches' | 'look' | 'onRequest'>;
  readonly log: Pick<CommitLog, 'isServing' | 'term' | 'atTurnEnd'>;
  /** As `confirmState`. */
  readonly confirm: () => Promise<boolean>;
  readonly monotonicMs: () => number;
}

interface Cut {
  readonly joined: Set<number>;
  readonly left: Set<number>;
  phase: 'gathering' | 'pausing' | 'failed';
  untilMs: number;
}

export class Cuts {
  readonly #options: CutsOptions;
  readonly #cuts = new Map<string, Cut>();
  /** Requests of proxies that wait for the end of the pause. */
  #requests: CrossGroupCall[] = [];
  #isPaused = false;

  constructor(options: CutsOptions) {
    this.#options = options;
  }

  onRequest(call: CrossGroupCall): void {
    if (this.#isPaused) this.#requests.push(call);
    else this.#options.leader.onRequest(call);
  }

  onMessage(call: CrossGroupCall, message: CutMessage): void {
    const size = sizeOfCut(message.cut);
    if (size === undefined) throw new FrameError('a cut has no valid name');
    if (message.kind === 'join') call.answer(this.#join(message, size));
    else this.#leave(call, message);
  }

  /** Called periodically while this replica serves. */
  look(): void {
    const nowMs = this.#options.monotonicMs();
    for (const [name, cut] of this.#cuts) {
      if (nowMs < cut.untilMs) continue;
      if (cut.phase === 'failed') this.#cuts.delete(name);
      // Kept for replicas that are still polling.
      else Object.assign(cut, { phase: 'failed', untilMs: nowMs + gatheringMsMax });
    }
    this.#resume();
  }

  /** The proxies' links are already closed. */
  onDemoted(): void {
    this.#cuts.clear();
    this.#requests = [];
    this.#isPaused = false;
  }

  #join({ cut: name, group }: CutMessage, size: number): number {
    const { leader, monotonicMs } = this.#options;
    const cut = this.#cuts.get(name) ?? {
      joined: new Set<number>(),
      left: new Set<number>(),
      phase: 'gathering' as const,
      untilMs: monotonicMs() + gatheringMsMax,
    };
    this.#cuts.set(name, cut);
    if (cut.phase === 'failed') return cutAnswers.failed;
    cut.joined.add(group);
    if (cut.joined.size < size) return cutAnswers.wait;
    if (cut.phase === 'gathering') {
      Object.assign(cut, { phase: 'pausing', untilMs: monotonicMs() + pauseMsMax });
      this.#isPaused = true;
    }
    if (!leader.hasOpenBatches) return cutAnswers.go;
    // Removes acknowledged commits from the state without waiting for the timer.
    leader.look();
    return cutAnswers.wait;
  }

  #leave(call: CrossGroupCall, { cut: name, group }: CutMessage): void {
    const { log, confirm } = this.#options;
    const cut = this.#cuts.get(name);
    if (cut?.phase !== 'pausing') return call.answer(cutAnswers.failed);
    const { term } = log;
    // A newer leader would not have paused.
    void confirm().then((isCurrent) =>
      log.atTurnEnd(() => {
        const hasLed = isCurrent && log.isServing && log.term === term;
        call.answer(hasLed ? cutAnswers.stood : cutAnswers.failed);
      }),
    );
    cut.left.add(group);
    if (cut.left.size < cut.joined.size) return;
    this.#cuts.delete(name);
    this.#resume();
  }

  #resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = [...this.#cuts.values()].some(({ phase }) => phase === 'pausing');
    if (this.#isPaused) return;
    for (const call of this.#requests.splice(0)) {
      try {
        this.#options.leader.onRequest(call);
      } catch (error) {
        if (!(error instanceof FrameError)) throw error;
        call.link.destroy();
      }
    }
  }
}
