// The subcommands of HOLT CLUSTER that ask all replicas instead of the metadata group.

import { errorReply, errors, okReply, type Reply, wrongArity } from '../../../resp/internal.js';
import type { ClusterReport, ReportRequest } from '../../cluster/index.js';
import { auditOf } from '../audit.js';
import type { ServerContext } from '../server-context.js';
import { mayReadKeys } from './holt-cluster.js';
import { type Block, type Blocking, lowerCase } from './table.js';
import { whenSettled } from './when-settled.js';

export const reportsHelp = [
  'CLUSTER SLOT-USAGE <seconds>',
  '    Return the keys and bytes of each slot, and its load during the next seconds, as JSON.',
  'CLUSTER CHECK-SHARDING [RESET]',
  '    Return the recent requests that can fail with several groups, as JSON. RESET forgets them.',
];

const secondsMax = 300;
const wrongSeconds = errorReply(`ERR seconds must be a number from 0 to ${secondsMax}`);

/** Undefined for the other subcommands. */
export const blockOnReport: Block = (context, session, args) => {
  const verb = lowerCase(args[2]!);
  if (verb === 'slot-usage') return slotUsage(context, session, args);
  return verb === 'check-sharding' ? checkSharding(context, session, args) : undefined;
};

const slotUsage: Block = (context, _session, args) => {
  if (args.length !== 4) return wrongArity('holt|cluster|slot-usage');
  const text = args[3]!.toString('latin1', 0, 32);
  if (!/^\d{1,3}(?:\.\d{1,20})?$/.test(text) || Number(text) > secondsMax) return wrongSeconds;
  return whenReported(context, { kind: 'slots', seconds: Number(text) }, JSON.stringify);
};

const checkSharding: Block = (context, session, args) => {
  if (args.length > 4) return wrongArity('holt|cluster|check-sharding');
  const resets = args.length === 4;
  if (resets && lowerCase(args[3]!) !== 'reset') return errors.syntax;
  if (resets) auditOf(context, session, args)(okReply);
  const hidden = mayReadKeys(session) ? undefined : 'keyPrefix';
  return whenReported(context, { kind: 'sharding', resets }, (report) =>
    JSON.stringify(report, (name, value) => (name === hidden ? undefined : value)),
  );
};

export function whenReported<Report extends ClusterReport>(
  context: ServerContext,
  request: ReportRequest,
  replyTo: (report: Report) => Reply,
): Blocking | Reply {
  const report = context.cluster.report?.(request) as Promise<Report> | undefined;
  if (report === undefined) return errorReply('ERR This server cannot ask the replicas');
  return whenSettled(context, report, replyTo);
}
