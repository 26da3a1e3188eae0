// `holt console`: prints the address of a server's web console.

import { ask } from '../cluster/index.js';
import { DirectoryError, firstLine, readFileIfExists } from '../disk/index.js';
import { consoleTokenPath } from '../monitoring/index.js';
import {
  addressText,
  isLoopback,
  isUnspecified,
  parseAddress,
  parseBind,
} from '../options/index.js';
import { accessHint, accessOf } from '../tooling/access.js';
import { UsageError } from '../tooling/exit.js';
import type { Connected, ServerArguments } from '../tooling/find-server.js';
import { fieldsOf } from '../tooling/reply-fields.js';
import { blockedPortWarning } from './browser-ports.js';

/** Throws `DirectoryError`. */
export async function printConsoleAddress(server: Connected<ServerArguments>): Promise<void> {
  const address = parseAddress(server.connect);
  if (address === undefined) {
    throw new UsageError(`Option connect is "${server.connect}", expected host:port`);
  }
  const access = accessOf(server);
  const words = ['CONFIG', 'GET', 'console', 'http-bind', 'http-port', 'tls', 'tls-cert-file'];
  const reply = await ask(address, access, words).catch(({ message }: Error) => {
    throw new DirectoryError(`Cannot ask ${server.connect}: ${message}${accessHint(message)}`);
  });
  const options = fieldsOf(reply);
  const port = Number(options['http-port']);
  const missing = [options.console !== 'yes' && '--console yes', !port && '--http-port PORT'];
  if (missing.some(Boolean)) {
    const flags = missing.filter(Boolean).join(' ');
    throw new DirectoryError(`The console is off. Start the server with ${flags}`);
  }
  const warning = blockedPortWarning(port);
  if (warning !== undefined) process.stderr.write(`holt: ${warning}\n`);
  const [{ host: bound } = address] = parseBind(String(options['http-bind']));
  const host = isUnspecified(bound) ? address.host : bound;
  const hasTls = Boolean(options['tls-cert-file']) && options.tls !== 'off';
  const scheme = hasTls && (options.tls === 'required' || !isLoopback(host)) ? 'https' : 'http';
  // Browsers send no fragment, so the token stays out of the logs of proxies.
  const fragment = access.password ? '' : tokenFragment(server.dir);
  process.stdout.write(`${scheme}://${addressText({ host, port })}/console/${fragment}\n`);
}

function tokenFragment(dir: string | undefined): string {
  const file = dir === undefined ? undefined : readFileIfExists(consoleTokenPath(dir));
  if (file !== undefined) return `#token=${firstLine(file)}`;
  process.stderr.write(
    "holt: a login without a password needs the file console-token in the server's --dir\n",
  );
  return '';
}
