import assert from 'node:assert/strict';
import {
  commandByteLength,
  encodeCommand,
  keySlot,
  writeKind,
} from '../../../../sqlite-sm/index.js';
import { crossGroupSlot } from '../../../../src/frontend/base-port/cross-group/cross-group-commands.js';
import { Redirects, type RedirectsOptions } from '../../../../src/frontend/base-port/redirects.js';
import type { GroupLink } from '../../../../src/link/group-link.js';
import { frameKind } from '../../../../src/link/messages.js';
import type { SentCommand } from '../../../../src/link/sent-command.js';

function sentCommand(...words: readonly string[]): SentCommand {
  const args = words.map((word) => Buffer.from(word));
  const body = Buffer.alloc(commandByteLength(args));
  encodeCommand(body, 0, writeKind, 0, args);
  return { pending: {}, kind: frameKind.command, body } as SentCommand;
}

describe('Commands that a group has sent back', () => {
  it('join a batch only when the earlier ones for their slots are answered', () => {
    const ways: string[] = [];
    let isAnswered = false;
    const former = { lastNumber: 2, hasAnswered: () => true } as unknown as GroupLink;
    const next = {
      lastNumber: 1,
      hasAnswered: () => isAnswered,
      refusalOf: () => undefined,
      send: () => ways.push('link'),
    };
    const slotOfA = keySlot(Buffer.from('a'));
    const redirects = new Redirects({
      view: { ownerOf: (slot: number) => ({ group: slot === slotOfA ? 2 : 1 }) },
      linkOf: (group: number) => (group === 2 ? next : former),
      route: (slots: number[]) => ({
        kind: 'here',
        slot: slots.length > 1 ? crossGroupSlot : slots[0],
      }),
      crossGroup: { reserve: () => ways.push('two-phase'), buffer: Buffer.alloc(100) },
      settings: { electionHoldMs: 1000 },
      monotonicMs: () => 0,
    } as unknown as RedirectsOptions);
    redirects.add(former, sentCommand('SET', 'a', '1'), new Map());
    redirects.add(former, sentCommand('MSET', 'a', '2', 'b', '2'), new Map());
    redirects.tick();
    redirects.tick();
    assert.deepEqual(ways, ['link']);
    isAnswered = true;
    redirects.tick();
    assert.deepEqual(ways, ['link', 'two-phase']);
  });
});
