// When live.db is brought to the state in memory.
//
// A key that changes ten times between two write-backs is written once, so rare write-backs are
// better. But after a crash everything that live.db lacks is applied again. So a write-back begins
//
// - when a restart would have to apply some seconds of log
// - when nothing was applied for a second, because then it does not slow down clients
// - after a minute, which is stretched as far as long values count less than their size
//
// While a snapshot is copied, the limits count from the beginning of the copy, and allow more log.
// A write-back would delay that beginning, or make the copy take pages out of order before they are
// overwritten.
//
// Replicas apply the same entries, and all writes are slow while a majority is busy. So their
// write-backs are staggered: when a load begins, each replica shortens its first interval according
// to its position in the group. Later intervals have about the same length, which keeps them apart.
// Snapshots can still bring them into step, so a large write-back also pauses between its parts.

import type { MachineClock, MachineTimers } from '../base/effects.js';
import { partBytesDefault } from './write-back-parts.js';

/**
 * Size of the entries that a restart would apply again, at most. Each entry counts for a little
 * more than its payload.
 */
export const unsavedBytesMax = 256 * 1024 * 1024;
/** Intervals vary down to this share, so that replicas that happen to be in step drift apart. */
const randomShareMin = 0.95;
/** From this share of its interval on, a write-back is imminent. */
const imminentShare = 0.9;
/** A write-back slows a start down. But one that is interrupted again and again must get ahead. */
const recoveryShare = 4;
/** Under heavy writing, about 2 GiB are copied while this much is applied (disk/copy-pace.ts). */
const copyShare = 4;
const entryBytes = 256;
/**
 * Per byte, long values are applied again more than five times as fast as short commands, so this
 * share of their size need not count.
 */
export const longShareFree = 0.8;
/**
 * Putting off a write-back saves work only if a value changes again before it is written. With ten
 * hot values, a longer interval writes each of them once instead of many times. With a million that
 * are overwritten at random, it saves nothing and only makes the start after a crash longer. So the
 * discount for long values is at most this many times the size of the repeated changes.
 */
const freePerRepeated = 2;
export const waitMsMax = 60_000;
/** A follower that is awaited is only seconds behind. One that needs longer must still save. */
const pausedMsMax = 10_000;
const pauseMs = 50;
/** Clients hardly notice a part that is quicker than this. */
const slowPartMs = 50;
/**
 * How many times as long as a part its pause may be. With a quarter of the time for each, three
 * replicas whose write-backs are in step cost less than one without pauses.
 */
const pausePerPart = 3;
/** A write-back does not pause unless it is this many times as fast as clients write. */
const leadFactor = 2;

export interface WriteBackLimits {
  readonly unsavedBytesMax: number;
  readonly waitMsMax: number;
  /** How often to check whether something was applied. */
  readonly lookMs: number;
}

const limitsDefault: WriteBackLimits = { unsavedBytesMax, waitMsMax, lookMs: 1000 };

/** The size of the long strings that an entry has changed. */
export interface LongChanges {
  readonly bytes: number;
  /** Of those that had changed before, since the last write-back began. */
  readonly repeatedBytes: number;
}

const noLongChanges: LongChanges = { bytes: 0, repeatedBytes: 0 };

export interface WriteBackPaceOptions {
  readonly clock: MachineClock;
  readonly timers: MachineTimers;
  readonly random: () => number;
  readonly limits?: WriteBackLimits | undefined;
  /** A write-back is also due when long strings of this size have changed, counting each once. */
  readonly changedBytesMax?: () => number;
}

/** What the owner of a state machine uses to coordinate write-backs with its own work. */
export interface WriteBackSchedule {
  /** This replica's position in its group, from 0 to below 1. */
  position: () => number;
  /** Whether the replica is still applying the log that it started with. Clients wait for that. */
  isRecovering?: () => boolean;
  /**
   * @internal Whether the disk is needed for other work: the log is about to need a snapshot, which
   * brings a write-back of its own, or this replica is behind its leader.
   */
  isDiskBusy?: () => boolean;
  /**
   * @internal Whether a new leader may be unable to commit until this replica's log has caught up.
   */
  isLogAwaited?: () => boolean;
  /** @internal Whether writes wait, or soon will, for memory or log that a write-back frees. */
  isUrgent?: () => boolean;
  readonly isImminent: boolean;
  /** Size of the long strings that were written since the last snapshot began, or the start. */
  readonly longBytesSinceSnapshot: number;
}

export class WriteBackPace implements WriteBackSchedule {
  position = (): number => 0;
  isRecovering = (): boolean => false;
  /** @internal */
  isDiskBusy = (): boolean => false;
  /** @internal */
  isLogAwaited = (): boolean => false;
  /** @internal */
  isUrgent = (): boolean => false;
  longBytesSinceSnapshot = 0;
  readonly #options: WriteBackPaceOptions;
  readonly #limits: WriteBackLimits;
  readonly #begin: () => void;
  /** The share of the limits at which the next write-back begins. */
  #share: number;
  /** The replica has started or was idle, and so probably were the others. */
  #isFirstInterval = true;
  #unsavedBytes = 0;
  #longBytes = 0;
  #repeatedBytes = 0;
  /** The value at the last check. */
  #seenBytes = 0;
  #firstMs = 0;
  /** Set while a snapshot is copied: the counted bytes that were unsaved when that began. */
  #bytesBeforeCopy: number | undefined;
  #cancelLook: (() => void) | undefined;
  /** For how long the write-back under way has given way. */
  #pausedMs = 0;
  #cancelPause: (() => void) | undefined;
  /** When its present part began, and what was unsaved then. */
  #part = { atMs: 0, unsavedBytes: 0 };

