// The command line of `holt undo`. The rest of this folder is loaded only when the command runs.

import { type ArgumentsOf, repeatable } from '../../tooling/arguments.js';
import { decryptionOptions } from '../../tooling/buckets.js';
import { connectOptions } from '../../tooling/find-server.js';
import { untilOption } from '../restore/history/index.js';

/** For yargs. */
export const undoOptions = {
  until: untilOption,
  from: {
    type: 'string',
    array: true,
    describe: 'Take the past from an archive, a backup, or the directories of stopped servers',
  },
  match: repeatable(
    'Only keys, indexes and libraries whose names match a pattern. May be repeated',
  ),
  database: {
    type: 'number',
    array: true,
    nargs: 1,
    describe: 'Only this database, and no libraries. May be repeated',
  },
  replace: { type: 'boolean', describe: 'Also revert what has changed since' },
  delete: { type: 'boolean', describe: 'Also delete what was created since' },
  'dry-run': { type: 'boolean', describe: 'Only show what would be done' },
  yes: { type: 'boolean', describe: 'Do not ask for confirmation' },
  ...decryptionOptions,
  ...connectOptions,
} as const;

export type UndoArguments = ArgumentsOf<typeof undoOptions>;
