import type { AdminReply } from '../cluster/index.js';

/** Reads a map in RESP2, which is a list of names and values. */
export function fieldsOf(reply: AdminReply): Record<string, AdminReply> {
  const items = reply as readonly AdminReply[];
  const fields: Record<string, AdminReply> = {};
  for (let at = 0; at < items.length; at += 2) fields[String(items[at])] = items[at + 1]!;
  return fields;
}
