// `holt health`: asks a server's HTTP port whether it is ready, for scripts and containers.

import http from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { ask as askServer } from '../cluster/index.js';
import { type Address, addressText, parseAddress, parseBind } from '../options/index.js';
import { accessHint, accessOf } from '../tooling/access.js';
import { UsageError } from '../tooling/exit.js';
import { findServer, type ServerArguments } from '../tooling/find-server.js';
import { fieldsOf } from '../tooling/reply-fields.js';

export interface HealthArguments extends ServerArguments {
  /** `host:port` of the HTTP port. */
  readonly connect?: string | undefined;
  readonly live: boolean;
  /** Seconds for which it is asked again, until the answer is good. */
  readonly wait: number;
}

const answerMs = 3000;
const askAgainMs = 200;

/** Prints one word. Exit codes: 0 good, 1 not good or no answer. Throws `UsageError`. */
export async function runHealth(args: HealthArguments): Promise<void> {
  if (!(args.wait >= 0)) {
    throw new UsageError('Option wait is a number of seconds, or a duration such as 10m');
  }
  const given = givenAddress(args);
  const path = args.live ? '/livez' : '/readyz';
  const check = () => (given === undefined ? askLocal(args, path) : ask(given, path));
  const endMs = performance.now() + args.wait * 1000;
  let outcome = await check();
  while (!outcome.isGood && performance.now() < endMs) {
    await sleep(askAgainMs);
    outcome = await check();
  }
  if (outcome.error instanceof UsageError) throw outcome.error;
  process.stdout.write(`${outcome.word}\n`);
  if (outcome.error !== undefined) {
    const { message } = outcome.error;
    process.stderr.write(`holt: ${message}${accessHint(message)}\n`);
  }
  // Scripts may compare all output with the word.
  if (outcome.warning !== undefined && process.stderr.isTTY) {
    process.stderr.write(`holt: warning: ${outcome.warning}. See \`holt cluster status\`\n`);
  }
  process.exitCode = outcome.isGood ? 0 : 1;
}

/** From --connect, or where a server with the same variables listens. */
function givenAddress({ connect, dir }: HealthArguments): Address | undefined {
  if (connect === undefined) {
    const { HOLT_HTTP_PORT, HOLT_HTTP_BIND = '' } = process.env;
    return dir === undefined ? httpAddress(HOLT_HTTP_BIND, Number(HOLT_HTTP_PORT)) : undefined;
  }
  if (dir !== undefined) throw new UsageError('Give either an address or --dir, not both');
  const address = parseAddress(connect);
  if (address !== undefined) return address;
  throw new UsageError(
    `Option connect is "${connect}", expected host:port of the HTTP port (http-port)`,
  );
}

function httpAddress(bind: string, port: number): Address | undefined {
  const [{ host } = { host: '0.0.0.0' }] = parseBind(bind);
  const reached = { '0.0.0.0': '127.0.0.1', '::': '::1' }[host] ?? host;
  return parseAddress(addressText({ host: reached, port }));
}

/** A directory does not record the HTTP port, so the server is asked for it. It may be starting. */
async function askLocal(args: HealthArguments, path: string): Promise<Outcome> {
  try {
    const server = findServer(args, { effect: 'reads' });
    const words = ['CONFIG', 'GET', 'http-bind', 'http-port'];
    const options = fieldsOf(
      await askServer(parseAddress(server.connect)!, accessOf(server), words, answerMs),
    );
    const address = httpAddress(String(options['http-bind']), Number(options['http-port']));
    if (address !== undefined) return await ask(address, path);
    throw new UsageError(`The server in "${server.dir}" was started without an http-port`);
  } catch (error) {
    return { isGood: false, word: 'unreachable', error: error as Error };
  }
}

interface Outcome {
  readonly isGood: boolean;
  readonly word: string;
  /** Why there is no answer. */
  readonly error?: Error;
  readonly warning?: string | undefined;
}

const otherPort = 'it closed the connection, or does not speak HTTP. Is this its http-port?';

function ask({ host, port }: Address, path: string): Promise<Outcome> {
  return new Promise((resolve) => {
    const fail = (why: string): void => {
      const error = new Error(`no answer from ${addressText({ host, port })}: ${why}`);
      resolve({ isGood: false, word: 'unreachable', error });
    };
    const signal = AbortSignal.timeout(answerMs);
    // A server on loopback answers under no other name.
    const options = { host, port, path, signal, agent: false, headers: { host: 'localhost' } };
    const request = http.get(options, (response) => {
      let body = '';
      response.on('data', (chunk) => {
        body = `${body}${chunk}`.slice(0, 100);
      });
      response.on('error', ({ message }) => fail(message));
      response.on('end', () => {
        if (!/^[a-z]+\n$/.test(body)) return fail(otherPort);
        const warning = response.headers['holt-warning']?.toString();
        resolve({ isGood: response.statusCode === 200, word: body.trim(), warning });
      });
    });
    request.on('error', ({ code = '', message }: NodeJS.ErrnoException) => {
      if (signal.aborted) fail(`it has not answered for ${answerMs / 1000} s`);
      else fail(/^(HPE_|ECONNRESET)/.test(code) ? otherPort : message || code);
    });
  });
}
