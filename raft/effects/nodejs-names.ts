// Looks up the names of peers, so that name servers which are slow or gone part no cluster.
//
// A name is looked up for every connection, because the address of a container changes with each
// start. Where the first name server does not answer, the system waits five seconds for it, and a
// connection is given up sooner. So the last answer is used when a new one takes long. If it is
// outdated, the handshake finds that out, and the next attempt has the new one.

import dns from 'node:dns';
import type { LookupFunction } from 'node:net';
import type { Timers } from './effects.js';
import { nodeThreadPool } from './nodejs-thread-pool.js';

type Addresses = readonly dns.LookupAddress[];
type Done = (error: NodeJS.ErrnoException | null, addresses: Addresses) => void;
export type Resolve = (host: string, options: dns.LookupAllOptions, done: Done) => void;

/** Well below the half second after which a proxy tries another replica. */
const patienceMs = 100;

const resolveInPool: Resolve = (host, options, done) =>
  nodeThreadPool().run('lookups', (release) =>
    dns.lookup(host, options, (error, addresses) => {
      release();
      done(error, addresses);
    }),
  );

/** For the option `lookup` of `net.connect`. */
export function peerLookup(
  timers: Pick<Timers, 'after'>,
  resolve: Resolve = resolveInPool,
): LookupFunction {
  const lastAnswers = new Map<string, Addresses>();
  /** One lookup of a name at a time: each takes a thread, and so does a write of the log. */
  const waiting = new Map<string, Set<Done>>();

  function begin(host: string, options: dns.LookupOptions, first: Done): void {
    const callers = new Set([first]);
    waiting.set(host, callers);
    resolve(host, { ...options, all: true }, (error, addresses) => {
      waiting.delete(host);
      if (error === null) lastAnswers.set(host, addresses);
      // Any other error is an answer: there is no such name.
      else if (error.code !== 'EAI_AGAIN') lastAnswers.delete(host);
      const known = lastAnswers.get(host);
      for (const done of callers) done(known === undefined ? error : null, known ?? []);
    });
  }

  return (host, options, callback) => {
    const cancel = timers.after(patienceMs, () => {
      const known = lastAnswers.get(host);
      if (known === undefined) return;
      waiting.get(host)?.delete(done);
      done(null, known);
    });
    const done: Done = (error, addresses) => {
      cancel();
      if (error !== null || options.all === true) callback(error, [...addresses]);
      else callback(null, addresses[0]!.address, addresses[0]!.family);
    };
    const callers = waiting.get(host);
    if (callers === undefined) begin(host, options, done);
    else callers.add(done);
  };
}
