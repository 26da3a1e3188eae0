// The state of the metadata on one replica. Changes and results are JSON.

import { join } from 'node:path';
import {
  createText,
  type Files,
  type ReplicatedCommand,
  type ReplicatedStateMachine,
  readText,
} from '../../raft/internal.js';
import { applyChange, type ChangeResult, type MetadataChange } from './changes.js';
import { emptyState, type MetadataState } from './metadata-state.js';

const snapshotName = 'directory.json';
/** The format of a state with users, which earlier releases would ignore. */
const formatWithUsers = 2;

export class MetadataMachine implements ReplicatedStateMachine<ChangeResult> {
  readonly #files: Files;
  readonly #onChange: () => void;
  #state: MetadataState = emptyState;

  /** `onChange` is called when the state has changed. */
  constructor(files: Files, onChange: () => void) {
    this.#files = files;
    this.#onChange = onChange;
  }

  get state(): MetadataState {
    return this.#state;
  }

  apply(commands: readonly ReplicatedCommand[]): ChangeResult[] {
    const before = this.#state;
    const results = commands.map(({ data }) => {
      const { state, result } = applyChange(this.#state, decodeChange(data));
      this.#state = state;
      return result;
    });
    if (this.#state !== before) this.#onChange();
    return results;
  }

  async writeSnapshot(directory: string): Promise<void> {
    const format = this.#state.map.users === undefined ? this.#state.format : formatWithUsers;
    const text = JSON.stringify({ ...this.#state, format });
    createText(this.#files, join(directory, snapshotName), text, { isSynced: false });
  }

  readSnapshot(directory: string): void {
    const path = join(directory, snapshotName);
    const text = readText(this.#files, path);
    if (text === undefined) throw new Error(`"${path}" is missing`);
    const { format, ...state } = JSON.parse(text) as Omit<MetadataState, 'format'> & {
      readonly format: number;
    };
    if (format !== 1 && format !== formatWithUsers) {
      throw new Error(`"${path}" has format ${format}, expected 1 or ${formatWithUsers}`);
    }
    this.#state = { format: 1, ...state };
    this.#onChange();
  }
}

export function encodeChange(change: MetadataChange): Buffer {
  return Buffer.from(JSON.stringify(change));
}

function decodeChange(data: Buffer): MetadataChange {
  return JSON.parse(data.toString());
}
