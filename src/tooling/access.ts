// As whom the `holt` program connects to a server, and how. What is not given on the command line
// comes from the same variables as for the servers.

import { type Access, onlyTls } from '../cluster/index.js';
import { DirectoryError, firstLine, readRequiredFile } from '../disk/index.js';
import type { ArgumentsOf } from './arguments.js';

/** For yargs. The names are those of redis-cli where it has the option. */
export const accessOptions = {
  user: { type: 'string', describe: 'User name. Default: `default`' },
  'password-file': {
    type: 'string',
    describe:
      'File whose first line is the password. Default: HOLT_REQUIREPASS or HOLT_REQUIREPASS_FILE',
  },
  tls: { type: 'boolean', describe: 'Connect with TLS. Default: if HOLT_TLS is `required`' },
  cacert: {
    type: 'string',
    describe: "File with the servers' CA certificate. Default: HOLT_TLS_CA_CERT_FILE",
  },
  cert: {
    type: 'string',
    describe: 'File with a certificate for this client. Default: HOLT_TLS_CERT_FILE',
  },
  key: {
    type: 'string',
    describe: 'File with the private key of that certificate. Default: HOLT_TLS_KEY_FILE',
  },
} as const;

/** These options as yargs returns them. */
export type AccessArguments = ArgumentsOf<typeof accessOptions>;

/** Throws `DirectoryError`. */
export function accessOf(args: AccessArguments): Access {
  const { user, passwordFile } = args;
  return {
    ...(user !== undefined && { user }),
    password: passwordOf(passwordFile),
    tls: tlsOf(args),
  };
}

/**
 * The end of a sentence that says why a server does not listen: the option of `accessOptions` that
 * is missing.
 */
export function accessHint(message: string): string {
  const [, hint = ''] = hints.find(([what]) => what.test(message)) ?? [];
  return hint;
}

const hints: readonly (readonly [RegExp, string])[] = [
  [/^NOAUTH /, " (use --password-file with Holt's password)"],
  [/^WRONGPASS /, " (use --user and --password-file with Holt's user and password)"],
  [new RegExp(onlyTls), ' (use --tls)'],
  [/wants a client certificate/, ' (use --cert and --key)'],
  [/^no answer .*(self-signed|unable to)/, ' (use --cacert with its CA certificate)'],
  [/^no answer .*wrong version number/, ' (there is no TLS at this port)'],
];

/** Empty when there is none. */
function passwordOf(passwordFile: string | undefined): string {
  const { HOLT_REQUIREPASS: given, HOLT_REQUIREPASS_FILE: file } = process.env;
  const path = passwordFile ?? (isGiven(given) || !isGiven(file) ? undefined : file);
  return path === undefined ? (given ?? '') : firstLine(readRequiredFile(path));
}

function tlsOf(args: AccessArguments): Access['tls'] {
  const { HOLT_TLS, HOLT_TLS_CA_CERT_FILE, HOLT_TLS_CERT_FILE, HOLT_TLS_KEY_FILE } = process.env;
  const areFilesGiven = [args.cacert, args.cert, args.key].some((path) => path !== undefined);
  if (!(args.tls ?? (areFilesGiven || HOLT_TLS === 'required'))) return undefined;
  // A key belongs to its certificate, so both come from the same place.
  const [cert, key] =
    args.cert === undefined && args.key === undefined
      ? [HOLT_TLS_CERT_FILE, HOLT_TLS_KEY_FILE]
      : [args.cert, args.key];
  if (isGiven(cert) !== isGiven(key)) {
    throw new DirectoryError(
      'A certificate and its key are needed together: give --cert and --key, or none',
    );
  }
  const passphrase = process.env.HOLT_TLS_KEY_FILE_PASS;
  const files = { ca: args.cacert ?? HOLT_TLS_CA_CERT_FILE, cert, key };
  const contents = Object.entries(files).flatMap(([name, path]) =>
    isGiven(path) ? [[name, readRequiredFile(path)] as const] : [],
  );
  return { ...Object.fromEntries(contents), ...(passphrase !== undefined && { passphrase }) };
}

/** An empty variable is none, as for a server. */
function isGiven(path: string | undefined): path is string {
  return path !== undefined && path !== '';
}
