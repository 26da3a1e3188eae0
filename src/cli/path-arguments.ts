// Refuses an address, such as host:/backups, in any argument of a command that takes a path.

import { serversIn } from '../datadir/index.js';
import { isSourceUrl } from '../migration/import/source.js';
import {
  isBackupLocation,
  looksLikeAddress,
  notABackupLocationText,
  notAPathText,
} from '../options/index.js';
import { UsageError } from '../tooling/exit.js';

type Arguments = Readonly<Record<string, unknown>> & { readonly _: readonly unknown[] };

/** `args`: the command line as yargs returns it. Throws `UsageError`. */
export function checkPathArguments(args: Arguments): void {
  const command = String(args._[0]);
  for (const [name, value] of Object.entries(args)) {
    if (!takesPath(command, name)) continue;
    for (const text of [value].flat().map(String).filter(looksLikeAddress)) {
      // A server that an earlier release has created there must remain manageable.
      if (name === 'dir' && serversIn(text).length > 0) continue;
      if (name === 'to' || name === 'from' || (command === 'verify' && name === 'dir')) {
        if (isBackupLocation(text)) continue;
        throw new UsageError(notABackupLocationText(`--${name}`));
      }
      if (name !== 'file') throw new UsageError(notAPathText(`--${name}`));
      if (isSourceUrl(text)) continue;
      throw new UsageError(
        'import takes a local file, or an address that begins with redis:// or rediss://. ' +
          'Download a remote file first',
      );
    }
  }
}

function takesPath(command: string, name: string): boolean {
  // A server must keep starting, and reports such options as a problem.
  if (command === 'start' || command === 'server') return false;
  if (name === 'to' || name === 'from')
    return ['backup', 'restore', 'export', 'undo', 'history'].includes(command);
  return /(^|-)(dir|file|spool|cacert|cert|key)$/.test(name);
}
