// Steps of a move on their way to a leader that may be of an earlier release.

import assert from 'node:assert/strict';
import type { Reply } from '../../../resp/index.js';
import { correctedApplyVersion, slotMoveArgs } from '../../../sqlite-sm/index.js';
import type { ClusterView, PlacedReplica } from '../../../src/cluster/index.js';
import { FrameReader } from '../../../src/link/frame-reader.js';
import { numberedFrames } from '../../../src/link/frames.js';
import { GroupCommands } from '../../../src/link/group-commands.js';
import { frameKind, openedFrame } from '../../../src/link/messages.js';

describe('The steps of a move', () => {
  const id = Buffer.alloc(16);
  const turnEnds: (() => void)[] = [];
  let sentBytes = 0;

  /** To a leader that says that it knows commands up to this version, and answers none. */
  function commandsTo(knownVersion: number): GroupCommands {
    sentBytes = 0;
    let onData = (_chunk: Buffer): void => {};
    const reader = new FrameReader(numberedFrames);
    const leader = { replicaId: 'a1'.repeat(20), serverNumber: 1 } as PlacedReplica;
    const view = { group: () => undefined, leaderOf: () => leader, termOf: () => 1 };
    const commands = new GroupCommands({
      group: 1,
      view: view as unknown as ClusterView,
      connect: (_replica, done) =>
        done(undefined, {
          write: (buffers) => {
            reader.feed(Buffer.concat(buffers), ({ kind, body }) => {
              if (kind === frameKind.command) sentBytes += body.length;
              if (kind === frameKind.open) onData(openedFrame(1, 0, new Map(), knownVersion));
            });
          },
          onData: (callback) => {
            onData = callback;
          },
          onClose: () => {},
          destroy: () => {},
        }),
      incarnation: id,
      server: id,
      monotonicMs: () => 0,
      settings: { electionHoldMs: 1500, slowlogLogSlowerThan: -1 },
      timers: { atTurnEnd: (callback) => turnEnds.push(callback), every: () => () => {} },
      onEvent: () => {},
    });
    commands.send(slotMoveArgs.purge(), () => {});
    endTurn();
    return commands;
  }

  function endTurn(): void {
    for (const callback of turnEnds.splice(0)) callback();
  }

  const long = Buffer.alloc(66 * 1024 * 1024);
  for (const [title, args] of [
    ['parts of strings', slotMoveArgs.takeParts(1, 1, Buffer.alloc(10))],
    ['records that its followers refuse', slotMoveArgs.takeKeys(1, 1, long)],
  ] as const) {
    it(`come only to leaders that know them: ${title}`, () => {
      const old = commandsTo(correctedApplyVersion - 1);
      const before = sentBytes;
      let reply: Reply | undefined;
      old.send(args, (given) => {
        reply = given;
      });
      endTurn();
      assert.match((reply as { readonly text: string }).text, /not all servers .* know it/);
      assert.equal(sentBytes, before);
      old.stop();
      const present = commandsTo(correctedApplyVersion);
      present.send(args, () => {});
      endTurn();
      assert(sentBytes > args[3]!.length);
      present.stop();
    });
  }
});
