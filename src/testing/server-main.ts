// The program of a server that `start()` runs. It does not outlive its parent.

import { resolveOptions, suggestion } from '../config/index.js';
import { initCluster } from '../init/index.js';
import { optionRows } from '../options/index.js';
import { type Server, serve } from '../server/index.js';
import type { Answer, Request } from './messages.js';

const replicasMax = 3;

let server: Server | undefined;
let queue = Promise.resolve();

async function answer(request: Request): Promise<Answer> {
  switch (request.kind) {
    case 'init': {
      const { directory, addresses, groups } = request;
      const replicas = Math.min(replicasMax, addresses.length);
      initCluster(directory, addresses, { groups, replicas });
      return {};
    }
    case 'run':
      for (const name of Object.keys(request.options)) {
        if (optionRows.has(name)) continue;
        throw new Error(`There is no option "${name}"${suggestion(name, optionRows.keys())}`);
      }
      server = await serve(resolveOptions(request.options, {}));
      return {};
    case 'status':
      return status();
  }
}

async function status(): Promise<Answer> {
  const found = await server?.status();
  if (!found?.isCurrent || found.groups.length === 0) return {};
  const { servers, groups } = found;
  if (groups.some(({ leader }) => leader === null)) return {};
  const lagging = groups
    .flatMap(({ replicas }) => replicas)
    .filter(({ state }) => state !== 'leader' && state !== 'voter');
  const ready = servers
    .filter((each) => each.state === 'up' && lagging.every((other) => other.server !== each.server))
    .map((each) => each.server);
  return { leaders: groups.map(({ leader }) => leader!), ready };
}

/** The data is thrown away, so there is nothing to shut down. */
function vanish(): void {
  process.kill(process.pid, 'SIGKILL');
}

if (!process.connected) vanish();
process.on('disconnect', vanish);
process.on('message', (request: Request) => {
  queue = queue
    .then(() => answer(request))
    .catch(({ message }: Error) => ({ error: message }))
    .then((reply) => void process.send!(reply));
});
