import assert from 'node:assert/strict';
import { keyEventsOf, raiseVersionArgs } from '../../../sqlite-sm/index.js';
import { correctedApplyVersion } from '../apply-versions.js';
import { toBuffer, useMachine } from '../machine-fixture.js';

describe('Groups of consumers, for others', () => {
  const harness = useMachine();
  const run = (...args: string[]) => harness().run(...args);
  const versionOf = (name: string): unknown => {
    const { machine, nowMs } = harness();
    return (machine.readVersions(0, [toBuffer(name)], nowMs) as readonly number[])[0];
  };

  const ofGroups = [
    ['XGROUP', 'CREATE', 'x', 'g', '0'],
    ['XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', '2', 'STREAMS', 'x', '>'],
    ['XACK', 'x', 'g', '1-0'],
    ['XCLAIM', 'x', 'g', 'd', '0', '2-0'],
    ['XAUTOCLAIM', 'x', 'g', 'e', '0', '-'],
    ['XGROUP', 'SETID', 'x', 'g', '0'],
    ['XGROUP', 'DELCONSUMER', 'x', 'g', 'c'],
    ['XGROUP', 'DESTROY', 'x', 'g'],
  ];

  for (const length of [3, 1000]) {
    it(`change nothing that WATCH looks at, in a stream of ${length}`, () => {
      harness().raiseVersion();
      const ids = Array.from({ length }, (_, i) => `${i + 1}-0`);
      harness().runBatch(ids.map((id) => ['XADD', 'x', id, 'f', 'v']));
      for (const command of ofGroups) {
        const before = versionOf('x');
        assert.doesNotMatch(String(run(...command)), /^-/);
        assert.equal(versionOf('x'), before, command.join(' '));
      }
      for (const command of [
        ['XADD', 'x', '5000-0', 'f', 'v'],
        ['XDEL', 'x', '2-0'],
        ['XTRIM', 'x', 'MAXLEN', '1'],
      ]) {
        const before = versionOf('x');
        run(...command);
        assert.notEqual(versionOf('x'), before, command.join(' '));
      }
      const digest = harness().machine.digest();
      harness().reopen();
      assert.equal(harness().machine.digest(), digest);
    });
  }

  it('change the version where members of the group expect it', () => {
    run(...raiseVersionArgs(correctedApplyVersion - 1).map(String));
    run('XADD', 'x', '1-0', 'f', 'v');
    const before = versionOf('x');
    run('XGROUP', 'CREATE', 'x', 'g', '0');
    assert.notEqual(versionOf('x'), before);
  });

  it('are told of when a consumer comes for the first time, as XADD tells of a trim', () => {
    harness().raiseVersion();
    const events: string[] = [];
    harness().machine.onKeyChanges = (executed) => {
      for (const { eventClass, event } of keyEventsOf(executed)) events.push(eventClass + event);
    };
    const eventsOf = (...args: string[]): readonly string[] => {
      run(...args);
      return events.splice(0);
    };
    const read = (consumer: string) => ['XREADGROUP', 'GROUP', 'g', consumer, 'STREAMS', 'x', '>'];
    assert.deepEqual(eventsOf('XADD', 'x', 'MAXLEN', '1', '1-0', 'f', 'v'), ['nnew', 'txadd']);
    assert.deepEqual(eventsOf('XADD', 'x', 'MAXLEN', '1', '2-0', 'f', 'v'), ['txadd', 'txtrim']);
    assert.deepEqual(eventsOf('XGROUP', 'CREATE', 'x', 'g', '0'), ['txgroup-create']);
    assert.deepEqual(eventsOf(...read('c')), ['txgroup-createconsumer']);
    assert.deepEqual(eventsOf(...read('c')), []);
    const comes = ['txgroup-createconsumer'];
    assert.deepEqual(eventsOf('XCLAIM', 'x', 'g', 'd', '0', '2-0'), comes);
    assert.deepEqual(eventsOf('XAUTOCLAIM', 'x', 'g', 'e', '0', '-'), comes);
    assert.deepEqual(eventsOf('XAUTOCLAIM', 'x', 'g', 'e', '0', '-'), []);
    assert.deepEqual(eventsOf('XGROUP', 'CREATECONSUMER', 'x', 'g', 'f'), comes);
  });
});
