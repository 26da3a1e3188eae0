// Replies in a form in which those of Redis and Holt can be compared.

import { type Answer, ErrorAnswer } from '../resp-connection.js';
import type { Call } from './steps.js';

/** Commands whose elements come in no defined order, and how many belong together. */
const unordered: Readonly<Record<string, number>> = {
  keys: 1,
  hgetall: 2,
  hkeys: 1,
  hvals: 1,
  hscan: 2,
  smembers: 1,
  sscan: 1,
  sunion: 1,
  sinter: 1,
  sdiff: 1,
  zscan: 2,
};

/** Both sides run a command within so many seconds, also on a busy machine. */
const toleranceSeconds = 100;
const unitsPerSecond: Readonly<Record<string, number>> = {
  ttl: 1,
  expiretime: 1,
  pttl: 1000,
  pexpiretime: 1000,
};

/** `theirs`: the reply of Redis. A time that is near to theirs becomes theirs. */
export function comparable(call: Call, answer: Answer, theirs: Answer | undefined): unknown {
  const name = call.words[0]!.toLowerCase();
  const { inner } = call;
  if (inner !== undefined && Array.isArray(answer) && answer.length === inner.length) {
    const others = Array.isArray(theirs) ? theirs : [];
    return answer.map((each, at) => comparable(inner[at]!, each, others[at]));
  }
  const units = unitsPerSecond[name];
  if (units !== undefined && isTime(answer) && isTime(theirs)) {
    const isNear = Math.abs(Number(answer) - Number(theirs)) <= toleranceSeconds * units;
    return isNear ? theirs : answer;
  }
  if (name === 'xinfo' && Array.isArray(answer)) return exact(answer.map(withoutProgress));
  const together = unordered[name];
  if (together === undefined || !Array.isArray(answer)) return exact(answer);
  const [cursor, elements] = answer;
  if (Array.isArray(elements)) return [exact(cursor!), sorted(elements, together)];
  return sorted(answer, together);
}

/** Redis 7.0 miscounts these. newer-differential.test.ts compares them with Redis 8.8. */
function withoutProgress(group: Answer): Answer {
  const isProgress = (name: unknown): boolean => /^(?:entries-read|lag)$/.test(String(name));
  if (group instanceof Map) return new Map([...group].filter(([name]) => !isProgress(name)));
  return Array.isArray(group) ? group.filter((_, at) => !isProgress(group[at - 1])) : group;
}

function isTime(answer: Answer | undefined): answer is number | bigint {
  return (typeof answer === 'number' || typeof answer === 'bigint') && answer >= 0;
}

function exact(answer: Answer): unknown {
  if (Buffer.isBuffer(answer)) return `$${answer.toString('latin1')}`;
  if (typeof answer === 'string') return `+${answer}`;
  if (answer instanceof ErrorAnswer) return `-${answer.text}`;
  if (answer instanceof Map) return new Map([...answer].map(([key, value]) => [key, exact(value)]));
  return Array.isArray(answer) ? answer.map(exact) : answer;
}

function sorted(elements: readonly Answer[], together: number): string[] {
  const groups: string[] = [];
  for (let at = 0; at < elements.length; at += together) {
    groups.push(JSON.stringify(exact(elements.slice(at, at + together))));
  }
  return groups.sort();
}
