import assert from 'node:assert/strict';
import fs from 'node:fs';
import { metricFamilies } from '../../src/monitoring/metrics/index.js';
import { alerts, dashboard, panelQueries, root } from './boards.js';

/** Checks that the metrics of a query exist, and have the labels that `text` or it speaks of. */
function checkQuery(where: string, query: string, text = ''): void {
  const families = [...query.matchAll(/\b(?:holt|redis)_\w+/g)].map(([name]) => {
    const family = metricFamilies.find(
      (each) => name === (each.type === 'histogram' ? `${each.name}_bucket` : each.name),
    );
    assert(family, `${where}: there is no metric ${name}`);
    const isRated = new RegExp(`(rate|increase)\\(${name}\\b`).test(query);
    assert.equal(isRated, family.type !== 'gauge', `${where}: ${name} is a ${family.type}`);
    return family;
  });
  const known = families.flatMap(({ from, labels = [], type }) => [
    ...labels,
    ...(from === 'group' ? ['group'] : []),
    ...(type === 'histogram' ? ['le'] : []),
  ]);
  const used = [
    ...[...query.matchAll(/\b(?:by|on) \(([^)]*)\)/g)].flatMap(([, list]) => list!.split(', ')),
    ...[...query.matchAll(/(\w+)=~?"/g)].map(([, name]) => name!),
    ...[...text.matchAll(/\{\{ ?(?:\$labels\.)?(\w+)/g)].map(([, name]) => name!),
  ];
  for (const name of used) {
    assert([...known, 'job', 'instance'].includes(name), `${where}: there is no label ${name}`);
  }
}

describe('Boards and alerts', () => {
  it('alerts use metrics and labels that exist, and say in a sentence what to do', () => {
    assert(alerts.length >= 20);
    for (const { name, expr, summary, description, severity } of alerts) {
      checkQuery(name, expr, summary);
      assert.match(description, /^[A-Z][^.]+\.$/, name);
      assert.match(severity, /^(warning|critical)$/, name);
    }
  });

  it('no alert is raised for a Redis whose exporter the same Prometheus scrapes', () => {
    for (const { name, expr } of alerts) assert.match(expr, /holt/, name);
  });

  it('the replacements for alerts of Redis use the metrics of the rules that they name', () => {
    const page = fs.readFileSync(`${root}/docs/monitoring.md`, 'utf8');
    const section = /^### Alerts written for Redis$([^#]*)/m.exec(page)?.[1] ?? '';
    const rows = section.split('\n').filter((line) => /^\|.*`/.test(line));
    const metricsIn = (text: string): string[] => text.match(/\b(?:holt|redis)_\w+/g) ?? [];
    assert(rows.some((row) => /redis_memory_used_bytes.*HoltMaxmemoryNear/.test(row)));
    for (const row of rows) {
      for (const name of metricsIn(row)) {
        assert(
          metricFamilies.some((family) => family.name === name),
          `there is no metric ${name}`,
        );
      }
      const [, , , replacement, rules] = row.split('|');
      const names = rules!.match(/Holt\w+/g) ?? [];
      const used = names.flatMap((name) => metricsIn(alerts.find((a) => a.name === name)!.expr));
      if (names.length === 0) continue;
      for (const name of metricsIn(replacement!)) assert(used.includes(name), `${names}: ${name}`);
    }
  });

  it('the dashboard uses metrics and labels that exist', () => {
    assert(panelQueries.length >= 20);
    for (const { title, expr, legendFormat } of panelQueries) checkQuery(title, expr, legendFormat);
    for (const { query } of dashboard.templating.list) checkQuery('a variable', query);
  });

  it('no panel of the dashboard covers another', () => {
    const taken = new Set<string>();
    for (const { title, gridPos } of dashboard.panels) {
      const { x, y, w, h } = gridPos;
      assert(x + w <= 24, title);
      for (let cell = 0; cell < w * h; cell++) {
        const place = `${x + (cell % w)} ${y + Math.floor(cell / w)}`;
        assert(!taken.has(place), title);
        taken.add(place);
      }
    }
  });
});
