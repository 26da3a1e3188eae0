import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import {
  checkIsUnused,
  checkObjects,
  decryptor,
  downloadBackup,
  encryptor,
  openBackup,
  uploadBackup,
} from '../../../../src/backup/remote/index.js';
import { filesOf } from '../../../../src/backup/schedule/index.js';
import { resolveOptions } from '../../../../src/config/resolve-options.js';
import { lacksKeyFile } from '../../../../src/options/index.js';
import { ServerBackups } from '../../../../src/server/server-backups.js';
import { makeDirectory, removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { MemoryStore } from '../../object-store/memory-store.js';

describe('A backup in a bucket', () => {
  const data = Buffer.from(randomBytes(100_000).toString('hex'));
  let store: MemoryStore;
  let privateKey: string;
  let publicKey: string;

  before(async () => {
    privateKey = await generateX25519Identity();
    publicKey = await identityToRecipient(privateKey);
  });
  beforeEach(() => {
    store = new MemoryStore();
  });
  afterEach(() => removeDirectories());

  function upload(keys: string[] = [], bytes = data): Promise<void> {
    const directory = makeDirectory();
    fs.mkdirSync(join(directory, 'group-1'));
    fs.writeFileSync(join(directory, 'group-1/data.db'), bytes);
    fs.writeFileSync(join(directory, 'users.json'), '');
    const files = filesOf(directory);
    return uploadBackup(store, 'a/b/', {
      directory,
      files,
      clusterId: 'c',
      encrypt: encryptor(keys),
    });
  }

  async function download(key = privateKey, directory = makeDirectory()): Promise<Buffer> {
    await downloadBackup(await openBackup(store, 'a/b/'), directory, decryptor(key), () => {});
    return fs.readFileSync(join(directory, 'group-1/data.db'));
  }

  const object = (pattern: RegExp) => store.objects.get(store.keys(pattern)[0]!)!;

  for (const isEncrypted of [false, true]) {
    it(`shows a changed, short or missing object${isEncrypted ? ', if encrypted' : ''}`, async () => {
      await upload(isEncrypted ? [publicKey] : []);
      assert.deepEqual(await download(), data);
      const stored = object(/data\.db/);
      assert(stored.bytes.length < 0.7 * data.length);
      // gzip ignores byte 5, and byte 90 is in age's wrapped key.
      for (const at of [0, 5, 90, 5000, stored.bytes.length - 1]) {
        stored.bytes[at]! ^= 1;
        await assert.rejects(download(), { code: 'damaged' });
        await assert.rejects(
          checkObjects(await openBackup(store, 'a/b/'), () => {}),
          /checksum/,
        );
        stored.bytes[at]! ^= 1;
      }
      stored.bytes = stored.bytes.subarray(0, 100);
      await assert.rejects(download(), { code: 'damaged', message: /has 100 bytes/ });
      store.objects.delete(store.keys(/data\.db/)[0]!);
      await assert.rejects(download(), { code: 'damaged', message: /is missing/ });
    });
  }

  it('is not called damaged when a schedule deletes it while it is read', async () => {
    await upload([]);
    store.before = (operation, key) => {
      if (operation === 'get' && /data\.db/.test(key)) store.objects.clear();
    };
    await assert.rejects(download(), { code: 'missing', message: /deleted while it was read/ });
  });

  it('needs a key with which Holt can decrypt, though a server starts without', async () => {
    const token = 'age1tag1qt8lw0ual6avlwmwatk888yqnmdamm7xfd0wak53ut6elz5c4swx2yqdj4e';
    assert.deepEqual(
      [[], [token], [token, publicKey], ['age1pq1qqq'], ['age1tagpq1qqq']].map(lacksKeyFile),
      [false, true, false, false, true],
    );
    const errors: string[] = [];
    const log = { info() {}, warn() {}, error: (text: unknown) => errors.push(String(text)) };
    const given = { dir: makeDirectory(), archive: 's3://bucket', 'backup-encrypt-to': token };
    await ServerBackups.open(resolveOptions(given, {}), 'c', log as never);
    assert.match(errors.join(), /cannot be restored.*age-keygen/);
  });

  it('opens with each of its keys, and with no other', async () => {
    const [second, other] = [await generateX25519Identity(), await generateX25519Identity()];
    await upload([publicKey, await identityToRecipient(second)]);
    assert.deepEqual(await download(`# created: today\r\n${other}\r\n${second}\r\n`), data);
    await assert.rejects(download(other), { code: 'failed', message: /for another key/ });
  });

  it('never quotes a private key or a password that is in the wrong place', async () => {
    const options = (given: object) => resolveOptions({ dir: makeDirectory(), ...given }, {});
    const log = { info() {}, warn() {}, error() {} };
    const start = (given: object) => ServerBackups.open(options(given), 'c', log);
    for (const misuse of [
      () => encryptor([privateKey]),
      () => decryptor(`${privateKey}Q`),
      () => start({ 'backup-dir': 's3://bucket', 'backup-encrypt-to': privateKey }),
    ]) {
      await assert.rejects(
        async () => misuse(),
        ({ message }: Error) => /age p/.test(message) && !/secret/i.test(message),
      );
    }
    for (const address of [
      's3://id:sec/ret@bucket/x',
      's3://bucket/x?key=secret',
      's3://id:secret',
    ]) {
      assert.doesNotMatch(options({ 'backup-dir': address }).backupDir, /sec|ret/);
    }
    await assert.rejects(
      start({ 'backup-dir': '/mnt', 'backup-encrypt-to': publicKey }),
      /needs s3/,
    );
  });

  it('writes nothing for a manifest with unsafe names or wrong contents', async () => {
    await upload();
    const stored = object(/holt-backup/);
    const manifest = JSON.parse(String(stored.bytes));
    const [first, second] = manifest.files;
    const parent = makeDirectory();
    const refused = async (changes: object, message: RegExp): Promise<void> => {
      stored.bytes = Buffer.from(JSON.stringify({ ...manifest, ...changes }));
      await assert.rejects(download(privateKey, join(parent, 'target')), message);
    };
    for (const path of [
      '../x',
      'a/../../x',
      join(parent, 'x'),
      '..\\x',
      '',
      'a\0',
      7,
      second.path,
    ]) {
      await refused({ files: [{ ...first, path }, second] }, /not a valid manifest/);
    }
    for (const changes of [{ folder: '../c' }, { files: [null] }, { files: [] }, { format: 'x' }]) {
      await refused(changes, /not a valid manifest/);
    }
    await refused({ format: 2 }, /newer release/);
    await refused({ files: [first] }, /users\.json\.gz" is not in the manifest/);
    assert.deepEqual(fs.readdirSync(parent), []);
    await refused({ files: [{ ...first, byteLength: 10 }, second] }, /does not have the size/);
    assert(fs.statSync(join(parent, 'target', first.path)).size <= 10);
  });

  it('is not changed by a second upload to its path', async () => {
    await upload();
    await assert.rejects(checkIsUnused(store, 'a/b/'), /nothing is overwritten/);
    await assert.rejects(upload([], Buffer.from('other')), { code: 'exists' });
    assert.deepEqual(await download(), data);
  });

  it('gets no manifest if an object was lost, and keeps its objects if a response was', async () => {
    store.before = (operation) => operation === 'list' && store.objects.delete(store.keys()[0]!);
    await assert.rejects(upload(), /lost or changed/);
    assert.deepEqual(store.keys(), []);
    store.before = (operation, key) =>
      assert(operation !== 'acknowledge' || !/holt-/.test(key), 'reset');
    await assert.rejects(upload(), /reset/);
    assert.deepEqual(await download(), data);
  });

  it('says what is at a path without a manifest', async () => {
    await upload();
    await assert.rejects(openBackup(store, 'a/'), /choose one.*\n {2}memory:a\/b$/);
    await assert.rejects(openBackup(store, 'x/'), /nothing is there/);
    store.objects.delete('a/b/holt-backup.json');
    await assert.rejects(download(), /upload has not finished/);
  });

  it('has no code in the bundles of a server', () => {
    const bundles = join(import.meta.dirname, '../../../../bundles');
    const all = fs.readdirSync(bundles);
    const textOf = (name: string) => fs.readFileSync(join(bundles, name), 'latin1');
    // Commands load this chunk to read an archive, and nothing else may refer to it.
    const chunk = /import\("\.\/([\w.]+)"\)\)\.ArchiveReader/.exec(textOf('main.js'))![1]!;
    assert.equal(all.map(textOf).join().split(chunk).length - 1, 1);
    const names = all.filter((name) =>
      /S3Client|age-encryption\.org|ObjectStoreError/.test(textOf(name)),
    );
    assert.deepEqual(names.sort(), ['age.cjs', 's3.cjs', chunk].sort());
  });
});
