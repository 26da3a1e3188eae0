// The generated parts of docs/options.md.

import { defaultText, sizeText, topicOf } from '../../src/options/option-text.js';
import { type OptionRow, optionRows } from '../../src/options/options.js';
import { redisParameters } from '../../src/options/redis-parameters.js';

/** The introduction of the page says these once for all options. */
const implied = new Set(['Values: yes, no', 'Values: no, yes', 'Values: 0 to 2147483647']);

function valuesText({ type, min, max, choices }: OptionRow): string {
  if (min === undefined || max === undefined) return choices?.join(', ') ?? '';
  const text = type === 'memory' ? sizeText : String;
  return max === Number.MAX_SAFE_INTEGER ? `≥ ${text(min)}` : `${text(min)} to ${text(max)}`;
}

function meaningOf(row: OptionRow): string {
  const values = valuesText(row);
  return [
    row.meaning,
    values && `Values: ${values}`,
    row.whyDefault && `Why this default: ${row.whyDefault}`,
    row.isSecret && 'Not a flag',
    row.redisDiffers,
  ]
    .filter((sentence) => sentence && !implied.has(sentence))
    .join('. ');
}

export function optionTable(): string {
  const head = '| Option | Default | Meaning |\n|---|---|---|\n';
  const tables = new Map<string, string>();
  for (const [name, row] of optionRows) {
    const cells = [`\`${name}\`${row.isMutable ? '†' : ''}`, defaultText(row), meaningOf(row)];
    const topic = topicOf(name);
    tables.set(topic, `${tables.get(topic) ?? `## ${topic}\n\n${head}`}| ${cells.join(' | ')} |\n`);
  }
  return [...tables.values()].join('\n');
}

export function factTable(): string {
  const rows = [...redisParameters]
    .filter(([, { takes }]) => takes !== 'any')
    .map(([name, { isOfPort, default: value, meaning }]) => {
      const shown = isOfPort === true ? '' : `\`${value === '' ? '""' : value}\``;
      return `| \`${name}\` | ${shown} | ${meaning} |\n`;
    });
  return `| parameter | value | |\n|---|---|---|\n${rows.join('')}`;
}

export function idleParameterTable(): string {
  const names = new Map<string, string[]>();
  for (const [name, { takes, meaning }] of redisParameters) {
    if (takes === 'any') names.set(meaning, [...(names.get(meaning) ?? []), `\`${name}\``]);
  }
  const rows = [...names].map(([meaning, all]) => `| ${all.join(', ')} | ${meaning} |\n`);
  return `| parameters | |\n|---|---|\n${rows.join('')}`;
}
