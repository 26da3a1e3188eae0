// Sends a request that may take long to the leader of a group.
//
// Any member may be asked first: a follower answers MOVED. When the leader is lost before it has
// answered, the request is sent to the next leader. So it must be a request that continues where it
// was interrupted, as changes of membership do.

import { setTimeout as sleep } from 'node:timers/promises';
import { type Access, AdminClient, type AdminReply, AdminReplyError } from '../client/index.js';
import { type Address, addressText, parseAddress } from '../options/index.js';

/** The request failed. The message is a sentence for the operator. */
export class AdminError extends Error {
  /** The first word of the server's error reply; undefined when no server answered. */
  readonly code: string | undefined;

  constructor(message: string, code?: string, cause?: unknown) {
    super(message, { cause });
    this.name = 'AdminError';
    this.code = code;
  }
}

/** The time a server has for an answer that it knows at once. */
const answerMs = 5000;
/** An election ends within this time. */
const leaderMs = 20_000;
const retryMs = 250;
const pulseMs = 2000;

/**
 * Refusals that may pass: another server, or the same one a little later, may accept the request.
 */
const passingCodes = ['MOVED', 'CLUSTERDOWN', 'UNCERTAIN', 'TRYAGAIN', 'LOADING'];

/** Asks one server, which must answer within `milliseconds`. Throws `AdminError`. */
export function ask(
  address: Address,
  access: Access,
  words: readonly string[],
  milliseconds = answerMs,
): Promise<AdminReply> {
  return withClient(address, access, milliseconds, (client) => client.command(...words));
}

/** Asks one server and waits as long as it is alive. Throws `AdminError`. */
function askAndWait(
  address: Address,
  access: Access,
  words: readonly string[],
): Promise<AdminReply> {
  return withClient(address, access, 0, (client) => {
    // A process that hangs keeps its connections open, so the server is sent a command that it must
    // answer at once.
    const pulse = setInterval(() => {
      ask(address, access, ['PING']).catch(() => client.close());
    }, pulseMs);
    return client.command(...words).finally(() => clearInterval(pulse));
  });
}

async function withClient(
  address: Address,
  access: Access,
  milliseconds: number,
  use: (client: AdminClient) => Promise<AdminReply>,
): Promise<AdminReply> {
  try {
    const client = await AdminClient.connect(address.host, address.port, access, milliseconds);
    return await use(client).finally(() => client.close());
  } catch (error) {
    throw adminError(address, error as Error);
  }
}

function adminError(address: Address, error: Error): AdminError {
  if (!(error instanceof AdminReplyError)) {
    return new AdminError(
      `no answer from ${addressText(address)}: ${error.message}`,
      undefined,
      error,
    );
  }
  const { code, message } = error;
  // ERR and NOMEMBER add nothing to the sentence. Other codes stay in front of it.
  const isPlain = code === 'ERR' || code === 'NOMEMBER';
  return new AdminError(isPlain ? message.slice(code.length + 1) : message, code, error);
}

/**
 * `addresses` are the client ports of members, the likeliest leader first. Throws `AdminError` when
 * the leader refuses the request or none is found in time. Its `mayBeDone` says whether an earlier
 * leader may have carried out the request.
 */
export async function askLeader(
  addresses: readonly Address[],
  access: Access,
  words: readonly string[],
): Promise<
  { readonly reply: AdminReply } | { readonly refusal: AdminError; readonly mayBeDone: boolean }
> {
  let [address] = addresses;
  let tried = 0;
  let mayBeDone = false;
  let failingSinceMs: number | undefined;
  for (;;) {
    const begunAtMs = performance.now();
    let failure: AdminError;
    try {
      return { reply: await askAndWait(address!, access, words) };
    } catch (error) {
      if (!(error instanceof AdminError)) throw error;
      failure = error;
    }
    const { code } = failure;
    if (code !== undefined && !passingCodes.includes(code)) return { refusal: failure, mayBeDone };
    if (code === undefined || code === 'UNCERTAIN') mayBeDone = true;
    const nowMs = performance.now();
    // The time that a leader worked on the request does not count as time without a leader.
    if (nowMs - begunAtMs > leaderMs / 2) failingSinceMs = nowMs;
    failingSinceMs ??= nowMs;
    if (nowMs - failingSinceMs > leaderMs) throw failure;
    tried += 1;
    address = movedTo(failure) ?? addresses[tried % addresses.length];
    await sleep(retryMs);
  }
}

function movedTo({ code, message }: AdminError): Address | undefined {
  return code === 'MOVED' ? parseAddress(message.split(' ').at(-1)!) : undefined;
}
