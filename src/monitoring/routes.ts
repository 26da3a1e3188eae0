// What the HTTP port answers. Only the console can change anything.

import { mayRun } from '../users/index.js';
import {
  type AccessRules,
  isFromOtherSite,
  isOwnHost,
  type Sender,
  userOf,
} from './http-access.js';
import { type HttpAnswer, textAnswer } from './http-answer.js';
import type { Readiness } from './readiness.js';

export interface HttpRequest {
  readonly method: string;
  /** The path, and perhaps a query. */
  readonly target: string;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly sender: Sender;
}

export interface Routes {
  /** The port listens on loopback only. */
  readonly isLocal: boolean;
  /** The names of this server, in lower case. */
  readonly ownNames: readonly string[];
  readonly readiness: () => Readiness;
  /** A worker thread does not respond. */
  readonly isHung?: boolean;
  /** Headers for `/readyz`, with what deserves attention and leaves the server ready. */
  readonly healthHeaders?: () => Readonly<Record<string, string>>;
  /** Undefined while the console is off. It checks its requests itself. */
  readonly webConsole?: ((path: string) => Promise<HttpAnswer>) | undefined;
  /** Undefined while the server starts or stops. */
  readonly served: () => Served | undefined;
}

export interface Served {
  readonly rules: AccessRules;
  readonly metrics: () => Promise<HttpAnswer>;
  /** Undefined: there is no such path. */
  readonly page: (path: string, mayReadKeys: boolean) => Promise<HttpAnswer | undefined>;
}

const wrongMethod = textAnswer(405, 'only GET and HEAD are answered here', { allow: 'GET, HEAD' });
const otherSite = textAnswer(403, 'pages of other sites get no answer');
const otherHost = textAnswer(403, 'without a user, ask this server by its address or as localhost');
const hung = textAnswer(503, 'a thread hangs');
const notFound = textAnswer(404, 'there are /, /metrics, /livez and /readyz');

export async function answerRequest(request: HttpRequest, routes: Routes): Promise<HttpAnswer> {
  const { method, target, headers, sender } = request;
  const path = target.split('?', 1)[0]!;
  if (routes.webConsole && /^\/console(\/|$)/.test(path)) return routes.webConsole(path);
  if (method !== 'GET' && method !== 'HEAD') return wrongMethod;
  if (isFromOtherSite(headers)) return otherSite;
  // With TLS, the certificate has proved the name.
  const isNameSafe =
    sender.isEncrypted || isOwnHost(headers.host as string | undefined, routes.ownNames);
  if (path === '/livez' || path === '/readyz') {
    // Orchestrators and load balancers ask under any name.
    if (routes.isLocal && !isNameSafe) return otherHost;
    if (path === '/livez') return routes.isHung ? hung : textAnswer(200, 'ok');
    const { isReady, word } = routes.readiness();
    return textAnswer(isReady ? 200 : 503, word, routes.healthHeaders?.());
  }
  const served = routes.served();
  if (served === undefined) return textAnswer(503, routes.readiness().word, { 'retry-after': '1' });
  const isMetrics = path === '/metrics';
  if (isMetrics && routes.isLocal && isNameSafe) return served.metrics();
  const user = userOf(sender, served.rules);
  if ('status' in user) return user;
  if (user.needsNoPassword && !isNameSafe) return otherHost;
  if (isMetrics) return served.metrics();
  // SLOWLOG GET shows any key as well.
  return (await served.page(path, mayRun(user, 'slowlog|get'))) ?? notFound;
}
