import assert from 'node:assert/strict';
import { raiseVersionArgs } from '../../../sqlite-sm/index.js';
import { redis88FixesApplyVersion } from '../apply-versions.js';
import { type ShownReply, useMachine } from '../machine-fixture.js';

const readOne = 'XGROUP CREATE x g 0; XREADGROUP GROUP g c COUNT 1 STREAMS x >';
const readAll = 'XREADGROUP GROUP g c STREAMS x >';

/** After three entries: `entries-read` and `lag` as in Redis 8.8, and as earlier versions have them. */
const cases: readonly (readonly [string, ShownReply[], ShownReply[]])[] = [
  [`${readOne}; XTRIM x MAXLEN 1; ${readAll}`, [3, 0], [2, 1]],
  [`${readOne}; XDEL x 2; ${readAll}`, [3, 0], [2, 1]],
  [`${readOne}; XTRIM x MAXLEN 1`, [1, 1], [1, 2]],
  [`${readOne}; XTRIM x MAXLEN 0`, [1, 0], [1, 2]],
  ['XGROUP CREATE x g $ ENTRIESREAD 9', [3, 0], [9, -6]],
  ['XGROUP CREATE x g 0; XGROUP SETID x g $ ENTRIESREAD 9', [3, 0], [9, -6]],
];

describe('The lag of a consumer group', () => {
  const harness = useMachine();

  function progressAfter(commands: string): ShownReply[] {
    const all = `DEL x; XADD x 1 f v; XADD x 2 f v; XADD x 3 f v; ${commands}; XINFO GROUPS x`;
    const replies = harness().runBatch(all.split('; ').map((line) => line.split(' ')));
    const [fields] = replies.at(-1) as [ShownReply[]];
    return ['entries-read', 'lag'].map((name) => fields[fields.indexOf(name) + 1]!);
  }

  for (const [commands, corrected, released] of cases) {
    it(`after ${commands}`, () => {
      harness().run(...raiseVersionArgs(redis88FixesApplyVersion - 1));
      assert.deepEqual(progressAfter(commands), released);
      harness().raiseVersion();
      assert.deepEqual(progressAfter(commands), corrected);
    });
  }
});
