// test/interop/sharding-check.test.ts compares each reason with a cluster of two groups.

import assert from 'node:assert/strict';
import { copiesKeys, maySpanSlots } from '../../sqlite-sm/apply/sharding-risks/commands.js';
import { prefixOf } from '../../sqlite-sm/apply/sharding-risks/risk.js';
import {
  arityFits,
  commandKeys,
  dataCommands,
  findCommand,
  readKind,
  type ShardingRisk,
  writeKind,
} from '../../sqlite-sm/internal.js';
import { silentListener } from '../../sqlite-sm/machine/listener.js';
import type { ClusterView } from '../../src/cluster/index.js';
import { divide, Placeholders } from '../../src/transactions/index.js';
import { encodeBatch, encodeTransactionRecord, toBuffer, useMachine } from './machine-fixture.js';

describe('Sharding risks', () => {
  const risks: ShardingRisk[] = [];
  const listener = { ...silentListener, onShardingRisk: (risk: ShardingRisk) => risks.push(risk) };
  const harness = useMachine({ listener });
  const script = "for i = 1, 9 do redis.call('INCR', 'jobs:secret') end";

  beforeEach(() => {
    risks.length = 0;
    harness().raiseVersion();
  });

  it('are reported once for each run of a script, also at a follower', () => {
    const name = harness().run('script|load', 'LOAD', script);
    harness().machine.apply(harness().entry(encodeBatch([['EVAL', script, '1', 'a']])), undefined);
    const reason = 'undeclared-key';
    assert.deepEqual(risks, [{ reason, kind: 'script', name, database: 0, keyPrefix: 'jobs:' }]);
  });

  it('count the keys of a transaction as declared only until it ends', () => {
    const call = encodeBatch([['EVAL', script, '1', 'a']]);
    harness().runPayload(encodeTransactionRecord([call, encodeBatch([['DEL', 'jobs:secret']])]));
    assert.equal(risks.length, 0);
    harness().runPayload(call);
    assert.equal(risks.length, 1);
  });

  it('are sampled for a frequent script, which hides no other one', () => {
    const frequent = ['EVAL', script, '1', 'a'];
    harness().runBatch([...new Array(100).fill(frequent), ['EVAL', `${script} `, '0']]);
    assert.equal(risks.length, 17);
    assert.notEqual(risks[16]!.name, risks[0]!.name);
    harness().nowMs += 100;
    harness().run(...frequent);
    assert.equal(risks.length, 18);
  });

  it('show only a short first word of a key', () => {
    const prefixes = (...keys: string[]) => keys.map((key) => prefixOf(Buffer.from(key)));
    assert.deepEqual(prefixes('session:ab:c', '{bull}:1'), ['session:', '{bull}:']);
    const hidden = prefixes('token', 'kim@example.org:x', '4f9a:x', `${'a'.repeat(17)}:`, '\x1b:');
    assert.deepEqual(new Set(hidden), new Set([undefined]));
  });

  it('agree with two-phase commit about which commands copy keys', () => {
    const view = { ownerOf: (slot: number) => ({ group: slot + 1 }) } as unknown as ClusterView;
    const forms = (
      'a b;a b 1;a 1 b 2;a b LEFT LEFT;a b LEFT LEFT 0;2 a b;2 a b LEFT;0 2 a b LEFT;2 a 1 b 2;' +
      '2 a 1 b 2 NX;a $ 1 b $ 2;a b 1 1 1 1 1;STREAMS a b 0 0;GROUP g c STREAMS a b 0 0;' +
      'a STORE b;a 0 0 1 m STORE b;a m 1 m STORE b'
    ).split(';');
    for (const { name } of dataCommands) {
      const command = findCommand(Buffer.from(name))!;
      if (/^(?:holt\||move|swapdb|sort_ro)/.test(name)) continue;
      const calls = forms
        .map((form) => [name, ...form.split(' ')].map(toBuffer))
        .filter((args) => arityFits(command, args.length))
        .filter((args) => name !== 'mset' || args.length % 2 === 1)
        .filter((args) => !/lmove/.test(name) || String(args[3]) === 'LEFT')
        .filter((args) => new Set(commandKeys(command, args).map(String)).size > 1);
      assert.equal(calls.length > 0, maySpanSlots(command), name);
      for (const args of calls) {
        const commands = [{ kind: command.isWrite ? writeKind : readKind, db: 0, args } as const];
        const { needsContents } = divide({ watched: [], commands }, view, new Placeholders())!;
        assert.equal(copiesKeys(command, args, true), needsContents, args.join(' '));
      }
    }
  });
});
