// Answers the requests below /console/. README.md describes the protocol.

import type { IncomingMessage } from 'node:http';
import type { ConsoleClient } from '../../frontend/index.js';
import { type AccessRules, isFromOtherSite, isOwnHost, tlsRefusal } from '../http-access.js';
import { type HttpAnswer, textAnswer } from '../http-answer.js';
import { senderOf } from '../sender.js';
import { consoleFile } from './files.js';
import { type Login, Logins } from './logins.js';
import { readBody } from './request-body.js';
import { newSecret } from './token.js';
import { inputBytesMax, Tunnel } from './tunnel.js';

export interface ConsoleOptions {
  readonly token: string;
  /** In lower case. */
  readonly ownNames: readonly string[];
  /** Hands a client to the base port. False: it has too many. */
  readonly accept: (client: ConsoleClient) => boolean;
  readonly monotonicMs: () => number;
}

const formBytesMax = 16 * 1024;
const tunnelsPerLoginMax = 16;

const done = textAnswer(200, 'ok');
const loggedOut = textAnswer(401, 'Your login has ended.');
const otherOrigin = textAnswer(403, 'the console answers only its own pages');
const otherHost = textAnswer(403, "open the console by the server's address, or as localhost");
const notFound = textAnswer(404, 'the console has no such request');
const wrongMethod = textAnswer(405, 'use GET, HEAD or POST', { allow: 'GET, HEAD, POST' });
const closed = textAnswer(410, 'The connection has been closed.');
const tooLarge = textAnswer(413, 'This is too large for the console: use `holt cli`.');
const interrupted = textAnswer(502, 'The connection was closed before the reply.');
const tooManyClients = textAnswer(503, 'The server has reached its maximum number of clients.');
const stopping = textAnswer(503, 'The server is stopping.');

export class WebConsole {
  readonly #options: ConsoleOptions;
  readonly #logins: Logins;
  #isStopped = false;

  constructor(options: ConsoleOptions) {
    this.#options = options;
    this.#logins = new Logins(options.token, options.monotonicMs);
  }

  async answer(path: string, request: IncomingMessage, rules: AccessRules): Promise<HttpAnswer> {
    const refusal = this.#refusalOf(request, rules);
    if (refusal !== undefined) return refusal;
    if (request.method !== 'POST') return consoleFile(path);
    const [, , action, tunnelId = '', sequence] = path.split('/');
    if (action === 'login') return this.#logIn(request, rules);
    const id = String(request.headers['holt-login']);
    const findLogin = () => this.#logins.find(id, rules.users);
    const login = findLogin();
    if (login === undefined) return loggedOut;
    switch (action) {
      case 'logout':
        this.#logins.end(id);
        return done;
      case 'open':
        return this.#open(login, request);
      case 'close':
        login.tunnels.get(tunnelId)?.destroy();
        return done;
      case 'exchange': {
        const input = await readBody(request, inputBytesMax);
        if (input === undefined) return tooLarge;
        // An administrator may delete the user or change its password during either wait. Its
        // commands must then not run, nor their replies reach the browser.
        if (findLogin() === undefined) return loggedOut;
        const answer = await exchange(login, tunnelId, Number(sequence), input);
        return findLogin() === undefined ? loggedOut : answer;
      }
      default:
        return notFound;
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#logins.endAll();
  }

  #refusalOf(request: IncomingMessage, rules: AccessRules): HttpAnswer | undefined {
    const { method, headers } = request;
    const { host, origin } = headers;
    const sender = senderOf(request);
    if (method !== 'GET' && method !== 'HEAD' && method !== 'POST') return wrongMethod;
    // With TLS, the certificate has proved the name.
    if (!host || !(sender.isEncrypted || isOwnHost(host, this.#options.ownNames))) return otherHost;
    // A proxy may have added TLS.
    const ownOrigins = [`https://${host}`, ...(sender.isEncrypted ? [] : [`http://${host}`])];
    const isOwn = origin === undefined ? method !== 'POST' : ownOrigins.includes(origin);
    if (!isOwn || isFromOtherSite(headers)) return otherOrigin;
    return tlsRefusal(sender, rules);
  }

  async #logIn(request: IncomingMessage, rules: AccessRules): Promise<HttpAnswer> {
    const { remoteAddress = '' } = request.socket;
    const form = await readBody(request, formBytesMax);
    if (form === undefined) return tooLarge;
    if (this.#isStopped) return stopping;
    return this.#logins.logIn(new URLSearchParams(form.toString()), remoteAddress, rules);
  }

  #open({ user, tunnels }: Login, request: IncomingMessage): HttpAnswer {
    const tunnel = new Tunnel();
    if (!this.#options.accept({ socket: tunnel, origin: request.socket, user })) {
      tunnel.destroy();
      return tooManyClients;
    }
    const id = newSecret();
    tunnels.set(id, tunnel);
    tunnel.once('close', () => tunnels.delete(id));
    for (const oldest of [...tunnels.values()].slice(0, -tunnelsPerLoginMax)) oldest.destroy();
    return textAnswer(200, id);
  }
}

async function exchange({ tunnels }: Login, id: string, sequence: number, input: Buffer) {
  const tunnel = tunnels.get(id);
  if (tunnel === undefined) return closed;
  tunnels.delete(id);
  tunnels.set(id, tunnel);
  const body = await tunnel.exchange(sequence, input);
  return body === undefined ? interrupted : { status: 200, type: 'application/octet-stream', body };
}
