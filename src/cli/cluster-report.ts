// Asks a server for a report that it collects from all replicas.

import {
  type Access,
  AdminError,
  ask,
  type ReportRequest,
  reportMsMax,
  type SlotUsage,
} from '../cluster/index.js';
import type { Address } from '../options/index.js';

export interface AskedServer {
  readonly address: Address;
  readonly access: Access;
}

/** For the exchange between the servers, some of which may not answer. */
const exchangeMs = 15_000;

/** Undefined if the server's release has no such report. Throws `AdminError`. */
export async function askForReport<Report>(
  { address, access }: AskedServer,
  request: Exclude<ReportRequest, { kind: 'history' }>,
): Promise<Report | undefined> {
  const words =
    request.kind === 'slots'
      ? ['SLOT-USAGE', String(request.seconds)]
      : ['CHECK-SHARDING', ...(request.resets ? ['RESET'] : [])];
  try {
    const ms = reportMsMax(request) + exchangeMs;
    return JSON.parse(String(await ask(address, access, ['HOLT', 'CLUSTER', ...words], ms)));
  } catch (error) {
    if (error instanceof AdminError && /^unknown subcommand/.test(error.message)) return undefined;
    throw error;
  }
}

/** Measures the load during the next `seconds`. */
export function readSlotUsage(at: AskedServer, seconds: number): Promise<SlotUsage | undefined> {
  return askForReport(at, { kind: 'slots', seconds });
}
