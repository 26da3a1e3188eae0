// Connects to a running source and to Holt, for `holt import` and `holt compare`.

import { databaseCount } from '../../../sqlite-sm/internal.js';
import { DirectoryError } from '../../disk/index.js';
import type { AccessArguments } from '../../tooling/access.js';
import { Progress } from '../../tooling/progress.js';
import { withReplica } from '../../tooling/with-replica.js';
import { Endpoint } from './endpoint.js';
import { Source, type SourceArguments } from './source.js';
import { checkBasePort } from './target.js';

export interface SideArguments extends AccessArguments, SourceArguments {
  /** `host:port` where plain clients reach a server. */
  readonly to: string;
  /** For all keys. Left out: the database that each has in the source. */
  readonly database?: number | undefined;
}

export interface Sides {
  readonly source: Source;
  readonly holt: Endpoint;
  /** The source's databases that have keys. */
  readonly databases: readonly number[];
  readonly keyCount: number;
  readonly progress: Progress;
}

export async function withBothSides<Result>(
  url: string,
  args: SideArguments,
  use: (sides: Sides) => Promise<Result>,
): Promise<Result> {
  const source = new Source(url, args);
  const progress = new Progress();
  if (args.database !== undefined && source.database === undefined) {
    throw new DirectoryError('--database needs a URL with a database, such as redis://HOST/0');
  }
  try {
    await source.connect();
    const counts = await source.keyCounts();
    const databases = [...counts.keys()].sort((a, b) => a - b);
    const highest = args.database ?? databases.at(-1) ?? 0;
    if (highest >= databaseCount) {
      throw new DirectoryError(`Holt has no database ${highest}: there are only ${databaseCount}`);
    }
    const keyCount = [...counts.values()].reduce((sum, count) => sum + count, 0);
    return await withReplica({ ...args, connect: args.to }, async (client) => {
      const holt = new Endpoint(client, args.to);
      // With the two sides exchanged, a repair would overwrite the original.
      await checkBasePort(holt);
      const result = await use({ source, holt, databases, keyCount, progress });
      await source.checkUnchanged();
      return result;
    });
  } finally {
    progress.end();
    source.close();
  }
}
