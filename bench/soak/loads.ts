// The loads that a soak test can run. Each overwrites a fixed set of keys, so the data does not
// grow, and only the log and the snapshots can fill a disk.

import { type Shape, shapes } from './shapes.js';

export interface SoakLoad {
  readonly meaning: string;
  readonly shape: Shape;
  /** Or elements, in a shape with collections. */
  readonly keys: number;
  readonly valueBytes: number;
  readonly clients: number;
  /** The share of GETs among the requests. */
  readonly readShare: number;
  readonly groups: number;
  readonly hasArchive: boolean;
  /** Arguments of `holt server`. */
  readonly options: readonly string[];
}

const overwrite: SoakLoad = {
  meaning: 'SETs of 4 KiB on 1.1 GB of data',
  shape: shapes.strings,
  keys: 250_000,
  valueBytes: 4096,
  clients: 200,
  readShare: 0,
  groups: 1,
  hasArchive: false,
  options: [],
};

export const loads = {
  overwrite,
  groups: { ...overwrite, meaning: 'the same with three groups', groups: 3 },
  archive: { ...overwrite, meaning: 'the same with an archive', hasArchive: true },
  small: { ...overwrite, meaning: 'SETs of 64 B on 1.1 GB', keys: 8_000_000, valueBytes: 64 },
  cold: {
    ...overwrite,
    meaning: 'SETs of 4 KiB on 2.5 GB, with value-memory 400mb',
    keys: 600_000,
    options: ['--value-memory', '400mb'],
  },
  'cold-keys': {
    ...overwrite,
    meaning: 'SETs of 72 B on 2,000,000 keys, with value-memory 64mb',
    keys: 2_000_000,
    valueBytes: 72,
    options: ['--value-memory', '64mb'],
  },
  'cold-list': {
    ...overwrite,
    meaning: 'LSETs of 1 KiB on a list of 270 MB, with value-memory 64mb',
    shape: shapes.list,
    valueBytes: 1024,
    options: ['--value-memory', '64mb'],
  },
  'cold-members': {
    ...overwrite,
    meaning: 'changes in a hash, a set and a sorted set of 700,000 each, with value-memory 64mb',
    shape: shapes.members,
    keys: 2_100_000,
    valueBytes: 32,
    options: ['--value-memory', '64mb'],
  },
  target: {
    ...overwrite,
    meaning: 'the performance target: half SETs and half GETs of 4 KiB from 1,000 clients',
    keys: 100_000,
    clients: 1000,
    readShare: 0.5,
  },
} as const satisfies Record<string, SoakLoad>;

/** The name of a key, and what Holt adds to it. */
const keyBytes = 16 + 55;
const minFreeDisk = 1024 ** 3;
/** ext4 takes the rest of a disk for its tables, its journal and the reserve of root. */
const usableShare = 0.9;
const journalBytes = 64 * 2 ** 20;

/** The size of a device whose file system has the space that docs/sizing.md asks for. */
export function leastDiskOf({ keys, valueBytes, groups }: SoakLoad): number {
  const dataBytes = keys * (keyBytes + valueBytes);
  const bytes = (3.6 * dataBytes + (128 * groups + 256) * 2 ** 20 + minFreeDisk) / usableShare;
  return 2 ** 20 * Math.ceil((bytes + journalBytes) / 2 ** 20);
}
