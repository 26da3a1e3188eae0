// Keeps the log that is not archived yet from being compacted, but never enough to fill the disk.

import type { LogIndex, Storage } from '../../../raft/internal.js';
import type { ServerOptions } from '../../options/index.js';

export interface BacklogOptions {
  readonly journal: Pick<Storage['journal'], 'baseIndex' | 'bytesBehind'>;
  /** Read for each use, because CONFIG SET changes the limit. */
  readonly settings: Readonly<Pick<ServerOptions, 'archive' | 'archiveMaxBacklog'>>;
  readonly isDiskShort: () => boolean;
}

/** Covers the seconds between two uploads, so that a small disk alone causes no gaps. */
const shortDiskBytesMax = 64 * 1024 * 1024;

export class ArchiveBacklog {
  /** As the uploader has last reported. After a start, the whole log may still be needed. */
  archivedIndex: LogIndex = 0;
  readonly #options: BacklogOptions;

  constructor(options: BacklogOptions) {
    this.#options = options;
  }

  /** How far the log may be compacted, if Raft needs nothing up to `index`. */
  compactable(index: LogIndex): LogIndex {
    const { journal, settings, isDiskShort } = this.#options;
    const { archive, archiveMaxBacklog } = settings;
    if (archive === '' || this.archivedIndex >= index) return index;
    const bytes = journal.bytesBehind(this.archivedIndex) - journal.bytesBehind(index);
    const isTooLong = bytes > archiveMaxBacklog || (isDiskShort() && bytes > shortDiskBytesMax);
    return isTooLong ? index : this.archivedIndex;
  }
}
