// The plan of `holt cluster scale`, as the operator reads it.

import assert from 'node:assert/strict';
import { inMebibytes } from '../../tooling/progress.js';
import { table } from '../../tooling/table.js';
import { type GroupShare, isEmpty, type ScalePlan } from './plan.js';

type Column = readonly [title: string, cell: (share: GroupShare) => string];

const columns: readonly Column[] = [
  ['servers', ({ servers }) => servers.join(',')],
  ['slots', ({ slotCount }) => `${slotCount}`],
  ['MiB', ({ bytes }) => inMebibytes(bytes)],
];
const loadColumn: Column = ['% of load', ({ loadShare = 0 }) => (100 * loadShare).toFixed(0)];

export function planText(plan: ScalePlan): string {
  const paragraphs = [groupLines(plan), isEmpty(plan) ? [] : summaryLines(plan), plan.notes];
  return paragraphs
    .filter((lines) => lines.length > 0)
    .map((lines) => `${lines.join('\n')}\n\n`)
    .join('');
}

function groupLines({ before, after }: ScalePlan): string[] {
  const shown = before[0]?.loadShare === undefined ? columns : [...columns, loadColumn];
  const groups = new Set([...before, ...after].map(({ group }) => group));
  const rows = [...groups].map((group) => {
    const [old, next] = [before, after].map((all) => all.find((each) => each.group === group));
    const either = old ?? next;
    assert(either !== undefined, 'A group of the plan exists before or after the change');
    return [
      `${group}${old === undefined ? ' (new)' : ''}${next === undefined ? ' (removed)' : ''}`,
      ...shown.map(([, cell]) => changeText(cell(old ?? either), cell(next ?? either))),
    ];
  });
  return table([['group', ...shown.map(([title]) => title)], ...rows]);
}

function summaryLines(plan: ScalePlan): string[] {
  const { by, before, after, movedSlots, movedReplicas, removedServers } = plan;
  const amount = ({ count, bytes }: ScalePlan['movedSlots']): string =>
    count === 0 ? 'none' : `${count}, with about ${inMebibytes(bytes)} MiB`;
  return table([
    ['Groups:', `${changeText(`${before.length}`, `${after.length}`)}, balanced by ${by}`],
    ['Slots to move:', amount(movedSlots)],
    ['Replicas to move:', amount(movedReplicas)],
    ...(removedServers.length > 0 ? [['Servers to remove:', removedServers.join(', ')]] : []),
  ]);
}

function changeText(before: string, after: string): string {
  return before === after ? before : `${before} -> ${after}`;
}
