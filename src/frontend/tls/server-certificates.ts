// The present certificates of a server. Their files are read again and again, because tools that
// renew certificates only replace files: by writing, by renaming, or by changing a symbolic link.
//
// Files that cannot be used change nothing: the certificates from before go on.

import { readFile } from 'node:fs/promises';
import { DirectoryError, readRequiredFile } from '../../disk/index.js';
import {
  type CertificateFiles,
  type CertificateOptions,
  type Certificates,
  makeCertificates,
} from './certificates.js';

export type TlsEvent = (level: 'info' | 'warn', text: string, fields: object) => void;

const dayMs = 24 * 60 * 60 * 1000;

export class ServerCertificates {
  /** Other files are in use from now on. */
  onChange: (files: CertificateFiles) => void = () => {};
  readonly #options: CertificateOptions;
  readonly #onEvent: TlsEvent;
  readonly #nowMs: () => number;
  readonly #readPeriodMs: number;
  /** What the present certificates were made of, or what was refused last. */
  #judged: CertificateFiles | string;
  /** The last reading. A change counts when two readings agree, or a file might be half written. */
  #read: CertificateFiles | string;
  #present: Certificates;
  #files: CertificateFiles;
  #warnedAtMs = Number.NEGATIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;

  /** Undefined when there is no certificate. Throws `DirectoryError`. */
  static open(
    options: CertificateOptions,
    onEvent: TlsEvent,
    nowMs: () => number,
    readPeriodMs = 1000,
  ): ServerCertificates | undefined {
    const { tlsCertFile, tlsKeyFile, tlsCaCertFile } = options;
    if (tlsCertFile === '' && tlsKeyFile === '') return undefined;
    for (const [name, value, other] of [
      ['tls-cert-file', tlsCertFile, 'tls-key-file'],
      ['tls-key-file', tlsKeyFile, 'tls-cert-file'],
    ] as const) {
      if (value === '') throw new DirectoryError(`Option ${name} is missing next to ${other}`);
    }
    const files = {
      certificate: readRequiredFile(tlsCertFile),
      key: readRequiredFile(tlsKeyFile),
      authorities: tlsCaCertFile === '' ? undefined : readRequiredFile(tlsCaCertFile),
    };
    return new ServerCertificates(options, files, onEvent, nowMs, readPeriodMs);
  }

  private constructor(
    options: CertificateOptions,
    files: CertificateFiles,
    onEvent: TlsEvent,
    nowMs: () => number,
    readPeriodMs: number,
  ) {
    this.#options = options;
    this.#readPeriodMs = readPeriodMs;
    this.#onEvent = onEvent;
    this.#nowMs = nowMs;
    this.#judged = files;
    this.#read = files;
    this.#files = files;
    this.#present = makeCertificates(options, files);
    this.#warnOfEnd();
    this.#readAgain();
  }

  get present(): Certificates {
    return this.#present;
  }

  /** What the present certificates were made of. */
  get files(): CertificateFiles {
    return this.#files;
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #readAgain(): void {
    this.#timer = setTimeout(async () => {
      const read = await this.#readFiles();
      if (this.#timer === undefined) return;
      this.#take(read);
      this.#warnOfEnd();
      this.#readAgain();
    }, this.#readPeriodMs);
    this.#timer.unref();
  }

  /** The reason when a file cannot be read. */
  async #readFiles(): Promise<CertificateFiles | string> {
    const { tlsCertFile, tlsKeyFile, tlsCaCertFile } = this.#options;
    try {
      const [certificate, key, authorities] = await Promise.all([
        readFile(tlsCertFile),
        readFile(tlsKeyFile),
        tlsCaCertFile === '' ? undefined : readFile(tlsCaCertFile),
      ]);
      return { certificate, key, authorities };
    } catch (error) {
      return (error as Error).message;
    }
  }

  #take(read: CertificateFiles | string): void {
    const isSettled = isSame(read, this.#read);
    this.#read = read;
    if (!isSettled || isSame(read, this.#judged)) return;
    this.#judged = read;
    try {
      if (typeof read === 'string') throw new DirectoryError(read);
      const next = makeCertificates(this.#options, read);
      const { validity } = next;
      if (validity.toMs <= this.#nowMs() && this.#present.validity.toMs > this.#nowMs()) {
        throw new DirectoryError('The new certificate has expired');
      }
      this.#present = next;
      this.#files = read;
      this.onChange(read);
      this.#warnedAtMs = Number.NEGATIVE_INFINITY;
      const until = new Date(validity.toMs).toISOString();
      this.#onEvent('info', 'new connections get the changed certificates', { until });
    } catch (error) {
      if (!(error instanceof DirectoryError)) throw error;
      const { message: reason } = error;
      this.#onEvent('warn', 'cannot use the changed certificates: keeping the old ones', {
        reason,
      });
    }
  }

  /** Once a day, when a certificate has less than a tenth of its time left. */
  #warnOfEnd(): void {
    const nowMs = this.#nowMs();
    if (nowMs - this.#warnedAtMs < dayMs) return;
    const { validity, authorityValidity } = this.#present;
    for (const [subject, each] of [
      ['the certificate of this server', validity],
      ['a certificate in tls-ca-cert-file', authorityValidity],
    ] as const) {
      if (each === undefined || each.toMs - nowMs > (each.toMs - each.fromMs) / 10) continue;
      const verb = each.toMs > nowMs ? 'expires soon' : 'has expired';
      this.#onEvent('warn', `${subject} ${verb}`, { until: new Date(each.toMs).toISOString() });
      this.#warnedAtMs = nowMs;
    }
  }
}

function isSame(one: CertificateFiles | string, other: CertificateFiles | string): boolean {
  if (typeof one === 'string' || typeof other === 'string') return one === other;
  return (
    one.certificate.equals(other.certificate) &&
    one.key.equals(other.key) &&
    (one.authorities === undefined || one.authorities.equals(other.authorities!))
  );
}
