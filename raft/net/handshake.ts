// Both ends of a new connection prove that they know the cluster's secret.
//
//   dialler  ── hello(ids, purpose, nonce) ──────────────────▶ acceptor
//            ◀─ hello(ids, purpose, nonce), proof("accept") ──
//            ── proof("dial") ────────────────────────────────▶ then the data for its purpose
//
// A proof is HMAC-SHA-256 with the secret over the name of the side and both hellos. The nonces
// make a recorded proof worthless, and the name prevents that a proof is played back to its sender.
// The handshake proves who sends, and does not protect what is sent later. On an encrypted
// connection the proofs are made with the key of that connection instead, which comes from the
// secret (`effects/nodejs-encryption.ts`): on another connection they are worthless.
//
//   hello (128 bytes): magic "HOLTBUS1", version u32, identity (40), to (20), nonce (32),
//   purpose u8 at 104, owner's version u8 at 105, topic u8 at 106, zero, crc u32 at 124

import { createHmac, timingSafeEqual } from 'node:crypto';
import { crc32 } from 'node:zlib';
import type { ReplicaId } from '../core/index.js';
import { type ReplicaIdentity, readIdentityBytes, writeIdentityBytes } from '../identity.js';

export const helloBytes = 128;
export const proofBytes = 32;
export const nonceBytes = 32;

const magic = Buffer.from('HOLTBUS1', 'latin1');
const version = 2;
/** Version 2 on encrypted connections only. Earlier releases log that this side speaks it. */
const encryptedVersion = 3;
const purposeOffset = 104;
const ownerVersionOffset = 105;
const topicOffset = 106;
const crcOffset = helloBytes - 4;

/**
 * The traffic on a connection.
 *
 * - `messages`: Raft's messages, from the dialler to the acceptor.
 * - `snapshot`: one snapshot, so that its bytes hold up nothing else.
 * - `owner`: messages between the owners of two replicas. Raft only runs the handshake.
 */
export type Purpose = 'messages' | 'snapshot' | 'owner';

const purposeCodes: Record<Purpose, number> = { messages: 1, snapshot: 2, owner: 3 };

export interface Hello {
  readonly identity: ReplicaIdentity;
  readonly to: ReplicaId;
  readonly purpose: Purpose;
  readonly nonce: Buffer;
  /** A number up to 255 for the abilities of the speaker's owner; 0: it has given none. */
  readonly ownerVersion: number;
  /**
   * The subject of the messages between the owners, as a number up to 255. An acceptor repeats it.
   * Releases without topics send 0, whatever they are asked.
   */
  readonly topic: number;
}

type HelloFields = Omit<Hello, 'ownerVersion' | 'topic'> & Partial<Hello>;

/** The answer to a dialler that does not encrypt. */
export function encodeRefusal(hello: HelloFields): Buffer {
  return Buffer.concat([encodeHello(hello, encryptedVersion), Buffer.alloc(proofBytes)]);
}

export function encodeHello(hello: HelloFields, spoken = version): Buffer {
  const bytes = Buffer.alloc(helloBytes);
  magic.copy(bytes, 0);
  bytes.writeUInt32LE(spoken, 8);
  writeIdentityBytes(bytes, 12, hello.identity);
  bytes.write(hello.to, 52, 'hex');
  hello.nonce.copy(bytes, 72);
  bytes.writeUInt8(purposeCodes[hello.purpose], purposeOffset);
  bytes.writeUInt8(hello.ownerVersion ?? 0, ownerVersionOffset);
  bytes.writeUInt8(hello.topic ?? 0, topicOffset);
  bytes.writeUInt32LE(crc32(bytes.subarray(0, crcOffset)), crcOffset);
  return bytes;
}

/** How the reason begins when a peer of the same group has dialled another replica. */
export const otherReplica = 'it looks for replica';

/** Returns the sender, or what is wrong with the hello, as the end of a sentence. */
export function decodeHello(bytes: Buffer, self: ReplicaIdentity): Hello | string {
  if (bytes.compare(magic, 0, magic.length, 0, magic.length) !== 0) {
    return 'it does not speak the bus protocol';
  }
  if (crc32(bytes.subarray(0, crcOffset)) !== bytes.readUInt32LE(crcOffset)) {
    return 'its greeting is damaged';
  }
  const found = bytes.readUInt32LE(8);
  if (found === encryptedVersion) return 'it takes encrypted connections only';
  if (found !== version) return `it speaks version ${found} of the bus protocol, not ${version}`;
  const identity = readIdentityBytes(bytes.subarray(12, 52));
  const to = bytes.toString('hex', 52, 72);
  if (identity.clusterId !== self.clusterId) {
    return `it belongs to cluster ${identity.clusterId}, not ${self.clusterId}`;
  }
  if (identity.group !== self.group)
    return `it belongs to group ${identity.group}, not ${self.group}`;
  if (to !== self.replicaId) return `${otherReplica} ${to}, this is ${self.replicaId}`;
  const purpose = purposeOf(bytes.readUInt8(purposeOffset));
  if (purpose === undefined) return 'its connection type is unknown';
  return {
    identity,
    to,
    purpose,
    nonce: Buffer.from(bytes.subarray(72, 72 + nonceBytes)),
    ownerVersion: bytes.readUInt8(ownerVersionOffset),
    topic: bytes.readUInt8(topicOffset),
  };
}

function purposeOf(code: number): Purpose | undefined {
  return (Object.keys(purposeCodes) as Purpose[]).find((purpose) => purposeCodes[purpose] === code);
}

/** The result for `busy` is never sent: it is the key of the link's busy notices. */
export function proof(
  secret: Buffer,
  side: 'dial' | 'accept' | 'busy',
  diallerHello: Buffer,
  acceptorHello: Buffer,
): Buffer {
  return createHmac('sha256', secret)
    .update(side)
    .update(diallerHello)
    .update(acceptorHello)
    .digest();
}

export function isSameProof(a: Buffer, b: Buffer): boolean {
  return a.length === b.length && timingSafeEqual(a, b);
}
