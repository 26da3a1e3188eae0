// INFO rounds: commands with keys of several groups. See `src/group/two-phase-commit/README.md`.

import type { MetricSection } from './metric.js';

export const twoPhaseSection: MetricSection = {
  title: 'Rounds',
  metrics: [
    {
      name: 'crossing_commands',
      isCounter: true,
      meaning:
        'At a proxy: commands and transactions with keys of several groups ' +
        'that used two-phase commit, since the start',
      read: ({ crossGroup }) => crossGroup?.committed,
    },
    {
      name: 'crossing_reads',
      isCounter: true,
      meaning: 'At a proxy: reads of several groups that needed no locks, since the start',
      read: ({ crossGroup }) => crossGroup?.readAtOnce,
    },
    {
      name: 'crossing_put_off',
      isCounter: true,
      meaning: 'At a proxy: how often a command was deferred to a later batch, since the start',
      read: ({ crossGroup }) => crossGroup?.deferred,
    },
    {
      name: 'rounds_decided',
      isCounter: true,
      meaning: 'Batches of two-phase commits that this replica has decided as the coordinator',
      read: ({ replica }) => replica?.twoPhase.decidedCount(),
    },
    {
      name: 'rounds_loans',
      isCounter: true,
      meaning: 'How often the group has locked and unlocked slots, since the start',
      read: ({ replica }) => replica?.twoPhase.releasedLocks().count,
    },
    {
      name: 'rounds_held_ms',
      isCounter: true,
      meaning: 'The total duration of those locks',
      read: ({ replica }) => replica && Math.round(replica.twoPhase.releasedLocks().totalMs),
    },
    {
      name: 'rounds_held_slots',
      meaning: 'Slots that are locked now: commands for them wait',
      read: ({ replica }) => replica?.twoPhase.lockedSlotCount(),
    },
    {
      name: 'rounds_oldest_loan_ms',
      meaning: 'The age of the oldest lock; 0: none',
      read: ({ replica }) => replica && Math.round(replica.twoPhase.oldestLockMs()),
    },
  ],
};
