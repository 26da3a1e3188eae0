// Sends HOLT CLUSTER to a server, also for the reports that it collects from all replicas.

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

export type Words = readonly (string | number)[];

/** The server that is asked waits up to 10 s for a leader of the metadata group. */
const requestMs = 20_000;
/** For the exchange between the servers, some of which may not answer. */
const exchangeMs = 15_000;

/** `words` follow HOLT CLUSTER. Throws `AdminError`. */
export async function askCluster<Value>(
  { address, access }: AskedServer,
  words: Words,
  answerMs = requestMs,
): Promise<Value> {
  const command = ['HOLT', 'CLUSTER', ...words.map(String)];
  return JSON.parse(String(await ask(address, access, command, answerMs)));
}

export function isUnknownSubcommand(error: unknown): boolean {
  return error instanceof AdminError && /^unknown subcommand/.test(error.message);
}

/** Undefined if the server's release has no such report. Throws `AdminError`. */
export async function askForReport<Report>(
  at: AskedServer,
  request: Exclude<ReportRequest, { kind: 'history' }>,
): Promise<Report | undefined> {
  const words =
    request.kind === 'slots'
      ? ['SLOT-USAGE', String(request.seconds)]
      : ['CHECK-SHARDING', ...(request.resets ? ['RESET'] : [])];
  try {
    return await askCluster<Report>(at, words, reportMsMax(request) + exchangeMs);
  } catch (error) {
    if (isUnknownSubcommand(error)) return undefined;
    throw error;
  }
}

/** Measures the load during the next `seconds`. */
export function readSlotUsage(at: AskedServer, seconds: number): Promise<SlotUsage | undefined> {
  return askForReport(at, { kind: 'slots', seconds });
}
