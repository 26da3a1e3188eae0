// A plugin for mocha, which `main.ts` loads: a failure ends with the logs of the test's servers.
// Its message is also printed at once, because a run that is interrupted has no summary.
//
// It wraps `Runner.fail`, because hooks of a plugin do not see failures of other hooks, and a
// reporter does not run in the process of the test.

import Mocha from 'mocha';
import { endsOfLogs, forgetClosedLogs } from './watched-logs.js';

type Fail = (this: unknown, test: Mocha.Runnable, error: unknown, force?: boolean) => void;

const runner = Mocha.Runner.prototype as unknown as { fail: Fail };
const fail = runner.fail;
runner.fail = function (test, error, force) {
  if (error instanceof Error) {
    console.error(`Failure in "${test.fullTitle()}": ${error.stack?.slice(0, 2000)}`);
    if (error.cause) console.error(`Caused by: ${String(error.cause).slice(0, 2000)}`);
    error.stack = `${error.stack}${endsOfLogs()}`;
  }
  fail.call(this, test, error, force);
};

export const mochaHooks = { beforeEach: forgetClosedLogs, afterAll: forgetClosedLogs };
