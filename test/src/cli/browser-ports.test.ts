import assert from 'node:assert/strict';
import { blockedPortWarning } from '../../../src/cli/browser-ports.js';

describe('An HTTP port', () => {
  it('gets a warning if browsers block it', () => {
    assert.match(blockedPortWarning(6000)!, /port 6000.*--http-port/);
    assert.equal(blockedPortWarning(8379), undefined);
  });
});
