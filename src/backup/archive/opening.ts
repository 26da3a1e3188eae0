// Finds the manifest from which a reader works.

import { applyVersionMax } from '../../../sqlite-sm/internal.js';
import { DirectoryError } from '../../disk/index.js';
import { type Cipher, ObjectStoreError } from '../../object-store/index.js';
import { areForked } from './forks.js';
import { folderOf, isClusterFolder, type Location, openLocation } from './location.js';
import { manifestFolder, readManifest, readManifests, type StoredManifest } from './manifest.js';
import { Objects, padded } from './objects.js';
import { rangesText } from './ranges.js';

export interface Archive extends StoredManifest {
  readonly objects: Objects;
  /** A newer manifest is damaged. A sentence without a full stop. */
  readonly warning?: string | undefined;
}

export interface OpenOptions {
  readonly decrypt?: Cipher | undefined;
  /** Chosen if several clusters have archived to the path. */
  readonly clusterId?: string | undefined;
}

/**
 * `text`: the path of an archive, of a cluster's folder in it, or of a manifest. Undefined if it is
 * none of these.
 */
export async function openArchive(
  text: string,
  { decrypt, clusterId = '' }: OpenOptions = {},
): Promise<Archive | undefined> {
  const [, folder = text, name] = /^(.+)\/(manifests\/[^/]+\.json)$/.exec(text) ?? [];
  const location = await openLocation(folder);
  const { store, prefix } = location;
  const objects = new Objects(store, prefix, decrypt);
  if (name !== undefined) return checked({ objects, ...(await readManifest(objects, name)) });
  const folders = await store.folders(prefix);
  if (folders.includes(manifestFolder)) return openNewest(objects);
  const all = folders.filter(isClusterFolder);
  const clusters = all.includes(folderOf(clusterId)) ? [folderOf(clusterId)] : all;
  if (clusters.length === 0) return undefined;
  if (clusters.length > 1) throw await ambiguity(location, clusters);
  return openNewest(new Objects(store, `${prefix}${clusters[0]}/`, decrypt));
}

/** How far a reader looks back first. An idle uploader writes a manifest every three minutes. */
const firstWindowMs = 3_600_000;

export async function openNewest(objects: Objects): Promise<Archive> {
  let { intact, damaged } = await readLatest(objects);
  // An uploader may have replaced what was listed, and another history may have ended long ago.
  if (damaged.length > 0 || intact.length === 0 || intact[0]?.manifest.isForked) {
    const names = (await objects.list(manifestFolder)).keys();
    ({ intact, damaged } = await readManifests(objects, names));
  }
  const [newest] = intact;
  if (newest === undefined) throw objects.damage(manifestFolder, 'has no intact manifest');
  const { manifest } = newest;
  if (intact.some((other) => manifest.isForked || areForked(other.manifest, manifest))) {
    const choices = intact.map((it) => `${objects.urlOf(it.name)}\n    ${endsText(it)}`);
    const text =
      `"${objects.urlOf('')}" has two histories of one cluster, as from a copy of its volumes. ` +
      'Give one of these manifests instead:';
    throw new ObjectStoreError('damaged', [text, ...choices].join('\n  '));
  }
  const newer = damaged.find((name) => name > newest.name);
  const warning = newer && `"${objects.urlOf(newer)}" is damaged, so an earlier manifest is used`;
  return checked({ objects, ...newest, warning });
}

/** Manifests are named by their time, so a listing need not pass over all that were deleted. */
async function readLatest(objects: Objects): ReturnType<typeof readManifests> {
  const nowMs = Date.now();
  for (let windowMs = firstWindowMs; ; windowMs *= 4) {
    const from = windowMs < nowMs ? padded(nowMs - windowMs) : undefined;
    const listed = await objects.list(manifestFolder, from);
    if (listed.size > 0 || from === undefined) return readManifests(objects, listed.keys());
  }
}

function endsText({ manifest }: StoredManifest): string {
  const ends = manifest.groups.map(({ group, last }) => `group ${group} at index ${last.index}`);
  return `From ${manifest.host}. ${rangesText(manifest)}; ${ends.join(', ')}`;
}

function checked(archive: Archive): Archive {
  if (archive.manifest.applyVersion <= applyVersionMax) return archive;
  throw new DirectoryError(
    `A newer release wrote "${archive.objects.urlOf('')}", so use that release`,
  );
}

async function ambiguity({ store, prefix }: Location, clusters: readonly string[]): Promise<Error> {
  const lines = [`Several clusters have archived to "${store.urlOf(prefix)}". Give one of these:`];
  for (const cluster of clusters) {
    const objects = new Objects(store, `${prefix}${cluster}/`);
    const text = await openNewest(objects).then(
      ({ manifest }) => rangesText(manifest),
      ({ message }: Error) => message,
    );
    lines.push(`${objects.urlOf('')}\n    ${text}`);
  }
  return new DirectoryError(lines.join('\n  '));
}
