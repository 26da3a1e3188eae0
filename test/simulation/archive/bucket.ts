// The bucket of a simulation. It remembers every state that it has had.

import { Objects } from '../../../src/backup/archive/index.js';
import { type SimWorld, worldBeginMs } from '../../faults/sim-world.js';
import { MemoryStore } from '../../src/object-store/memory-store.js';
import type { Transcript } from '../transcript.js';

export type BucketState = MemoryStore['objects'];

export class Bucket {
  /** Oldest first, from the first manifest on. */
  readonly states: BucketState[] = [];
  outage: 'slow' | 'dead' | undefined;
  deletedObjects = 0;
  readonly #objects: BucketState = new Map();
  readonly #world: SimWorld;
  readonly #transcript: Transcript;
  readonly #onPut: (key: string, bytes: Buffer) => void;

  constructor(
    world: SimWorld,
    transcript: Transcript,
    onPut: (key: string, bytes: Buffer) => void,
  ) {
    this.#world = world;
    this.#transcript = transcript;
    this.#onPut = onPut;
  }

  /** `carry` delays a request, or the answer to a write, and rejects if that is lost. */
  connect(name: string, carry: () => Promise<void>): Objects {
    const store = storeOf(this.#objects);
    store.before = async (operation, key) => {
      if (operation === 'acknowledge') this.#onChange(name, key);
      await carry();
      store.nowMs = worldBeginMs + this.#world.nowMs;
    };
    const remove = store.remove.bind(store);
    store.remove = async (key) => {
      await remove(key);
      await store.before('acknowledge', key);
    };
    return new Objects(store, '');
  }

  #onChange(name: string, key: string): void {
    const bytes = this.#objects.get(key)?.bytes;
    const isManifest = key.startsWith('manifests/');
    this.#transcript.tell(`${name} ${bytes ? 'stores' : 'deletes'} ${key.replace(/-[^-]+$/, '')}`);
    if (bytes !== undefined) this.#onPut(key, bytes);
    else if (!isManifest) this.deletedObjects += 1;
    // Other new objects make no difference to a reader.
    if (isManifest || bytes === undefined) this.states.push(new Map(this.#objects));
  }
}

export function storeOf(objects: BucketState): MemoryStore {
  return Object.assign(new MemoryStore(), { objects });
}
