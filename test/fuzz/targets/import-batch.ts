// The records of HOLT IMPORT-APPLY: commands of all families with extreme arguments, also damaged.
// They run with the clock at 0, which no other command meets.
//
// Checked: nothing throws, a refused batch changes nothing, and the state survives a restart.

import assert from 'node:assert/strict';
import { ExtremeCommands } from '../../extremes/commands.js';
import { makePayloads, type Payloads } from '../../extremes/payloads.js';
import { encodeBatch, MachineHarness, removeDirectories } from '../../sqlite-sm/machine-fixture.js';
import { mutated, type Random } from '../mutate.js';
import type { FuzzTarget, Verdict } from '../target.js';

const batchCount = 60;
let payloads: Payloads | undefined;

/** Several batches, each after its length. */
function make(random: Random): Buffer {
  payloads ??= makePayloads();
  const commands = new ExtremeCommands(random, payloads);
  const batches = Array.from({ length: batchCount }, () => {
    const valid = encodeBatch(
      commands.some({ tags: ['{a}'], areLong: false }).map((it) => [...it]),
    );
    const batch = random() < 0.9 ? valid : mutated(random, valid);
    const length = Buffer.alloc(4);
    length.writeUInt32LE(batch.length);
    return [length, batch];
  });
  return Buffer.concat(batches.flat());
}

function check(input: Buffer): Verdict {
  const failures: unknown[] = [];
  const harness = new MachineHarness({ onCommandFailure: (error) => failures.push(error) });
  try {
    harness.raiseVersion();
    harness.run('holt|import-own', '', 'k', '', 'me', '');
    let digest = harness.machine.digest();
    let reply: unknown;
    for (let at = 0, number = 1; at < input.length; number++) {
      const batch = input.subarray(at + 4, at + 4 + input.readUInt32LE(at));
      at += 4 + batch.length;
      reply = harness.run('holt|import-apply', '', 'me', `${number}`, '', batch, 'k');
      if (reply !== '+OK') assert.equal(harness.machine.digest(), digest, String(reply));
      else digest = harness.machine.digest();
    }
    assert.deepEqual(failures, []);
    harness.reopen();
    assert.equal(harness.machine.digest(), digest);
    return reply === '+OK' ? 'accepted' : 'refused';
  } finally {
    harness.machine.close();
    removeDirectories();
  }
}

export const importBatch: FuzzTarget = {
  name: 'import-batch',
  runsInTest: 30,
  memoryBytesMax: 2 * 1024 * 1024 * 1024,
  make,
  check,
};
