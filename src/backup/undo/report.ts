// Counts what an undo will do or has done, and puts that into words.

import { counted } from '../../migration/export/index.js';
import { keyText } from '../../migration/import/target.js';

export type Action = 'restore' | 'replace' | 'delete';

/**
 * - `kept`: it exists, and --replace is not given.
 * - `feed`: it is the stream of a change feed. That receives the events of the undo's own writes,
 *   and so is never replaced.
 * - `changed`: a client has written it since the comparison.
 */
export type Outcome = Action | 'kept' | 'feed' | 'expired' | 'changed' | 'failed';

export interface Subject {
  readonly kind: keyof typeof plurals;
  readonly db: number;
  readonly name: Buffer;
}

const plurals = {
  key: 'keys',
  index: 'indexes',
  alias: 'aliases',
  'synonym list': 'synonym lists',
  dictionary: 'dictionaries',
  library: 'libraries',
};

/** In the order of the output. `%` stands for the amounts, such as "3 keys, 1 index". */
type Sentences = Readonly<Partial<Record<Outcome, string>>>;

const ofPlan: Sentences = {
  restore: 'restore %, including any that were deleted on purpose',
  replace: 'replace %, which discards all later changes',
  delete: 'delete % that did not exist then',
  kept: 'keep % with the present value (--replace reverts changed values)',
  feed:
    'keep % of a change feed as it is now: its unread events and consumer groups of that time ' +
    'do not come back',
  expired: 'skip % whose expiry time has passed',
  failed: 'leave out %',
};

const ofResult: Sentences = {
  restore: 'restored %',
  replace: 'replaced %',
  delete: 'deleted %',
  changed: 'skipped % that a client wrote in the meantime',
  expired: 'skipped % that expired in the meantime',
  failed: 'left out %',
};

/** For each outcome and kind. */
const examplesMax = 10;

export class Report {
  /** By outcome, then by kind. */
  readonly #counts = new Map<Outcome, Map<Subject['kind'], number>>();
  readonly #examples: { readonly outcome: Outcome; readonly text: string }[] = [];

  add(outcome: Outcome, { kind, db, name }: Subject, reason?: string): void {
    const counts = this.#counts.get(outcome) ?? new Map<Subject['kind'], number>();
    const count = 1 + (counts.get(kind) ?? 0);
    counts.set(kind, count);
    this.#counts.set(outcome, counts);
    if (count > examplesMax) return;
    const what = kind === 'library' ? `"${name}"` : keyText({ db, name });
    const why = reason === undefined ? '' : `: ${reason.replace(/^ERR /, '')}`;
    this.#examples.push({ outcome, text: `${kind} ${what}${why}` });
  }

  count(...outcomes: Outcome[]): number {
    const counts = outcomes.flatMap((outcome) => [...(this.#counts.get(outcome)?.values() ?? [])]);
    return counts.reduce((sum, count) => sum + count, 0);
  }

  get hasFailedKeys(): boolean {
    return this.#counts.get('failed')?.has('key') === true;
  }

  get planLines(): string[] {
    return this.#lines(ofPlan, ['restore', 'replace', 'delete', 'feed', 'failed']);
  }

  get resultLines(): string[] {
    return this.#lines(ofResult, ['changed', 'failed']);
  }

  #lines(sentences: Sentences, withExamples: readonly Outcome[]): string[] {
    const lines: string[] = [];
    for (const [outcome, sentence] of Object.entries(sentences) as [Outcome, string][]) {
      const counts = this.#counts.get(outcome);
      if (counts === undefined) continue;
      const amounts = (Object.keys(plurals) as Subject['kind'][]).flatMap((kind) => {
        const count = counts.get(kind);
        return count === undefined ? [] : [counted(count, kind, plurals[kind])];
      });
      lines.push(sentence.replace('%', amounts.join(', ')));
      if (!withExamples.includes(outcome)) continue;
      const examples = this.#examples.filter((each) => each.outcome === outcome);
      for (const { text } of examples) lines.push(`  ${text}`);
      const more = this.count(outcome) - examples.length;
      if (more > 0) lines.push(`  and ${more} more`);
    }
    return lines;
  }
}
