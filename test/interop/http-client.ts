// Asks the HTTP port of a server under test.

import assert from 'node:assert/strict';
import http from 'node:http';
import https from 'node:https';
import type { ServerUnderTest } from './cluster-under-test.js';

/** The port after those of three replicas, which `freeBasePorts` keeps free for fewer groups. */
export function httpPortOf({ basePort }: ServerUnderTest): number {
  return basePort + 3;
}

export function httpArguments(server: ServerUnderTest): string[] {
  return ['--http-port', String(httpPortOf(server))];
}

/** With `ca`, over TLS. */
export function httpGet(
  port: number,
  path: string,
  options: https.RequestOptions = {},
): Promise<{ readonly status: number; readonly body: string }> {
  const { get } = options.ca === undefined ? http : https;
  return new Promise((resolve, reject) => {
    const request = get({ host: '127.0.0.1', port, path, agent: false, ...options }, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk) => chunks.push(chunk));
      response.on('error', reject);
      response.on('end', () =>
        resolve({ status: response.statusCode!, body: Buffer.concat(chunks).toString() }),
      );
    });
    request.on('error', reject);
  });
}

export interface Scraped {
  /** By name with labels, as in the text. */
  readonly values: ReadonlyMap<string, number>;
  /** By the name of the family. */
  readonly types: ReadonlyMap<string, string>;
}

export async function scrape(port: number): Promise<Scraped> {
  const { status, body } = await httpGet(port, '/metrics');
  assert.equal(status, 200, body);
  const samples = [...body.matchAll(/^([^#\n].*) (\S+)$/gm)];
  return {
    values: new Map(samples.map(([, series, value]) => [series!, Number(value)])),
    types: new Map(
      [...body.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name, type]) => [name!, type!]),
    ),
  };
}
