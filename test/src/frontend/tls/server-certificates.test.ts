import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import tls from 'node:tls';
import type { CertificateOptions } from '../../../../src/frontend/tls/certificates.js';
import { ServerCertificates } from '../../../../src/frontend/tls/server-certificates.js';
import { makeAuthority, makeCertificate, type TestCertificate } from '../../../certificates.js';
import { eventually } from '../../../interop/eventually.js';

const dayMs = 24 * 60 * 60 * 1000;
const readPeriodMs = 20;

/** The same certificate, but it ends in the 99th month. */
function withoutEnd(pem: string): string {
  const bytes = Buffer.from(pem.replace(/-----.*?-----/g, ''), 'base64');
  const time = Buffer.from([0x17, 13]);
  const end = bytes.indexOf(time, bytes.indexOf(time) + 1);
  bytes.write('99', end + time.length + 2);
  return pem.replace(/(?<=CERTIFICATE-----\n)[^-]+/, `${bytes.toString('base64')}\n`);
}

describe('The certificates of a server', () => {
  let directory: string;
  let authority: TestCertificate;
  let server: TestCertificate;
  let other: TestCertificate;
  let opened: ServerCertificates | undefined;
  let events: { readonly text: string; readonly fields: object }[];

  before(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-certificates-'));
    authority = makeAuthority(directory, 'authority');
    server = makeCertificate(directory, 'server', { name: 'server', by: authority, days: 30 });
    other = makeCertificate(directory, 'other', { name: 'other', by: authority, days: 60 });
  });
  after(() => fs.rmSync(directory, { recursive: true }));
  beforeEach(() => {
    events = [];
  });
  afterEach(() => opened?.stop());

  function options(given: Partial<CertificateOptions> = {}): CertificateOptions {
    return {
      tlsCertFile: server.cert,
      tlsKeyFile: server.key,
      tlsKeyFilePass: '',
      tlsCaCertFile: '',
      tlsProtocols: 'TLSv1.2 TLSv1.3',
      tlsCiphers: '',
      tlsCiphersuites: '',
      ...given,
    };
  }

  function open(given: Partial<CertificateOptions> = {}, nowMs = Date.now): ServerCertificates {
    const onEvent = (_level: string, text: string, fields: object): void => {
      events.push({ text, fields });
    };
    opened = ServerCertificates.open(options(given), onEvent, nowMs, readPeriodMs);
    return opened!;
  }

  const daysLeft = (certificates: ServerCertificates): number =>
    Math.round((certificates.present.validity.toMs - Date.now()) / dayMs);

  it('say at the start what is wrong with a file, and with which', () => {
    const file = (name: string, text: string): string => {
      const path = join(directory, name);
      fs.writeFileSync(path, text);
      return path;
    };
    const locked = join(directory, 'locked.key');
    const [from, to] = [
      ['-in', server.key],
      ['-out', locked],
    ];
    const encrypt = ['-topk8', '-v2', 'aes-256-cbc', '-passout', 'pass:secret'];
    execFileSync('openssl', ['pkcs8', ...from!, ...to!, ...encrypt], { stdio: 'pipe' });
    const torn = fs.readFileSync(server.cert, 'utf8').replace(/\n.{20}/, '\n');
    const odd = withoutEnd(fs.readFileSync(server.cert, 'utf8'));
    const cases: [Partial<CertificateOptions>, RegExp][] = [
      [{ tlsKeyFile: '' }, /^Option tls-key-file is missing next to tls-cert-file$/],
      [{ tlsCertFile: '' }, /^Option tls-cert-file is missing next to tls-key-file$/],
      [{ tlsCertFile: '/nonexistent' }, /^Cannot read "\/nonexistent": ENOENT/],
      [{ tlsCertFile: server.key }, /^There is no certificate \(PEM\) in tls-cert-file ".*server/],
      [{ tlsCertFile: file('torn', torn) }, /^Cannot read a certificate in tls-cert-file ".*torn"/],
      [{ tlsCertFile: file('odd', odd) }, /^A certificate in tls-cert-file ".*odd" has no dates/],
      [{ tlsKeyFile: file('empty', '') }, /^Cannot read the key in tls-key-file ".*empty"/],
      [{ tlsKeyFile: other.key }, /other\.key" does not match the certificate in .*server\.crt"$/],
      [{ tlsKeyFile: locked }, /locked\.key": it is encrypted. Give its password by HOLT_TLS_KEY/],
      [{ tlsKeyFile: locked, tlsKeyFilePass: 'wrong' }, /^Cannot read the key in .*locked\.key"/],
      [{ tlsCaCertFile: server.key }, /^There is no certificate \(PEM\) in tls-ca-cert-file/],
      [{ tlsProtocols: 'TLSv1.1' }, /^Option tls-protocols is "TLSv1\.1", expected TLSv1\.2 TLS/],
      [{ tlsProtocols: '' }, /^Option tls-protocols is "", expected/],
      [{ tlsCiphers: 'FOO' }, /^Cannot use the certificate for TLS with the ciphers FOO: /],
    ];
    for (const [given, message] of cases) {
      assert.throws(() => open(given), { name: 'DirectoryError', message }, String(message));
    }
    assert.equal(daysLeft(open({ tlsKeyFile: locked, tlsKeyFilePass: 'secret' })), 30);
    assert.equal(open({ tlsCertFile: '', tlsKeyFile: '' }), undefined);
  });

  /** The cipher that a client of each version gets; undefined when it is refused. */
  async function ciphersWith(given: Partial<CertificateOptions>): Promise<(string | undefined)[]> {
    opened?.stop();
    const secureContext = open(given).present.context;
    const listener = net.createServer((socket) => {
      const secure = new tls.TLSSocket(socket, { isServer: true, secureContext });
      secure.on('error', () => secure.destroy()).resume();
    });
    await once(listener.listen(0, '127.0.0.1'), 'listening');
    const { port } = listener.address() as net.AddressInfo;
    const ciphers = (['TLSv1.2', 'TLSv1.3'] as const).map(async (version) => {
      const only = { minVersion: version, maxVersion: version, rejectUnauthorized: false };
      const client = tls.connect({ host: '127.0.0.1', port, ...only });
      const isAccepted = await once(client, 'secureConnect').then(Boolean, () => false);
      const cipher = isAccepted ? client.getCipher().name : undefined;
      client.destroy();
      return cipher;
    });
    return Promise.all(ciphers).finally(() => listener.close());
  }

  it('ciphers for one version of TLS leave the other version as it is', async () => {
    const [default12, default13] = await ciphersWith({});
    assert(default12 !== undefined && default13 !== undefined);
    const tlsCiphers = 'ECDHE-ECDSA-CHACHA20-POLY1305';
    const tlsCiphersuites = 'TLS_CHACHA20_POLY1305_SHA256';
    for (const [given, expected] of [
      [{ tlsCiphersuites }, [default12, tlsCiphersuites]],
      [{ tlsCiphers }, [tlsCiphers, default13]],
      [{ tlsCiphers, tlsCiphersuites }, [tlsCiphers, tlsCiphersuites]],
      [{ tlsCiphersuites, tlsProtocols: 'TLSv1.2' }, [default12, undefined]],
      [{ tlsCiphers, tlsProtocols: 'TLSv1.3' }, [undefined, default13]],
    ] as const) {
      assert.deepEqual(await ciphersWith(given), expected, JSON.stringify(given));
    }
  });

  it('follow a symbolic link that is changed, as Kubernetes does', async () => {
    const volume = fs.mkdtempSync(join(directory, 'volume-'));
    const publish = (name: string, { cert, key }: TestCertificate): void => {
      fs.mkdirSync(join(volume, name));
      fs.copyFileSync(cert, join(volume, name, 'tls.crt'));
      fs.copyFileSync(key, join(volume, name, 'tls.key'));
      fs.symlinkSync(name, join(volume, 'next'));
      fs.renameSync(join(volume, 'next'), join(volume, 'data'));
    };
    publish('first', server);
    for (const file of ['tls.crt', 'tls.key']) fs.symlinkSync(`data/${file}`, join(volume, file));
    const paths = { tlsCertFile: join(volume, 'tls.crt'), tlsKeyFile: join(volume, 'tls.key') };
    const certificates = open(paths);
    assert.equal(daysLeft(certificates), 30);
    publish('second', other);
    await eventually('the new certificate', () => daysLeft(certificates) === 60);
    assert.deepEqual(
      events.map(({ text }) => text),
      ['new connections get the changed certificates'],
    );
  });

  it('go on when files change for the worse, and say so once for each change', async () => {
    const own = fs.mkdtempSync(join(directory, 'own-'));
    const cert = join(own, 'cert');
    const key = join(own, 'key');
    fs.copyFileSync(server.cert, cert);
    fs.copyFileSync(server.key, key);
    const expired = makeCertificate(own, 'old', { name: 'old', by: authority, days: -1 });
    const certificates = open({ tlsCertFile: cert, tlsKeyFile: key });
    const { present } = certificates;
    const steps: [() => void, RegExp][] = [
      [() => fs.copyFileSync(other.cert, cert), /does not match/],
      [() => fs.writeFileSync(cert, 'rubbish'), /There is no certificate/],
      [() => fs.rmSync(cert), /ENOENT/],
      [
        () => {
          fs.copyFileSync(expired.cert, cert);
          fs.copyFileSync(expired.key, key);
        },
        /has expired/,
      ],
    ];
    for (const [at, [change, reason]] of steps.entries()) {
      change();
      await eventually(`a complaint: ${reason}`, () => events.length === at + 1);
      assert.match(JSON.stringify(events.at(-1)!.fields), reason);
      assert.equal(certificates.present, present);
      // Several readings later it has not been said again.
      await new Promise((resolve) => setTimeout(resolve, readPeriodMs * 5));
      assert.equal(events.length, at + 1);
    }
    fs.copyFileSync(other.cert, cert);
    fs.copyFileSync(other.key, key);
    await eventually('the right files', () => daysLeft(certificates) === 60);
  });

  it('warn each day when a tenth of their time is left', async () => {
    let nowMs = Date.now();
    open({ tlsCaCertFile: authority.cert }, () => nowMs);
    const readings = () => new Promise((resolve) => setTimeout(resolve, readPeriodMs * 5));
    nowMs += 26 * dayMs;
    await readings();
    assert.deepEqual(events, []);
    nowMs += 1.5 * dayMs;
    await eventually('warnings', () => events.length === 2);
    await readings();
    nowMs += 5 * dayMs;
    await eventually('more warnings', () => events.length === 4);
    assert.deepEqual(
      events.map(({ text }) => text),
      [
        'the certificate of this server expires soon',
        'a certificate in tls-ca-cert-file expires soon',
        'the certificate of this server has expired',
        'a certificate in tls-ca-cert-file has expired',
      ],
    );
  });
});
