// Everything that `/metrics` shows, in its order.

import { commandFamilies } from './commands.js';
import type { Family } from './family.js';
import { holtFamilies } from './holt.js';
import { idleFamilies } from './idle.js';
import { redisFamilies } from './redis.js';

export const metricFamilies: readonly Family[] = [
  ...holtFamilies,
  ...redisFamilies,
  ...commandFamilies,
  ...idleFamilies,
];
