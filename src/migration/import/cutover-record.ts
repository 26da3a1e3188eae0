// What a cut-over has changed at the source. Holt stores it when it opens, for `holt failback`.

import { addressText } from '../../options/index.js';
import type { Fence, WriteSettings } from './fence.js';
import type { Position } from './follow/position.js';
import type { Source } from './source.js';

/** Its JSON is stored, so the names of its fields stay. */
export interface CutoverRecord {
  /** The only database that was imported. Left out: all. */
  readonly database?: number | undefined;
  /** Some keys were left out with `--exclude`. */
  readonly hasExclusions: boolean;
  readonly servers: readonly FencedServer[];
}

export interface FencedServer {
  readonly address: string;
  /** It identifies the server under another address, until it restarts. */
  readonly runId: string;
  readonly original: WriteSettings;
}

/** Far below Holt's limit for a position, which a failback needs for this and more. */
const bytesMax = 64 * 1024;

/** Empty for a cluster, whose nodes cannot follow Holt. */
export function recordOf(
  source: Source,
  fences: readonly Fence[],
  { exclude = [] }: Position,
): string {
  const servers = fences.map(({ server, runId, original }) => {
    return { address: addressText(source.addressOf(server)), runId, original };
  });
  const record = { database: source.database, hasExclusions: exclude.length > 0, servers };
  const text = JSON.stringify(record satisfies CutoverRecord);
  return source.isCluster || Buffer.byteLength(text) > bytesMax ? '' : text;
}

/** Undefined after a cut-over of release 0.11.0, which has stored none. */
export function parseRecord(text: string): CutoverRecord | undefined {
  return text === '' ? undefined : (JSON.parse(text) as CutoverRecord);
}
