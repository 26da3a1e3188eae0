// Asks the founders, and all servers under the cluster's name, whether they have a cluster.

import { lookup } from 'node:dns/promises';
import type { EncryptedNetwork, Introduced } from '../../raft/internal.js';
import { busPortOffset, readCandidate, readIntroduction } from '../cluster/index.js';
import type { Candidate, Reply, Survey } from '../metadata/index.js';
import { type Address, addressText, parseAddress } from '../options/index.js';

export interface SurveyOptions {
  /** Each as `host:port`. */
  readonly founders: readonly string[];
  /** The cluster's name, as `host:port`. */
  readonly join: string;
  readonly network: EncryptedNetwork;
  readonly busSecrets: readonly string[];
}

export async function survey(options: SurveyOptions): Promise<Survey> {
  const [named, ...founders] = await Promise.all([
    askAllNamed(parseAddress(options.join)!, options),
    ...options.founders.map((text) => ask(parseAddress(text)!, options)),
  ]);
  return { founders, named };
}

async function askAllNamed(name: Address, options: SurveyOptions): Promise<Reply[]> {
  const found = await lookup(name.host, { all: true }).catch(() => []);
  if (found.length === 0) {
    return [{ address: addressText(name), kind: 'unknown', reason: 'does not resolve' }];
  }
  // Name servers rotate the addresses, and the reason for waiting is logged when it changes.
  const hosts = found.map(({ address }) => address).sort();
  return Promise.all(hosts.map((host) => ask({ host, port: name.port }, options)));
}

async function ask(asked: Address, { network, busSecrets }: SurveyOptions): Promise<Reply> {
  const address = addressText(asked);
  const bus = { host: asked.host, port: asked.port + busPortOffset };
  const answer = await new Promise<Introduced>((resolve) => network.askIntroduction(bus, resolve));
  if (answer.kind !== 'introduced') {
    const reason = answer.kind === 'otherSecret' ? 'has another bus secret' : 'does not answer';
    return { address, kind: 'unknown', reason };
  }
  const candidate = readCandidate(answer.text) as Candidate | undefined;
  if (candidate !== undefined) return { address, kind: 'empty', candidate };
  const read = readIntroduction(answer.text, busSecrets, answer.nonce);
  if ('introduction' in read) return { address, kind: 'member', ...read };
  return { address, kind: 'unknown', reason: `cannot be trusted: ${read.problem}` };
}
