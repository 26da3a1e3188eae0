// Some hundred of the commands that `npm run extremes` sends for as long as it is told.

import assert from 'node:assert/strict';
import { briefInputs, inputs } from '../extremes/inputs.js';
import { ExtremesRun } from '../extremes/run.js';
import { operations } from '../extremes/standing.js';

/** They need much to succeed, and showed the most. */
const demanding = ['xclaim', 'xautoclaim', 'xgroup|create', 'fcall', 'restore', 'zmpop'];

/** One of each kind that takes longer. */
const longer = [
  'five thousand endless scripts, over two groups',
  'a name of a megabyte a thousand times, over two groups',
].map((wanted) => inputs.find(({ name }) => name === wanted)!);
const chosen = [...briefInputs, ...longer];

describe('Commands with extreme arguments', function () {
  this.timeout(600_000);

  it('are answered while others are served, and leave all replicas the same', async () => {
    const tally = await ExtremesRun.run({
      seed: 1,
      groupCount: 3,
      inputs: chosen,
      goesOn: (steps) => steps < 800,
      tell: () => {},
      // Six rounds: one for each operation, and the last.
      stepsPerRound: 125,
      inputsPerRound: Math.ceil(chosen.length / 6),
    });
    for (const name of demanding) {
      assert(tally.succeeded(name) > 3, `${name}: ${tally.lines.join('\n')}`);
    }
    for (const { name } of chosen) assert(tally.took(name) > 0, name);
    for (const [name] of operations) assert(tally.operated(name) > 0, name);
  });
});
