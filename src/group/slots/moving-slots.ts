// The moves of slots to other groups: what a replica does for them while it leads, and what it
// tells the metadata group.

import type { Clock } from '../../../raft/internal.js';
import type { SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import type { SlotProgress, SlotReport, SlotTask } from '../../metadata/index.js';
import type { ServerOptions } from '../../options/index.js';
import { type OwnLinkOptions, openOwnLink } from '../own-links.js';
import type { ServedSlots } from './served-slots.js';
import { SlotMover, type SlotMoverOptions } from './slot-mover.js';
import { SlotProgressMeter } from './slot-progress.js';

export interface MovingSlotsOptions
  extends OwnLinkOptions,
    Pick<SlotMoverOptions, 'group' | 'log' | 'useVersion' | 'clientCommands' | 'onDecided'> {
  readonly machine: SqliteStateMachine;
  readonly served: Pick<ServedSlots, 'gate' | 'onDecided'>;
  readonly settings: OwnLinkOptions['settings'] & Readonly<Pick<ServerOptions, 'slotMoveRate'>>;
  readonly clock: Pick<Clock, 'monotonicMs' | 'wallMs'>;
}

const lookMs = 500;
const importerSilenceMs = 15_000;

export class MovingSlots {
  readonly #options: MovingSlotsOptions;
  readonly #meter: SlotProgressMeter;
  readonly #mover: SlotMover;
  #tasks: readonly SlotTask[] = [];
  #cancelLooks: (() => void) | undefined;

  constructor(options: MovingSlotsOptions) {
    this.#options = options;
    const { machine, served, cluster, settings, clock, onDecided } = options;
    const monotonicMs = (): number => clock.monotonicMs();
    this.#meter = new SlotProgressMeter(machine, monotonicMs);
    this.#mover = new SlotMover({
      ...options,
      gate: served.gate,
      connect: (target) => openOwnLink(options, target, 'slotMoves'),
      bytesPerSecondMax: () => settings.slotMoveRate,
      monotonicMs,
      onSent: (target, byteLength) => this.#meter.onSent(target, byteLength),
      onRefused: (target, reason) => this.#meter.setRefusal(target, reason),
      onMoved: (slots, target) => {
        this.#meter.setRefusal(target, undefined);
        cluster.hearOwner(slots, target);
      },
      onDecided: () => {
        served.onDecided();
        onDecided();
      },
    });
  }

  start(): void {
    this.#cancelLooks = this.#options.timers.every(lookMs, () => {
      this.#mover.look();
      this.#meter.look(this.#tasks);
    });
  }

  stop(): void {
    this.#cancelLooks?.();
    this.#mover.stop();
  }

  /** From the leader of the metadata group. */
  setTasks(tasks: readonly SlotTask[]): void {
    this.#tasks = tasks;
    this.#meter.look(tasks);
    this.#mover.setTasks(tasks);
  }

  /** A leadership has begun or ended. The next leader is told its own tasks. */
  onLeadershipChange(isLeader: boolean): void {
    if (!isLeader) this.setTasks([]);
    this.#mover.look();
  }

  get progress(): readonly SlotProgress[] {
    return this.#meter.progress;
  }

  get report(): SlotReport {
    const { machine, clock } = this.#options;
    const { importState } = machine;
    const isStalled = clock.wallMs() - (importState?.seenMs ?? 0) > importerSilenceMs;
    const importing = importState?.isFailback ? 'failback' : isStalled ? 'stalled' : 'running';
    const { progress } = this.#meter;
    const openMoves = this.#mover.openMoves;
    const hasEvents =
      machine.ownedSlots.length === 0 && machine.feeds.all.some(({ outbox }) => outbox.count > 0);
    return {
      slots: machine.ownedSlots,
      slotTasks: this.#tasks,
      dataBytes: roughly(machine.dataBytes),
      keys: roughly(machine.keys.totalKeyCount),
      ...(importState && { importing }),
      ...(openMoves.length > 0 && { openMoves }),
      ...(hasEvents && { hasEvents }),
      ...(progress.length > 0 && { slotProgress: progress }),
    };
  }
}

function roughly(count: number): number {
  return Number(count.toPrecision(2));
}
