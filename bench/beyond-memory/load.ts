// Sends numbered requests from several clients, and measures their rate and latency.

import { setTimeout as sleep } from 'node:timers/promises';
import { Histogram } from '../load/histogram.js';
import { Client, type Exchange } from './client.js';
import { command } from './requests.js';

export interface Load {
  readonly clients: number;
  readonly pipeline?: number;
  /** The load ends at the first of these three limits. */
  readonly requests?: number;
  readonly seconds?: number;
  readonly ended?: AbortSignal;
  /** By default, a client sends its next request as soon as it has a reply. */
  readonly perSecond?: number;
  readonly exchange: (number: number) => Exchange;
}

export interface LoadFigures {
  readonly requests: number;
  readonly perSecond: number;
  readonly p99Ms: number;
  readonly longestMs: number;
}

export async function runLoad(port: number, load: Load): Promise<LoadFigures> {
  const { pipeline = 1, requests = Infinity, seconds = Infinity, perSecond = Infinity } = load;
  const clients = await connect(port, load.clients);
  const latencies = new Histogram();
  const beganMs = performance.now();
  let next = 0;
  let longestMs = 0;
  const work = async (client: Client): Promise<void> => {
    for (let nowMs = beganMs; next < requests && nowMs < beganMs + seconds * 1000;) {
      if (load.ended?.aborted) return;
      const first = next;
      next = Math.min(requests, first + pipeline);
      const exchange = pipeline === 1 ? load.exchange(first) : pipelined(load, first, next);
      const waitMs = beganMs + (first / perSecond) * 1000 - nowMs;
      if (waitMs > 0) await sleep(waitMs);
      const sentMs = performance.now();
      await client.send(exchange);
      nowMs = performance.now();
      latencies.record(nowMs - sentMs);
      longestMs = Math.max(longestMs, nowMs - sentMs);
    }
  };
  try {
    await Promise.all(clients.map(work));
  } finally {
    for (const client of clients) client.close();
  }
  const rate = (next / (performance.now() - beganMs)) * 1000;
  return { requests: next, perSecond: rate, p99Ms: latencies.quantileMs(0.99), longestMs };
}

/** Waits for a reply on each connection, because a server under load accepts them slowly. */
async function connect(port: number, count: number): Promise<Client[]> {
  const clients = Array.from({ length: count }, () => new Client(port));
  await Promise.all(clients.map((client) => client.send(command(['GET', 'missing'], '$-1\r\n'))));
  return clients;
}

function pipelined({ exchange }: Load, from: number, to: number): Exchange {
  const all = Array.from({ length: to - from }, (_, at) => exchange(from + at));
  return { request: all.flatMap((it) => it.request), reply: all.flatMap((it) => it.reply) };
}
