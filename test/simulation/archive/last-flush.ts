// At the end of a run, a FLUSHALL races with writes over one and several groups. The state just
// before it must have exactly the writes that it has deleted.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { type OpenSource, replayHistories } from '../../../src/backup/offline/index.js';
import { ReplayMemory } from '../../../src/backup/offline/past/memory.js';
import { openState } from '../../../src/backup/offline/past/state.js';
import { unheard } from '../../../src/backup/offline/steps.js';
import { parseUntil } from '../../../src/backup/restore/history/until.js';
import { clusterEvents, type GroupEvents } from '../../../src/cluster/index.js';
import { slotOfKey } from '../../checkers/databases.js';
import type { SimWorld } from '../../faults/sim-world.js';
import type { History } from '../history.js';
import { type Asked, ScriptedClient } from '../scripted-client.js';
import type { SimServer } from '../sim-server.js';
import type { CommittedLogs } from './committed-logs.js';

export interface LastFlushOptions {
  readonly world: SimWorld;
  readonly history: History;
  readonly servers: readonly SimServer[];
  readonly logs: CommittedLogs;
  /** As the replicas record them. */
  readonly events: readonly GroupEvents[];
  readonly scratch: string;
}

const writeCount = 12;
const answerMsMax = 10_000;

/** Returns false if the outcome of the flush is unknown, so that nothing was checked. */
export async function checkLastFlush(options: LastFlushOptions): Promise<boolean> {
  const { world, history, servers, events } = options;
  const tell = (...command: string[]): Asked => {
    const server = servers[world.integer(0, servers.length - 1)]!;
    return new ScriptedClient(0, history, server, 'proxy').tell(...command);
  };
  const answered = (all: readonly Asked[]): boolean =>
    world.run(answerMsMax, () => all.every(({ reply }) => reply !== undefined));

  answered([tell('SET', 'last-flush', 'found')]);
  const flushAt = world.integer(1, writeCount - 1);
  const writes: { keys: string[]; asked: Asked }[] = [];
  let flush: Asked | undefined;
  for (let at = 0; at < writeCount; at += 1) {
    if (at === flushAt) flush = tell('FLUSHALL');
    const keys = ['1', '2', '3'].slice(world.integer(0, 2)).map((tag) => `{${tag}}last-${at}`);
    writes.push({ keys, asked: tell('MSET', ...keys.flatMap((key) => [key, 'x'])) });
    world.run(world.random());
  }
  answered([flush!, ...writes.map(({ asked }) => asked)]);
  const keys = writes.flatMap(({ keys, asked }) => (asked.reply === 'OK' ? keys : []));
  const present = tell('MGET', 'last-flush', ...keys);
  if (!answered([present]) || flush!.reply !== 'OK' || !Array.isArray(present.reply)) return false;
  const values = present.reply.slice(1);

  const restored = await keysBefore(options, parseUntil('before:last')(0, clusterEvents(events)));
  assert.deepEqual(
    keys.filter(restored),
    keys.filter((_, at) => values[at] === null),
    'The state before the FLUSHALL does not have exactly the keys that it has deleted',
  );
  return true;

  async function keysBefore(
    { logs, scratch }: LastFlushOptions,
    bound: Parameters<typeof replayHistories>[1],
  ): Promise<(key: string) => boolean> {
    const histories = logs.groups.map((group) => {
      return { group, events: [], open: async () => sourceOf(logs, group) };
    });
    const replay = { isComplete: true, scratch: () => scratch, progress: unheard };
    const moment = await replayHistories(histories, bound, replay);
    assert(moment.lacksKeys !== true, moment.warnings.join('; '));
    const found = new Set<string>();
    for (const { files } of moment.groups) {
      const directory = fs.mkdtempSync(join(scratch, 'state-'));
      const machine = openState(directory, files, unheard, new ReplayMemory());
      for (const key of keys.filter((each) => machine.ownsSlot(slotOfKey(each)))) {
        const exists = [Buffer.from('EXISTS'), Buffer.from(key)];
        if (machine.reader.read(0, exists, machine.lastStamp) === 1) found.add(key);
      }
      machine.close();
    }
    return (key) => found.has(key);
  }
}

function sourceOf(logs: CommittedLogs, group: number): OpenSource {
  const all = logs.of(group);
  const log = {
    baseIndex: 0,
    lastIndex: all.length,
    termAt: (index: number) => all[index - 1]?.term,
    entries: (first: number) => all.slice(first - 1),
  };
  return { group, title: 'the log', snapshots: [], log, close() {} } as unknown as OpenSource;
}
