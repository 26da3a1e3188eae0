import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { nodeFiles } from '../../../../raft/index.js';
import type { RecordPlace } from '../../../../sqlite-sm/index.js';
import type { ClusterMap } from '../../../../src/cluster/cluster-map.js';
import { LeftOut, readLeftOut } from '../../../../src/group/recovery/left-out.js';

const first = { index: 5, position: 1 };
const second = { index: 8, position: 0 };

function mapWith(...leftOut: RecordPlace[]): ClusterMap {
  const groups = [
    { group: 1, slots: [], replicas: [], leftOut: [{ index: 1, position: 0 }] },
    { group: 2, slots: [], replicas: [], leftOut },
  ];
  return { clusterId: 'c', revision: 1, servers: [], groups };
}

describe('Records that operators have left out', () => {
  let directory: string;
  let told: (readonly RecordPlace[])[];
  let released: number[];
  let errors: string[];
  let missed: RecordPlace[];
  let held: RecordPlace | undefined;

  beforeEach(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-left-out-'));
    [told, released, errors, missed] = [[], [], [], []];
    held = undefined;
  });
  afterEach(() => fs.rmSync(directory, { recursive: true }));

  function open(): LeftOut {
    return new LeftOut({
      files: nodeFiles,
      directory,
      group: 2,
      machine: {
        leaveOut: (records) => {
          assert.deepEqual(records, readLeftOut(nodeFiles, directory), 'It is durable before');
          told.push(records);
        },
        get missedRecords() {
          return missed;
        },
      },
      held: () => held,
      release: (index) => released.push(index),
      onEvent: (level, _fields, text) => {
        if (level === 'error') errors.push(text);
      },
    });
  }

  it('are known at the next start, also with an older map', () => {
    const leftOut = open();
    leftOut.onMap(mapWith());
    assert.deepEqual(told, [[]]);
    leftOut.onMap(mapWith(first));
    leftOut.onMap(mapWith(first));
    leftOut.onMap(mapWith(first, second));
    assert.deepEqual(told, [[], [first], [first, second]]);
    assert.deepEqual(released, [5, 8]);
    told = [];
    open().onMap(mapWith(first));
    assert.deepEqual(told, [[first, second]]);
    assert.deepEqual(errors, []);
  });

  it('are not waited for at the next start, if the replica did not come to apply them', () => {
    open().onMap(mapWith(first, second));
    released = [];
    held = second;
    open().onMap(mapWith(first, second));
    assert.deepEqual(released, [second.index]);
    // Another record of the entry is a matter of its own.
    held = { ...second, position: 1 };
    open().onMap(mapWith(first, second));
    assert.deepEqual(released, [second.index]);
  });

  it('are reported when this replica has executed them', () => {
    missed = [first];
    open().onMap(mapWith(first));
    assert.equal(errors.length, 1);
  });
});
