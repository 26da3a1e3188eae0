// Everything that is wrong, each with what to do about it. A cause that many servers or groups have
// is told once.

import type { Problem } from '../browser/overview.js';
import type { Facts } from '../facts.js';
import { archiveProblems } from './of-archive.js';
import { clusterProblems } from './of-cluster.js';
import { feedProblems } from './of-feeds.js';
import { optionProblems } from './of-options.js';
import { serverProblems } from './of-servers.js';
import { writeProblems } from './of-writes.js';

export { gapProblem, uploadProblem } from './of-archive.js';
export { isHot, keyText } from './of-cluster.js';
export { levelOf, type Resource } from './of-servers.js';

/** The worst first. */
export function problemsOf(facts: Facts, mayReadKeys: boolean): Problem[] {
  const { removedServer } = facts.status;
  // What such a server knows of the cluster is outdated.
  if (removedServer !== undefined) {
    const title = `Server ${removedServer} is removed from the cluster`;
    return [{ id: 'removed', level: 'warning', title, advice: 'Stop it, and ask another server.' }];
  }
  const all = [
    ...clusterProblems(facts, mayReadKeys),
    ...serverProblems(facts),
    ...writeProblems(facts),
    ...archiveProblems(facts),
    ...feedProblems(facts, mayReadKeys),
    ...optionProblems(facts),
  ];
  return all.toSorted((a, b) => Number(a.level !== 'failure') - Number(b.level !== 'failure'));
}
