// A proxy's knowledge of scripts. They run at the leaders of the groups, which tell the proxy as
// much as it asks for (`PingBody`): the keys that they read, and the commands that they call.

import { readFormOf } from '../../../sqlite-sm/internal.js';
import type { DispatchedScripts } from '../dispatch-parts.js';

export class ScriptsElsewhere implements DispatchedScripts {
  readonly readFormOf = readFormOf;
  readonly share: NonNullable<DispatchedScripts['share']>;
  readonly #isTracking: () => boolean;
  readonly #onUse: () => void;
  #onScriptCall: DispatchedScripts['onScriptCall'];
  onRefusals: DispatchedScripts['onRefusals'];

  /** `onUse`: the leaders have to be asked for something else. */
  constructor(options: {
    readonly isTracking: () => boolean;
    readonly onUse: () => void;
    readonly share: ScriptsElsewhere['share'];
  }) {
    this.share = options.share;
    this.#isTracking = options.isTracking;
    this.#onUse = options.onUse;
  }

  /** A client of the proxy keeps what it reads. */
  get wantsReads(): boolean {
    return this.#isTracking();
  }

  get onScriptCall(): DispatchedScripts['onScriptCall'] {
    return this.#onScriptCall;
  }

  /** For MONITOR. */
  set onScriptCall(show: DispatchedScripts['onScriptCall']) {
    const isOther = (show === undefined) !== (this.#onScriptCall === undefined);
    this.#onScriptCall = show;
    if (isOther) this.#onUse();
  }
}
