// Certificates for tests, made by `openssl`: authorities, and what they have signed.

import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';

/** The paths of two files in PEM. */
export interface TestCertificate {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateRequest {
  /** The common name of the subject. */
  readonly name: string;
  /** Undefined: it signs itself. */
  readonly by?: TestCertificate;
  readonly isAuthority?: boolean;
  /** Hosts and addresses, as in `DNS:localhost`. */
  readonly hosts?: readonly string[];
  /** From now on. A negative number has expired. */
  readonly days?: number;
}

export const localHosts = ['DNS:localhost', 'IP:127.0.0.1'];

/** `file` is the name of its files without an ending. Files that are there are replaced. */
export function makeCertificate(
  directory: string,
  file: string,
  { name, by, isAuthority = false, hosts = localHosts, days = 30 }: CertificateRequest,
): TestCertificate {
  const made = { cert: join(directory, `${file}.crt`), key: join(directory, `${file}.key`) };
  const request = join(directory, `${file}.csr`);
  const extensions = join(directory, `${file}.ext`);
  const openssl = (...words: readonly string[]): void => {
    execFileSync('openssl', words, { stdio: 'pipe' });
  };
  openssl('ecparam', '-name', 'prime256v1', '-genkey', '-noout', '-out', made.key);
  openssl('req', '-new', '-key', made.key, '-subj', `/CN=${name}`, '-out', request);
  fs.writeFileSync(
    extensions,
    isAuthority
      ? 'basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign,cRLSign\n'
      : `basicConstraints=CA:FALSE\nsubjectAltName=${hosts.join(',')}\n`,
  );
  const signer = by === undefined ? ['-signkey', made.key] : ['-CA', by.cert, '-CAkey', by.key];
  const serial = ['-set_serial', `${Math.floor(Math.random() * 1e9) + 1}`];
  const times = ['-days', `${days}`];
  openssl(
    'x509',
    '-req',
    '-in',
    request,
    ...signer,
    ...serial,
    ...times,
    '-extfile',
    extensions,
    '-out',
    made.cert,
  );
  fs.rmSync(request);
  fs.rmSync(extensions);
  return made;
}

/** An authority with this name. */
export function makeAuthority(directory: string, name: string): TestCertificate {
  return makeCertificate(directory, name, { name, isAuthority: true });
}
