// Where an archive is. Each cluster has a folder of its own, so clusters can share a path.

import { resolve } from 'node:path';
import {
  DirectoryStore,
  type ObjectStore,
  openS3Store,
  type SpaceCheck,
} from '../../object-store/index.js';
import { bucketAddressOf } from '../../options/index.js';

export interface Location {
  readonly store: ObjectStore;
  /** Empty, or ends with a slash. */
  readonly prefix: string;
}

/** `text`: a directory, or `s3://bucket/path`. `checkSpace` as in `DirectoryStore`. */
export async function openLocation(text: string, checkSpace?: SpaceCheck): Promise<Location> {
  const address = bucketAddressOf(text);
  if (address === undefined)
    return { store: new DirectoryStore(resolve(text), checkSpace), prefix: '' };
  return { store: await openS3Store(address.bucket), prefix: address.prefix };
}

export function folderOf(clusterId: string): string {
  return `cluster-${clusterId}`;
}

export function isClusterFolder(name: string): boolean {
  return /^cluster-[0-9a-f]{32}$/.test(name);
}
