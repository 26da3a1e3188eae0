// The option `founding-from`. Another process restores, so that the server keeps answering its
// probes and the other founders, and keeps neither the code nor the memory of the restore.

import { fork } from 'node:child_process';
import { createHash } from 'node:crypto';
import { createInterface } from 'node:readline';
import type {
  FoundingContents,
  FoundingData,
  FoundingJob,
  FoundingJobMessage,
} from '../backup/offline/index.js';
import { parseServerAddress } from '../cluster/index.js';
import { foundersOf } from '../config/index.js';
import type { Logger } from '../group/index.js';
import type { FoundingSource } from '../metadata/index.js';
import type { ServerOptions } from '../options/index.js';

const program = new URL('../backup/restore/founding-process.js', import.meta.url);
const progressPeriodMs = 10_000;

/** Undefined without the option. */
export function foundingSource(
  options: ServerOptions,
  version: string,
  data: FoundingData,
  log: Logger,
): FoundingSource | undefined {
  const { foundingFrom: from, foundingUntil: until, foundingKeyFile } = options;
  if (from === '') return undefined;
  const job = {
    from,
    until: until || undefined,
    decryptionKeyFile: foundingKeyFile || undefined,
    founders: foundersOf(options).map((text) => parseServerAddress(text)),
  };
  return {
    name: `${from}${until && ` until ${until}`} with release ${version}`,
    async restore() {
      log.info({ from, until: job.until }, 'restoring the data of the new cluster');
      const contents = await data.replace((target) => runJob({ ...job, target }, log));
      const { clusterId: oldClusterId, reachedMs, groups, users, localUsers } = contents;
      const time = new Date(reachedMs).toISOString();
      log.info({ oldClusterId, groups: groups.length }, `restored to ${time}`);
      if (!(users || localUsers || options.requirepass || options.aclfile))
        log.warn('the source has no users and no password: the new cluster accepts every client');
      const digest = createHash('sha256').update(JSON.stringify(contents)).digest('hex');
      return { digest, groups: groups.length };
    },
  };
}

function runJob(job: FoundingJob, log: Logger): Promise<FoundingContents> {
  let loggedMs = performance.now();
  return new Promise((resolve, reject) => {
    const child = fork(program, { execArgv: [], stdio: ['ignore', 'ignore', 'pipe', 'ipc'] });
    child.on('error', reject);
    if (child.pid === undefined) return;
    child.on('close', (code, signal) =>
      reject(new Error(`its process exited (${signal ?? code})`)),
    );
    createInterface(child.stderr!).on('line', (line) => log.warn(`restoring: ${line}`));
    child.on('message', (message: FoundingJobMessage) => {
      if (message.kind === 'progress') {
        if (performance.now() - loggedMs < progressPeriodMs) return;
        loggedMs = performance.now();
        return log.info(`restoring: ${message.text}`);
      }
      child.kill('SIGKILL');
      if (message.kind === 'done') resolve(message.contents);
      else reject(new Error(message.text));
    });
    child.send(job);
  });
}
