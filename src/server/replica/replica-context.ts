// The facts that server commands use, at a replica.

import { nodeClock, nodeTimers, sleep } from '../../../raft/internal.js';
import { sumOverFeeds } from '../../../sqlite-sm/internal.js';
import { allMembers, ask, groupMemberOf, within } from '../../cluster/index.js';
import { MemberAdministration, type ServerContext } from '../../frontend/index.js';
import { confirmState } from '../../group/index.js';
import { infoText } from '../../monitoring/index.js';
import type { ReplicaParts } from './assemble.js';
import { snapshotOffer } from './snapshot-offer.js';

/** A leader that has lost its majority may take much longer to notice. */
const confirmMs = 4000;

export function replicaContext(parts: ReplicaParts): ServerContext {
  const { config, events, node, machine, group, gate, bus, snapshots } = parts;
  const feedReports = () => machine.feeds.statisticsAt(nodeClock.wallMs());
  return {
    ...parts.frontend.context,
    topology: group.topology,
    clusterId: config.clusterId,
    cluster: events.cluster,
    shards: () => group.shards,
    problems: () => group.cluster.problems,
    keyspace: (database) => gate.keyspace(database),
    scripts: () => machine.scriptCounts,
    search: () => gate.search.statistics,
    indexesWithFailures: () => gate.search.indexesWithFailures,
    feeds: () => sumOverFeeds(feedReports()),
    feedReports,
    writeFlow: () => parts.capacityWatch.flow.report,
    sleep: (milliseconds) => {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, milliseconds);
    },
    infoText,
    replica: {
      raft: () => Object.assign(node.status(), { isServing: node.isServing }),
      replicateNow: () => node.replicateNow(),
      links: () => bus.links,
      members: memberAdministration(parts),
      takeOver: () => takeOver(parts),
      keysInSlot: (slot) => machine.keys.keysInSlot(0, slot),
      keysBySlot: () => ({ slots: machine.ownedSlots, keys: machine.keys.countBySlot() }),
      namesInSlot: (slot, limit) => machine.keys.namesInSlot(0, slot, limit),
      savedIndex: () => machine.savedIndex,
      disk: parts.ownCapacity.disk,
      snapshots: {
        status: () => node.snapshotStatus,
        changes: () => machine.changesSinceSnapshot,
        take: (done) => node.takeSnapshot(done),
        pinAtCut: (cut) => snapshotOffer(node, parts.pins, parts.twoPhase).pinSnapshot(cut),
        hold: (snapshot, done) =>
          snapshots.hold(snapshot, (error) => {
            done(error);
            gate.blocked.check();
          }),
      },
      pins: parts.pins,
      history: parts.history,
      confirmState: () => within(nodeTimers, confirmMs, confirmState(node), false),
      locks: parts.twoPhase.orphanedLocks,
      progress: {
        statistics: parts.measurements.raft,
        standing: parts.standing,
        lagEntries: () => node.lagEntries,
        keyCount: () => machine.keys.totalKeyCount,
        slotMoves: () => parts.slots.progress,
      },
      twoPhase: {
        decidedCount: () => parts.twoPhase.decidedCount,
        releasedLocks: () => ({ count: gate.held.endedCount, totalMs: gate.held.heldMs }),
        lockedSlotCount: () =>
          machine.twoPhase.locks.reduce((sum, { slots }) => sum + slots.length, 0),
        oldestLockMs: () => {
          const [oldest] = machine.twoPhase.locks;
          return oldest === undefined ? 0 : gate.held.ageMs(oldest);
        },
      },
    },
  };
}

/** The first apply version whose servers hand over when they are asked on the bus. */
const handOverVersion = 5;

/** CLUSTER FAILOVER is answered before it is known whether it succeeds. */
function takeOver({ config, events, log, node, settings, versions }: ReplicaParts): void {
  const { leaderId, membership } = node;
  const leader = allMembers(membership).find(({ replicaId }) => replicaId === leaderId);
  if (leader === undefined) return;
  const { serverNumber, host, clientPort: port } = groupMemberOf(leader);
  const { replicaId } = config;
  const warn = (problem: string): void =>
    log.warn(`could not take over the leadership: ${problem}`);
  if (versions.has(handOverVersion)) {
    const request = { group: config.group, replicaId };
    return events.cluster.handOver(serverNumber, request, (problem) => {
      if (problem !== undefined) warn(problem);
    });
  }
  // A server of an earlier release takes this command only, with the password that all have.
  const words = ['HOLT', 'MEMBERS', 'TRANSFER-LEADER', replicaId];
  const { requirepass: password } = settings.values;
  ask({ host, port }, { password }, words).catch(({ message }: Error) => warn(message));
}

function memberAdministration({ config, node, group }: ReplicaParts): MemberAdministration {
  const { electionTimeoutMs, electionHoldMs } = config.options;
  return new MemberAdministration({
    log: node,
    topology: group.topology,
    monotonicMs: () => nodeClock.monotonicMs(),
    sleep: (ms) => sleep(nodeTimers, ms),
    electionTimeoutMs,
    electionHoldMs,
  });
}
