// Has jobs run by a small process that waits for them (`launcher-process.ts`).
//
// A job needs a process of its own, because copying, checking and removing block, and a disk for
// backups may hang. But starting a process stops the event loop for a time that grows with the
// memory in use. So the server starts the launcher before it loads its data.

import assert from 'node:assert/strict';
import { optionRows, variableOf } from '../../options/index.js';
import type { BackupLayout, Job, LauncherMessage, ParentMessage } from './job.js';
import { ProcessGroup } from './process-group.js';
import type { JobEvents } from './schedule.js';

const program = new URL('./launcher-process.js', import.meta.url);

export class Launcher {
  readonly #layout: () => BackupLayout;
  #process: ProcessGroup<ParentMessage, LauncherMessage> | undefined;
  /** Those of the job that runs. */
  #events: JobEvents | undefined;

  constructor(layout: () => BackupLayout) {
    this.#layout = layout;
    this.#process = this.#start();
  }

  /** One at a time. `events` are called in later turns. */
  run(job: Job, events: JobEvents): void {
    assert(this.#events === undefined, 'Backup jobs run one at a time');
    this.#events = events;
    this.#process ??= this.#start();
    this.#process.send({ kind: 'job', job });
  }

  tell(kind: 'cancel' | 'finish'): void {
    this.#process?.send({ kind });
  }

  /** The job ends at once, and reports nothing more. */
  stop(): void {
    this.#process?.dismiss();
  }

  #start(): ProcessGroup<ParentMessage, LauncherMessage> {
    return new ProcessGroup(program, childEnvironment(process.env), {
      onMessage: (message) => this.#onMessage(message),
      onEnd: (reason) => {
        this.#process = undefined;
        this.#endJob(reason);
      },
    });
  }

  #onMessage(message: LauncherMessage): void {
    if (message.kind === 'ended') this.#endJob(message.trouble);
    else if (message.kind !== 'askLayout') this.#events?.onReport(message);
    else this.#process!.send({ kind: 'layout', layout: this.#layout() });
  }

  #endJob(problem: string | undefined): void {
    const events = this.#events;
    this.#events = undefined;
    events?.onEnd(problem);
  }
}

/** The hook inherits this. It gets no secrets of the server, and does not speak for its service. */
export function childEnvironment(own: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const secrets = [...optionRows].filter(([, row]) => row.isSecret === true);
  const withheld = [
    ...secrets.map(([name]) => variableOf(name)),
    'NOTIFY_SOCKET',
    'UV_THREADPOOL_SIZE',
  ];
  return Object.fromEntries(Object.entries(own).filter(([name]) => !withheld.includes(name)));
}
