// An empty server on its way into a cluster: asks the others, and takes the steps of `founding.ts`.

import { join } from 'node:path';
import { type RaftEffects, readText, replaceText, sleep } from '../../raft/internal.js';
import {
  type FoundingPlan,
  type Introduction,
  parseObject,
  type ServerAddress,
} from '../cluster/index.js';
import { DirectoryError } from '../disk/index.js';
import {
  type Candidate,
  type FounderState,
  nextFoundingStep,
  type Restored,
  type Survey,
} from './founding.js';

/** An archive or backup with the data of the new cluster. */
export interface FoundingSource {
  /** Has all settings that must be the same at all founders. */
  readonly name: string;
  /** Stores the data durably, in place of any earlier attempt's. It may take hours. */
  readonly restore: () => Promise<Omit<Restored, 'source'>>;
}

export interface FounderOptions {
  /** The server's data directory. */
  readonly directory: string;
  readonly address: ServerAddress;
  /** Each as `host:port`. */
  readonly founders: readonly string[];
  /** The number of groups, if this server founds an empty cluster. */
  readonly groups: number;
  readonly source?: FoundingSource | undefined;
  readonly effects: Pick<RaftEffects, 'files' | 'timers' | 'chance'>;
  readonly isPermitted: () => boolean;
  readonly survey: () => Promise<Survey>;
  /** Stores the identity that this server has in the plan. Nobody is told the plan before that. */
  readonly begin: (plan: FoundingPlan, state: FounderState) => Promise<void>;
  /** Asks the cluster to take this server, and stores its identity. Returns why it did not. */
  readonly join: (member: Introduction) => Promise<string | undefined>;
  /** Called when the reason changes. */
  readonly onWaiting: (reason: string) => void;
}

/** Founding takes three surveys after the last founder has started. */
const foundingPauseMs = 250;
const pauseMs = 1000;
/** A restore may fail only after it has downloaded everything. */
const retryPauseMsMax = 300_000;

export function founderStatePath(directory: string): string {
  return join(directory, 'founding.json');
}

export class Founder {
  readonly #options: FounderOptions;
  #state: FounderState;
  #restored: Restored | undefined;
  /** Restores that have failed in consecutive steps. */
  #failures = 0;

  /** `hasSeenCluster`: the directory has other traces of a cluster. Throws `DirectoryError`. */
  constructor(options: FounderOptions, hasSeenCluster = false) {
    this.#options = options;
    this.#state = readState(options) ?? newState(options);
    this.#restored = this.#state.restored;
    // Also an unchanged state is written: a process that was killed may not have synced it.
    this.#store(hasSeenCluster ? { hasSeenCluster } : {});
  }

  /** The answer to servers that ask. */
  get candidate(): Candidate {
    const { address, founders, isPermitted, source } = this.#options;
    const data = { source: source?.name, restored: this.#restored };
    return { ...this.#state, ...data, address, founders, isPermitted: isPermitted() };
  }

  /** Resolves when the server has an identity. */
  async run(): Promise<void> {
    const { survey, effects, onWaiting } = this.#options;
    for (let told = ''; ;) {
      const reason = await this.#step(await survey());
      if (reason === undefined) return;
      if (reason !== told) onWaiting(reason);
      told = reason;
      await sleep(effects.timers, this.#pauseMs());
    }
  }

  #pauseMs(): number {
    if (this.#failures > 0) return Math.min(pauseMs * 2 ** this.#failures, retryPauseMsMax);
    const { isPermitted, hasSeenCluster } = this.candidate;
    return isPermitted && !hasSeenCluster ? foundingPauseMs : pauseMs;
  }

  /** Returns why the server has no identity yet. */
  async #step(survey: Survey): Promise<string | undefined> {
    const { begin, join: joinAt, effects } = this.#options;
    const { chance } = effects;
    const step = nextFoundingStep(this.candidate, survey);
    if (step.kind !== 'restore') this.#failures = 0;
    switch (step.kind) {
      case 'wait':
        return step.reason;
      case 'restore':
        return (await this.#restore()) ?? this.#step(await this.#options.survey());
      case 'agree':
        this.#store({ agreesTo: step.proposal, restored: this.#restored });
        return this.#step(survey);
      case 'found': {
        const clusterId = chance.bytes(16).toString('hex');
        const { groups } = this.#restored ?? this.#options;
        await begin({ clusterId, servers: step.servers, groups }, this.#state);
        return undefined;
      }
      case 'begin':
        await begin(step.plan, this.#state);
        return undefined;
      case 'join':
        if (!this.#state.hasSeenCluster) this.#store({ hasSeenCluster: true });
        // Always the same one might be cut off from the others.
        return joinAt(step.members[Math.floor(chance.random() * step.members.length)]!);
    }
  }

  /** Returns why it has failed. */
  async #restore(): Promise<string | undefined> {
    const { name, restore } = this.#options.source!;
    try {
      this.#restored = { ...(await restore()), source: name };
      return undefined;
    } catch (error) {
      this.#failures += 1;
      return `cannot restore founding-from, and will try again: ${(error as Error).message}`;
    }
  }

  #store(change: Partial<FounderState>): void {
    const { directory, effects } = this.#options;
    const state = { ...this.#state, ...change };
    replaceText(effects.files, founderStatePath(directory), JSON.stringify(state));
    this.#state = state;
  }
}

function newState({ effects: { chance } }: FounderOptions): FounderState {
  return {
    serverId: chance.bytes(16).toString('hex'),
    directoryReplicaId: chance.bytes(20).toString('hex'),
  };
}

function readState({ directory, effects }: FounderOptions): FounderState | undefined {
  const path = founderStatePath(directory);
  const text = readText(effects.files, path);
  if (text === undefined) return undefined;
  const state = parseObject<FounderState>(text);
  if (state !== undefined && hasIds(state)) return state;
  throw new DirectoryError(`Cannot read "${path}": it is damaged. Give an empty directory`);
}

function hasIds({ serverId, directoryReplicaId }: FounderState): boolean {
  return /^[0-9a-f]{32}$/.test(serverId) && /^[0-9a-f]{40}$/.test(directoryReplicaId);
}
