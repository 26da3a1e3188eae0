import assert from 'node:assert/strict';
import { Source } from '../../../../src/migration/import/source.js';
import { addressText } from '../../../../src/options/index.js';
import { accessHint } from '../../../../src/tooling/access.js';
import { ScriptedServer } from '../../cli/scripted-server.js';

describe('The password of a source', () => {
  it('gets a hint when it breaks the URL, and is not printed', () => {
    for (const password of ['se#cret', '12#cret', 'se/cret', 'se@x?cret']) {
      assert.throws(
        () => new Source(`redis://user:${password}@host`, {}),
        ({ message }: Error) => message.includes('# as %23') && !message.includes('cret'),
        password,
      );
    }
    assert.equal(new Source('redis://:se%23%40cret@host', {}).access.password, 'se#@cret');
  });

  it("is not confused with Holt's when it is missing", async () => {
    const server = await ScriptedServer.start();
    server.answer = () => '-NOAUTH Authentication required.\r\n';
    const source = new Source(`redis://${addressText(server.address)}`, {});
    try {
      await assert.rejects(source.connect(), ({ message }: Error) => {
        assert.match(message, /^the source .* NOAUTH .*--source-password-file/);
        return accessHint(message) === '';
      });
    } finally {
      source.close();
      await server.stop();
    }
  });
});
