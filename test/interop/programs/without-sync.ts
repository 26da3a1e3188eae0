// Loaded into a server, this makes the writes of its log stay in the page cache.

import fs from 'node:fs';

const { openSync, constants } = fs;
fs.openSync = (path, flags, mode) => {
  const lost = constants.O_DSYNC | constants.O_DIRECT;
  return openSync(path, typeof flags === 'number' ? flags & ~lost : flags, mode);
};
