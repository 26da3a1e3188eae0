// Everything that INFO shows, in its order: name, section, unit, meaning, and how to read it.
//
// INFO and `docs/metrics.md` are made from these tables. A name with `N`, `*` or `<…>` in it stands
// for several lines; `lines` then also provides their names.

import { clientsSection } from './clients.js';
import { clusterSection, keyspaceSection } from './cluster.js';
import { commandstatsSection, errorstatsSection, latencystatsSection } from './commands.js';
import { feedsSection } from './feeds.js';
import { memorySection } from './memory.js';
import type { MetricSection } from './metric.js';
import { persistenceSection } from './persistence.js';
import { raftSection, sqliteSection } from './raft.js';
import { replicationSection } from './replication.js';
import { searchSection } from './search.js';
import { cpuSection, modulesSection, serverSection } from './server.js';
import { statsSection } from './stats.js';
import { tlsSection } from './tls.js';
import { twoPhaseSection } from './two-phase-commits.js';
import { writesSection } from './writes.js';

export const metricSections: readonly MetricSection[] = [
  serverSection,
  clientsSection,
  memorySection,
  persistenceSection,
  statsSection,
  replicationSection,
  cpuSection,
  modulesSection,
  commandstatsSection,
  latencystatsSection,
  errorstatsSection,
  clusterSection,
  tlsSection,
  keyspaceSection,
  searchSection,
  feedsSection,
  twoPhaseSection,
  writesSection,
  raftSection,
  sqliteSection,
];
