import assert from 'node:assert/strict';
import { bootId } from '../../../src/disk/boot-id.js';
import {
  clientsMaxOf,
  type MemorySources,
  memoryBytes,
  residentBytes,
} from '../../../src/server/process-facts.js';

const hidden = (): never => {
  throw new Error('ENOENT: no such file or directory');
};

/** A process with 30 MiB, 10 of them mapped files; once it had 50. */
const sources: MemorySources = {
  status: () => 'Name:\tnode\nVmRSS:\t   30720 kB\nRssAnon:\t   20480 kB\nRssFile:\t   10240 kB\n',
  residentBytes: () => 30 * 1024 * 1024,
  peakBytes: () => 50 * 1024 * 1024,
};

describe('What a process knows of itself', () => {
  it('has memory without mapped files where the system tells it', () => {
    assert.equal(memoryBytes(sources), 20 * 1024 * 1024);
  });

  it('has resident memory where /proc/self/status lacks the line, is empty or is missing', () => {
    for (const status of [() => 'Name:\tnode\nVmRSS:\t30720 kB\n', () => '', hidden]) {
      assert.equal(memoryBytes({ ...sources, status }), 30 * 1024 * 1024);
    }
  });

  it('has the peak where nothing of /proc is there', () => {
    const bare = { ...sources, status: hidden, residentBytes: hidden };
    assert.equal(memoryBytes(bare), 50 * 1024 * 1024);
    assert.equal(residentBytes(bare), 50 * 1024 * 1024);
  });
});

describe('The most clients', () => {
  it('fit the limit of open files, beside what the server opens itself', () => {
    assert.equal(clientsMaxOf(512, 3), 328);
    assert.equal(clientsMaxOf(1_048_576, 3), 1_048_392);
    assert.equal(clientsMaxOf(Number.POSITIVE_INFINITY, 3), Number.POSITIVE_INFINITY);
    assert.equal(clientsMaxOf(128, 3), 32, 'there are some in any case');
  });
});

describe('The id of a boot', () => {
  it('is what the system says', () => {
    assert.equal(
      bootId(() => '5f0c\n'),
      '5f0c',
    );
  });

  it('is another one each time where the system says nothing, so that no old file is trusted', () => {
    for (const read of [() => '', () => '\n', hidden]) assert.notEqual(bootId(read), bootId(read));
  });
});
