// Tells servers that run from those that are still stopping, which also have a process.

import { setTimeout as sleep } from 'node:timers/promises';
import { connectTo } from '../src/client/index.js';
import type { LocalServer } from './local-cluster.js';
import { findProcess, hasLoggedStop, isAlive, stoppingText } from './server-process.js';
import { WaitNotice } from './wait-notice.js';

const pollMs = 100;
const answerMs = 1000;

/** Waits until the server answers clients, is paused or has exited. False: it does not run. */
export async function staysRunning(server: LocalServer): Promise<boolean> {
  const found = findProcess(server);
  if (found.state !== 'running') return found.state === 'paused';
  const { number } = server;
  const notice = new WaitNotice();
  while (isAlive(server, found.pid)) {
    // Twice: a busy server may answer once more before it handles a signal that it already has.
    const isAnswering = (await answers(server)) && (await answers(server));
    const isStopping = hasLoggedStop(server);
    if ((isAnswering && !isStopping) || findProcess(server).state === 'paused') return true;
    notice.waitsFor(
      isStopping
        ? stoppingText(server, found.pid)
        : `server ${number} (pid ${found.pid}) to answer or exit: see \`cluster logs ${number}\``,
    );
    await sleep(pollMs);
  }
  return false;
}

/** Any reply counts, also one that asks for a password or for TLS. */
function answers({ host, basePort: port }: LocalServer): Promise<boolean> {
  const socket = connectTo({ host, port });
  return new Promise<boolean>((resolve) => {
    socket.setTimeout(answerMs, () => resolve(false));
    socket.on('data', () => resolve(true));
    socket.on('error', () => resolve(false));
    socket.on('close', () => resolve(false));
    socket.write('*1\r\n$4\r\nPING\r\n');
  }).finally(() => socket.destroy());
}
