// The alerts and the dashboard that come with Holt, as tests need them.

import fs from 'node:fs';
import { resolve } from 'node:path';

export const root = resolve(import.meta.dirname, '../../..');
export const alertsPath = resolve(root, 'deploy/prometheus/alerts.yml');

/** The file has each field on one line. Prometheus itself reads it in `interop/prometheus`. */
export const alerts = fs
  .readFileSync(alertsPath, 'utf8')
  .split('- alert: ')
  .slice(1)
  .map((rule) => {
    const field = (name: string): string =>
      new RegExp(`\\b${name}: ['"]?(.*?)['"]?( \\})?$`, 'm').exec(rule)![1]!;
    return {
      name: rule.slice(0, rule.indexOf('\n')),
      expr: field('expr'),
      severity: field('severity'),
      summary: field('summary'),
      description: field('description'),
    };
  });

export const dashboard = JSON.parse(
  fs.readFileSync(resolve(root, 'deploy/grafana/holt.json'), 'utf8'),
) as {
  readonly panels: readonly {
    readonly title: string;
    readonly gridPos: Record<'x' | 'y' | 'w' | 'h', number>;
    readonly targets?: readonly { readonly expr: string; readonly legendFormat?: string }[];
  }[];
  readonly templating: { readonly list: readonly { readonly query: string }[] };
};

export const panelQueries = dashboard.panels.flatMap(({ title, targets = [] }) =>
  targets.map((target) => ({ title, ...target })),
);
