// The certificate that a server shows to its clients, and the authorities from which clients'
// certificates come, as OpenSSL needs them.

import { constants, createPrivateKey, X509Certificate } from 'node:crypto';
import {
  createSecureContext,
  DEFAULT_CIPHERS,
  type SecureContext,
  type SecureVersion,
} from 'node:tls';
import { DirectoryError } from '../../disk/index.js';
import type { ServerOptions } from '../../options/index.js';

export type CertificateOptions = Pick<
  ServerOptions,
  | 'tlsCertFile'
  | 'tlsKeyFile'
  | 'tlsKeyFilePass'
  | 'tlsCaCertFile'
  | 'tlsProtocols'
  | 'tlsCiphers'
  | 'tlsCiphersuites'
>;

/** The contents of the files. */
export interface CertificateFiles {
  readonly certificate: Buffer;
  readonly key: Buffer;
  /** Undefined when there is no option for it. */
  readonly authorities: Buffer | undefined;
}

export interface Certificates {
  readonly context: SecureContext;
  /** The time for which the server's own certificate is valid. */
  readonly validity: Validity;
  /** That of the authority which ends first. */
  readonly authorityValidity: Validity | undefined;
}

export interface Validity {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Throws `DirectoryError`, whose message names the option and its file. */
export function makeCertificates(
  options: CertificateOptions,
  { certificate, key, authorities }: CertificateFiles,
): Certificates {
  const { tlsCertFile, tlsKeyFile, tlsKeyFilePass: passphrase, tlsCaCertFile } = options;
  const [own] = certificatesIn(certificate, `tls-cert-file "${tlsCertFile}"`);
  const privateKey = keyIn(key, passphrase, `tls-key-file "${tlsKeyFile}"`);
  if (!own!.checkPrivateKey(privateKey)) {
    throw new DirectoryError(
      `The key in tls-key-file "${tlsKeyFile}" does not match the certificate in ` +
        `tls-cert-file "${tlsCertFile}"`,
    );
  }
  const trusted =
    authorities === undefined
      ? []
      : certificatesIn(authorities, `tls-ca-cert-file "${tlsCaCertFile}"`);
  return {
    context: makeContext(options, {
      cert: certificate,
      key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
      // Without its own authorities, a context takes those of Node.js, from which anybody can get
      // a certificate.
      ca: trusted.map(String),
    }),
    validity: validityOf(own!),
    authorityValidity: trusted.map(validityOf).sort((a, b) => a.toMs - b.toMs)[0],
  };
}

interface ContextParts {
  readonly cert: Buffer;
  readonly key: string | Buffer;
  readonly ca: string[];
}

function makeContext(options: CertificateOptions, parts: ContextParts): SecureContext {
  const { tlsCiphers, tlsCiphersuites } = options;
  const [minVersion, maxVersion] = versionsOf(options.tlsProtocols);
  const ciphers = [tlsCiphersuites, tlsCiphers].filter((names) => names !== '').join(':');
  try {
    return createSecureContext({
      ...parts,
      minVersion,
      maxVersion,
      ...(ciphers !== '' && { ciphers: withDefaults(ciphers) }),
      // No session is resumed: each connection proves anew that its certificate is valid.
      secureOptions: constants.SSL_OP_NO_TICKET,
    });
  } catch (cause) {
    const reason = (cause as Error).message;
    const names = ciphers === '' ? '' : ` with the ciphers ${ciphers}`;
    throw new DirectoryError(`Cannot use the certificate for TLS${names}: ${reason}`, { cause });
  }
}

/**
 * Node.js takes one list for TLS 1.2 and 1.3, and turns off a version that has no cipher in it.
 * Only `tls-protocols` may do that, so such a version keeps its default ciphers.
 */
function withDefaults(ciphers: string): string {
  const isOfTls13 = (name: string): boolean => /^!?TLS_/.test(name);
  const given = ciphers.split(':').filter((name) => name !== '');
  const versions = new Set(given.map(isOfTls13));
  const defaults = DEFAULT_CIPHERS.split(':').filter((name) => !versions.has(isOfTls13(name)));
  return [...given, ...defaults].join(':');
}

const protocols: readonly SecureVersion[] = ['TLSv1.2', 'TLSv1.3'];

/** The oldest and the newest one in a list. */
function versionsOf(list: string): readonly [SecureVersion, SecureVersion] {
  const words = list.toLowerCase().split(/\s+/).filter(Boolean);
  const wanted = protocols.filter((name) => words.includes(name.toLowerCase()));
  if (wanted.length === 0 || wanted.length < new Set(words).size) {
    throw new DirectoryError(`Option tls-protocols is "${list}", expected ${protocols.join(' ')}`);
  }
  return [wanted[0]!, wanted.at(-1)!];
}

/** At least one. */
function certificatesIn(pem: Buffer, source: string): readonly X509Certificate[] {
  const blocks = pem.toString('latin1').match(certificateBlock) ?? [];
  if (blocks.length === 0) throw new DirectoryError(`There is no certificate (PEM) in ${source}`);
  const found = blocks.map((block) => certificateIn(block, source));
  // OpenSSL reads a certificate whose times are no times.
  if (found.map(validityOf).some(({ fromMs, toMs }) => Number.isNaN(fromMs + toMs))) {
    throw new DirectoryError(`A certificate in ${source} has no dates that can be read`);
  }
  return found;
}

function certificateIn(block: string, source: string): X509Certificate {
  try {
    return new X509Certificate(block);
  } catch (cause) {
    const { message } = cause as Error;
    throw new DirectoryError(`Cannot read a certificate in ${source}: ${message}`, { cause });
  }
}

const certificateBlock =
  /-----BEGIN (?:TRUSTED )?CERTIFICATE-----[\s\S]*?-----END (?:TRUSTED )?CERTIFICATE-----/g;

function keyIn(pem: Buffer, passphrase: string, source: string) {
  try {
    return createPrivateKey({ key: pem, ...(passphrase !== '' && { passphrase }) });
  } catch (cause) {
    const reason =
      passphrase === '' && pem.includes('ENCRYPTED')
        ? 'it is encrypted. Give its password by HOLT_TLS_KEY_FILE_PASS'
        : (cause as Error).message;
    throw new DirectoryError(`Cannot read the key in ${source}: ${reason}`, { cause });
  }
}

function validityOf({ validFrom, validTo }: X509Certificate): Validity {
  return { fromMs: Date.parse(validFrom), toMs: Date.parse(validTo) };
}