  constructor(options: WriteBackPaceOptions, begin: () => void) {
    this.#options = options;
    this.#limits = options.limits ?? limitsDefault;
    this.#begin = begin;
    this.#share = this.#chooseShare();
  }

  get isImminent(): boolean {
    return this.#progress >= imminentShare;
  }

  onApplied(payloadBytes: number, long: LongChanges = noLongChanges): void {
    if (this.#cancelLook === undefined) this.#beginInterval();
    this.#unsavedBytes += entryBytes + payloadBytes;
    // A short command, such as EXPIRE, may change a long value, too.
    const longBytes = Math.min(payloadBytes, long.bytes);
    this.#longBytes += longBytes;
    this.longBytesSinceSnapshot += longBytes;
    this.#repeatedBytes += Math.min(payloadBytes, long.repeatedBytes);
    if (this.#progress >= 1) this.#begin();
  }

  /** A write-back has begun that includes everything applied so far. */
  onBegun(): void {
    this.stop();
    this.#pausedMs = 0;
    this.#share = this.#chooseShare();
    this.#unsavedBytes = 0;
    this.#longBytes = 0;
    this.#repeatedBytes = 0;
    this.#seenBytes = 0;
    if (this.#bytesBeforeCopy !== undefined) this.#bytesBeforeCopy = 0;
    this.#onPartBegun();
  }

  /** Between the parts of a large write-back. */
  giveWay(goOn: () => void): void {
    const milliseconds = this.#pauseForClientsMs;
    if (milliseconds === 0) return this.#giveWayToLeader(goOn);
    this.#cancelPause = this.#options.timers.after(milliseconds, () => this.#giveWayToLeader(goOn));
  }

  /**
   * Scattered changes of short values rewrite the whole file, which takes the disk for many
   * seconds. The pauses leave most of that time to the log.
   */
  get #pauseForClientsMs(): number {
    const partMs = this.#options.clock.monotonicMs() - this.#part.atMs;
    const appliedBytes = this.#unsavedBytes - this.#part.unsavedBytes;
    if (partMs < slowPartMs || appliedBytes === 0) return 0;
    if (this.isRecovering() || this.isUrgent()) return 0;
    const share = Math.max(0, 1 - (leadFactor * appliedBytes) / partBytesDefault);
    // A part may have taken long only because the disk hung.
    return Math.ceil(share * pausePerPart * Math.min(partMs, this.#limits.lookMs));
  }

  /**
   * A failover makes every replica idle, so write-backs begin just then, and on a slow disk they
   * would delay the log for which all clients wait.
   */
  #giveWayToLeader(goOn: () => void): void {
    if (this.#pausedMs < pausedMsMax && this.isLogAwaited()) {
      this.#pausedMs += pauseMs;
      this.#cancelPause = this.#options.timers.after(pauseMs, () => this.#giveWayToLeader(goOn));
      return;
    }
    this.#onPartBegun();
    goOn();
  }

  #onPartBegun(): void {
    this.#part = { atMs: this.#options.clock.monotonicMs(), unsavedBytes: this.#unsavedBytes };
  }

  /** A snapshot is about to be taken, or was installed. */
  onSnapshot(): void {
    this.longBytesSinceSnapshot = 0;
  }

  onCopyBegun(): void {
    this.#bytesBeforeCopy = this.#countedBytes;
    this.#firstMs = this.#options.clock.monotonicMs();
  }

  onCopyEnded(): void {
    this.#bytesBeforeCopy = undefined;
  }

  stop(): void {
    this.#cancelLook?.();
    this.#cancelLook = undefined;
    this.#cancelPause?.();
    this.#cancelPause = undefined;
  }

  /** A write-back is due at 1. */
  get #progress(): number {
    const changedBytesMax = this.#options.changedBytesMax?.() ?? Number.POSITIVE_INFINITY;
    const ofMemory = (this.#longBytes - this.#repeatedBytes) / (this.#share * changedBytesMax);
    return Math.max(this.#progressOfLog, ofMemory);
  }

  get #progressOfLog(): number {
    const { unsavedBytesMax } = this.#limits;
    if (this.#bytesBeforeCopy !== undefined) {
      return (this.#countedBytes - this.#bytesBeforeCopy) / (copyShare * unsavedBytesMax);
    }
    const share = this.isRecovering() ? recoveryShare : this.#share;
    return this.#countedBytes / (share * unsavedBytesMax);
  }

  get #countedBytes(): number {
    const savedByWaiting = this.isDiskBusy() ? Infinity : freePerRepeated * this.#repeatedBytes;
    return this.#unsavedBytes - Math.min(longShareFree * this.#longBytes, savedByWaiting);
  }

  #chooseShare(): number {
    return randomShareMin + (1 - randomShareMin) * this.#options.random();
  }

  #beginInterval(): void {
    if (this.#isFirstInterval) this.#share *= 1 - this.position();
    this.#isFirstInterval = false;
    this.#firstMs = this.#options.clock.monotonicMs();
    this.#lookLater();
  }

  #lookLater(): void {
    const { lookMs, waitMsMax } = this.#limits;
    this.#cancelLook = this.#options.timers.after(lookMs, () => {
      const isIdle = this.#unsavedBytes === this.#seenBytes;
      const waitMs = this.#share * waitMsMax * (this.#unsavedBytes / this.#countedBytes);
      const isLate = this.#options.clock.monotonicMs() - this.#firstMs >= waitMs;
      this.#seenBytes = this.#unsavedBytes;
      this.#cancelLook = undefined;
      if (isIdle) this.#isFirstInterval = true;
      if (isIdle || isLate) this.#begin();
      // If an earlier write-back is still under way it lacks these entries, and there may be no
      // further ones.
      if (this.#unsavedBytes > 0 && this.#cancelLook === undefined) this.#lookLater();
    });
  }
}
