import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type Client, Gate } from '../scripted-gate.js';

describe('MONITOR', () => {
  let gate: Gate;
  let client: Client;
  let monitor: Client;

  beforeEach(() => {
    gate = new Gate();
    client = gate.connect();
    monitor = gate.connect();
    assert.equal(monitor.send('MONITOR'), '+OK');
  });
  afterEach(() => {
    gate.harness.machine.close();
    removeDirectories();
  });

  /** What the monitor is shown, without times and addresses. */
  async function shown(): Promise<string> {
    await setImmediate();
    const text = monitor.take();
    const frame = /\+0\.000000 \[\d+ 127\.0\.0\.1:50000\] /g;
    assert.equal(text.split('+').length - 1, text.match(frame)?.length ?? 0, text);
    return text.replaceAll(frame, '');
  }

  it('shows what is taken: data, servers and transactions', async () => {
    client.send('SET a 1', 'GET a', 'PING', 'MULTI', 'INCR a', 'EXEC');
    assert.equal(await shown(), '"SET" "a" "1" "GET" "a" "PING" "MULTI" "INCR" "a" "EXEC"');
  });

  it('shows a command that waits once, when it is taken', async () => {
    gate.lead(undefined);
    client.send('SET a 1');
    assert.equal(await shown(), '');
    gate.lead(gate.topology.selfId);
    client.connection.resume();
    assert.equal(await shown(), '"SET" "a" "1"');
  });

  it('leaves out what is refused, what administers the server, and passwords', async () => {
    client.send('NOSUCH', 'GET', 'CONFIG GET timeout', 'AUTH secret', 'SELECT 3');
    assert.equal(await shown(), '"AUTH" "(redacted)" "SELECT" "3"');
  });

  it('shows what a script calls, behind it', async () => {
    gate.harness.raiseVersion();
    const script = `redis.call('SET',KEYS[1],ARGV[1])redis.pcall('GET')return(redis.call('TIME'))`;
    client.send(`EVAL ${script} 1 a 5`);
    gate.commit();
    await setImmediate();
    const lines = monitor.take().split('+').slice(1);
    assert.match(lines[0]!, /^0\.000000 \[0 127\.0\.0\.1:50000\] "EVAL" /);
    assert.deepEqual(lines.slice(1), [
      '0.000000 [0 lua] "SET" "a" "5" ',
      '0.000000 [0 lua] "TIME"',
    ]);
    gate.follow();
    gate.harness.run('EVAL', script, '1', 'a', '5');
    assert.equal(await shown(), '');
    gate.lead(gate.topology.selfId);
    assert.equal(monitor.send('RESET'), '+RESET');
    client.send('PING');
    assert.equal(gate.harness.machine.onScriptCall, undefined);
  });

  it('shows an EXEC that is refused', async () => {
    client.send('MULTI', 'NOSUCH', 'EXEC', 'EXEC');
    assert.equal(await shown(), '"MULTI" "EXEC"');
  });

  it('shows queued commands only when EXEC runs them', async () => {
    client.send('MULTI', 'SET a 1', 'DISCARD', 'MULTI', 'SET a 2', 'NOSUCH', 'EXEC');
    assert.equal(await shown(), '"MULTI" "DISCARD" "MULTI" "EXEC"');
    client.send('MULTI', 'SELECT 2', 'CONFIG GET timeout', 'SET a 3');
    assert.equal(await shown(), '"MULTI"');
    client.send('EXEC');
    await setImmediate();
    assert.match(
      monitor.take(),
      /^\S+ \[2 \S+ "SELECT" "2" \S+ \[2 \S+ "SET" "a" "3" \S+ \S+ \S+ "EXEC"$/,
    );
  });

  for (const isChanged of [false, true]) {
    it(`shows a transaction whose watched key ${isChanged ? 'has changed' : 'stays'}`, async () => {
      client.send('WATCH a');
      gate.confirm();
      if (isChanged) gate.harness.run('SET', 'a', '0');
      client.send('MULTI', 'SET a 1', 'EXEC');
      gate.commit();
      assert.equal(await shown(), `"WATCH" "a" "MULTI" ${isChanged ? '' : '"SET" "a" "1" '}"EXEC"`);
    });
  }

  it('writes bytes for people', async () => {
    client.send(`SET a "\\\n\x00\xff`);
    assert.equal(await shown(), '"SET" "a" "\\"\\\\\\n\\x00\\xc3\\xbf"');
  });

  it('ends with RESET, and is not for transactions', async () => {
    assert.equal(monitor.send('RESET'), '+RESET');
    client.send('PING');
    assert.equal(await shown(), '');
    client.take();
    const refused = "-ERR MONITOR isn't allowed for DENY BLOCKING client";
    assert.equal(client.send('MULTI', 'MONITOR', 'EXEC'), `+OK +QUEUED *1 ${refused}`);
  });
});
