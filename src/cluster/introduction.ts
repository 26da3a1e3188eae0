// How a server that joins learns about its cluster.
//
// Any server of the cluster says which cluster it is and where its replica of the metadata group
// is. It proves that it knows the bus secret, so that a wrong secret is reported to the operator
// here. On the bus the new server would only be ignored.
//
// The question goes to the bus port that belongs to the given port for clients. Both sides prove
// the secret there by encrypting with it, whatever clients have to show. If no answer comes, as in
// releases before 0.4.0, the port for clients is asked, with a proof instead of a password:
//
//   HOLT IDENTITY nonce proof  ▶   HMAC-SHA-256(bus secret, "holt asks" | nonce)
//                              ◀   HMAC-SHA-256(bus secret, "holt identity" | nonce | cluster id)
//
// Releases before 0.3.0 want the password, in clear text and before they prove anything. It is sent
// only if nothing shows that the cluster is newer (docs/decisions/security.md#joining).

import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import type { SecureContextOptions } from 'node:tls';
import type { EncryptedNetwork, Introduced, PeerAddress } from '../../raft/internal.js';
import { type Access, AdminClient, AdminReplyError, onlyTls } from '../client/index.js';
import { type Address, addressText } from '../options/index.js';
import { busPortOffset } from './cluster-map.js';
import type { FoundingPlan } from './first-layout.js';
import { parseObject } from './parse-object.js';

/** The facts that a server tells about itself. */
export interface Introduction {
  /**
   * The version of this structure. 2: servers connect with encryption only. Earlier releases, which
   * cannot do that, refuse the number.
   */
  readonly format: 1 | 2;
  readonly clusterId: string;
  /** The server's replica of the metadata group, which knows its leader. */
  readonly directory: PeerAddress;
  /** Told by founders, for those among them that have not begun yet. */
  readonly plan?: FoundingPlan;
  /** The numbers of the servers in its map. Told with the option `founders`. */
  readonly map?: {
    readonly revision: number;
    readonly servers: readonly number[];
    /** Those among them that a later server with the same address replaces. Since 0.14.1. */
    readonly replaced?: readonly number[];
  };
}

/** The introduction failed. The message is a sentence without a full stop. */
export class IntroductionError extends Error {
  /** There was no answer. If false, there was one that cannot be trusted. */
  readonly isUnreachable: boolean;

  constructor(message: string, isUnreachable: boolean, cause?: unknown) {
    super(message, { cause });
    this.name = 'IntroductionError';
    this.isUnreachable = isUnreachable;
  }
}

const nonceBytes = 32;
const answerMs = 5000;
const portMax = 65_535;
/**
 * The beginning of a bus secret whose cluster has no server before release 0.3.0. The secret is all
 * that a new server knows for sure about the cluster.
 */
const secretOfEncryptedCluster = 'encrypted-';
const otherSecret =
  "its bus secret differs from this server's (the file `bus-secret` in the directory, " +
  'bus-secret-file or HOLT_BUS_SECRET)';

export function isNonce(text: string): boolean {
  return text.length === nonceBytes * 2 && /^[0-9a-f]+$/.test(text);
}

/** The reply to HOLT IDENTITY with this nonce. */
export function introductionText(
  introduction: Introduction,
  secret: string,
  nonce: string,
): string {
  const proof = proofOf(secret, nonce, introduction.clusterId).toString('hex');
  return JSON.stringify({ ...introduction, proof });
}

/**
 * `secrets` are those that are accepted. `problem` is the end of a sentence: the text cannot be
 * read, or its sender has another bus secret.
 */
export function readIntroduction(
  text: string,
  secrets: readonly string[],
  nonce: string,
): { readonly introduction: Introduction } | { readonly problem: string } {
  const parsed = parseObject<Partial<Introduction & { proof: unknown }>>(text);
  if (parsed === undefined) return { problem: 'it does not identify itself' };
  const { proof, ...introduction } = parsed;
  if (introduction.format !== 1 && introduction.format !== 2) {
    return { problem: `it introduces itself in format ${introduction.format}, expected 1 or 2` };
  }
  const isProved = secrets.some((secret) =>
    isSameProof(String(proof), proofOf(secret, nonce, String(introduction.clusterId))),
  );
  if (!isProved) {
    return {
      problem: `it says that it belongs to cluster ${introduction.clusterId}, and ${otherSecret}`,
    };
  }
  return { introduction: introduction as Introduction };
}

/** What a founder without a cluster answers. The bus has proved that it knows the secret. */
export function candidateText(candidate: object): string {
  return JSON.stringify({ candidate });
}

/** Undefined when the text is not from `candidateText`. */
export function readCandidate(text: string): object | undefined {
  return parseObject<{ candidate?: object }>(text)?.candidate;
}

/** Whether this comes from a server of the cluster, or one that may join it. */
export function isProofOfAsking(secret: string, nonce: string, proof: string): boolean {
  if (secret === '') return false;
  return isSameProof(proof, hmacOf(secret, `holt asks ${nonce}`));
}

function isSameProof(text: string, expected: Buffer): boolean {
  const given = Buffer.from(text, 'hex');
  return given.length === expected.length && timingSafeEqual(given, expected);
}

/** For a cluster that is made now. */
export function newBusSecret(): string {
  return secretOfEncryptedCluster + randomBytes(32).toString('hex');
}

export interface Credentials {
  /** The password for clients, for servers before release 0.3.0; empty when none may be sent. */
  readonly password: string;
  /** The first one is proved, and any of them accepted. */
  readonly busSecrets: readonly string[];
  /** It has the same secrets. Omitted: only the port for clients is asked. */
  readonly network?: Pick<EncryptedNetwork, 'askIntroduction'> | undefined;
  /** For a port of release 0.3.0 that takes only clients with a certificate. */
  readonly certificate?: Pick<SecureContextOptions, 'cert' | 'key' | 'passphrase'> | undefined;
}

