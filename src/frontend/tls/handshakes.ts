// TLS handshakes of clients. Each takes a tenth of a millisecond or several, by the kind of keys,
// on the same loop as everything else. So only as many begin in a turn as fit into a millisecond: a
// thousand clients that connect at once wait for each other, and those that are connected do not.

import type { Socket } from 'node:net';
import { type SecureContext, TLSSocket } from 'node:tls';
import { onTlsError, verificationError } from '../../../raft/internal.js';
import { receiveHello } from './client-hello.js';

const turnMs = 1;
/** For the first message of the client, and for all that follows it. */
const handshakeMs = 10_000;
const late = 'the client did not complete it in time';

export interface HandshakeOptions {
  readonly context: SecureContext;
  /** Ask the client for a certificate. It is for the caller to judge it. */
  readonly asksForCertificate: boolean;
}

type Done = (outcome: TLSSocket | Error) => void;

/** Those that wait for their turn, of all ports of this thread. */
const waiting: (() => void)[] = [];
let isBusy = false;

/**
 * `first` is what `socket` has received so far. `done` is called once, when the handshake has ended
 * or failed, unless the socket is closed before it begins.
 */
export function shakeHands(
  socket: Socket,
  first: Buffer,
  options: HandshakeOptions,
  done: Done,
): void {
  receiveHello(socket, first, handshakeMs, (received) => {
    if (received === undefined) {
      done(new Error(late));
      socket.destroy();
      return;
    }
    socket.pause();
    socket.unshift(received);
    waiting.push(() => begin(socket, options, done));
    if (isBusy) return;
    isBusy = true;
    setImmediate(beginSome);
  });
}

function beginSome(): void {
  const endMs = performance.now() + turnMs;
  const next = (): void => {
    waiting.shift()!();
    // Node.js does the work in a tick of its own, which comes before this one.
    process.nextTick(() => {
      isBusy = waiting.length > 0;
      if (!isBusy) return;
      if (performance.now() < endMs) next();
      else setImmediate(beginSome);
    });
  };
  next();
}

function begin(socket: Socket, options: HandshakeOptions, done: Done): void {
  // It may have been closed while it waited. Its connection knows.
  if (socket.destroyed) return;
  const { context, asksForCertificate } = options;
  const secured = new TLSSocket(socket, {
    isServer: true,
    secureContext: context,
    requestCert: asksForCertificate,
    // Otherwise OpenSSL would end the handshake, and the client would not learn the reason.
    rejectUnauthorized: false,
  });
  let isOver = false;
  const end = (error?: Error): void => {
    if (isOver) return;
    isOver = true;
    clearTimeout(timer);
    done(error ?? secured);
  };
  const timer = setTimeout(() => {
    end(new Error(late));
    secured.destroy();
  }, handshakeMs);
  secured.once('secure', () => {
    // The client could show another certificate in a second handshake. TLS 1.3 has none.
    if (secured.getProtocol() === 'TLSv1.2') secured.disableRenegotiation();
    end();
  });
  onTlsError(secured, (error) => {
    end(error);
    secured.destroy();
  });
  secured.on('error', (error) => end(error));
  // Later it may end its side and still get replies.
  secured.once('end', () => {
    if (!isOver) secured.destroy();
  });
  secured.once('close', () => end(new Error('the client closed the connection')));
}

/** Why the certificate of a client does not count; undefined when it does. */
export function certificateProblem(secured: TLSSocket): 'missing' | string | undefined {
  if (secured.getPeerX509Certificate() === undefined) return 'missing';
  return verificationError(secured);
}
