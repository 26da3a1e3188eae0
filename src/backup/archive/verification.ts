// Proves that an archive restores what the servers had. It reads every object, and replays the log
// after each base. The state is compared with the samples in the log, and in full with the next
// base.

import { checkDatabase, type Finding, ReplayAudit, stepsOf } from '../offline/index.js';
import { Check, recordDamage } from './check.js';
import { type CopyOptions, consecutive, LocalCopy } from './local-copy.js';
import { type Chain, listLog } from './manifest.js';
import type { Objects } from './objects.js';
import type { Archive } from './opening.js';
import { endOfGap, isLoss, rangesOf, rangesText, reasonOfGap, timeText } from './ranges.js';

const shownDamageMax = 10;

/** Compares all objects with their checksums, which needs no private key. */
export async function verifyObjects({ objects, manifest, warning }: Archive): Promise<Finding[]> {
  const check = await Check.run(objects, manifest, { isRead: () => true });
  recordDamage(manifest, check);
  const damage = [...(warning ? [warning] : []), ...check.damage.values()];
  const more = damage.splice(shownDamageMax).length;
  if (more > 0) damage.push(`and ${more} more`);
  const findings = damage.map((text): Finding => ({ verdict: 'damaged', about: 'objects', text }));
  if (damage.length === 0) {
    const text = `all ${check.objectCount} match their checksums`;
    findings.push({ verdict: 'whole', about: 'objects', text });
  }
  for (const gap of manifest.gaps.filter((each) => isLoss(manifest, each))) {
    const endMs = endOfGap(manifest, gap);
    const from = timeText(Math.max(gap.fromMs, manifest.fromMs));
    const until = endMs < Infinity ? timeText(endMs) : 'the end';
    const text = `${from} to ${until}, because ${reasonOfGap(gap)}`;
    findings.push({ verdict: 'note', about: 'gap', text });
  }
  const verdict = rangesOf(manifest).length > 0 ? 'note' : 'damaged';
  return [...findings, { verdict, about: 'times', text: rangesText(manifest) }];
}

/** For an archive whose objects are intact. */
export async function verifyReplay(archive: Archive, options: CopyOptions): Promise<Finding[]> {
  const { objects, manifest } = archive;
  if (manifest.users !== undefined) await objects.getData(manifest.users.name);
  const findings: Finding[] = [];
  for (const chain of manifest.groups) {
    const about = `group ${chain.group}`;
    const progress = stepsOf(about, options.progress);
    findings.push({ about, ...(await replayChain(objects, chain, { ...options, progress })) });
  }
  return findings;
}

async function replayChain(
  objects: Objects,
  chain: Chain,
  options: CopyOptions,
): Promise<Omit<Finding, 'about'>> {
  const { logs } = await listLog(objects, chain, chain.bases[0]!.index);
  const differs = (index: number, from: string) => ({
    verdict: 'damaged' as const,
    text: `the replayed state at index ${index} differs from ${from}`,
  });
  let [entryCount, sampleCount, baseCount] = [0, 0, 0];
  /** Of the replay up to the next base, unless a gap is in between. */
  let digest: string | undefined;
  for (const [at, base] of chain.bases.entries()) {
    const endIndex = chain.bases[at + 1]?.index ?? Infinity;
    const refs = consecutive(
      logs.filter(({ firstIndex, lastIndex }) => lastIndex > base.index && firstIndex <= endIndex),
      base.index,
    );
    const copy = new LocalCopy(objects, options);
    const snapshot = await copy.base(base);
    if (snapshot) await checkDatabase(snapshot.path, `the base backup of group ${chain.group}`);
    const damaged = await copy.download(refs);
    if (damaged !== undefined) throw damaged.error;
    options.progress.begin('applying the log');
    const audit = new ReplayAudit(options.scratch(), snapshot?.path, chain.leftOut);
    try {
      if (digest !== undefined) {
        if (audit.digest() !== digest) return differs(base.index, 'the base backup');
        baseCount += 1;
      }
      for (const ref of refs) {
        const { entries, sample } = copy.read(ref);
        await audit.apply(entries.filter(({ index }) => index > base.index && index <= endIndex));
        if (sample === undefined || ref.lastIndex > endIndex) continue;
        if (!audit.matches(sample)) return differs(ref.lastIndex, "the server's digest");
        sampleCount += 1;
      }
      entryCount += audit.appliedIndex - base.index;
      digest = audit.appliedIndex === endIndex ? audit.digest() : undefined;
    } finally {
      audit.close();
      copy.remove();
    }
  }
  const text = `replayed entries: ${entryCount}, matching digests: ${sampleCount}`;
  return { verdict: 'whole', text: `${text}, matching base backups: ${baseCount}` };
}
