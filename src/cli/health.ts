// `holt health`: asks a server's HTTP port whether it is ready, for scripts and containers.

import http from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Address, addressText, parseAddress, parseBind } from '../options/index.js';

export interface HealthArguments {
  readonly connect: string | undefined;
  readonly live: boolean;
  /** Seconds for which it is asked again, until the answer is good. */
  readonly wait: number;
}

const answerMs = 3000;
const askAgainMs = 200;

/** Prints one word. Exit codes: 0 good, 1 not good or no answer, 2 a mistake in the arguments. */
export async function runHealth({ connect, live, wait }: HealthArguments): Promise<void> {
  const address = connect === undefined ? ownAddress(process.env) : parseAddress(connect);
  if (address === undefined) {
    return refuse(
      connect === undefined
        ? 'Give --connect host:port of the HTTP port (http-port), or set HOLT_HTTP_PORT'
        : `Option connect is "${connect}", expected host:port of the HTTP port (http-port)`,
    );
  }
  if (!(wait >= 0)) return refuse('Option wait is a number of seconds');
  const endMs = performance.now() + wait * 1000;
  let outcome = await ask(address, live ? '/livez' : '/readyz');
  while (!outcome.isGood && performance.now() < endMs) {
    await sleep(askAgainMs);
    outcome = await ask(address, live ? '/livez' : '/readyz');
  }
  process.stdout.write(`${outcome.word}\n`);
  if (outcome.why !== undefined) {
    process.stderr.write(`holt: no answer from ${addressText(address)}: ${outcome.why}\n`);
  }
  // Scripts may compare all output with the word.
  if (outcome.warning !== undefined && process.stderr.isTTY) {
    process.stderr.write(`holt: warning: ${outcome.warning}. See \`holt cluster status\`\n`);
  }
  process.exitCode = outcome.isGood ? 0 : 1;
}

function refuse(text: string): void {
  process.stderr.write(`holt: ${text}\n`);
  process.exitCode = 2;
}

/** Where a server with the same variables listens. */
function ownAddress({ HOLT_HTTP_PORT, HOLT_HTTP_BIND = '' }: NodeJS.ProcessEnv) {
  const [{ host } = { host: '0.0.0.0' }] = parseBind(HOLT_HTTP_BIND);
  const reached = { '0.0.0.0': '127.0.0.1', '::': '::1' }[host] ?? host;
  return parseAddress(addressText({ host: reached, port: Number(HOLT_HTTP_PORT) }));
}

interface Outcome {
  readonly isGood: boolean;
  readonly word: string;
  /** Why there is no answer. */
  readonly why?: string;
  readonly warning?: string | undefined;
}

const otherPort = 'it closed the connection, or does not speak HTTP. Is this its http-port?';

function ask({ host, port }: Address, path: string): Promise<Outcome> {
  return new Promise((resolve) => {
    const fail = (why: string): void => resolve({ isGood: false, word: 'unreachable', why });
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
