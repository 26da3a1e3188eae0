// Says under which collection number live.db has the cold elements of a collection.
//
// The result of COPY has no rows until the next write-back, and reads those of its sources, the
// oldest first. live.db makes the copy before it applies later changes of a source. So when the
// rows of one source do not match, the next collection has them.

import { CopyOutdated } from '../../base/cold-data.js';
import { damaged } from '../../storage/disk/page-file.js';
import type { CollectionOwner } from './collection-data.js';

/** Where a collection has its rows. */
export interface SegmentHome {
  readonly owner: Pick<CollectionOwner, 'undo' | 'budget' | 'cold' | 'elements' | 'recount'>;
  readonly typeCode: number;
  readonly collection: number;
}

export interface CopySource {
  readonly collection: number;
  /** The write-back that copies the rows; 0 once they have not matched. */
  writeBack: number;
  readonly older: CopySource | undefined;
}

export class RowSource {
  readonly home: SegmentHome;
  #source: CopySource | undefined;
  /** Of a copy without a key: the first write-back that may delete rows which it needs. */
  #frozenAt: number | undefined;

  constructor(home: SegmentHome) {
    this.home = home;
  }

  /** `collection` is as in `Large.copyAs`, or undefined for a copy without a key. */
  copy(collection: number | undefined): RowSource {
    const { home } = this;
    const writeBack = home.owner.elements.nextWriteBack;
    const copy = new RowSource({ ...home, collection: collection ?? home.collection });
    const older = this.#ifUnsaved(this.#source);
    copy.#source =
      collection === undefined ? older : { collection: home.collection, writeBack, older };
    if (collection === undefined) copy.#frozenAt = this.#frozenAt ?? writeBack;
    return copy;
  }

  get hasKey(): boolean {
    return this.#frozenAt === undefined;
  }

  /** The one to read now. Undefined: the collection has its own rows. */
  get source(): CopySource | undefined {
    let source = this.#ifUnsaved(this.#source);
    while (this.#ifUnsaved(source?.older) !== undefined) source = source!.older;
    return source;
  }

  /** Its rows did not match. */
  reject(source: CopySource): void {
    source.writeBack = 0;
  }

  /** For changes of memory that `Keyspace.save` does not see. */
  recount(): void {
    if (this.hasKey) this.home.owner.recount(this.home.collection);
  }

  /** The error for own rows that do not match. */
  failure(firstNumber: number, lastNumber: number): Error {
    const { owner, collection } = this.home;
    if (owner.elements.nextWriteBack > (this.#frozenAt ?? Infinity)) return new CopyOutdated();
    const rows = `rows ${firstNumber} to ${lastNumber} of collection ${collection}`;
    return damaged(`${rows} do not match their checksum`);
  }

  #ifUnsaved(source: CopySource | undefined): CopySource | undefined {
    return source && source.writeBack > this.home.owner.elements.savedWriteBack
      ? source
      : undefined;
  }
}
