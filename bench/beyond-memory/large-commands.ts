// Commands that concern all of a large cold key or keyspace. Each must get its answer or an error
// that says why not, and must not block its group for more than a few seconds.

import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { connectTo } from '../../src/client/index.js';
import { besideOthers } from './hot-gets.js';
import { command } from './requests.js';
import type { Server } from './server.js';

/** It follows each command, so that the end of a long reply is found without parsing it. */
const marker = 'end-of-the-reply';
const markerReply = `$${marker.length}\r\n${marker}\r\n`;
/** What a command leaves to the background, such as a write-back, begins within this time. */
const aftermathMs = 2000;

/** Runs the commands one after another. Their words are divided by blanks. */
export async function runLargeCommands(
  server: Server,
  commands: readonly string[],
  report: (figures: Record<string, number>) => void,
): Promise<void> {
  for (const text of commands) {
    await server.dropPageCache();
    server.peakMemoryBytes = 0;
    const { result, longestMs } = await besideOthers(server, async () => {
      const answer = await answerTo(server.port, text.split(' '));
      return sleep(aftermathMs, answer);
    });
    const { firstLine, seconds } = result;
    console.error(`${text}: ${firstLine}`);
    const name = firstLine.startsWith('-') ? `${text} (refused)` : text;
    report({
      [`${name}, s`]: seconds,
      [`${name}, longest wait of a GET or SET, ms`]: longestMs,
      [`${name}, peak memory, MB`]: server.peakMemoryBytes / 1e6,
    });
  }
}

async function answerTo(port: number, words: readonly string[]) {
  const socket = connectTo({ host: '127.0.0.1', port });
  await once(socket, 'connect');
  const beganMs = performance.now();
  socket.write(command(words, '').request.join(''));
  let firstLine: string | undefined;
  let tail = '';
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    // Not sooner, because a server may handle a command differently in a pipeline.
    if (firstLine === undefined) socket.write(command(['ECHO', marker], '').request.join(''));
    firstLine ??= chunk.toString('latin1', 0, 200).split('\r\n', 1)[0] ?? '';
    tail = (tail + chunk.subarray(-markerReply.length).toString('latin1')).slice(
      -markerReply.length,
    );
    if (tail === markerReply) return { firstLine, seconds: (performance.now() - beganMs) / 1000 };
  }
  throw new Error(`the server has closed the connection of ${words.join(' ')}`);
}
