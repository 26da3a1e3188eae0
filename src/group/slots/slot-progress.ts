// How far a leader has come with its tasks, for the metadata group and its operators.

import { rangesOf, type SqliteStateMachine, slotsIn } from '../../../sqlite-sm/internal.js';
import type { SlotProgress, SlotTask } from '../../metadata/index.js';

export type MeasuredMachine = Pick<SqliteStateMachine, 'ownsSlot' | 'keys'>;

interface Target {
  sentBytes: number;
  refusal?: string | undefined;
  /** At the last looks, the newest one at the end. */
  readonly looks: { readonly atMs: number; readonly sentBytes: number }[];
}

/** With two looks a second, the rate is that of the last ten seconds. */
const looksMax = 20;

export class SlotProgressMeter {
  readonly #machine: MeasuredMachine;
  readonly #monotonicMs: () => number;
  /** By the number of the group. */
  #targets = new Map<number, Target>();
  #progress: readonly SlotProgress[] = [];

  constructor(machine: MeasuredMachine, monotonicMs: () => number) {
    this.#machine = machine;
    this.#monotonicMs = monotonicMs;
  }

  /** For each task, as of the last look. */
  get progress(): readonly SlotProgress[] {
    return this.#progress;
  }

  /** The target has taken so many bytes of keys. */
  onSent(target: number, byteLength: number): void {
    const known = this.#targets.get(target);
    if (known !== undefined) known.sentBytes += byteLength;
  }

  /** Undefined: slots have moved again. */
  setRefusal(target: number, refusal: string | undefined): void {
    const known = this.#targets.get(target);
    if (known !== undefined) known.refusal = refusal;
  }

  /** To be called regularly, and when the tasks have changed. */
  look(tasks: readonly SlotTask[]): void {
    if (tasks.length === 0 && this.#progress.length === 0) return;
    const before = this.#targets;
    this.#targets = new Map();
    this.#progress = tasks.map(({ target, slots }) => {
      const known = before.get(target) ?? { sentBytes: 0, looks: [] };
      this.#targets.set(target, known);
      const bytesPerSecond = this.#rate(known);
      const leftBytes = this.#bytesOf(slots);
      const { sentBytes, refusal } = known;
      return { target, sentBytes, leftBytes, bytesPerSecond, ...(refusal && { refusal }) };
    });
  }

  /** The bytes of those slots that are still here. */
  #bytesOf(slots: SlotTask['slots']): number {
    const machine = this.#machine;
    return machine.keys.estimateBytes(
      rangesOf(slotsIn(slots).map((isIn, slot) => (machine.ownsSlot(slot) ? isIn : 0))),
    );
  }

  #rate({ sentBytes, looks }: Target): number {
    const atMs = this.#monotonicMs();
    looks.push({ atMs, sentBytes });
    if (looks.length > looksMax) looks.shift();
    const [first] = looks;
    if (first === undefined || first.atMs === atMs) return 0;
    return Math.round(((sentBytes - first.sentBytes) / (atMs - first.atMs)) * 1000);
  }
}
