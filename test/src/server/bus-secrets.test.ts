// The file of the bus secret, which changes while the server runs.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { BusSecrets } from '../../../src/server/bus-secrets.js';

describe('The bus secrets of a server', () => {
  let dir: string;
  let path: string;
  const lines: string[] = [];
  const log = {
    info: (_: object, text: string) => lines.push(text),
    warn: (_: object, text: string) => lines.push(text),
  };
  const started: BusSecrets[] = [];

  beforeEach(() => {
    dir = fs.mkdtempSync(join(os.tmpdir(), 'holt-secrets-'));
    path = join(dir, 'bus-secret');
    lines.splice(0);
  });
  afterEach(() => {
    for (const secrets of started.splice(0)) secrets.stop();
    fs.rmSync(dir, { recursive: true });
  });

  function start(busSecret: string, busSecretFile = ''): BusSecrets {
    const secrets = new BusSecrets({ dir, busSecret, busSecretFile }, log as never);
    started.push(secrets);
    return secrets;
  }

  it('are the first two lines of the file from which the secret comes', () => {
    assert.deepEqual(start('').values, ['']);
    fs.writeFileSync(path, 'one\r\n two \nthree\n');
    assert.deepEqual(start('one').values, ['one', 'two']);
    fs.writeFileSync(path, 'one\n\nthree\n');
    assert.deepEqual(start('one').values, ['one']);
    const other = join(dir, 'another');
    fs.writeFileSync(other, 'four\nfive');
    assert.deepEqual(start('four', other).values, ['four', 'five']);
  });

  it('are a single one when it comes from a variable', () => {
    fs.writeFileSync(path, 'one\ntwo\n');
    assert.deepEqual(start('given').values, ['given']);
  });

  it('follow the file, and stay as they are while it cannot be read [slow]', async () => {
    fs.writeFileSync(path, 'one\n');
    const secrets = start('one');
    const changes: (readonly string[])[] = [];
    const nextChange = async (): Promise<void> => {
      const { length } = changes;
      while (changes.length === length) await new Promise((resolve) => setTimeout(resolve, 20));
    };
    const nextLine = async (): Promise<void> => {
      const { length } = lines;
      while (lines.length === length) await new Promise((resolve) => setTimeout(resolve, 20));
    };
    secrets.watch((values) => changes.push(values));
    fs.writeFileSync(path, 'one\ntwo\n');
    await nextChange();
    fs.rmSync(path);
    await nextLine();
    fs.writeFileSync(path, '');
    await nextLine();
    fs.writeFileSync(path, 'two\none\n');
    await nextChange();
    fs.writeFileSync(path, 'two\n');
    await nextChange();
    assert.deepEqual(changes, [['one', 'two'], ['two', 'one'], ['two']]);
    assert.deepEqual(secrets.values, ['two']);
    const unreadable = 'cannot read the bus secret: keeping the previous one';
    assert.deepEqual(lines, [
      'other bus secrets are accepted',
      unreadable,
      unreadable,
      'the bus secret has changed',
      'no other bus secret is accepted',
    ]);
  });
});