/** Asks the server whose client port is `address`. Throws `IntroductionError`. */
export async function askIntroduction(
  address: Address,
  credentials: Credentials,
): Promise<Introduction> {
  const atBus = await askBusPort(address, credentials);
  if (atBus.kind === 'introduced' && readCandidate(atBus.text) !== undefined) {
    throw new IntroductionError(`the server at ${addressText(address)} has no cluster yet`, true);
  }
  const { text, nonce } =
    atBus.kind === 'introduced' ? atBus : await askClientPort(address, credentials, atBus);
  const read = readIntroduction(text, credentials.busSecrets, nonce);
  if ('introduction' in read) return read.introduction;
  throw new IntroductionError(
    `cannot trust the server at ${addressText(address)}: ${read.problem}`,
    false,
  );
}

async function askBusPort(
  { host, port: clientPort }: Address,
  { network, busSecrets }: Credentials,
): Promise<Introduced> {
  const port = clientPort + busPortOffset;
  // The empty secret proves nothing, so servers that have it need the password.
  if (network === undefined || busSecrets[0] === '' || port > portMax) {
    return { kind: 'unreachable' };
  }
  return new Promise((resolve) => network.askIntroduction({ host, port }, resolve));
}

async function askClientPort(
  address: Address,
  credentials: Credentials,
  atBus: Introduced,
): Promise<{ readonly text: string; readonly nonce: string }> {
  const nonce = randomBytes(nonceBytes).toString('hex');
  const mayBeBeforeEncryption =
    atBus.kind === 'unreachable' &&
    !credentials.busSecrets.some((secret) => secret.startsWith(secretOfEncryptedCluster));
  const password = mayBeBeforeEncryption ? credentials.password : '';
  try {
    return { text: await identityOf(address, nonce, { ...credentials, password }), nonce };
  } catch (cause) {
    const server = `the server at ${addressText(address)}`;
    if (atBus.kind === 'otherSecret' && cause instanceof AdminReplyError) {
      throw new IntroductionError(`cannot trust ${server}: ${otherSecret}`, false, cause);
    }
    const error = cause as NodeJS.ErrnoException;
    const hint = hintFor(error, address, { atBus, mayBeBeforeEncryption });
    const reason = error.message.replace(/\.$/, '');
    throw new IntroductionError(`cannot ask ${server}: ${reason}${hint}`, true, cause);
  }
}

/** What the operator can do about it. */
function hintFor(
  error: NodeJS.ErrnoException,
  { port }: Address,
  tried: { readonly atBus: Introduced; readonly mayBeBeforeEncryption: boolean },
): string {
  if (error.code === 'ECONNREFUSED') {
    return '. Does it run, and does it listen there (its --bind)?';
  }
  if (!(error instanceof AdminReplyError)) return '';
  // A server asks for a password when the proof of the bus secret was wrong.
  if (error.code === 'NOAUTH' || error.code === 'WRONGPASS') {
    const orOld = ', or its release is before 0.3.0 and wants the password of clients';
    return `. Most likely ${otherSecret}${tried.mayBeBeforeEncryption ? orOld : ''}`;
  }
  if (!error.message.includes('certificate')) return '';
  const orBus = `, or let it reach port ${port + busPortOffset} there, where it needs none`;
  return (
    '. Start this server with a certificate that is accepted there (tls-cert-file)' +
    (tried.atBus.kind === 'unreachable' ? orBus : '')
  );
}

async function identityOf(
  { host, port }: Address,
  nonce: string,
  { password, busSecrets, certificate }: Credentials,
): Promise<string> {
  const askOver = async (tls: Access['tls'], known: Credentials): Promise<string> => {
    const client = await AdminClient.connect(host, port, { password: '', tls }, answerMs);
    try {
      return await identityFrom(client, nonce, known);
    } finally {
      client.close();
    }
  };
  try {
    return await askOver(undefined, { password, busSecrets });
  } catch (error) {
    if (!(error instanceof AdminReplyError) || !error.message.includes(onlyTls)) throw error;
  }
  // The bus secret proves who answers, and not a certificate. So no password is said here: it would
  // only help at a server of an earlier release, and those have no TLS.
  return askOver({ ...certificate, rejectUnauthorized: false }, { password: '', busSecrets });
}

async function identityFrom(
  client: AdminClient,
  nonce: string,
  { password, busSecrets: [busSecret] }: Credentials,
): Promise<string> {
  const ask = async (...proof: string[]): Promise<string> =>
    String(await client.command('HOLT', 'IDENTITY', nonce, ...proof));
  try {
    return await ask(hmacOf(busSecret!, `holt asks ${nonce}`).toString('hex'));
  } catch (error) {
    if (!(error instanceof AdminReplyError) || error.message.includes(onlyTls)) throw error;
    try {
      // It is of an earlier release, or has another secret, which its answer to this will show.
      return await ask().catch(async (refusal: AdminReplyError) => {
        // Another program at a mistaken address does not know the command, and gets no password.
        if (refusal.code !== 'NOAUTH' || password === '') throw refusal;
        await client.command('AUTH', password);
        return ask();
      });
    } catch (later) {
      // A server that closes the connection has said why before.
      throw later instanceof AdminReplyError ? later : error;
    }
  }
}

function proofOf(secret: string, nonce: string, clusterId: string): Buffer {
  return hmacOf(secret, `holt identity ${nonce} ${clusterId}`);
}

function hmacOf(secret: string, text: string): Buffer {
  return createHmac('sha256', secret).update(text).digest();
}
