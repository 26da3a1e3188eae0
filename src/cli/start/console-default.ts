// Whether `holt start` turns the web console on.
//
// The HTTP port of an existing server may be behind a proxy because it is read-only. So only new
// directories get the console by default, and a file in them records that.

import fs from 'node:fs';
import { join } from 'node:path';
import { nodeFiles } from '../../../raft/internal.js';
import { givenText, type Source, sourceOf } from '../../config/index.js';
import { exposedHost, parseBind } from '../../options/index.js';

/** Returns the default of the option `console`, and records it in a new directory. */
export function consoleDefault(dir: string, isNew: boolean, sources: readonly Source[]): Source {
  const marker = join(dir, 'console-enabled');
  const isLocal = ['bind', 'http-bind'].every(
    (name) => exposedHost(parseBind(givenText(sources, name) ?? '')) === undefined,
  );
  if (isNew && isLocal && givenText(sources, 'console')?.toLowerCase() !== 'no') {
    nodeFiles.makeDirectory(dir);
    fs.writeFileSync(marker, '');
  }
  const isOn = isLocal && fs.existsSync(marker);
  return sourceOf(new Map([['console', isOn ? 'yes' : 'no']]), 'holt start');
}
