import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { onlyTls } from '../../../src/client/index.js';
import { accessHint, accessOf } from '../../../src/tooling/access.js';

const names = ['HOLT_TLS', 'HOLT_TLS_CA_CERT_FILE', 'HOLT_TLS_CERT_FILE', 'HOLT_TLS_KEY_FILE'];

describe('The access of the holt program', () => {
  const before = names.map((name) => [name, process.env[name]] as const);
  let file: string;

  beforeEach(() => {
    file = join(fs.mkdtempSync(join(os.tmpdir(), 'holt-access-')), 'file');
    fs.writeFileSync(file, 'contents');
    for (const name of names) delete process.env[name];
  });
  afterEach(() => {
    fs.rmSync(join(file, '..'), { recursive: true });
    for (const [name, value] of before) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
  });

  it('takes an empty variable for a file that there is not, as a server does', () => {
    Object.assign(process.env, {
      HOLT_TLS: 'required',
      HOLT_TLS_CA_CERT_FILE: file,
      HOLT_TLS_CERT_FILE: '',
      HOLT_TLS_KEY_FILE: '',
    });
    assert.deepEqual(accessOf({}).tls, { ca: Buffer.from('contents') });
  });

  it('has a certificate only together with its key', () => {
    const tls = { cert: Buffer.from('contents'), key: Buffer.from('contents') };
    assert.deepEqual(accessOf({ cert: file, key: file }).tls, tls);
    for (const one of [{ cert: file }, { key: file }]) {
      assert.throws(() => accessOf(one), /--cert and --key/);
    }
  });

  it('is refused with the name of the option that is missing', () => {
    const cases = [
      ['NOAUTH Authentication required.', "--password-file with Holt's"],
      ['WRONGPASS invalid username-password pair', "--user and --password-file with Holt's"],
      [onlyTls, '--tls'],
      ['this server wants a client certificate', '--cert and --key'],
      ['no answer from a:1: self-signed certificate in certificate chain', '--cacert'],
      ['no answer from a:1: unable to verify the first certificate', '--cacert'],
    ] as const;
    for (const [message, option] of cases) {
      assert(accessHint(message).startsWith(` (use ${option}`), message);
    }
    for (const message of [
      'no answer from a:1: connect ECONNREFUSED',
      "the client's certificate is not accepted: self-signed certificate",
    ]) {
      assert.equal(accessHint(message), '');
    }
  });
});
