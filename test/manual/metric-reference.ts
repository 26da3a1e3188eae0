// The generated parts of docs/metrics.md.

import { idleFamilies } from '../../src/monitoring/metrics/families/idle.js';
import { metricFamilies, metricSections } from '../../src/monitoring/metrics/index.js';

type Family = (typeof metricFamilies)[number];
type Section = (typeof metricSections)[number];

interface Entry {
  readonly name: string;
  /** The name as it is printed, with its labels or its Prometheus metrics. */
  readonly title: string;
  readonly meaning: string;
  /** The unit and the type, where the names do not tell them. */
  readonly notes: readonly string[];
}

/** The documentation of Redis or redis_exporter explains these, so the page only names them. */
const asInRedis = new Set(
  `os process_id run_id server_time_usec uptime_in_seconds uptime_in_days configured_hz lru_clock
  connected_clients maxclients tracking_clients total_blocking_keys total_blocking_keys_on_nokey
  used_memory_peak_perc total_system_memory used_memory_startup maxmemory maxmemory_policy
  mem_clients_normal number_of_cached_scripts number_of_functions number_of_libraries
  rdb_bgsave_in_progress rdb_last_bgsave_status rdb_last_bgsave_time_sec
  rdb_current_bgsave_time_sec total_commands_processed instantaneous_ops_per_sec
  total_net_input_bytes total_net_output_bytes instantaneous_input_kbps instantaneous_output_kbps
  total_reads_processed total_writes_processed rejected_connections evicted_scripts
  current_eviction_exceeded_time keyspace_hits keyspace_misses total_error_replies
  pubsub_channels pubsub_patterns pubsubshard_channels tracking_total_keys tracking_total_items
  tracking_total_prefixes acl_access_denied_auth acl_access_denied_cmd acl_access_denied_key
  acl_access_denied_channel master_host master_port used_cpu_sys used_cpu_user dbN
  redis_start_time_seconds redis_cluster_slots_assigned redis_cluster_size
  redis_commands_failed_calls_total redis_commands_rejected_calls_total redis_errors_total
  redis_slowlog_length redis_slowlog_last_id redis_last_slow_execution_duration_seconds
  redis_latency_spike_last redis_latency_spike_duration_seconds`.split(/\s+/),
);

const families = metricFamilies.filter((family) => !idleFamilies.includes(family));

const code = (name: string): string => `\`${name}\``;

function familyText({ name, from, merge, labels = [] }: Family): string {
  const all = from === 'group' ? ['group', ...labels] : labels;
  const over = (from === 'ports' || from === 'replicas') && merge ? ` (${merge})` : '';
  return code(all.length === 0 ? name : `${name}{${all.join(',')}}`) + over;
}

/** A table of the entries that need an explanation, and lists of the others. */
function entriesText(entries: readonly Entry[], zeros: readonly string[]): string {
  const rows: string[] = [];
  const usual: string[] = [];
  const allZeros = [...zeros];
  for (const { name, title, meaning, notes } of entries) {
    if (asInRedis.has(name)) usual.push(title);
    else if (meaning === 'Always 0') allZeros.push(title);
    else
      rows.push(`| ${title} | ${meaning}${notes.length > 0 ? ` (${notes.join(', ')})` : ''} |\n`);
  }
  return [
    rows.length > 0 && `| Name | Meaning |\n|---|---|\n${rows.join('')}`,
    usual.length > 0 && `As in Redis: ${usual.join('; ')}.\n`,
    allZeros.length > 0 && `Always 0: ${allZeros.join('; ')}.\n`,
  ]
    .filter(Boolean)
    .join('\n');
}

function sectionText({ title: section, isExtra, metrics }: Section): string {
  const zeros = metrics.find(({ name }) => name === '<others>');
  const entries = metrics
    .filter((metric) => metric !== zeros && !metric.name.endsWith('_human'))
    .map(({ name, isCounter, unit, meaning }): Entry => {
      const names = [name, `${name}_human`].filter((each) => metrics.some((m) => m.name === each));
      const exported = families.filter(({ field }) => field === name);
      const notes: string[] = [];
      if (unit) notes.push(unit);
      if (isCounter && !exported.some(isTotal)) notes.push('counter');
      const title = [...names.map(code), ...exported.map(familyText)].join(', ');
      return { name, title, meaning, notes };
    });
  if (entries.length === 0) return '';
  const heading = `### ${section.toLowerCase()}${isExtra === true ? ' (extra)' : ''}\n\n`;
  return heading + entriesText(entries, zeros?.meaning.match(/`\w+`/g) ?? []);
}

function isTotal({ name }: Family): boolean {
  return name.endsWith('_total');
}

export function metricTable(): string {
  return metricSections.map(sectionText).filter(Boolean).join('\n');
}

export function familyTable(): string {
  const entries = families
    .filter(({ field }) => field === undefined)
    .map((family): Entry => {
      const { name, type, meaning } = family;
      const notes = type === (isTotal(family) ? 'counter' : 'gauge') ? [] : [type];
      return { name, title: familyText(family), meaning, notes };
    });
  const zeros = idleFamilies.map(({ name }) => code(name));
  return entriesText(entries, zeros);
}
