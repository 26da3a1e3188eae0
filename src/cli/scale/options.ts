// The options of `holt cluster scale`.

import type { InferredOptionTypes } from 'yargs';
import { flag } from '../../tooling/arguments.js';
import { secondsOption } from '../../tooling/seconds-option.js';

export const scaleOptions = {
  groups: {
    type: 'number',
    requiresArg: true,
    describe: 'Number of groups; by default chosen from the servers and their cores',
  },
  by: {
    choices: ['slots', 'bytes', 'load'],
    default: 'slots',
    describe: 'What all groups get an equal share of',
  },
  measure: secondsOption(120, 'With --by load: how long to measure the load'),
  'remove-servers': {
    type: 'number',
    array: true,
    requiresArg: true,
    describe: 'Numbers of the servers to remove from the cluster',
  },
  'allow-breaking': flag('Divide the keys among groups even if scripts or commands would fail'),
  'dry-run': flag('Show the plan, and change nothing'),
  yes: flag('Do not ask for confirmation'),
} as const;

export type ScaleOptions = Readonly<InferredOptionTypes<typeof scaleOptions>> & {
  readonly json: boolean;
  readonly wait?: boolean;
};
