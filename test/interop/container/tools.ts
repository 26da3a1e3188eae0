// Reads the files of deploy/ with the tools that their users have. `.ci/long` installs those.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { type ProgramResult, runProgram } from '../run-program.js';
import { checkout } from './containerfile.js';

export const chart = join(checkout, 'deploy/helm/holt');

export function helm(args: readonly string[], input = ''): Promise<ProgramResult> {
  return runProgram('helm', args, { input });
}

/** The Compose file with these profiles and variables, as JSON. */
export async function renderCompose(profiles: readonly string[], variables = {}): Promise<unknown> {
  const args = ['--file', join(checkout, 'deploy/compose.yaml'), 'config', '--format', 'json'];
  const environment = { ...process.env, ...variables, COMPOSE_PROFILES: profiles.join() };
  const text = outputOf(await runProgram('docker-compose', args, { environment }));
  // The output is a Compose file again, in which a dollar sign is doubled.
  return JSON.parse(text.replaceAll('$$', '$'));
}

/** The objects of the release `holt`, with its hooks. */
export async function renderChart(
  values: object,
  isUpgrade = false,
  path = chart,
  flags: readonly string[] = [],
): Promise<unknown[]> {
  const args = ['template', 'holt', path, '--values', '-', ...(isUpgrade ? ['--is-upgrade'] : [])];
  return parseYaml(outputOf(await helm([...args, ...flags], JSON.stringify(values))));
}

/** An upgrade of so many servers. `lookup` needs an API server, so a copy has its result instead. */
export async function renderUpgradeOf(
  replicas: number,
  values: object,
  activeJobs = 0,
): Promise<unknown[]> {
  const copy = fs.mkdtempSync(join(os.tmpdir(), 'holt-chart-'));
  try {
    fs.cpSync(chart, copy, { recursive: true });
    const path = join(copy, 'templates/scaling.yaml');
    const lookup = 'lookup "apps/v1" "StatefulSet" .Release.Namespace (include "holt.name" .)';
    const found = `dict "spec" (dict "replicas" ${replicas})`;
    const jobLookup = 'lookup "batch/v1" "Job" $.Release.Namespace $name';
    const job = `dict "status" (dict "active" ${activeJobs})`;
    const text = fs.readFileSync(path, 'utf8');
    fs.writeFileSync(path, text.replace(lookup, found).replace(jobLookup, job));
    return await renderChart(values, true, copy);
  } finally {
    fs.rmSync(copy, { recursive: true });
  }
}

/** With Helm's own parser, by a chart that prints a file as JSON. */
async function parseYaml(text: string): Promise<unknown[]> {
  const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-yaml-'));
  try {
    fs.mkdirSync(join(directory, 'templates'));
    fs.writeFileSync(join(directory, 'Chart.yaml'), 'apiVersion: v2\nname: json\nversion: 1.0.0\n');
    fs.writeFileSync(join(directory, 'input'), text);
    fs.writeFileSync(
      join(directory, 'templates/output.yaml'),
      '{{ range splitList "\\n---\\n" (.Files.Get "input") }}\n---\n{{ fromYaml . | toJson }}{{ end }}',
    );
    const lines = outputOf(await helm(['template', directory])).split('\n');
    return lines.filter((line) => line.startsWith('{"')).map((line) => JSON.parse(line));
  } finally {
    fs.rmSync(directory, { recursive: true });
  }
}

export function outputOf({ code, stdout, stderr }: ProgramResult): string {
  assert.equal(code, 0, `${stdout}${stderr}`);
  return stdout;
}
