// The commands of one connection take effect in their order. So where no other client uses the keys
// of a pipeline, each reply follows from the commands before it, however short a timeout is.

export interface Step {
  readonly command: readonly string[];
  /** Matches the reply as text. Omitted: any reply that is not an error. */
  readonly expected?: RegExp;
}

/** The command was refused or its outcome is unknown, so later replies prove nothing. */
const inconclusive =
  /^-(?:(?:MOVED|CLUSTERDOWN|TRYAGAIN|MISCONF|OOM|EXECABORT|UNBLOCKED|UNCERTAIN|CROSSSLOT) |ERR unknown command )/;

export function isInconclusive(reply: unknown): boolean {
  return inconclusive.test(String(reply));
}

/** `replies`: errors as `-text`. Returns the first wrong one in words, or undefined. */
export function findWrongReply(
  steps: readonly Step[],
  replies: readonly unknown[],
): string | undefined {
  for (const [at, reply] of replies.entries()) {
    if (isInconclusive(reply)) return undefined;
    const { expected = /^(?!-)/ } = steps[at]!;
    const text = typeof reply === 'string' ? reply : JSON.stringify(reply);
    if (expected.test(text)) continue;
    const sent = steps.slice(0, at + 1).map(({ command }) => command.join(' '));
    return `Out of order: ${text} is the reply to the last of ${sent.join('; ')}`;
  }
  return undefined;
}
