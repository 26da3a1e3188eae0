// Options that should be equal on all servers, and are not.

import type { Problem } from '../browser/overview.js';
import type { Facts } from '../facts.js';
import { listed, visibleText } from '../wording.js';

const valueLengthMax = 100;

/** Servers of releases before 0.24.0 report no options, and are left out. */
export function optionProblems({ servers }: Facts): Problem[] {
  /** By option, and then by value: the servers that have it. */
  const values = new Map<string, Map<string, number[]>>();
  for (const { server, vitals } of servers) {
    for (const [name, value] of Object.entries(vitals?.commonOptions ?? {})) {
      const byValue = values.get(name) ?? new Map<string, number[]>();
      values.set(name, byValue.set(value, [...(byValue.get(value) ?? []), server]));
    }
  }
  const differing = [...values].filter(([, byValue]) => byValue.size > 1);
  if (differing.length === 0) return [];
  return [
    {
      id: 'options',
      level: 'warning',
      title: `The servers differ in ${differing.map(([name]) => name).join(', ')}`,
      detail: differing.map(([name, byValue]) => differenceText(name, byValue)).join(' '),
      advice:
        'This is normal while you change an option one server at a time. Otherwise give all ' +
        'servers the same value, so that a change of leader does not change the behaviour.',
    },
  ];
}

function differenceText(name: string, byValue: ReadonlyMap<string, readonly number[]>): string {
  const parts = [...byValue].map(([value, servers]) => {
    const shown = value === '' ? 'not set' : visibleText(value, valueLengthMax);
    return `${shown} on ${listed('server', servers)}`;
  });
  return `${name} is ${parts.join('; ')}.`;
}
