// INFO rounds: commands with keys of several groups. See `src/replica/rounds/README.md`.

import type { MetricSection } from './metric.js';

export const roundsSection: MetricSection = {
  name: 'rounds',
  title: 'Rounds',
  metrics: [
    {
      name: 'crossing_commands',
      kind: 'counter',
      meaning:
        'At a proxy: commands and transactions with keys of several groups ' +
        'that went through a round, since the start',
      read: ({ crossing }) => crossing?.inRounds,
    },
    {
      name: 'crossing_reads',
      kind: 'counter',
      meaning: 'At a proxy: reads of several groups that needed no round, since the start',
      read: ({ crossing }) => crossing?.readAtOnce,
    },
    {
      name: 'crossing_put_off',
      kind: 'counter',
      meaning: 'At a proxy: how often a round has left a command for a later one, since the start',
      read: ({ crossing }) => crossing?.putOff,
    },
    {
      name: 'rounds_decided',
      kind: 'counter',
      meaning: 'Rounds that this replica has decided as the leader of the crossing group',
      read: ({ replica }) => replica.rounds?.decidedCount(),
    },
    {
      name: 'rounds_loans',
      kind: 'counter',
      meaning: 'How often the group has lent slots to a round and got them back, since the start',
      read: ({ replica }) => replica.rounds?.endedLoans().count,
    },
    {
      name: 'rounds_held_ms',
      kind: 'counter',
      unit: 'ms',
      meaning: 'How long those loans lasted in all, from applying one to applying its release',
      read: ({ replica }) => replica.rounds && Math.round(replica.rounds.endedLoans().totalMs),
    },
    {
      name: 'rounds_held_slots',
      kind: 'gauge',
      meaning: 'Slots that are lent to rounds now: commands for them wait',
      read: ({ replica }) => replica.rounds?.heldSlotCount(),
    },
    {
      name: 'rounds_oldest_loan_ms',
      kind: 'gauge',
      unit: 'ms',
      meaning: 'For how long the first of them has been held; 0: none is',
      read: ({ replica }) => replica.rounds && Math.round(replica.rounds.oldestLoanMs()),
    },
  ],
};
