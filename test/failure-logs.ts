// A plugin for mocha, which `main.ts` loads: a failure ends with the logs of the test's servers.
//
// It wraps `Runner.fail`, because hooks of a plugin do not see failures of other hooks, and a
// reporter does not run in the process of the test.

import Mocha from 'mocha';
import { endsOfLogs, forgetClosedLogs } from './watched-logs.js';

type Fail = (this: unknown, test: unknown, error: unknown, force?: boolean) => void;

const runner = Mocha.Runner.prototype as unknown as { fail: Fail };
const fail = runner.fail;
runner.fail = function (test, error, force) {
  if (error instanceof Error) error.stack = `${error.stack}${endsOfLogs()}`;
  fail.call(this, test, error, force);
};

export const mochaHooks = { beforeEach: forgetClosedLogs, afterAll: forgetClosedLogs };
