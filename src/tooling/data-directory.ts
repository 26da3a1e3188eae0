// The directories and files that `holt start` creates.

import { join } from 'node:path';

/** Where `holt start` keeps its data. Servers that join on the same machine append their port. */
export const defaultDirectory = 'holt-data';

/** Where `holt start --servers` keeps the directories of its servers. */
export const localClusterDirectory = 'holt-cluster';

/** Where `npm start` in a checkout keeps them. */
export const checkoutClusterDirectory = 'data';

/** The password that `holt start` generated, or took from a join token. */
export function passwordPath(directory: string): string {
  return join(directory, 'password');
}
