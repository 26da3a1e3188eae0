// The prefixes of some keys as a tree, each with the number of its keys.

import { useMemo, useState } from 'preact/hooks';
import { countText } from '../../../page/wording.js';
import type { Bytes } from '../bytes.js';
import { dataLink } from '../parts.js';
import { linkWith } from '../route.js';
import { prefixOf, searchFor } from '../scan.js';

interface Props {
  readonly keys: readonly Bytes[];
  /** The length of the beginning that all keys share. */
  readonly start: number;
  /** There are more keys than these, so each count is a lower bound. */
  readonly isSample: boolean;
}

const branchesAtOnce = 30;

export function KeyTree({ keys, start, isSample }: Props) {
  const [shownMax, setShownMax] = useState(branchesAtOnce);
  const branches = useMemo(() => branchesOf(keys, start), [keys, start]);
  if (branches.length === 0) return null;
  return (
    <ul class="tree">
      {branches.slice(0, shownMax).map(([prefix, own]) => (
        <Branch key={prefix} prefix={prefix} keys={own} isSample={isSample} />
      ))}
      {branches.length > shownMax && (
        <li class="actions">
          <button type="button" onClick={() => setShownMax(4 * shownMax)}>
            {countText(branches.length - shownMax)} more
          </button>
        </li>
      )}
    </ul>
  );
}

function Branch({ prefix, keys, isSample }: Omit<Props, 'start'> & { prefix: Bytes }) {
  const [isOpen, setOpen] = useState(false);
  const hasBranches = keys.some((key) => prefixOf(key, prefix.length) !== undefined);
  return (
    <li>
      <button
        type="button"
        class="fold"
        aria-label="Longer prefixes"
        aria-expanded={isOpen}
        disabled={!hasBranches}
        onClick={() => setOpen(!isOpen)}
      />
      {dataLink(prefix, linkWith({ pattern: searchFor(prefix) }))}{' '}
      <span class="quiet">
        {isSample && 'at least '}
        {countText(keys.length)}
      </span>
      {isOpen && <KeyTree keys={keys} start={prefix.length} isSample={isSample} />}
    </li>
  );
}

/** The largest first. */
function branchesOf(keys: readonly Bytes[], start: number): [Bytes, Bytes[]][] {
  const branches = new Map<Bytes, Bytes[]>();
  for (const key of keys) {
    const prefix = prefixOf(key, start);
    if (prefix === undefined) continue;
    if (!branches.has(prefix)) branches.set(prefix, []);
    branches.get(prefix)!.push(key);
  }
  return [...branches].sort(([, one], [, other]) => other.length - one.length);
}
