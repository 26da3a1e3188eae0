// What `holt start` tells a person. It goes to standard error, because standard output is the log.

import { relative } from 'node:path';
import { toleranceText } from '../../cluster/index.js';
import { serverIn } from '../../datadir/index.js';
import {
  type Address,
  addressText,
  isLoopback,
  isUnspecified,
  parseBind,
  type ServerOptions,
} from '../../options/index.js';
import { holtVersion, type Server } from '../../server/index.js';
import { defaultDirectory, passwordPath } from '../../tooling/data-directory.js';
import { shellWord } from '../../tooling/shell-word.js';
import { blockedPortWarning } from '../browser-ports.js';
import { serverPortStep } from './ports.js';
import { storedSecrets } from './secrets.js';

export function say(line: string): void {
  process.stderr.write(`${line}\n`);
}

export function bannerText(options: ServerOptions, address: Address): string {
  const { dir, httpPort, httpBind, requirepass, tls } = options;
  const { host, port } = address;
  const shown = relative('.', dir).startsWith('..') ? dir : relative('.', dir) || '.';
  const isStored = requirepass !== '' && requirepass === storedSecrets(dir).requirepass;
  const client = [
    isStored && `REDISCLI_AUTH=$(cat ${shellWord(passwordPath(shown))})`,
    'redis-cli',
    host !== '127.0.0.1' && `-h ${host}`,
    `-p ${port}`,
    tls === 'required' && '--tls',
    requirepass !== '' && !isStored && '--askpass',
  ];
  const [{ host: httpHost } = address] = parseBind(httpBind);
  const dashboard = addressText({
    host: isUnspecified(httpHost) ? host : httpHost,
    port: httpPort,
  });
  const scheme = tls === 'required' ? 'https' : 'http';
  const join = `holt start --join ${addressText(address)}`;
  const dirFlag = shown === defaultDirectory ? '' : ` --dir ${shellWord(shown)}`;
  const token = `holt token${dirFlag}`;
  const passwordFlag = requirepass !== '' && !isStored ? ' --password-file FILE' : '';
  const flags = `${dirFlag}${tls === 'required' ? ' --tls' : ''}${passwordFlag}`;
  const warning = blockedPortWarning(httpPort);
  const rows = {
    Shell: `holt cli${flags}`,
    Connect: client.filter(Boolean).join(' '),
    ...(httpPort !== 0 && { Dashboard: `${scheme}://${dashboard}/` }),
    ...(httpPort !== 0 && options.console === 'yes' && { Console: `holt console${flags}` }),
    ...(warning && { Warning: warning }),
    Data: shown,
    'Add a server': isLoopback(host)
      ? `${join} --port ${port + serverPortStep}`
      : `HOLT_TOKEN=… ${join}   (\`${token}\` prints the token)`,
  };
  return [
    `Holt ${holtVersion()} is running as server ${serverIn(dir)!.serverNumber}. Ctrl-C stops it.`,
    '',
    ...Object.entries(rows).map(([title, text]) => `  ${title.padEnd(14)}${text}`),
    '',
  ].join('\n');
}

/** Says how many failures the cluster tolerates, now and whenever that changes. */
export function reportRedundancy(server: Pick<Server, 'redundancy'>): void {
  let said: number | undefined;
  setInterval(() => {
    const { redundancy } = server;
    if (redundancy === undefined || redundancy.failuresTolerated === said) return;
    said = redundancy.failuresTolerated;
    const advice = said === 0 ? ' Failover needs three healthy servers.' : '';
    say(`The cluster ${toleranceText(redundancy)}.${advice}`);
  }, 1000).unref();
}
