import assert from 'node:assert/strict';
import { SourceConnection } from '../../../../src/migration/import/source-connection.js';
import { hang, ScriptedServer } from '../../cli/scripted-server.js';

describe('A connection to a source', () => {
  let server: ScriptedServer;
  let connection: SourceConnection;
  let runId: string;
  /** The answers to the next commands other than INFO. Then they are OK. */
  let answers: (undefined | typeof hang)[];
  const open = () => SourceConnection.open(server.address, { password: 'secret' }, 0);

  beforeEach(async () => {
    server = await ScriptedServer.start();
    runId = 'one';
    answers = [];
    server.answer = ([name]) => {
      if (name === 'INFO') return `$10\r\nrun_id:${runId}\r\n`;
      return answers.length > 0 ? answers.shift() : '+OK\r\n';
    };
    connection = await open();
  });

  afterEach(async () => {
    connection.close();
    await server.stop();
  });

  it('is opened again in the same database when the server has closed it', async () => {
    await connection.pipeline([['SELECT', '3']]);
    answers = [undefined];
    assert.equal(String(await connection.pipeline([['SCAN', '7']])), 'OK');
    assert.deepEqual(server.requests.slice(-4), [
      'AUTH secret',
      'INFO server',
      'SELECT 3',
      'SCAN 7',
    ]);
  });

  it('does not continue at a server that has restarted', async () => {
    runId = 'two';
    answers = [undefined];
    await assert.rejects(connection.pipeline([['SCAN', '7']]), /it has restarted/);
  });

  it('stays closed after `close`', async () => {
    answers = [hang];
    const asked = connection.pipeline([['SCAN', '7']]);
    connection.close();
    await assert.rejects(asked, /was closed/);
  });
});
