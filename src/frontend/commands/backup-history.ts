// HOLT BACKUP HISTORY: the snapshots and log of this replica, for going back in time. It reveals
// all data, so it shares the permission of a backup.

import { errorReply, errors, okReply, type Reply } from '../../../resp/internal.js';
import { noStateReply } from '../client-errors.js';
import type { ServerContext } from '../server-context.js';
import { whenReported } from './holt-reports.js';
import { parseCount } from './numbers.js';
import type { Blocking } from './table.js';
import { whenSettled } from './when-settled.js';

export const historyHelp = [
  'BACKUP HISTORY BEGIN',
  '    Return the files and events of the history of this replica as JSON. The files are kept',
  '    until END, until the lease is unused for a minute, or until the disk is short of space.',
  'BACKUP HISTORY READ <id> <file> <offset>',
  '    Return up to 1 MiB of one of these files, empty at the end.',
  'BACKUP HISTORY (RENEW|END) <id>',
  '    Extend or end the lease.',
  'BACKUP HISTORY LIST',
  '    Return the start and the events of the history of the whole cluster as JSON.',
];

const noPin = errorReply(
  'ERR no such lease of the history: it has ended, or the disk is short of space',
);
const wordCounts = new Map(Object.entries({ begin: 1, read: 4, renew: 2, end: 2, list: 1 }));

/** `words`: those after HISTORY. */
export function runHistory(context: ServerContext, words: readonly Buffer[]): Reply | Blocking {
  const [given = '', leaseId = '', name = ''] = words.map((word) => word.toString('latin1'));
  const action = given.toLowerCase();
  if (wordCounts.get(action) !== words.length) return errors.syntax;
  if (action === 'list') return whenReported(context, { kind: 'history' }, JSON.stringify);
  const { history, confirmState } = context.replica ?? {};
  if (history === undefined || confirmState === undefined) return noStateReply;
  if (action === 'begin') {
    const offered = confirmState().then((isCurrent) => history.offer(isCurrent));
    return whenSettled(context, offered, (offer) => Buffer.from(JSON.stringify(offer)));
  }
  if (action === 'end') return history.end(leaseId) ? okReply : noPin;
  if (!history.renew(leaseId)) return noPin;
  if (action === 'renew') return okReply;
  const offset = parseCount(words[3]!);
  if (offset === undefined || offset < 0 || !Number.isSafeInteger(offset)) return errors.notInteger;
  return whenSettled(context, history.read(leaseId, name, offset), (piece) => piece);
}
